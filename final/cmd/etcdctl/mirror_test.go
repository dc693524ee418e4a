package main

import (
	"context"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/ch01-intro/support/testenv/testcert"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
	"insideetcd/final/embed"
)

// keysBelow returns a line KEY=VALUE for each key with the given prefix. The prefix itself is left out.
func keysBelow(t *testing.T, client *clientv3.Client, prefix string) string {
	t.Helper()
	r, err := client.Get(context.Background(), prefix, clientv3.WithPrefix())
	require.NoError(t, err)
	var lines []string
	for _, kv := range r.Kvs {
		lines = append(lines, strings.TrimPrefix(string(kv.Key), prefix)+"="+string(kv.Value))
	}
	return strings.Join(lines, "\n")
}

// A mirror reads all keys again when the source has compacted revisions that it still needs. In that second
// round, it must delete the keys that have disappeared, but keep the destination's other keys.
func TestAMirrorsSecondRoundDeletesMissingKeys(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	from, to := v3rpctest.Client(t, v3rpctest.Start(t)), v3rpctest.Client(t, v3rpctest.Start(t))
	put := func(c *clientv3.Client, key, value string) {
		t.Helper()
		_, err := c.Put(ctx, key, value)
		require.NoError(t, err)
	}
	for i := range 300 {
		put(from, fmt.Sprintf("a/%d", i), "old")
	}
	put(to, "b/foreign", "stays")
	m := &mirrorMaker{from: from, to: to, prefix: "a/", destPrefix: "b/", maxOps: 100, copied: map[string]int{}}
	ended := make(chan error)
	same := func() bool {
		theirs := strings.ReplaceAll(keysBelow(t, to, "b/")+"\n", "foreign=stays\n", "")
		return theirs == keysBelow(t, from, "a/")+"\n"
	}
	go func() { ended <- m.runRound(ctx) }()
	require.Eventually(t, same, 30*time.Second, time.Millisecond)

	// Delete 111 keys in a single revision, which is more than maxOps, and then put a new key.
	_, err := from.Delete(ctx, "a/1", clientv3.WithPrefix())
	require.NoError(t, err)
	put(from, "a/new", "new")
	require.Eventually(t, same, 30*time.Second, time.Millisecond)
	cancel()
	<-ended

	// Delete one key and change another while no mirror is running.
	ctx, cancel = context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	_, err = from.Delete(ctx, "a/2")
	require.NoError(t, err)
	put(from, "a/3", "new")
	go func() { ended <- m.run(ctx) }()
	require.Eventually(t, same, 30*time.Second, time.Millisecond)
	require.Contains(t, keysBelow(t, to, "b/"), "foreign=stays")
	cancel()
	<-ended
}

// With --rev the mirror copies only the changes since that revision, and fails if they are compacted.
func TestAMirrorStartsAtARevision(t *testing.T) {
	from, to := v3rpctest.Client(t, v3rpctest.Start(t)), v3rpctest.Client(t, v3rpctest.Start(t))
	for _, key := range []string{"a/2", "a/3", "a/4"} { // named after their revisions
		_, err := from.Put(t.Context(), key, "v")
		require.NoError(t, err)
	}
	m := &mirrorMaker{from: from, to: to, prefix: "a/", firstRev: 3, maxOps: 1, copied: map[string]int{}}

	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- m.run(ctx) }()
	require.Eventually(t, func() bool { return keysBelow(t, to, "") == "3=v\n4=v" }, time.Minute, time.Millisecond)
	cancel()
	<-ended

	_, err := from.Compact(t.Context(), 4)
	require.NoError(t, err)
	require.ErrorIs(t, m.run(t.Context()), rpctypes.ErrCompacted)
}

