package clientv3

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// startEtcd starts Debian's etcd on a free address.
func startEtcd(t *testing.T) (address string) {
	t.Helper()
	return testenv.StartReference(t, t.TempDir()).ClientAddr
}

// proxy forwards connections until they are cut.
type proxy struct {
	l    net.Listener
	to   string
	mu   sync.Mutex
	open map[net.Conn]bool
	wg   sync.WaitGroup

	mute sync.RWMutex // while it is locked, no responses are forwarded, as if the server had been paused
}

// answers forwards the server's bytes to the client, and blocks while the proxy is muted.
type answers struct {
	io.Writer
	mute *sync.RWMutex
}

func (a answers) Write(p []byte) (int, error) {
	a.mute.RLock()
	defer a.mute.RUnlock()
	return a.Writer.Write(p)
}

func newProxy(t *testing.T, to string) *proxy {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	p := &proxy{l: l, to: to, open: map[net.Conn]bool{}}
	p.wg.Go(p.accept)
	t.Cleanup(func() { _ = l.Close(); p.cut(); p.wg.Wait() })
	return p
}

func (p *proxy) address() string { return p.l.Addr().String() }

func (p *proxy) accept() {
	for {
		from, err := p.l.Accept()
		if err != nil {
			return
		}
		to, err := net.Dial("tcp", p.to)
		if err != nil {
			_ = from.Close()
			continue
		}
		p.mu.Lock()
		p.open[from], p.open[to] = true, true
		p.mu.Unlock()
		p.wg.Go(func() { _, _ = io.Copy(answers{from, &p.mute}, to); _ = from.Close(); _ = to.Close() })
		p.wg.Go(func() { _, _ = io.Copy(to, from); _ = from.Close(); _ = to.Close() })
	}
}

func (p *proxy) cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.open {
		_ = c.Close()
		delete(p.open, c)
	}
}

// TestWatchesSurviveCutConnections writes keys while the watching client's connections are cut
// repeatedly. Every watch must report each event of its keys exactly once and in order, and the lease
// must stay alive. This covers the watch guarantees "ordered", "unique", "reliable", "atomic" and
// "resumable".
func TestWatchesSurviveCutConnections(t *testing.T) {
	server := startEtcd(t)
	one, two := newProxy(t, server), newProxy(t, server)
	writer := open(t, Config{Endpoints: []string{server}})
	client := open(t, Config{Endpoints: []string{one.address(), two.address()}})
	ctx, cancel := context.WithTimeout(context.Background(), 60*time.Second)
	defer cancel()

	lease, err := client.Grant(ctx, 3)
	require.NoError(t, err)
	alive, err := client.KeepAlive(ctx, lease.ID)
	require.NoError(t, err)
	<-alive

	names, watches := manyWatches(ctx, client)
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	rnd := rand.New(rand.NewPCG(seed, 0))
	var written []string // "revision key", in order
	for i := range 400 {
		a, b := rnd.IntN(keys), rnd.IntN(keys)
		ops := []Op{OpPut(fmt.Sprintf("w/%d", a), fmt.Sprint(i))}
		if a != b { // two events of one revision
			ops = append(ops, OpPut(fmt.Sprintf("w/%d", b), fmt.Sprint(i)))
		}
		r, err := writer.Txn(ctx).Then(ops...).Commit()
		require.NoError(t, err)
		for _, op := range ops {
			written = append(written, fmt.Sprintf("%d %s", r.Header.Revision, op.KeyBytes()))
		}
		switch rnd.IntN(25) {
		case 0:
			one.cut()
		case 1:
			two.cut()
		}
	}
	putAll := []Op{
		OpPut("w/0", "end"), OpPut("w/1", "end"), OpPut("w/2", "end"), OpPut("w/3", "end"), OpPut("w/4", "end"),
	}
	end, err := writer.Txn(ctx).Then(putAll...).Commit()
	require.NoError(t, err)
	for i := range keys {
		written = append(written, fmt.Sprintf("%d w/%d", end.Header.Revision, i))
	}
	for i, w := range watches {
		requireReported(t, names[i], w, written, end.Header.Revision)
	}

	_, err = writer.Txn(ctx).Then(putAll...).Commit()
	require.NoError(t, err)
	for _, w := range watches {
		r := <-w
		require.NotEmpty(t, r.Events)
		require.Equal(t, "end", string(r.Events[0].PrevKv.GetValue()), "a resumed watch keeps the option WithPrevKV")
	}

	ttl, err := client.TimeToLive(ctx, lease.ID)
	require.NoError(t, err)
	require.Positive(t, ttl.TTL, "the lease was renewed all the time")
}

