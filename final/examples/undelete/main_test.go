package main

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/embed"
)

// large fits in a put, but not in a transaction.
var large = strings.Repeat("x", 1_572_824)

// A fixture is a one-member cluster, with helpers that fail the test on any error.
type fixture struct {
	t      *testing.T
	client *clientv3.Client
	url    string
}

func start(t *testing.T) *fixture {
	cfg := embed.NewConfig()
	cfg.Dir = t.TempDir()
	cfg.TickMs, cfg.ElectionMs = 10, 100
	cfg.Logger = slog.New(slog.DiscardHandler)
	anyPort, err := embed.ParseURLs("http://127.0.0.1:0")
	require.NoError(t, err)
	cfg.ListenPeerUrls, cfg.ListenClientUrls = anyPort, anyPort
	member, err := embed.StartEtcd(cfg)
	require.NoError(t, err)
	t.Cleanup(member.Close)
	<-member.ReadyNotify()

	url := member.Clients[0].Addr().String()
	client, err := clientv3.NewFromURL(url)
	require.NoError(t, err)
	t.Cleanup(func() { client.Close() })
	return &fixture{t, client, url}
}

var put, del = clientv3.OpPut, clientv3.OpDelete

// do applies the operations in order, and returns the current revision.
func (f *fixture) do(ops ...clientv3.Op) int64 {
	for _, op := range ops {
		_, err := f.client.Do(f.t.Context(), op)
		require.NoError(f.t, err)
	}
	now, err := f.client.Get(f.t.Context(), "any")
	require.NoError(f.t, err)
	return now.Header.Revision
}

// undelete runs the program on the prefix "/", and returns its output.
func (f *fixture) undelete(args ...string) string {
	var out strings.Builder
	args = append(args, "--endpoints", f.url, "--prefix", "/")
	require.NoError(f.t, command(f.t.Context(), &out, args...))
	return out.String()
}

func (f *fixture) values() map[string]string {
	r, err := f.client.Get(f.t.Context(), "", clientv3.WithPrefix())
	require.NoError(f.t, err)
	values := map[string]string{}
	for _, kv := range r.Kvs {
		values[string(kv.Key)] = string(kv.Value)
	}
	return values
}

func TestEachKeyGetsItsLastValue(t *testing.T) {
	t.Parallel()
	f := start(t)
	require.Contains(t, f.undelete(), "No deleted keys") // Revision 1 has no event.

	lease, err := f.client.Grant(t.Context(), 60)
	require.NoError(t, err)
	f.do(put("/a", "secret"), put("/b", "old"), del("/a"), put("/b", "new"), put("/c", "c"), del("/b"), del("/c"))
	f.do(put("/twice", "1"), del("/twice"), put("/twice", "2"), put("/\xff\n", "\x00\xff"), put("/empty", ""))
	f.do(put("/lock", "", clientv3.WithLease(lease.ID)), del("/", clientv3.WithPrefix()))
	f.do(put("outside", ""), del("outside"))

	listed := f.undelete()
	require.Contains(t, listed, `would restore: "/a" (deleted at revision 4)`)
	require.Empty(t, f.values())

	written := f.undelete("--write")
	require.Contains(t, written, `restored: "/\xff\n"`)
	require.Contains(t, written, `skipped, had a lease: "/lock"`)
	require.NotContains(t, listed+written, "secret")
	require.Equal(t, map[string]string{
		"/a": "secret", "/b": "new", "/c": "c", "/twice": "2", "/\xff\n": "\x00\xff", "/empty": "",
	}, f.values())

	revision := f.do()
	require.Contains(t, f.undelete(), `skipped, exists: "/a"`)
	require.Contains(t, f.undelete("--write"), `skipped, exists: "/a"`)
	require.Equal(t, revision, f.do(), "a second run must change nothing")
}

func TestCompactionAndSinceLimitTheHistory(t *testing.T) {
	t.Parallel()
	f := start(t)
	f.do(put("/a", "a"), put("/b", "b"), put("/c", "c"), del("/a"))
	_, err := f.client.Compact(t.Context(), 5)
	require.NoError(t, err)
	require.Contains(t, f.undelete(), "begins at revision 5.")

	revision := f.do(del("/b"), del("/c"))
	f.undelete("--write", "--since", fmt.Sprint(revision))
	require.Equal(t, map[string]string{"/c": "c"}, f.values())
	f.undelete("--write")
	require.Equal(t, map[string]string{"/b": "b", "/c": "c"}, f.values())
}

func TestABackupSuppliesDeletedAndExistingKeys(t *testing.T) {
	t.Parallel()
	f, backup := start(t), start(t)
	backup.do(put("/a", "a"), del("/a"), put("/b", "old"), del("/b"), put("/b", "new"), put("/c", "old"))
	f.do(put("/c", "live"))

	require.NotContains(t, f.undelete("--write", "--from", backup.url), `"/c"`, "this key was never deleted")
	require.Equal(t, map[string]string{"/a": "a", "/b": "new", "/c": "live"}, f.values())
}

// racingKV writes each key that begins with "/race" just after its current state has been read.
type racingKV struct{ clientv3.KV }

func (kv racingKV) Get(ctx context.Context, key string, opts ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	r, err := kv.KV.Get(ctx, key, opts...)
	if err == nil && r.Count == 0 && strings.HasPrefix(key, "/race") {
		_, err = kv.Put(ctx, key, "theirs")
	}
	return r, err
}

func TestLargeValuesAndConcurrentWrites(t *testing.T) {
	t.Parallel()
	f := start(t)
	f.do(put("/race/large", large), put("/race/small", "ours"), put("/safe/large", large))
	f.do(del("/", clientv3.WithPrefix()))
	f.client.KV = racingKV{f.client.KV}

	var out strings.Builder
	u := &undeleter{source: f.client, target: f.client, prefix: "/", write: true, out: &out}
	require.EqualError(t, u.run(t.Context()), "1 of 3 keys failed")
	require.Contains(t, out.String(), `failed: "/race/large": overwrote a concurrent write`)
	require.Contains(t, out.String(), `skipped, exists: "/race/small"`)
	values := f.values()
	require.Equal(t, "theirs", values["/race/small"])
	require.True(t, values["/safe/large"] == large, "the key after the failure must be restored")
}

func TestADeadEndpointIsReportedWithinSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		err := command(t.Context(), t.Output(), "--endpoints", "unix:///missing.sock", "--prefix", "/")
		require.ErrorContains(t, err, "connecting to unix:///missing.sock")
		require.Less(t, time.Since(began), 10*time.Second)
	})
}
