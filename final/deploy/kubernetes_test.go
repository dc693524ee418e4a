//go:build deploy

package deploy

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The key "first" has firstValue, until damage changes it in one member's database.
const (
	firstValue   = "must-be-kept"
	damagedValue = "XXXX-be-kept"
)

// TestTheRunbookForKubernetes takes one cluster through all sections of KUBERNETES.md, with authentication on. A
// real Kubernetes API server, which stores its data in our etcd, accepts the manifests, and the real controllers
// create the pods. After each section, all members must be healthy and have the key that was written first.
func TestTheRunbookForKubernetes(t *testing.T) {
	o := newOperator(t)
	sections := []func(){
		o.install, o.scrape, o.deadVolume, o.backUp, o.deletedKeys, o.lostMajority, o.wrongChoice,
		o.damagedLeader, o.upgrade, o.damagedWhileDown,
	}
	for _, section := range sections {
		section()
		o.requireHealthy()
	}
	o.requireAllUsed() // Every block of commands on the page must have been run.
}

func (o *operator) install() {
	o.sh(o.linked.block("ca"))
	o.do("bootstrap", "certificate", "apply", "existing")
	o.sh("kubectl apply --warnings-as-errors -f kubernetes.yml")
	o.sh("kubectl -n etcd wait '--for=jsonpath={.status.expectedPods}=3' poddisruptionbudget/etcd")

	o.connect()
	o.ctl("put first " + firstValue)
	o.ctl("user add root:secret")
	o.ctl("user grant-role root root")
	o.ctl("auth enable")
	require.NotContains(o.t, o.do("look"), "etcd-bootstrap")
}

// scrape runs this machine's Prometheus in the network of the pods.
func (o *operator) scrape() {
	here, err := os.Getwd()
	require.NoError(o.t, err)
	o.start("prometheus", "--volume=/usr:/usr:ro", "--volume=/lib:/lib:ro", "--volume=/lib64:/lib64:ro",
		"--volume="+here+":/config:ro", "--tmpfs=/data", o.shellImage,
		"/usr/bin/prometheus", "--config.file=/config/prometheus-kubernetes.yml", "--storage.tsdb.path=/data")
	query := "9090/api/v1/query?query=" + url.QueryEscape(`sum(etcd_server_has_leader{job="etcd"}) == 3`)
	o.await("'" + strings.Join(o.curl("prometheus", query), "' '") + "' | grep value")
	o.podman.do("rm", "--force", "prometheus")
}

// deadVolume replaces a member and its volume. The other two must keep their pods, and keep accepting writes.
func (o *operator) deadVolume() {
	const others = "kubectl -n etcd get pods etcd-0 etcd-2 -o 'jsonpath={.items[*].metadata.uid}'"
	before, volume := o.sh(others), o.claims["data-etcd-1"]

	o.member = 1
	o.do("stop", "release")
	o.await("etcdctl --endpoints $OTHERS put during repair")
	o.rejoin()

	require.Equal(o.t, before, o.sh(others))
	require.NotEqual(o.t, volume, o.claims["data-etcd-1"])
	require.Contains(o.t, o.sh("kubectl get pv "+filepath.Base(volume)), "Retain")
}

// backUp creates 20 old backups, numbered 10 to 29, and then runs the backup job. The job keeps the newest 14,
// which are its own and those numbered 17 to 29. Of two temporary files, it deletes the one that is older than an hour.
func (o *operator) backUp() {
	backups := o.claims["backups"]
	require.NoError(o.t, os.Mkdir(backups, 0o755))
	o.sh("for day in {10..29}; do touch -t 200101${day}0300 " + backups + "/backup-$day.db; done")
	stale, recent := backups+"/new.db.00000001.part", backups+"/new.db.00000002.part"
	o.sh("touch -d '2 hours ago' " + stale + "; touch -d '30 minutes ago' " + recent)
	o.ctl("put shop/a 1")
	o.ctl("put shop/b 2")
	o.sh("kubectl -n etcd create job nightly --from=cronjob/backup")
	o.sh("kubectl -n etcd wait --for=condition=Complete job/nightly --timeout=3m")
	require.NoFileExists(o.t, stale)
	require.NoError(o.t, os.Remove(recent))

	o.sh("CLAIM=backups\n" + o.block("mount"))
	kept := o.do("list")
	require.Equal(o.t, 14, strings.Count(kept, ".db"), kept)
	require.Contains(o.t, kept, "backup-17.db")
	require.NotContains(o.t, kept, "backup-16.db")

	o.backup = regexp.MustCompile(`backup-\S+`).FindString(kept)
	require.Contains(o.t, o.sh("COPY="+o.backup+"\n"+o.block("fetch")), "REVISION")
}