// TestAMirrorWaitsForItsDestination stops the destination and starts it again. The changes that were made
// while it was down must still arrive.
func TestAMirrorWaitsForItsDestination(t *testing.T) {
	etcd := testenv.StartReference(t, t.TempDir())
	from, to := v3rpctest.Client(t, v3rpctest.Start(t)), v3rpctest.Client(t, etcd.ClientAddr)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	m := &mirrorMaker{from: from, to: to, maxOps: mirrorOps, copied: map[string]int{}}
	ended := make(chan error)
	go func() { ended <- m.run(ctx) }()
	arrives := func(value string) {
		t.Helper()
		_, err := from.Put(ctx, "a", value)
		require.NoError(t, err)
		hasArrived := func() bool { return keysBelow(t, to, "") == "a="+value }
		require.Eventually(t, hasArrived, 30*time.Second, time.Millisecond)
	}
	arrives("1")
	_, err := etcd.Stop()
	require.NoError(t, err)
	for i := range 3 {
		_, err := from.Put(ctx, "a", fmt.Sprint("meanwhile ", i))
		require.NoError(t, err)
	}
	require.NoError(t, etcd.Start())
	arrives("2")
	r, err := to.Get(ctx, "a")
	require.NoError(t, err)
	// The key was put five times: once before, three times during and once after the outage.
	require.GreaterOrEqual(t, r.Kvs[0].Version, int64(5), "no change is missing")
	cancel()
	<-ended
}

// "check datascale" deletes the keys that it has written, and refuses to run if its prefix already has keys.
func TestDatascale(t *testing.T) {
	endpoint := v3rpctest.Start(t)
	c := &ctl{}
	root := c.rootCommand()
	// Run a harmless command first, so that c has parsed the global flags.
	root.SetArgs([]string{"--endpoints", endpoint, "version"})
	require.NoError(t, root.Execute())
	// Write 200 pairs of 1,024 bytes with 5 clients, and compact and defragment afterward.
	require.NoError(t, c.checkDatascale(datascale{200, 1024, 5}, "p/", true, true))
	require.Empty(t, keysBelow(t, v3rpctest.Client(t, endpoint), "p/"))
	_, err := v3rpctest.Client(t, endpoint).Put(context.Background(), "p/x", "")
	require.NoError(t, err)
	require.EqualError(t, c.checkDatascale(datascale{200, 1024, 5}, "p/", false, false),
		`prefix "p/" has keys. Delete with etcdctl del --prefix p/ first`)
}

// The source's TLS flags must not be mistaken for flags of the destination. Nothing listens at the destination,
// so the command should fail with a timeout, and not with a complaint about its flags.
func TestAMirrorMayUseTLSForTheSourceOnly(t *testing.T) {
	ca := testcert.NewCA(t, "source")
	source := "http://" + v3rpctest.Start(t)

	stderr := warns(t, exitError, "make-mirror", loopback.Free(t),
		"--endpoints", source, "--cacert", ca.File, "--command-timeout", "100ms")
	require.Contains(t, stderr, "deadline exceeded", "the mirror gets as far as waiting for a response")
}

func TestAMirrorCountsKeysTowardTheSizeOfATransaction(t *testing.T) {
	m := &mirrorMaker{to: v3rpctest.Client(t, v3rpctest.Start(t)), maxOps: mirrorOps}
	var ops []clientv3.Op
	for i := range 100 { // 1.6 MiB in all, which is too much for one request
		ops = append(ops, clientv3.OpPut(fmt.Sprint(i, strings.Repeat("k", 17<<10)), ""))
	}
	require.NoError(t, m.write(t.Context(), ops))
}

// startForLargeRequests starts a member that accepts requests of 5 MB, and returns a client that can send them.
func startForLargeRequests(t *testing.T) *clientv3.Client {
	return startWithLimits(t, 5_000_000, mirrorOps)
}

