//go:build unix

package drill

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/drill/incident"
	_ "insideetcd/final/embed" // makes the go command run these tests again when the server changes
)

var root, binaries string

func TestMain(m *testing.M) {
	root, _ = filepath.Abs("../../..")
	binaries, _ = os.MkdirTemp("", "drill-bin-")
	defer os.RemoveAll(binaries)
	m.Run()
}

// build compiles packages of the module in dir into a new folder, and returns that folder.
func build(dir string, packages ...string) (string, error) {
	folder := filepath.Join(binaries, filepath.Base(dir)) + "/"
	args := []string{"build", "-buildvcs=false", "-ldflags=-w", "-o", folder} // -w skips debug data, to link faster
	cmd := exec.Command("go", append(args, packages...)...)
	cmd.Dir = dir
	if output, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w\n%s", err, output)
	}
	return folder, nil
}

var buildOurs = sync.OnceValues(func() (string, error) {
	return build(root,
		"./final/cmd/etcd", "./final/cmd/etcdctl", "./final/examples/undelete", "./final/localcluster/systemctl")
})

func ourPrograms(t *testing.T) map[string]string {
	folder, err := buildOurs()
	require.NoError(t, err)
	return map[string]string{
		"etcd":      folder + "etcd",
		"etcdctl":   folder + "etcdctl",
		"etcdutl":   folder + "etcdctl",
		"undelete":  folder + "undelete",
		"systemctl": folder + "systemctl",
	}
}

// timeout limits every wait. It is long, because several clusters may share a slow machine.
const timeout = 3 * time.Minute

// A player plays one drill through a shell, as a reader does.
type player struct {
	*Drill
	t     *testing.T
	shell string
}

func play(t *testing.T, name string, programs map[string]string) player {
	return playIn(t, lang.English, name, programs)
}

func playIn(t *testing.T, language lang.Language, name string, programs map[string]string) player {
	if !CanPlay(incident.Find(name)) {
		t.Skip("strace is not installed, or may not trace a process")
	}

	dir, err := os.MkdirTemp("", "drill #'") // needs quoting; t.TempDir can be too long for a socket
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })

	began := time.Now()
	cfg := Config{Incident: incident.Find(name), IsSecret: true, Dir: dir, Root: root, Programs: programs}
	cfg.Language = language
	d, err := Start(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { d.Close() })
	t.Logf("ready after %.1f s: %s", time.Since(began).Seconds(), d.Report().Sentence.EN)
	return player{d, t, "sh"}
}

// run runs a script, all of whose commands must succeed, and returns its output.
func (p player) run(script string) string {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), timeout)
	defer cancel()

	cmd := testenv.Command(ctx, p.shell, "-ec", ". ./env\n"+script)
	cmd.Env = append(cmd.Env, "ZDOTDIR="+p.Dir) // keeps zsh from reading the user's settings
	cmd.Dir, cmd.WaitDelay = p.Dir, time.Second
	output, err := cmd.CombinedOutput()
	require.NoError(p.t, err, "%s", output)
	return string(output)
}

// await waits until the drill says the given sentence.
func (p player) await(sentence lang.Text) incident.Report {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), timeout)
	defer cancel()

	var r incident.Report
	_ = poll(ctx, "the sentence", func() bool { // the comparison below explains a timeout
		r = p.Report()
		return r.Sentence == sentence
	})
	require.Equal(p.t, sentence.EN, r.Sentence.EN, "the shop's log: %q", r.ShopLog)
	return r
}

// finish waits until the service is back, and says that the repair is complete. It checks the drill's verdict, and
// returns the postmortem.
func (p player) finish(verdict lang.Text) *incident.Postmortem {
	p.t.Helper()
	p.await(serviceIsBack)
	isFinished := func() bool { return p.Finish(p.t.Context()) } // on a busy machine, the reader has to try again
	require.Eventually(p.t, isFinished, timeout, checkInterval)

	r := p.Report()
	require.Equal(p.t, verdict.EN, r.Sentence.EN, "postmortem: %+v", r.Postmortem)
	return r.Postmortem
}