const keys = 5 // w/0 … w/4

// manyWatches opens watches with various options, some on a single key and some on all keys.
func manyWatches(ctx context.Context, client *Client) (names []string, watches []WatchChan) {
	for i := range 20 {
		name := fmt.Sprintf("w/%d", i%keys)
		opts := []OpOption{WithPrevKV()}
		if i%4 == 0 {
			name, opts = "w/", append(opts, WithPrefix(), WithFragment())
		}
		if i%3 == 0 {
			opts = append(opts, WithProgressNotify())
		}
		names = append(names, name)
		watches = append(watches, client.Watch(ctx, name, opts...))
	}
	return names, watches
}

// requireReported reads w up to the revision last, and checks that it reports exactly the writes to the
// keys that begin with name.
func requireReported(t *testing.T, name string, w WatchChan, written []string, last int64) {
	t.Helper()
	var want, got []string
	for _, line := range written {
		if strings.HasPrefix(line[strings.Index(line, " ")+1:], name) {
			want = append(want, line)
		}
	}
	previous := map[string]string{}
	reported := int64(0)
	for r := range w {
		require.NoError(t, r.Err())
		for i, e := range r.Events {
			key := string(e.Kv.Key)
			got = append(got, fmt.Sprintf("%d %s", e.Kv.ModRevision, key))
			require.True(t, i > 0 || e.Kv.ModRevision > reported, "events of a revision come together")
			reported = e.Kv.ModRevision

			// etcd 3.4 starts a watcher before it notes the option WithPrevKV. On a busy machine, the first events
			// after a reconnection can therefore arrive without the previous value.
			if before, ok := previous[key]; ok && e.PrevKv != nil {
				require.Equal(t, before, string(e.PrevKv.Value), "PrevKv holds the value of the previous event")
			}
			previous[key] = string(e.Kv.Value)
		}
		if reported >= last {
			break
		}
	}
	require.Equal(t, want, got, "watch on %s", name)
}

// A watch fails if it starts before the compacted revision or if its range is empty, but it may start exactly at
// the compacted revision. The second half of the test checks WithFilterPut and RequestProgress.
func TestWatchErrorsAndOptions(t *testing.T) {
	c := open(t, Config{Endpoints: []string{startEtcd(t)}})
	ctx := soon(t)
	// The puts create revisions 2 to 6, so a watch from revision 4 has three events.
	for i := range 5 {
		_, err := c.Put(ctx, "k", fmt.Sprint(i))
		require.NoError(t, err)
	}
	_, err := c.Compact(ctx, 4)
	require.NoError(t, err)

	last := func(w WatchChan) (r WatchResponse) {
		for r = range w {
		}
		return r
	}
	r := last(c.Watch(ctx, "k", WithRev(2)))
	require.Equal(t, rpctypes.ErrCompacted, r.Err())
	require.EqualValues(t, 4, r.CompactRevision)
	r = last(c.Watch(ctx, "b", WithRange("a")))
	require.EqualError(t, r.Err(), "mvcc: watcher range is empty")
	require.Equal(t, "mvcc: watcher range is empty", r.CancelReason)

	ended, cancel := context.WithCancel(ctx)
	w := c.Watch(ended, "k", WithCreatedNotify(), WithRev(4))
	first := <-w
	require.True(t, first.Created)
	second := <-w
	require.Len(t, second.Events, 3, "the watch starts at the compacted revision")
	cancel()
	// Canceling the context must close the channel.
	for range w {
	}
	filtered := c.Watch(ctx, "k", WithFilterPut())
	other := c.Watch(ctx, "other")
	_, err = c.Put(ctx, "k", "filtered out")
	require.NoError(t, err)
	_, err = c.Delete(ctx, "k")
	require.NoError(t, err)
	report := <-filtered
	require.Equal(t, EventTypeDelete, report.Events[0].Type)
	require.NoError(t, c.RequestProgress(ctx))
	report = <-other
	require.True(t, report.IsProgressNotify())
	// WithRequireLeader selects a separate stream. Asking for progress there is harmless.
	require.NoError(t, c.RequestProgress(WithRequireLeader(ctx)), "there is no watch on that stream")
}

