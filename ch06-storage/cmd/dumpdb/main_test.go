package main

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"flag"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"insideetcd/ch01-intro/api/authpb"
	"insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/leasepb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

var update = flag.Bool("update", false, "write the output to testdata; check it then")

const hash = "$2a$10$abcdefghijklmnopqrstuv0123456789ABCDEFGHIJKLMNOPQRSTU" // of no password

// dumped runs the command; the path is replaced by DB.
func dumped(t *testing.T, path string, args ...string) (out, errOut string, status int) {
	t.Helper()
	var o, e strings.Builder
	status = run(append(args, path), &o, &e)
	shorten := func(s string) string { return strings.ReplaceAll(s, path, "DB") }
	return shorten(o.String()), shorten(e.String()), status
}

func requireGolden(t *testing.T, name, got string) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if *update {
		require.NoError(t, os.WriteFile(path, []byte(got), 0o644))
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, string(want), got)
}

// recorded unpacks a database that etcd 3.4.23 has written.
func recorded(t *testing.T, packed string) (path string) {
	f, err := os.Open(packed)
	require.NoError(t, err)
	defer f.Close()
	unpack, err := gzip.NewReader(f)
	require.NoError(t, err)
	data, err := io.ReadAll(unpack)
	require.NoError(t, err)
	path = filepath.Join(t.TempDir(), "db")
	require.NoError(t, os.WriteFile(path, data, 0o400))
	return path
}

// TestDatabasesOfEtcd34 are shown completely, and are not changed.
func TestDatabasesOfEtcd34(t *testing.T) {
	history, leases := "../../mvcc/testdata/history.db.gz", "../../lease/testdata/leases.db.gz"
	for _, c := range []struct {
		golden, packed string
		args           []string
	}{
		{"history.txt", history, nil},
		{"key.txt", history, []string{"-key", "b"}},
		{"key-now-deleted.txt", history, []string{"-key", "d"}},
		{"key-compacted.txt", "../../mvcc/testdata/tombstone.db.gz", []string{"-key", "b"}},
		{"bytes.txt", history, []string{"-bytes", "-bucket", "key", "-limit", "7"}},
		{"leases.txt", leases, []string{"-bucket", "lease", "-bytes"}},
	} {
		t.Run(c.golden, func(t *testing.T) {
			path := recorded(t, c.packed)
			before, err := os.ReadFile(path)
			require.NoError(t, err)
			out, errOut, status := dumped(t, path, c.args...)
			require.Zero(t, status, errOut)
			requireGolden(t, c.golden, out)
			after, err := os.ReadFile(path)
			require.NoError(t, err)
			require.True(t, bytes.Equal(before, after))
			files, err := os.ReadDir(filepath.Dir(path))
			require.NoError(t, err)
			require.Len(t, files, 1)
		})
	}
}

type message interface{ MarshalVTStrict() ([]byte, error) }

func encoded(t *testing.T, m message) []byte {
	b, err := m.MarshalVTStrict()
	require.NoError(t, err)
	return b
}

// made writes a database with these pairs.
func made(t *testing.T, buckets map[string]map[string][]byte) (path string) {
	path = filepath.Join(t.TempDir(), "db")
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true, PageSize: 4096})
	require.NoError(t, err)
	require.NoError(t, db.Update(func(tx *bolt.Tx) error {
		for name, pairs := range buckets {
			bucket, err := tx.CreateBucket([]byte(name))
			require.NoError(t, err)
			for k, v := range pairs {
				require.NoError(t, bucket.Put([]byte(k), v))
			}
		}
		return nil
	}))
	require.NoError(t, db.Close())
	return path
}