// staysOpen checks that the drill continues although the reader says that the repair is complete.
func (p player) staysOpen() {
	p.t.Helper()
	require.False(p.t, p.Finish(p.t.Context()), "the drill ended without a repair")
}

// awaitElections waits until m1 has twice become the leader and lost the leadership again, and has logged why. The
// shop's lane must show that orders have failed.
func (p player) awaitElections() {
	p.t.Helper()
	p.run(`leads() { etcdctl --endpoints $1 endpoint status | grep ', true, false,'; }
		for round in 1 2; do
			until leads $M1; do sleep 1; done
			until leads $M2,$M3; do sleep 1; done
		done
		until grep -e 'slow sync' -e 'slow fdatasync' -e 'sync duration of' m1.log; do sleep 1; done`)

	isFailing := func(span incident.Span) bool { return span.Role == "failing" }
	showsAnOutage := func() bool { return slices.ContainsFunc(p.Report().Lanes[3].Spans, isFailing) }
	require.Eventually(p.t, showsAnOutage, timeout, checkInterval)
}

// solve runs the model solution, and checks that it does no harm. Afterward, when all members are up, it checks
// that the drill is isolated from the rest of the machine.
func (p player) solve() {
	p.t.Helper()
	if p.Incident.Name == "sluggish" { // every kind of server must show the symptom that the alert describes
		p.awaitElections()
	}
	p.run(p.Incident.Solution())
	postmortem := p.finish(repaired)
	require.Len(p.t, p.unavoidable, postmortem.Lost, "the model solution loses exactly the unavoidable writes")
	p.checkTheShell()
	p.checkThePorts()
}

// solveDespiteTheAlarm plays wrong-price with the corruption check turned on at m1, the damaged leader. It returns
// the ID that the alarm named, in decimal. The model solution must repair the cluster whatever that ID is.
func (p player) solveDespiteTheAlarm() (named string) {
	p.t.Helper()
	p.run(`echo 'corrupt-check-time: 1000000000' >>m1.yml
		echo 'experimental-corrupt-check-time: 1000000000' >>m1.yml
		systemctl restart m1`)
	require.NoError(p.t, p.makeLeader(p.t.Context(), p.m1))
	alarm := p.run("until etcdctl alarm list | grep CORRUPT; do sleep 1; done")

	p.solve()
	if id := regexp.MustCompile(`memberID:(\d+)`).FindStringSubmatch(alarm); id != nil {
		return id[1]
	}
	return "0"
}

// forEachDrill runs a parallel subtest for each incident.
func forEachDrill(t *testing.T, programs map[string]string, test func(player)) {
	for _, story := range incident.All {
		t.Run(story.Name, func(t *testing.T) {
			if _, err := exec.LookPath("openssl"); err != nil && faults[story.Name].usesTLS {
				t.Skip("openssl is not installed")
			}
			t.Parallel()
			test(play(t, story.Name, programs))
		})
	}
}

// The test plays one drill as a reader would. It waits for the alert, runs the command that the drill suggests, and
// tries the drill's stand-in for systemctl. It then applies the model solution, after which the postmortem must
// report some downtime. Only the postmortem may name the drill.
func TestADrillFromTheAlertToThePostmortem(t *testing.T) {
	p := play(t, "no-prices", ourPrograms(t))
	r := p.await(pricesMissing)
	require.Equal(t, secretTitle, r.Incident.Title)
	require.NotContains(t, fmt.Sprint(r, *r.Incident)+p.run("cat env *.env *.yml bin/etcdctl; ls -R"), "no-prices")

	// The command that comes with the alert lists the units, and must work without being edited.
	require.Contains(t, p.run(r.Command), "m3       active", "the first command works as it is")

	require.Equal(t, "m1       active\nshop     inactive\n", p.run("systemctl stop shop; systemctl status m1 shop"))
	require.Contains(t, p.run("! systemctl start m4"), "The units are: m1 m2 m3 shop")
	p.run("systemctl start shop")

	p.solve()
	require.Positive(t, p.Report().Postmortem.Downtime)
	require.Equal(t, "no-prices", p.Report().Incident.Name)
}