// deletedKeys brings keys back from the history. It then shrinks the database, and brings them back from a backup.
func (o *operator) deletedKeys() {
	undelete := "PREFIX=shop/\n" + strings.TrimSpace(o.linked.block("undelete"))
	o.ctl("del shop/ --prefix")
	o.await("URL=$ME PREFIX=shop/a REV=1\ntimeout 3 " + strings.TrimSpace(o.linked.block("history")) + " | grep DELETE")
	o.follow("put", "KEY=shop/a VALUE=1")
	o.sh(undelete + " --write")
	require.Equal(o.t, "1\n2", o.ctl("get shop/ --prefix --print-value-only"))

	o.ctl("del shop/ --prefix")
	o.follow("compact", "")
	for o.member = range 3 {
		o.follow("defrag", "")
	}
	o.open("from-snapshot", o.backup)
	o.sh(undelete + " --from $SCRATCH --write")
	o.follow("close", "")
	require.Equal(o.t, "1\n2", o.ctl("get shop/ --prefix --print-value-only"))
}

// lostMajority loses two volumes, and saves the third. It then makes the wrong choice, and rebuilds from the backup.
func (o *operator) lostMajority() {
	// The survivor gets its earlier database back, as if it had crashed while the last write was only in its log.
	o.member = 0
	o.sh("cp " + o.database("etcd-0") + " earlier.db")
	o.ctl("put after-the-backup yes")
	o.ctl("put one more") // This write makes the log record that the previous one is committed.
	o.switchOff("etcd-0", "etcd-1", "etcd-2")

	// The two empty members must not start a cluster, even if someone applies the manifest again.
	o.sh("kubectl apply -f kubernetes.yml && rm -r " + o.claims["data-etcd-1"] + " " + o.claims["data-etcd-2"])
	o.off = map[string]bool{"etcd-0": true}
	o.await("kubectl -n etcd logs etcd-1 --tail=5 | grep 'cannot join the cluster'")
	o.await("kubectl -n etcd logs etcd-2 --tail=5 | grep 'lost its data'")

	// The survivor is live although it has no majority. Otherwise it would be restarted while it waits.
	clear(o.off)
	o.await("kubectl -n etcd exec etcd-0 -- etcdctl version")
	member := get[pod](o.api, "pods/etcd-0").Spec.Containers[0]
	o.awaitGet("etcd-0", member.StartupProbe.String())
	o.awaitGet("etcd-0", member.LivenessProbe.String())

	o.onEach("stop")
	o.sh("cp earlier.db " + o.database("etcd-0"))
	o.member = 0
	o.survivor = o.do("mount", "copy")
	require.NotContains(o.t, o.savedKeys("from-database", o.survivor), "after-the-backup")

	o.member = 1
	o.do("release", "start")
	o.await("kubectl -n etcd get pvc data-etcd-1 | grep Bound")
	o.onEach("stop")
	o.rebuild(o.backup)
	require.Empty(o.t, o.ctl("get after-the-backup"))
}

// wrongChoice returns to the survivor's copy. A write that was made in between must remain in a saved copy.
func (o *operator) wrongChoice() {
	seen := o.ctl("put in-between yes -w fields | " + printRevision)
	o.onEach("stop")
	require.Contains(o.t, o.savedKeys("from-directory", o.do("mount", "copy")), "in-between")

	snapshot := o.open("from-directory", o.survivor)
	o.follow("close", "")
	o.rebuild(snapshot)
	require.Contains(o.t, o.ctl("get after-the-backup"), "yes")
	require.Empty(o.t, o.ctl("get in-between"))
	o.ctl("watch first --rev " + seen + " 2>&1 | grep compacted")
}

// damagedLeader lets the periodic check find damage. The test does not wait four hours for it.
func (o *operator) damagedLeader() {
	o.sh("cp kubernetes.yml shipped.yml && sed -i s/corrupt-check-time=4h/corrupt-check-time=2s/ kubernetes.yml")
	o.do("apply")
	o.connect()
	o.member = 1
	o.await(`etcdctl --endpoints $ALL move-leader $(etcdctl --endpoints $ME endpoint status | cut -d, -f2)
		etcdctl --endpoints $ME endpoint status | grep ', true, false,'`)
	o.ctl("put first " + firstValue) // The hash must cover a value that is newer than the last rebuild.
	o.await(damage(o.database("etcd-1"), firstValue) + "; etcdctl --endpoints $ALL alarm list | grep CORRUPT")

	// No pod is ready now, so the Service has no endpoints. The operator can still reach each member.
	o.sh("kubectl -n etcd wait --for=condition=Ready=false pod/etcd-{0,1,2}")
	for o.member = range 3 {
		o.follow("snapshot", "")
	}
	require.Equal(o.t, 2, o.distinctHashes("$ALL"))
	o.member = 1
	require.Contains(o.t, o.keys("$ME"), damagedValue)

	o.replace()
	o.follow("disarm", "")
	o.ctl("put after repair")
}

