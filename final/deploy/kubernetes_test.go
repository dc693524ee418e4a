//go:build deploy

package deploy

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestTheRunbookForKubernetes takes one cluster through all sections of KUBERNETES.md, with authentication on. A
// real Kubernetes API server, which stores its data in our etcd, accepts the manifests, and the real controllers
// create the pods. After each section, all members must be healthy and have the key that was written first.
func TestTheRunbookForKubernetes(t *testing.T) {
	o := newOperator(t)
	sections := []func(){
		o.install, o.scrape, o.differentData, o.upgrade, o.backUp, o.deletedKeys, o.lostMajority, o.restore,
	}
	for _, section := range sections {
		section()
		o.await(o.block("health"))
		o.await("for p in etcd-0 etcd-1 etcd-2; do ctl $p get first | grep -x " + firstValue + " || exit; done")
	}
	o.requireAllUsed() // Every block of commands on the page must have been run.
}

func (o *operator) install() {
	o.do("ca")
	o.do("certificate")

	// The manifest alone does not create a cluster.
	o.sh("k apply --warnings-as-errors -f kubernetes.yml")
	o.await("k logs etcd-0 --tail=5 | grep 'cannot join the cluster'")
	o.sh("k wait --for=jsonpath={.status.expectedPods}=3 poddisruptionbudget/etcd")
	o.do("stop")
	o.sh("k delete pvc -l app=etcd")

	o.do("bootstrap")
	o.refused("bootstrap", "already exists")
	o.sh("ctl etcd-0 put first " + firstValue)
	o.sh("ctl etcd-0 user add root:secret && ctl etcd-0 user grant-role root root && ctl etcd-0 auth enable")
	o.do("look")

	o.sh("k create configmap etcd-bootstrap") // as after an interrupted installation
	o.refused("health", "finish the installation")
	o.sh("k delete configmap etcd-bootstrap")
}

// scrape runs this machine's Prometheus in the network of the pods.
func (o *operator) scrape() {
	here, err := os.Getwd()
	require.NoError(o.t, err)
	o.start("prometheus", "--volume=/usr:/usr:ro", "--volume=/lib:/lib:ro", "--volume=/lib64:/lib64:ro",
		"--volume="+here+":/config:ro", "--tmpfs=/data", o.shellImage,
		"/usr/bin/prometheus", "--config.file=/config/prometheus-kubernetes.yml", "--storage.tsdb.path=/data")
	query := "9090/api/v1/query?query=" + url.QueryEscape(`sum(etcd_server_has_leader{job="etcd"}) == 3`)
	o.await(strings.Join(o.curl("prometheus", query), " ") + " | grep value")
	o.podman.do("rm", "--force", "prometheus")
}

func (o *operator) differentData() {
	// The periodic check finds damage to the leader. The test does not wait ten minutes for it.
	o.sh("cp kubernetes.yml shipped.yml && sed -i s/corrupt-check-time=10m/corrupt-check-time=2s/ kubernetes.yml")
	o.do("upgrade")
	o.await(`ID=$(ctl etcd-1 endpoint status | cut -d, -f2)
		ctl etcd-1 --endpoints $ALL move-leader $ID && ctl etcd-1 endpoint status | grep ', true, false,'`)
	o.await(damage(o.database("etcd-1"), firstValue) + "; ctl etcd-0 alarm list | grep CORRUPT")

	// No pod is ready now, so the Service has no endpoints. Each pod's etcdctl still reaches its own member.
	o.sh("k wait --for=condition=Ready=false pod/etcd-{0,1,2}")
	o.sh("ctl etcd-1 get first | grep -x " + damagedValue + " && ctl etcd-2 get first | grep -x " + firstValue)
	o.sh("ctl etcd-1 --endpoints https://etcd-0.peers.etcd.svc:2379 get first | grep -x " + firstValue)

	o.refused("shrink", "the data differ")
	o.refused("disarm", "still differ")
	counts := o.sh("{\n" + o.block("compare") + "} | cut -d, -f2 | sort | uniq -c | awk '{print $1}' | sort")
	require.Equal(o.t, "1\n2", counts, "two hashes are equal, and the third differs")
	o.refused("replace", "first choose a member")
	o.pod = "etcd-0"
	o.refused("replace", "their hashes differ")
	o.replace("etcd-1")
	o.refused("replace", "this member works")
	o.do("disarm")
	o.sh("ctl etcd-0 put after repair")

	// The initial check finds damage to a member that was down.
	o.sh("mv shipped.yml kubernetes.yml")
	o.do("upgrade")
	o.switchOff("etcd-2")
	o.sh(damage(o.database("etcd-2"), firstValue))
	clear(o.off)
	o.await("k logs etcd-2 --tail=5 | grep 'found data inconsistency with peers'")
	o.replace("etcd-2")
}