func number(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// TestOtherBuckets has the buckets that a small store does not use, and those of later versions.
func TestOtherBuckets(t *testing.T) {
	path := made(t, map[string]map[string][]byte{
		"alarm": {string(encoded(t, &etcdserverpb.AlarmMember{MemberID: 0xac7c97ef0ec193b0, Alarm: etcdserverpb.AlarmType_NOSPACE})): nil},
		"auth":  {"authEnabled": {1}, "authRevision": number(7)},
		"authUsers": {
			"root": encoded(t, &authpb.User{Name: []byte("root"), Password: []byte(hash), Roles: []string{"root"}, Options: &authpb.UserAddOptions{}}),
			"cert": encoded(t, &authpb.User{Name: []byte("cert"), Options: &authpb.UserAddOptions{NoPassword: true}}),
		},
		"authRoles": {"reader": encoded(t, &authpb.Role{Name: []byte("reader"), KeyPermission: []*authpb.Permission{
			{Key: []byte("a")},
			{PermType: authpb.Permission_WRITE, Key: []byte("b"), RangeEnd: []byte("c")},
			{PermType: authpb.Permission_READWRITE, Key: []byte("d"), RangeEnd: []byte{0}},
		}})},
		"cluster":         {"clusterVersion": []byte("3.5.0"), "downgrade": []byte(`{"target-version":"","enabled":false}`)},
		"members":         {"1f": []byte(`{"id":31,"peerURLs":["http://a:2380"],"isLearner":true,"name":"a"}`)},
		"members_removed": {"2e": []byte("removed")},
		"lease":           {string(number(0x20)): encoded(t, &leasepb.Lease{ID: 0x20, TTL: 100, RemainingTTL: 40})},
		"meta":            {"consistent_index": number(9), "term": number(3), "confState": []byte(`{"voters":[31]}`), "storageVersion": []byte("3.6.0")},
		"own":             {"k\xff": []byte("v\x00")},
	})
	out, errOut, status := dumped(t, path)
	require.Zero(t, status, errOut)
	requireGolden(t, "other.txt", out)
	out, _, status = dumped(t, path, "-bytes")
	require.Zero(t, status)
	requireGolden(t, "other-bytes.txt", out)
}

// TestPasswordsAreNotShown, however the record of the user is damaged.
func TestPasswordsAreNotShown(t *testing.T) {
	user := encoded(t, &authpb.User{Name: []byte("root"), Password: []byte(hash), Roles: []string{"root"}, Options: &authpb.UserAddOptions{}})
	at := bytes.Index(user, []byte(hash)) - 2 // the tag of the password
	for _, damage := range []func(b []byte) []byte{
		func(b []byte) []byte { return b },
		func(b []byte) []byte { return b[:len(b)-20] },
		func(b []byte) []byte { b[at] = 0x3a; return b },      // another field
		func(b []byte) []byte { b[at+1] += 100; return b },    // longer
		func(b []byte) []byte { b[at] = 0x07; return b },      // no field
		func(b []byte) []byte { b[1] = 100; return b },        // the name is longer
		func(b []byte) []byte { return append(b, b[at:]...) }, // twice
	} {
		path := made(t, map[string]map[string][]byte{"authUsers": {"root": damage(bytes.Clone(user))}})
		for _, args := range [][]string{nil, {"-bytes"}} {
			out, errOut, _ := dumped(t, path, args...)
			for _, secret := range []string{hash[:10], hash[10:20], "24326124"} {
				require.NotContains(t, out+errOut, secret)
			}
			require.Contains(t, out, `"root"`)
			if len(args) > 0 {
				require.Contains(t, out, "not shown")
			}
		}
	}
}

// TestUndecodablePairsAreMarked, everything else is shown, and the exit status is 1.
func TestUndecodablePairsAreMarked(t *testing.T) {
	rev := string(mvcc.Revision{Main: 2}.AppendTo(nil))
	path := made(t, map[string]map[string][]byte{
		"key":     {"no revision": []byte("x"), rev: {0x0a, 9, 'k'}},
		"lease":   {"short": nil},
		"members": {"1f": []byte("no JSON")},
		"meta":    {"consistent_index": {1}, "finishedCompactRev": []byte("13")},
		"alarm":   {"\xff": nil},
	})
	out, errOut, status := dumped(t, path, "-bytes")
	require.Equal(t, 1, status)
	require.Contains(t, errOut, "7 pairs could not be decoded")
	requireGolden(t, "undecodable.txt", out)
}

// TestOneUndecodablePairIsEnough for the exit status 1.
func TestOneUndecodablePairIsEnough(t *testing.T) {
	_, errOut, status := dumped(t, made(t, map[string]map[string][]byte{"lease": {"short": nil}}))
	require.Equal(t, 1, status)
	require.Contains(t, errOut, "1 pair could not be decoded, see the ?? above")
}

// TestALeaseHasTheKeysOfTheirNewestRecords: c was put with the lease, then deleted; m now has
// another lease, and n none.
func TestALeaseHasTheKeysOfTheirNewestRecords(t *testing.T) {
	records := map[string][]byte{}
	rev := mvcc.Revision{Main: 1}
	add := func(key string, lease int64) {
		rev.Main++
		kv := &mvccpb.KeyValue{Key: []byte(key)}
		if rev.Tombstone = lease < 0; !rev.Tombstone {
			kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease = rev.Main, rev.Main, 1, lease
		}
		records[string(rev.AppendTo(nil))] = encoded(t, kv)
	}
	for _, key := range []string{"a", "c", "m", "n"} {
		add(key, 7)
	}
	add("c", -1)
	add("m", 8)
	add("n", 0)
	out, errOut, status := dumped(t, made(t, map[string]map[string][]byte{
		"key":   records,
		"lease": {string(number(7)): encoded(t, &leasepb.Lease{ID: 7, TTL: 100}), string(number(8)): encoded(t, &leasepb.Lease{ID: 8, TTL: 100})},
	}), "-bucket", "lease")
	require.Zero(t, status, errOut)
	require.Contains(t, out, `0000000000000007 TTL 100 s  keys ["a"]`+"\n")
	require.Contains(t, out, `0000000000000008 TTL 100 s  keys ["m"]`+"\n")
}

// TestAnyBytes: keys and values of any bytes are shown as readable text.
func TestAnyBytes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	b, err := backend.Open(backend.Config{Path: path, Logger: slog.New(slog.DiscardHandler), UnsafeNoFsync: true})
	require.NoError(t, err)
	s, err := mvcc.NewStore(nil, b, mvcc.Config{})
	require.NoError(t, err)
	txn := s.Write()
	for i := range 256 {
		txn.Put([]byte{byte(i)}, []byte{byte(255 - i), 0, '\n'}, 0)
	}
	txn.Put(bytes.Repeat([]byte("long"), 1000), bytes.Repeat([]byte{0}, 2000), 0)
	txn.DeleteRange(interval.Point([]byte{7}))
	txn.End()
	require.NoError(t, s.Close())
	require.NoError(t, b.Close())
	for _, args := range [][]string{{"-limit", "0"}, {"-limit", "0", "-bytes"}, {"-key", "\x07"}} {
		out, errOut, status := dumped(t, path, args...)
		require.Zero(t, status, errOut)
		require.Contains(t, out, `"\a"`)
		if len(args) == 3 {
			require.Contains(t, out, "… 979 more bytes", "64 rows of 16 bytes are shown of a tag, a length and 2000 zeros")
		}
		for _, r := range out {
			require.True(t, r == '\n' || r >= ' ', "%q", r)
		}
	}
}