// upgrade moves the pods to a newer image with the original settings, and renews their certificate.
func (o *operator) upgrade() {
	o.podman.do("tag", "insideetcd", "insideetcd:newer")
	o.sh("sed 's/image: insideetcd/&:newer/' shipped.yml >kubernetes.yml")
	require.Contains(o.t, o.do("apply"), "complete")
	require.Equal(o.t, 3, strings.Count(o.podman.do("ps", "--format={{.Image}}"), "insideetcd:newer"))

	require.Contains(o.t, o.do("certificate"), "serverside-applied")
	o.await("cmp tls.crt " + filepath.Join(o.volumes, "etcd-tls", "tls.crt"))
}

// damagedWhileDown lets the initial check find damage, so that the member to replace keeps exiting.
func (o *operator) damagedWhileDown() {
	o.member = 2
	o.switchOff("etcd-2")
	o.sh(damage(o.database("etcd-2"), firstValue))
	clear(o.off)

	// A member skips the check if its peers respond too slowly. If it serves a read, the test restarts it.
	o.await(`kubectl -n etcd exec etcd-2 -- etcdctl get first && kubectl -n etcd delete pod etcd-2
		kubectl -n etcd logs etcd-2 --tail=5 | grep 'found data inconsistency with peers'`)
	o.replace()
}

// replace replaces the selected member, and checks that its damaged data can still be read afterward.
func (o *operator) replace() {
	require.Equal(o.t, 1, o.distinctHashes("$OTHERS"))
	saved := o.do("stop", "mount", "copy")
	o.do("set-aside")
	o.rejoin()
	require.Contains(o.t, o.savedKeys("from-directory", saved), damagedValue)
}

// rejoin removes the selected member and adds it again. It repeats the blocks that the runbook says to repeat.
func (o *operator) rejoin() {
	o.await(o.linked.block("remove"))
	o.await(o.block("add"))
	o.do("start")
	o.await(o.linked.block("promote"))
	o.connect()
}

// rebuild restores a snapshot to the volumes of the stopped members, and starts them.
func (o *operator) rebuild(snapshot string) {
	name := rebuildLine.FindString(o.follow("prepare", "SNAPSHOT="+snapshot))
	for o.member = range 3 {
		o.do("mount")
		if output, err := o.try(o.block("set-aside")); err != nil {
			require.Contains(o.t, output, "No such file")
		}
		require.Contains(o.t, o.sh(name+"\n"+o.block("restore")), "snap\nwal")
	}
	o.do("start")
	o.connect()
}

// open starts a scratch member on a saved copy, and returns the name of its snapshot.
func (o *operator) open(how, saved string) string {
	o.follow(how, "COPY="+saved)
	output := o.follow("scratch", "COPY="+saved+"\n"+printLogOnFailure)
	return regexp.MustCompile(`opened-\S+\.db`).FindString(output)
}

func (o *operator) savedKeys(how, saved string) string {
	o.open(how, saved)
	defer o.follow("close", "")
	return o.keys("$SCRATCH")
}

func (o *operator) keys(endpoint string) string {
	o.follow("keys", "FILE=keys.txt URL="+endpoint)
	listing := textOf(o.t, filepath.Join(o.folder, "keys.txt"))
	require.Contains(o.t, listing, `"first"`)
	return listing
}

func (o *operator) distinctHashes(urls string) int {
	hashes := regexp.MustCompile(`"hash":\d+`).FindAllString(o.follow("hashes", "REV=0 URLS="+urls), -1)
	require.Greater(o.t, len(hashes), 1)
	slices.Sort(hashes)
	return len(slices.Compact(hashes))
}

// connect forwards the ports again and again, until every member serves a read.
func (o *operator) connect() {
	o.await(o.block("connect") + `for url in $(echo $ALL | tr , ' '); do etcdctl --endpoints $url get any; done`)
}

func (o *operator) requireHealthy() {
	// A new StatefulSet may restart the pods that it has adopted.
	o.sh("kubectl -n etcd rollout status statefulset etcd")
	o.connect()
	require.NotRegexp(o.t, "true|alarm:", o.follow("health", ""), "there must be no learner and no alarm")
	require.Equal(o.t, 1, o.distinctHashes("$ALL"))
	require.Equal(o.t, firstValue, o.ctl("get first --print-value-only"))
}

func (o *operator) switchOff(names ...string) {
	for _, name := range names {
		o.off[name] = true
	}
	o.sync()
}

func (o *operator) database(name string) string {
	return filepath.Join(o.claims["data-"+name], "data", "member", "snap", "db")
}