// upgrade moves the pods to a newer image, renews their certificate, and shrinks the database.
func (o *operator) upgrade() {
	o.podman.do("tag", "insideetcd", "insideetcd:newer")
	o.sh("sed -i 's/image: insideetcd/&:newer/' kubernetes.yml")
	o.do("upgrade")
	require.Equal(o.t, 3, strings.Count(o.podman.do("ps", "--format={{.Image}}"), "insideetcd:newer"))

	o.do("certificate")
	o.await("cmp tls.crt " + filepath.Join(o.volumes, "etcd-tls", "tls.crt"))
	o.do("shrink")
	o.do("shrink") // there is nothing left to compact
}

// backUp creates 20 old backups, numbered 10 to 29, and then runs the backup job. The job keeps the newest 14,
// which are its own and those numbered 17 to 29.
func (o *operator) backUp() {
	backups := o.claims["backups"]
	require.NoError(o.t, os.Mkdir(backups, 0o755))
	o.sh("for day in {10..29}; do touch -t 200101${day}0300 " + backups + "/backup-$day.db; done")
	o.do("backup")

	kept := o.sh(o.block("list"))
	require.Equal(o.t, 14, strings.Count(kept, ".db"), kept)
	require.Contains(o.t, kept, "backup-17.db")
	require.NotContains(o.t, kept, "backup-16.db")
}

// deletedKeys deletes keys by mistake, and brings them back, first from the history and then from a backup.
func (o *operator) deletedKeys() {
	const ctl = "k exec -i etcd-0 -- etcdctl"
	o.sh(writeKeysToDelete(ctl))
	want := o.sh(printDeletedKeys(ctl))
	o.do("backup")
	before := o.sh("revision etcd-0")
	o.sh("ctl etcd-0 compaction " + before + " && " + deleteKeys(ctl))

	// The watch never ends by itself, so this ctl stands in for Ctrl-C.
	const stopSoon = `ctl() { timeout -s KILL 3 kubectl --namespace etcd exec $1 -- etcdctl "${@:2}"; }`
	o.await("PREFIX=shop/\n" + stopSoon + "\n{\n" + o.block("deletions") + "} | grep BEFORE=" + before)

	fromHistory := "PREFIX=shop/ BEFORE=" + before + "\n" + o.block("from-history")
	o.sh(fromHistory)
	requireSkipped(o.t, o.sh(o.block("undelete")))
	require.Equal(o.t, want, o.sh(printDeletedKeys(ctl)))

	o.sh(deleteKeys(ctl))
	o.do("shrink")
	o.sh("{\n" + fromHistory + "} 2>&1 | grep 'has been compacted'")
	o.refused("undelete", "has no keys")
	o.do("fetch")
	o.sh("PREFIX=shop/\n" + o.block("from-backup") + "rm restore.db")
	requireSkipped(o.t, o.sh(o.block("undelete")))
	require.Equal(o.t, want, o.sh(printDeletedKeys(ctl)))
}

