package e2e

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

// ctl2 runs a v2 command of one side's etcdctl, and returns its output and exit status.
func ctl2(t *testing.T, side Side, endpoints string, words ...string) string {
	t.Helper()
	cmd := testenv.Command(t.Context(), bothSides(t).Etcdctl[side], words...)
	cmd.Env = append(cmd.Env, "ETCDCTL_API=2", "ETCDCTL_ENDPOINTS="+endpoints)
	out, err := cmd.CombinedOutput()
	require.NotNil(t, cmd.ProcessState, "%v", err)
	return string(out) + cmd.ProcessState.String()
}

// The v2 commands of our etcdctl must print the same as Debian's while members are listed, added and removed.
// When one member of three is dead, commands use another one, and cluster-health reports a degraded cluster.
func TestV2CommandsOnACluster(t *testing.T) {
	reference(t)
	t.Parallel()

	// m1 is ours, and m2 and m3 are Debian's.
	c := startCluster(t, "odd", "--enable-v2", "--strict-reconfig-check=false")
	endpoints := "http://" + strings.Join(c.Endpoints(), ",http://")
	same := func(want string, words ...string) {
		t.Helper()
		own := ctl2(t, Ours, endpoints, words...)
		require.Equal(t, ctl2(t, Debian, endpoints, words...), own)
		require.Contains(t, own, want)
	}
	same("cluster is healthy", "cluster-health")
	same("isLeader=true", "member", "list")

	// Each call needs unused URLs. The helper replaces them with placeholders, so the outputs can be compared.
	require.Equal(t, addAndRemoveMember(t, Debian, endpoints, "http://127.0.0.1:9", "http://127.0.0.1:10"),
		addAndRemoveMember(t, Ours, endpoints, "http://127.0.0.1:11", "http://127.0.0.1:12"))

	dead := c.Members()[2]
	dead.Kill()
	c.healthy()
	same("cluster is degraded\nexit status 5", "cluster-health")
	same("v", "set", "k", "v")
	endpoints = dead.ClientURL + "," + c.Members()[0].ClientURL
	for range 4 { // the first endpoint is random
		same("v", "--no-sync", "get", "--quorum", "k")
	}
}

// addAndRemoveMember adds a member, changes its URL and removes it. The ID is a hash of the URL and
// the time, so each call needs new URLs; the output is sorted, because the order of members depends
// on the ID.
func addAndRemoveMember(t *testing.T, side Side, endpoints, url, laterURL string) string {
	t.Helper()
	said := ctl2(t, side, endpoints, "member", "add", "new", url)
	id := regexp.MustCompile(`with ID ([0-9a-f]+) to cluster\n\n`).FindStringSubmatch(said)
	require.NotNil(t, id, said)
	for _, words := range [][]string{
		{"member", "list"}, {"member", "update", id[1], laterURL}, {"member", "list"},
		{"member", "remove", id[1]}, {"member", "remove", id[1]}, {"member", "list"},
	} {
		said += "\n" + ctl2(t, side, endpoints, words...)
	}
	said = strings.NewReplacer(id[1], "<id>", laterURL, "<later URL>", url, "<URL>").Replace(said)
	all := strings.FieldsFunc(said, func(c rune) bool { return strings.ContainsRune("\n,\"", c) })
	slices.Sort(all)
	return strings.Join(all, "\n")
}

// Both servers can start from a backup that either etcdctl has made, even if the log begins with a snapshot.
// The new cluster has the same keys at the same indexes, and none of the old members. With --with-v3, it also
// has the v3 keys.
func TestV2BackupStartsANewCluster(t *testing.T) {
	etcd := reference(t)
	t.Parallel()
	old := start(t, etcd, Options{Flags: []string{"--enable-v2", "--snapshot-count", "20"}})
	url := "http://" + old.ClientAddr
	require.Contains(t, ctl2(t, Debian, url, "set", "first", "key"), "exit status 0")
	require.Contains(t, keysV2(t, startFromBackup(t, Debian, ours(t), old.Dir)), `"/first"`, "before the first snapshot")

	for range 10 {
		put(t, old, "v3", "key")
		for _, side := range []Side{Debian, Ours} {
			require.Contains(t, ctl2(t, side, url, "mk", "--in-order", "queue", "job"), "exit status 0")
		}
	}
	v3 := contentOf(t, old)
	keys := keysV2(t, old)
	require.Equal(t, 20, strings.Count(keys, "job"))

	for _, side := range []Side{Debian, Ours} {
		for _, binary := range []string{etcd, ours(t)} {
			require.Equal(t, keys, keysV2(t, startFromBackup(t, side, binary, old.Dir)),
				"%s, with a backup by %s etcdctl while the member is running", binary, side)
		}
	}
	stop(t, old)
	for _, binary := range []string{etcd, ours(t)} {
		s := startFromBackup(t, Ours, binary, old.Dir, "--with-v3")
		require.Equal(t, keys, keysV2(t, s))
		require.Equal(t, v3, contentOf(t, s))
	}
}

func keysV2(t *testing.T, s *Server) string {
	t.Helper()
	return ctl2(t, Debian, "http://"+s.ClientAddr, "-o", "json", "ls", "--sort", "--recursive")
}

// startFromBackup starts a new cluster from a backup of dir, which one side's etcdctl makes.
func startFromBackup(t *testing.T, side Side, etcd, dir string, flags ...string) *Server {
	t.Helper()
	copied := filepath.Join(t.TempDir(), "copy")
	said := ctl2(t, side, "", append([]string{"backup", "--data-dir", dir, "--backup-dir", copied}, flags...)...)
	require.Contains(t, said, "exit status 0")
	s := start(t, etcd, Options{Dir: copied, Flags: []string{"--enable-v2", "--force-new-cluster"}})
	require.Contains(t, ctl2(t, Ours, "http://"+s.ClientAddr, "cluster-health"), "cluster is healthy")
	return s
}