func TestStreamsEndWithTheirLastWatch(t *testing.T) {
	c := open(t, Config{Endpoints: []string{startEtcd(t)}})
	count := func() int {
		w := c.Watcher.(*watcher)
		w.mu.Lock()
		defer w.mu.Unlock()
		return len(w.streams)
	}
	ctx, cancel := context.WithCancel(soon(t))
	a, b := c.Watch(ctx, "a"), c.Watch(ctx, "b")
	other := c.Watch(WithRequireLeader(ctx), "c")
	require.Equal(t, 2, count(), "one stream for each kind of context")
	cancel()
	for _, w := range []WatchChan{a, b, other} {
		for range w {
		}
	}
	require.Eventually(t, func() bool { return count() == 0 }, 10*time.Second, time.Millisecond)
}

// The test makes each lease call against a real etcd. A KeepAlive channel must be closed if its lease does not
// exist, if its context is canceled, or if the client's Lease is closed. Otherwise the loop that reads it would
// not end.
func TestLeases(t *testing.T) {
	c := open(t, Config{Endpoints: []string{startEtcd(t)}})
	ctx := soon(t)
	gone, err := c.KeepAlive(ctx, 12345)
	require.NoError(t, err)
	for range gone {
		t.Fatal("a lease that does not exist must not be renewed")
	}
	_, err = c.KeepAliveOnce(ctx, 12345)
	require.Equal(t, rpctypes.ErrLeaseNotFound, err)

	l, err := c.Grant(ctx, 60)
	require.NoError(t, err)
	_, err = c.Put(ctx, "k", "v", WithLease(l.ID))
	require.NoError(t, err)
	stopped, stop := context.WithCancel(ctx)
	first, err := c.KeepAlive(stopped, l.ID)
	require.NoError(t, err)
	second, err := c.KeepAlive(ctx, l.ID)
	require.NoError(t, err)
	<-first
	stop()
	for range first {
	}
	info, err := c.TimeToLive(ctx, l.ID, WithAttachedKeys())
	require.NoError(t, err)
	require.Equal(t, [][]byte{[]byte("k")}, info.Keys)
	all, err := c.Leases(ctx)
	require.NoError(t, err)
	require.Equal(t, []LeaseStatus{{l.ID}}, all.Leases)
	_, err = c.Revoke(ctx, l.ID)
	require.NoError(t, err)
	_, err = c.KeepAliveOnce(ctx, l.ID)
	require.Equal(t, rpctypes.ErrLeaseNotFound, err)
	require.NoError(t, c.Lease.Close()) // Otherwise the channel would stay open until the next renewal, in 20 s.
	for range second {
	}
}