// operator runs the command blocks of KUBERNETES.md in its own directory, and keeps the kubelet working
// while they run.
type operator struct {
	*kubelet
	pages
	t          *testing.T
	folder     string
	shellImage string
	shell      string
	linked     pages  // the blocks of the pages that KUBERNETES.md links to
	member     int    // the selected member, which is the variable N
	backup     string // the file that backUp has fetched
	survivor   string // the directory that lostMajority has saved
}

func newOperator(t *testing.T) *operator {
	p := newPodman(t)
	o := &operator{
		kubelet:    newKubelet(p, startControlPlane(t, filepath.Join(p.programs, "etcd"))),
		pages:      newPages(t, "KUBERNETES.md"),
		linked:     newPages(t, "RUNBOOK.md", "README.md"),
		shell:      "bash",
		t:          t,
		folder:     t.TempDir(),
		shellImage: findIn(t, "kubernetes-shell.yml", `image: (\S+)`)[0],
	}
	outputOf(t, "cp", "kubernetes.yml", "kubernetes-shell.yml", o.folder)

	// The blocks must also work in zsh, which is the shell of macOS.
	if zsh, err := exec.LookPath("zsh"); err == nil {
		o.shell = zsh
	}

	// A failure may leave a scratch member running.
	closeScratch := `cd "$0" && [ -e scratch.pid ] || exit 0; ` + o.linked.block("close")
	t.Cleanup(func() { outputOf(t, "sh", "-c", closeScratch, o.folder) })

	// No registry can be reached, so the image with the shell is made from Debian's static BusyBox.
	const build = `cd "$0" && mkdir bin && cp /bin/busybox bin &&
		for name in $(busybox --list | grep -vx busybox); do ln -s busybox bin/$name; done && tar -cf image.tar bin`
	dir := t.TempDir()
	outputOf(t, "sh", "-c", build, dir)
	p.do("import", "--change=ENV PATH=/bin", filepath.Join(dir, "image.tar"), o.shellImage)

	kubectl, err := exec.LookPath("kubectl")
	require.NoError(t, err)
	tools := t.TempDir()
	outputOf(t, "cp", "testdata/kubectl", tools)
	require.NoError(t, os.Symlink(filepath.Join(p.programs, "etcdctl"), filepath.Join(tools, "etcdutl")))
	t.Setenv("KUBECTL", kubectl)
	t.Setenv("PODMAN", strings.Join(p.command(), " "))
	t.Setenv("PATH", tools+":"+p.programs+":"+os.Getenv("PATH"))
	return o
}

// try runs a script in a new shell, and keeps the kubelet working until the script ends.
func (o *operator) try(script string) (output string, err error) {
	script = fmt.Sprintf("cd %s\nN=%d\n", o.folder, o.member) + o.block("variables") + o.block("member") + script
	done := make(chan struct{})
	go func() {
		defer close(done)
		var stdout, stderr string
		stdout, stderr, err = runOnce([]string{"timeout", "4m", o.shell, "-ec", script})
		output = stdout
		if err != nil {
			output += "\n" + stderr
		}
	}()
	for {
		o.sync()
		select {
		case <-done:
			return output, err
		case <-time.After(300 * time.Millisecond):
		}
	}
}

func (o *operator) sh(script string) string {
	o.t.Helper()
	output, err := o.try(script)
	require.NoError(o.t, err, "%s\n%s", script, output)
	return output
}

// do runs blocks of the page for the selected member, and returns the output of the last one.
func (o *operator) do(names ...string) (output string) {
	o.t.Helper()
	for _, name := range names {
		output = o.sh(o.block(name))
		o.t.Logf("%s, N=%d\n%s", name, o.member, output)
	}
	return output
}

func (o *operator) onEach(name string) {
	o.t.Helper()
	for o.member = range 3 {
		o.do(name)
	}
}

// follow sets variables, and runs a block of the runbook without the lines that are only for hosts.
func (o *operator) follow(name, variables string) string {
	o.t.Helper()
	block := regexp.MustCompile(`.*# hosts only\n`).ReplaceAllString(o.linked.block(name), "")
	return o.sh(variables + "\n" + block)
}

// ctl runs etcdctl against the selected member.
func (o *operator) ctl(args string) string {
	o.t.Helper()
	return o.sh("etcdctl --endpoints $ME " + args)
}

// await repeats a script until it succeeds.
func (o *operator) await(script string) {
	o.t.Helper()
	deadline := time.Now().Add(3 * time.Minute)
	for {
		output, err := o.try(script)
		if err == nil {
			return
		}
		require.True(o.t, time.Now().Before(deadline), "%s\n%s", script, output)
		time.Sleep(500 * time.Millisecond)
	}
}