// Until the reader asks for a hint, etcdctl says what is wrong, but not how to repair it. Its errors, its output
// and its exit status must pass through the drill's script.
func TestEtcdctlHoldsBackItsAdvice(t *testing.T) {
	p := play(t, "writes-fail", ourPrograms(t))
	p.await(alarmIsActive)
	const status = "etcdctl endpoint status 2>&1 >/dev/null"
	require.Contains(t, p.run(status), "so writes are rejected → (to see the advice, type hint")
	require.NotContains(t, p.run(status), "defrag")
	require.Regexp(t, "(?s)^Error: .*status 128", p.run("etcdctl get 2>&1 >/dev/null || echo status $?"))
	require.Contains(t, p.run("etcdctl alarm list 2>/dev/null"), "NOSPACE")

	require.NoError(t, p.ShowAdvice())
	require.Contains(t, p.run(status), "etcdctl defrag")
}

func TestTheShellOfADrillSpeaksItsLanguage(t *testing.T) {
	t.Parallel()
	p := playIn(t, lang.Simplified, "writes-fail", ourPrograms(t))
	p.await(alarmIsActive)
	require.Contains(t, p.run("etcdctl endpoint status"), "→ （想看修复建议")
	require.Contains(t, p.run("echo : >shop.yml; ! systemctl restart shop"), "网店无法启动")
	require.Contains(t, p.run("! systemctl start m4"), "可用的UNIT：m1")
	require.Contains(t, p.run("echo : >m1.yml; ! systemctl restart m1"), "m1已经退出")
}

// The model solution of each drill must repair the cluster, without losing any write that could have been saved.
func TestTheModelSolutions(t *testing.T) {
	testenv.Long(t)
	forEachDrill(t, ourPrograms(t), player.solve)
}

// The model solutions must also work with Debian's etcd 3.4 and its etcdctl. Only etcdutl remains ours, because
// restoring a backup needs --bump-revision, which Debian's tools lack.
func TestTheDrillsOnEtcd34(t *testing.T) {
	testenv.Long(t)
	programs := ourPrograms(t)
	programs["etcd"] = testenv.Reference(t, "etcdctl") // This returns etcd, and requires etcdctl as well.
	programs["etcdctl"], _ = exec.LookPath("etcdctl")
	forEachDrill(t, programs, player.solve)

	t.Run("wrong-price, and an alarm that names nobody", func(t *testing.T) {
		t.Parallel()
		require.Equal(t, "0", play(t, "wrong-price", programs).solveDespiteTheAlarm())
	})
}

// The model solution of each drill must also repair a cluster of etcd 3.7, with the etcdctl and etcdutl of that
// version. These drills are played in zsh if it is installed, because that is the default shell of macOS.
func TestTheDrillsOnEtcd37(t *testing.T) {
	testenv.Long(t)
	folder, err := build(filepath.Join(root, "final/test/interop/etcd37"), ".", "tool")
	require.NoError(t, err)

	programs := ourPrograms(t)
	programs["etcd"], programs["etcdctl"], programs["etcdutl"] = folder+"etcd37", folder+"etcdctl", folder+"etcdutl"
	forEachDrill(t, programs, func(p player) {
		if zsh, err := exec.LookPath("zsh"); err == nil {
			p.shell = zsh
		}
		p.solve()
	})

	t.Run("wrong-price, and an alarm that names a healthy member", func(t *testing.T) {
		t.Parallel()
		p := play(t, "wrong-price", programs)
		healthy := []string{fmt.Sprint(uint64(p.m2.ID)), fmt.Sprint(uint64(p.m3.ID))}
		require.Contains(t, healthy, p.solveDespiteTheAlarm())
	})
}

func TestDoingNothingRepairsNothing(t *testing.T) {
	testenv.Long(t)
	forEachDrill(t, ourPrograms(t), player.staysOpen)
}