// startWithLimits starts a member with the given --max-request-bytes and --max-txn-ops, and returns a client for it.
func startWithLimits(t *testing.T, requestBytes, txnOps uint) *clientv3.Client {
	cfg := embed.NewConfig()
	cfg.Dir = t.TempDir()
	cfg.ListenPeerUrls = []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}
	cfg.ListenClientUrls = []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.MaxRequestBytes, cfg.MaxTxnOps = requestBytes, txnOps
	e, err := embed.StartEtcd(cfg)
	require.NoError(t, err)
	t.Cleanup(e.Close)
	<-e.ReadyNotify()

	endpoints := []string{e.Clients[0].Addr().String()}
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, MaxCallSendMsgSize: 5_000_000})
	require.NoError(t, err)
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// The mirror must copy every value that fits in --max-request-bytes, whether that is above or below the default.
// The last key, z, is too large for the destination under any limit, and so makes the command exit.
func TestAMirrorsRequestLimitAppliesToTheDestination(t *testing.T) {
	for _, c := range []struct{ limit, keys, valueBytes int }{
		{limit: 3_000_000, keys: 1, valueBytes: 2_600_000},
		{limit: 1000, keys: 30, valueBytes: 97}, // ten pairs would fit if their encoding took no room
	} {
		from, to := startForLargeRequests(t), startForLargeRequests(t)
		for i := range c.keys {
			_, err := from.Put(t.Context(), fmt.Sprintf("a%02d", i), strings.Repeat("v", c.valueBytes))
			require.NoError(t, err)
		}
		_, err := from.Put(t.Context(), "z", strings.Repeat("v", 4_000_000))
		require.NoError(t, err)

		stderr := warns(t, exitError, "make-mirror", to.Endpoints()[0],
			"--endpoints", from.Endpoints()[0], "--max-request-bytes", fmt.Sprint(c.limit))
		require.Contains(t, stderr, `starting at key "z"`)
		require.True(t, keysBelow(t, from, "a") == keysBelow(t, to, "a"), "with a limit of %d", c.limit)
	}
}

// The destination would accept the first 100 keys one by one, but not in the default batches. Following each hint
// must get the mirror further, until it reaches the key z, which is too large for the destination by itself.
func TestAMirrorNamesTheFlagThatMakesItsBatchesFit(t *testing.T) {
	from, to := startForLargeRequests(t), startWithLimits(t, 256<<10, 64)
	for i := range 100 {
		_, err := from.Put(t.Context(), fmt.Sprintf("a%02d", i), strings.Repeat("v", 5000))
		require.NoError(t, err)
	}
	_, err := from.Put(t.Context(), "z", strings.Repeat("v", 600_000))
	require.NoError(t, err)
	mirror := func(flags ...string) string {
		command := []string{"make-mirror", to.Endpoints()[0], "--endpoints", from.Endpoints()[0]}
		return warns(t, exitError, append(command, flags...)...)
	}

	require.Contains(t, mirror(), "hint: run make-mirror with --max-txn-ops")
	require.Contains(t, mirror("--max-txn-ops=64"), "hint: run make-mirror with --max-request-bytes")
	require.Contains(t, mirror("--max-txn-ops=64", fmt.Sprint("--max-request-bytes=", 256<<10-1000)), `at key "z"`)
	require.True(t, keysBelow(t, from, "a") == keysBelow(t, to, "a"))

	require.Contains(t, mirror("--prefix=z"), "store large values elsewhere", "a smaller batch would not help")
	require.Empty(t, adviceOn(rpctypes.ErrTooManyOps), "other commands have no --max-txn-ops")
}

// The mirror checks a cluster by reading the key "health". The source's key ends the command if that check passes.
func TestAMirrorsResponseLimitAppliesToTheDestination(t *testing.T) {
	from, to := v3rpctest.Start(t), v3rpctest.Start(t)
	prints(t, exitSuccess, "--endpoints", from, "put", "a", strings.Repeat("v", 2000))
	prints(t, exitSuccess, "--endpoints", to, "put", "health", strings.Repeat("v", 2000))

	stderr := warns(t, exitError, "make-mirror", to, "--endpoints", from, "--max-recv-bytes", "1000")
	require.Contains(t, stderr, "the destination: ")
}