func (o *operator) lostMajority() {
	o.sh("ctl etcd-0 put after-the-backup yes")

	// Two members lose their volumes while the third is down, and someone applies the manifest again.
	o.switchOff("etcd-0", "etcd-1", "etcd-2")
	o.sh("k apply -f kubernetes.yml && rm -r " + o.claims["data-etcd-1"] + " " + o.claims["data-etcd-2"])
	o.off = map[string]bool{"etcd-0": true}
	o.await("k logs etcd-1 --tail=5 | grep 'cannot join the cluster' && k logs etcd-2 --tail=5 | grep 'lost its data'")
	o.refused("bootstrap", "already exists")

	// The survivor is live although it has no majority. Otherwise it would be restarted while it waits.
	clear(o.off)
	o.await("ctl etcd-0 version")
	member := get[pod](o.api, "pods/etcd-0").Spec.Containers[0]
	o.awaitGet("etcd-0", member.StartupProbe.String())
	o.awaitGet("etcd-0", member.LivenessProbe.String())

	o.pod = "etcd-1"
	o.refused("replace", "do not respond")
	o.refused("rescue", "stop the members first")
	o.do("stop")
	o.refused("new-volume", "restore.db") // nothing is deleted before the survivor's data are safe
	o.refused("rescue", "has no keys")
	o.pod = "etcd-0"
	o.do("rescue")
	o.pod = "etcd-1"
	o.do("new-volume")
	o.do("restore")
	o.do("start")
	o.sh("ctl etcd-2 get after-the-backup | grep yes")
}

// restore goes back to a backup that is older than the data that lostMajority has restored.
func (o *operator) restore() {
	seen := o.sh("ctl etcd-0 del first -w fields | " + printRevision)
	o.do("fetch")
	o.refused("restore", "stop the members first")
	o.do("stop")
	o.do("restore")
	o.do("start")
	o.sh("ctl etcd-0 watch first --rev " + seen + " |& grep compacted")
}

// replace replaces a member. It retries each command block until the block succeeds, as the runbook tells the
// operator to do.
func (o *operator) replace(name string) {
	o.pod = name
	o.await(o.block("replace"))
	o.await(o.block("promote"))
	o.await("serving $POD")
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
	pod        string // the variable POD
}

func newOperator(t *testing.T) *operator {
	p := newPodman(t)
	o := &operator{
		kubelet:    newKubelet(p, startControlPlane(t, filepath.Join(p.programs, "etcd"))),
		pages:      newPages(t, "KUBERNETES.md"),
		t:          t,
		folder:     t.TempDir(),
		shellImage: findIn(t, "kubernetes-shell.yml", `image: (\S+)`)[0],
	}
	outputOf(t, "cp", "kubernetes.yml", "kubernetes-shell.yml", o.folder)

	// No registry can be reached, so the image with the shell is made from Debian's static BusyBox.
	const build = `cd "$0" && mkdir bin && cp /bin/busybox bin &&
		for name in $(busybox --list | grep -vx busybox); do ln -s busybox bin/$name; done && tar -cf image.tar bin`
	dir := t.TempDir()
	outputOf(t, "sh", "-c", build, dir)
	p.do("import", "--change=ENV PATH=/bin", filepath.Join(dir, "image.tar"), o.shellImage)

	kubectl, err := exec.LookPath("kubectl")
	require.NoError(t, err)
	outputOf(t, "cp", "testdata/kubectl", p.programs)
	t.Setenv("KUBECTL", kubectl)
	t.Setenv("PODMAN", strings.Join(p.command(), " "))
	t.Setenv("PATH", p.programs+":"+os.Getenv("PATH"))
	return o
}

// try runs a script in a new shell, and keeps the kubelet working until the script ends.
func (o *operator) try(script string) (output string, err error) {
	script = fmt.Sprintf("cd %s\nPOD=%s\n%s%s", o.folder, o.pod, o.block("shell"), script)
	done := make(chan struct{})
	go func() {
		defer close(done)
		var stdout, stderr string
		stdout, stderr, err = runOnce([]string{"timeout", "4m", "bash", "-c", script})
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

func (o *operator) do(name string) {
	o.t.Helper()
	o.t.Logf("%s\n%s", name, o.sh(o.block(name)))
}

func (o *operator) refused(name, reason string) {
	o.t.Helper()
	output, err := o.try(o.block(name))
	require.Error(o.t, err, "%s must be refused\n%s", name, output)
	require.Contains(o.t, output, reason)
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