// TestInUse: a server uses the file. The message says what to do instead.
func TestInUse(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	b, err := backend.Open(backend.Config{Path: path, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	begin := time.Now()
	_, errOut, status := dumped(t, path, "-wait", "10ms")
	require.Equal(t, 1, status)
	require.Equal(t, "dumpdb: DB is in use by a server: stop it, or dump a snapshot (etcdctl snapshot save), which needs no stop\n", errOut)
	require.Less(t, time.Since(begin), 5*time.Second)
	require.NoError(t, b.Close())
	_, _, status = dumped(t, path)
	require.Zero(t, status)
}

// TestSnapshots end with their hash.
func TestSnapshots(t *testing.T) {
	path := recorded(t, "../../mvcc/testdata/history.db.gz")
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	sum := sha256.Sum256(data)
	snapshot := filepath.Join(t.TempDir(), "snapshot")
	require.NoError(t, os.WriteFile(snapshot, append(data, sum[:]...), 0o600))
	out, _, status := dumped(t, snapshot)
	require.Zero(t, status)
	require.Contains(t, out, "behind the pages: 32 bytes, which is the SHA-256 of the rest, as a snapshot has it\n")
	data[len(data)-1] ^= 1
	require.NoError(t, os.WriteFile(snapshot, append(data, sum[:]...), 0o600))
	out, _, status = dumped(t, snapshot)
	require.Zero(t, status)
	require.Contains(t, out, "which is NOT the SHA-256 of the rest")
}

func TestFindsTheDatabaseOfADirectory(t *testing.T) {
	dir := t.TempDir()
	snap := filepath.Join(dir, "member", "snap")
	require.NoError(t, os.MkdirAll(snap, 0o700))
	_, errOut, status := dumped(t, dir)
	require.Equal(t, 1, status)
	require.Contains(t, errOut, "there should be member/snap/db")
	db := recorded(t, "../../mvcc/testdata/nothing.db.gz")
	require.NoError(t, os.Rename(db, filepath.Join(snap, "db")))
	for _, path := range []string{dir, filepath.Join(dir, "member"), snap, filepath.Join(snap, "db")} {
		_, errOut, status := dumped(t, path)
		require.Zero(t, status, errOut)
	}
}

func TestRefused(t *testing.T) {
	noDatabase := filepath.Join(t.TempDir(), "text")
	require.NoError(t, os.WriteFile(noDatabase, bytes.Repeat([]byte("text"), 9999), 0o600))
	for _, c := range []struct {
		path   string
		args   []string
		status int
		want   string
	}{
		{noDatabase, nil, 1, "the database file is damaged"},
		{filepath.Join(t.TempDir(), "nothing"), nil, 1, "no such file"},
		{recorded(t, "../../mvcc/testdata/nothing.db.gz"), []string{"-bucket", "kye"}, 1, `there is no bucket "kye"; there are: meta,`},
		{"too", []string{"many"}, 2, "usage: dumpdb [flags] FILE|DIRECTORY"},
		{"x", []string{"-nonsense"}, 2, "usage: dumpdb"},
		{"x", []string{"-h"}, 0, "usage: dumpdb"},
	} {
		_, errOut, status := dumped(t, c.path, c.args...)
		require.Equal(t, c.status, status, errOut)
		require.Contains(t, errOut, c.want)
	}
}

func TestADamagedFreelistIsReported(t *testing.T) {
	path := made(t, map[string]map[string][]byte{"meta": {"consistent_index": number(7)}})
	image, err := os.ReadFile(path)
	require.NoError(t, err)
	clear(image[5*4096 : 6*4096]) // the first commit writes its tree to page 4 and its freelist to page 5
	require.NoError(t, os.WriteFile(path, image, 0o600))

	out, _, status := dumped(t, path)
	require.Zero(t, status)
	require.Contains(t, out, "the next start rebuilds the damaged freelist on page 5")
	require.Contains(t, out, "consistent_index")
}
