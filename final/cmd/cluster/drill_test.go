//go:build unix

package main

import (
	"fmt"
	"html"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/drill/incident"
)

// Without the name of a drill, the command lists the drills. Each entry of the map is an expected error and the
// arguments that cause it. The file "thesis" stands for a user's data, which a drill must not erase.
func TestTheDrillsAreListedAndMistakesAreRefused(t *testing.T) {
	var list strings.Builder
	require.NoError(t, runDrill(t.Context(), []string{"-lang", "en"}, nil, &list))
	require.Regexp(t, `no-leader +Every request times out`, list.String())

	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "thesis"), nil, 0o600))
	for want, args := range map[string][]string{
		`there is no drill "fire"`:     {"fire"},
		"a drill needs three members":  {"no-leader", "-n", "5"},
		"all run etcd 3.4 or later":    {"no-leader", "-use", "book"},
		"a drill erases its directory": {"no-leader", "-dir", dir},
	} {
		require.ErrorContains(t, runDrill(t.Context(), append(args, "-lang", "en"), nil, io.Discard), want)
		require.Regexp(t, "演练", runDrill(t.Context(), append(args, "-lang", "zh-CN"), nil, io.Discard))
	}
	require.FileExists(t, filepath.Join(dir, "thesis"))
}

// Without strace, the drill that needs it says so, and "random" chooses among all the others.
func TestADrillThatThisMachineCannotRunIsRefusedAndNeverChosen(t *testing.T) {
	t.Setenv("PATH", "")
	require.ErrorContains(t, runDrill(t.Context(), []string{"sluggish", "-lang", "en"}, nil, io.Discard), "strace")

	chosen := map[string]bool{}
	for range 1000 {
		chosen[chooseDrill(incident.Random).Name] = true
	}
	require.Len(t, chosen, len(incident.All)-1)
	require.NotContains(t, chosen, "sluggish")
}

// The test asks for two hints, restarts the drill with "again", and repairs the cluster with the model solution.
// Like a script, it then types "done" and "quit" without waiting, and must still get the postmortem. Afterward,
// the drill's directory and its three members must be gone.
func TestADrillCanBeRepeatedAndLeavesNothingBehind(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	c := launch(t, runDrill, "no-prices", "-lang", "en", "-port", "0")
	dir := c.await(`\. '(.*)/env'`)[1]
	fmt.Fprintln(c.keyboard, "hint\nhint\nagain")
	c.await(`(?s)Hint 1 of 3.*Hint 2 of 3.*== The shop has no prices ==`)

	// $ALL lists the addresses of the members, which the last check needs.
	script := ". ./env; echo $ALL\n" + incident.Find("no-prices").Solution()
	repair := exec.CommandContext(t.Context(), "sh", "-ec", script)
	repair.Dir = dir
	output, err := repair.CombinedOutput()
	require.NoError(t, err, "%s", output)
	fmt.Fprintln(c.keyboard, "done")
	c.quit()

	require.Regexp(t, `(?s)== Postmortem: no-prices ==.*None of the \d+ acknowledged writes was lost`, c.String())
	require.NoDirExists(t, dir)
	for _, address := range regexp.MustCompile(`127.0.0.1:\d+`).FindAllString(string(output), 3) {
		_, err := net.Dial("tcp", address)
		require.Error(t, err, "the member at %s is still running", address)
	}
}

// copyable returns the text of each block that has a Copy button on the page at url.
func copyable(t *testing.T, url string) (blocks []string) {
	response, err := http.Get(url)
	require.NoError(t, err)
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	require.NoError(t, err)

	block := regexp.MustCompile(`(?s)<pre class="command"><code[^>]*>(.*?)</code>`)
	for _, m := range block.FindAllStringSubmatch(string(page), -1) {
		blocks = append(blocks, html.UnescapeString(m[1]))
	}
	require.NotEmpty(t, blocks, url)
	return blocks
}

// The test plays in Chinese. It copies the runbook's blocks from the drill's page, and pastes them for two members
// in one shell. It then starts a member by hand, and a scratch member in a subfolder, and quits. The drill must end
// the scratch member, and name the other one.
func TestADrillWithPastedBlocksAndMembersStartedByHand(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	c := launch(t, runDrill, "all-down", "-lang", "zh-CN", "-port", "0")
	dir := c.await(`\. '(.*)/env'`)[1]
	site := c.await(`http://[^/\s]+`)[0]

	var blocks []string
	for _, l := range lang.All {
		blocks = copyable(t, site+"/"+l.String()+"/"+l.Document("final/deploy/RUNBOOK"))
		require.NotRegexp(t, `hosts only|\$PKI|/etc/|dumplogs`, strings.Join(blocks, ""), l)
	}
	find := func(text string) string {
		return blocks[slices.IndexFunc(blocks, func(block string) bool { return strings.Contains(block, text) })]
	}
	shell := func(script string) *exec.Cmd {
		cmd := testenv.Command(t.Context(), "sh", "-ec", ". ./env\n"+script)
		cmd.Dir = dir
		return cmd
	}
	run := func(script string) {
		output, err := shell(script).CombinedOutput()
		require.NoError(t, err, "%s", output)
	}
	restore := find("--bump-revision")
	run("SNAPSHOT=backups/last-night.db\n" + find("echo REBUILD=") + restore + ". ./m2.env\n" + restore)
	require.DirExists(t, filepath.Join(dir, "m2.etcd/member/wal"))

	member := shell(`exec "$DRILL/bin/etcd" --config-file m1.yml`)
	scratch := shell(`mkdir sub; cd sub; exec "$DRILL/bin/etcd" --data-dir scratch --listen-peer-urls unix://scratch:0 \
		--listen-client-urls $SCRATCH --advertise-client-urls $SCRATCH`)
	require.NoError(t, member.Start())
	require.NoError(t, scratch.Start())
	run("systemctl start m2; etcdctl --dial-timeout 1m --command-timeout 1m get any")
	run("etcdctl --endpoints $SCRATCH --dial-timeout 1m --command-timeout 1m get any")

	c.quit()
	require.Regexp(t, fmt.Sprintf(`需要你自己停掉：\n  PID %d: .*m1.yml\n  127.0.0.1:\d+\n`, member.Process.Pid), c.String())
	require.ErrorContains(t, scratch.Wait(), "killed")
}
