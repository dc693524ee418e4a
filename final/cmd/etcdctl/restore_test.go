package main

import (
	"compress/gzip"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
	"insideetcd/final/embed"
)

// startIn starts a member in dir, with the identity that `snapshot restore` gives by default.
func startIn(t *testing.T, dir string) (*embed.Etcd, error) { return startWithLogIn(t, dir, "") }

// startWithLogIn is like startIn, with walDir as the value of --wal-dir.
func startWithLogIn(t *testing.T, dir, walDir string) (*embed.Etcd, error) {
	cfg := embed.NewConfig()
	cfg.WalDir = walDir
	cfg.BcryptCost = auth.MinBcryptCost // so that a sign-in beats the dial timeout even on a busy machine
	cfg.Dir, cfg.Logger = dir, slog.New(slog.DiscardHandler)
	cfg.ListenPeerUrls[0].Host, cfg.ListenClientUrls[0].Host = "127.0.0.1:0", "127.0.0.1:0"
	e, err := embed.StartEtcd(cfg)
	if err != nil {
		return nil, err
	}
	t.Cleanup(e.Close)
	select {
	case <-e.ReadyNotify():
		return e, nil
	case err := <-e.Err():
		return nil, err
	}
}

// savedBy37 returns a snapshot that etcd 3.7.4 saved: a=2, leased=3 with a lease, a compaction, and
// authentication with root's password "secret".
func savedBy37(t *testing.T) string {
	packed, err := os.Open("testdata/saved-by-3.7.db.gz")
	require.NoError(t, err)
	defer packed.Close()
	r, err := gzip.NewReader(packed)
	require.NoError(t, err)
	content, err := io.ReadAll(r)
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "s.db")
	require.NoError(t, os.WriteFile(path, content, 0o600))
	return path
}

// A snapshot that etcd 3.7 saved must be restored with its keys, its lease and its root user. It contains a=2, and
// a second key that has a lease of 3,600 seconds.
func TestASnapshotOfALaterVersionIsRestored(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	prints(t, exitSuccess, "snapshot", "restore", savedBy37(t), "--data-dir", dir)
	e, err := startIn(t, dir)
	require.NoError(t, err)
	c, err := clientv3.New(clientv3.Config{
		Endpoints: []string{e.Clients[0].Addr().String()},
		Username:  "root",
		Password:  "secret",
	})
	require.NoError(t, err)
	defer c.Close()
	all, err := c.Get(t.Context(), "", clientv3.WithPrefix())
	require.NoError(t, err)
	require.Len(t, all.Kvs, 2)
	require.Equal(t, "2", string(all.Kvs[0].Value))
	lease, err := c.TimeToLive(t.Context(), clientv3.LeaseID(all.Kvs[1].Lease))
	require.NoError(t, err)
	require.EqualValues(t, 3600, lease.GrantedTTL)
}

// The only member of a cluster has lost its log. The first command that its error message suggests must
// recover all the keys.
func TestTheAdviceAfterALostLogKeepsTheKeys(t *testing.T) {
	dir, fresh := filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "fresh")
	e, err := startIn(t, dir)
	require.NoError(t, err)
	_, err = v3rpctest.Client(t, e.Clients[0].Addr().String()).Put(t.Context(), "a", "1")
	require.NoError(t, err)
	e.Close()
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "member", "wal")))

	_, err = startIn(t, dir)
	require.Error(t, err)
	advice := regexp.MustCompile(`'etcdctl snapshot restore (.*) --skip-hash-check --data-dir NEW'`).FindStringSubmatch(err.Error())
	require.NotNil(t, advice, err.Error())
	require.Less(t, strings.Index(err.Error(), advice[0]), strings.LastIndex(err.Error(), "backup"),
		"the advice must come before the mention of a backup, which loses more data")
	prints(t, exitSuccess, "snapshot", "restore", advice[1], "--skip-hash-check", "--data-dir", fresh)
	e, err = startIn(t, fresh)
	require.NoError(t, err)
	require.Equal(t, "a\n1\n", prints(t, exitSuccess, "--endpoints", e.Clients[0].Addr().String(), "get", "a"))
}