// The test makes the maintenance and cluster calls against a real etcd with one member.
func TestMaintenance(t *testing.T) {
	server := startEtcd(t)
	c := open(t, Config{Endpoints: []string{server}})
	ctx := soon(t)
	_, err := c.Put(ctx, "k", strings.Repeat("v", 100_000))
	require.NoError(t, err)
	status, err := c.Status(ctx, server)
	require.NoError(t, err)
	hash, err := c.HashKV(ctx, server, 0)
	require.NoError(t, err)
	require.Equal(t, status.Header.ClusterId, hash.Header.ClusterId)
	_, err = c.Defragment(ctx, "http://"+server)
	require.NoError(t, err)
	alarms, err := c.AlarmDisarm(ctx, &AlarmMember{})
	require.NoError(t, err)
	require.Empty(t, alarms.Alarms)
	r, err := c.Snapshot(ctx)
	require.NoError(t, err)
	b, err := io.ReadAll(r)
	require.NoError(t, err)
	require.Equal(t, 32, len(b)%512, "a snapshot is a database followed by a 32-byte hash")
	require.NoError(t, r.Close())
	named, err := c.SnapshotWithVersion(ctx)
	require.NoError(t, err)
	require.Empty(t, named.Version, "etcd 3.4 does not report the version of a snapshot")
	again, err := io.ReadAll(named.Snapshot)
	require.NoError(t, err)
	require.True(t, bytes.Equal(b, again), "a snapshot is the whole database, from its first message on: %d and %d bytes", len(b), len(again))
	require.NoError(t, named.Snapshot.Close())
	members, err := c.MemberList(ctx, WithSerializable())
	require.NoError(t, err)
	require.Len(t, members.Members, 1)
	// No member has the ID 1.
	_, err = c.MoveLeader(ctx, 1)
	require.Equal(t, rpctypes.ErrBadLeaderTransferee, err)
	require.NoError(t, c.Sync(ctx))
	require.Equal(t, []string{"http://" + server}, c.Endpoints())
	// A user name and password do no harm if authentication is disabled.
	open(t, Config{Endpoints: []string{server}, Username: "root", Password: "x"})
}

// A client signs in when it is created, and signs in again whenever the server rejects its token. The test also
// covers the other uses of a token: in a call to one endpoint, in Config.Token, in a watch, and after
// authentication is switched off.
func TestARejectedTokenIsRenewed(t *testing.T) {
	testenv.Reference(t, "etcdctl")
	server := startEtcd(t)
	tell := func(args ...string) {
		t.Helper()
		cmd := testenv.Command(t.Context(), "etcdctl", append([]string{"--endpoints", server}, args...)...)
		cmd.Env = append(cmd.Env, "ETCDCTL_API=3")
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	tell("user", "add", "root:secret")
	tell("user", "grant-role", "root", "root")
	tell("auth", "enable")

	_, err := New(Config{Endpoints: []string{server}, Username: "root", Password: "wrong"})
	require.Equal(t, rpctypes.ErrAuthFailed, err)
	_, err = open(t, Config{Endpoints: []string{server}}).Put(soon(t), "k", "v")
	require.Equal(t, rpctypes.ErrUserEmpty, err)
	c := open(t, Config{Endpoints: []string{server}, Username: "root", Password: "secret"})
	ctx := soon(t)
	_, err = c.Put(ctx, "k", "v")
	require.NoError(t, err)
	watch := c.Watch(ctx, "k")
	tell("--user", "root:secret", "user", "add", "other:secret")
	c.token.set("not a token")
	_, err = c.Put(ctx, "k", "v")
	require.NoError(t, err, "a refused token is renewed")
	require.Len(t, (<-watch).Events, 1)
	_, err = c.Defragment(ctx, server)
	require.NoError(t, err, "a call to a specific endpoint also carries the token")
	answer, err := c.Authenticate(ctx, "root", "secret")
	require.NoError(t, err)
	_, err = open(t, Config{Endpoints: []string{server}, Token: answer.Token}).Put(ctx, "other", "v")
	require.NoError(t, err, "a token from another client can be used")

	// A stream keeps the token with which it was opened, so a rejected watch has to move to a new stream.
	c.token.set("not a token")
	watch = c.Watch(WithRequireLeader(ctx), "w", WithCreatedNotify())
	require.True(t, (<-watch).Created, "the watch is retried on a new stream, with a new token")
	_, err = c.Put(ctx, "w", "v")
	require.NoError(t, err)
	require.Len(t, (<-watch).Events, 1)
	withoutUser := open(t, Config{Endpoints: []string{server}})
	refused := <-withoutUser.Watch(ctx, "w")
	require.True(t, refused.Canceled, "a client without a user gets the error")
	require.ErrorContains(t, refused.Err(), "user name is empty")

	tell("--user", "root:secret", "auth", "disable")
	_, err = c.Put(ctx, "k", "v")
	require.NoError(t, err, "the client drops its token when authentication is switched off")
}