// The log of a restored member begins at entry 1, but replaying it would not bring back the restored keys.
func TestARestoredMemberDoesNotStartWithoutItsDatabase(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	prints(t, exitSuccess, "snapshot", "restore", savedBy37(t), "--data-dir", dir)
	e, err := startIn(t, dir)
	require.NoError(t, err)
	e.Close()

	for _, lost := range []string{"snap/db", "snap"} {
		require.NoError(t, os.RemoveAll(filepath.Join(dir, "member", lost)))
		_, err = startIn(t, dir)
		require.ErrorContains(t, err, "rebuild the cluster", lost)
	}
}

// A member with --wal-dir is restored without that flag. It must not replay its old log over the restored keys,
// and whether or not that log is still there, the error has to name the new one.
func TestARestoreThatForgetsTheLogDirectoryIsNoticed(t *testing.T) {
	dir, walDir := filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "w")
	e, err := startWithLogIn(t, dir, walDir)
	require.NoError(t, err)
	e.Close()
	require.NoError(t, os.RemoveAll(dir))
	prints(t, exitSuccess, "snapshot", "restore", savedBy37(t), "--data-dir", dir)

	restoredLog := filepath.Join(dir, "member", "wal")
	for range 2 {
		_, err = startWithLogIn(t, dir, walDir)
		require.ErrorContains(t, err, "there is a log in "+restoredLog)
		require.ErrorContains(t, err, "move that log", "a copy would leave the log where it is, and the error too")
		require.ErrorContains(t, err, "--wal-dir NEW")
		require.NoError(t, os.RemoveAll(walDir))
	}

	require.NoError(t, os.Rename(restoredLog, walDir))
	_, err = startWithLogIn(t, dir, walDir)
	require.NoError(t, err, "the advice must work")
}

// The data directory may be a mount point, so a failed restore must not remove it.
func TestAFailedRestoreLeavesTheDirectoryAsItWas(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "lost+found"), 0o700))
	// This restore fails because the revision would overflow.
	prints(t, exitError, "snapshot", "restore", savedBy37(t), "--data-dir", dir,
		"--mark-compacted", "--bump-revision", "9223372036854775807")
	require.DirExists(t, filepath.Join(dir, "lost+found"))
	prints(t, exitSuccess, "snapshot", "restore", savedBy37(t), "--data-dir", dir)
}

// The restored keys are in no entry, so a member that fell back to its log would send a new member none of them.
// Neither the member nor a backup of it may do so, and the advice must recover all the keys.
func TestARestoredMemberDoesNotFallBackToItsLog(t *testing.T) {
	for name, lose := range map[string]func(path string) error{
		"deleted": os.Remove,
		"damaged": func(path string) error { return os.Truncate(path, 10) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "data")
			prints(t, exitSuccess, "snapshot", "restore", savedBy37(t), "--data-dir", dir)
			e, err := startIn(t, dir)
			require.NoError(t, err)
			e.Close()
			file := snap.FileName(1, 1)
			require.NoError(t, lose(filepath.Join(dir, "member", "snap", file)))

			copied := filepath.Join(t.TempDir(), "copy")
			said := outputOf(t, &os.Stderr, func() {
				run([]string{"backup", "--with-v3", "--data-dir", dir, "--backup-dir", copied}, []string{"ETCDCTL_API=2"})
			})
			require.Contains(t, said, file)
			require.NoDirExists(t, copied)

			database := filepath.Join(dir, "member", "snap", "db")
			for range 2 {
				_, err = startIn(t, dir)
				require.ErrorContains(t, err, file)
				require.ErrorContains(t, err, "snapshot restore "+database+" --skip-hash-check")
			}

			fresh := filepath.Join(t.TempDir(), "fresh")
			prints(t, exitSuccess, "snapshot", "restore", database, "--skip-hash-check", "--data-dir", fresh)
			e, err = startIn(t, fresh)
			require.NoError(t, err)
			value := prints(t, exitSuccess, "--endpoints", e.Clients[0].Addr().String(), "--user", "root:secret", "get", "a")
			require.Equal(t, "a\n2\n", value)
		})
	}
}
