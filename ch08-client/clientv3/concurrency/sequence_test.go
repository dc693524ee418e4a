package concurrency_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"pgregory.net/rapid"

	"insideetcd/ch07-server/etcdserver/servertest"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc"
)

// A few sessions make random calls on locks and elections. Whatever they do, three rules hold:
//
//  1. Among live sessions with different leases, at most one owns a name.
//  2. Every waiter gets its turn if the owners keep releasing.
//  3. No key remains after the leases have ended.
func TestGeneratedSequences(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		dir := t.TempDir()
		rapid.SyncTest(rt, func(t *rapid.T) {
			s := &sequence{client: startInMemory(t, dir), ended: map[clientv3.LeaseID]bool{}}
			s.names = rapid.SliceOfN(rapid.SampledFrom([]string{"e/", "e", "/e", "e/x", "/", ""}), 1, 2).Draw(t, "names")
			for range 3 {
				s.addSession(t)
			}

			t.Repeat(map[string]func(*rapid.T){
				"":            s.requireOneOwner,
				"create":      s.create,
				"resume":      s.resume,
				"acquire":     func(t *rapid.T) { s.drawIdle(t).start(t) },
				"release":     func(t *rapid.T) { _ = s.drawIdle(t).release(drawContext(t, t.Context())) },
				"give up":     s.giveUp,
				"delete key":  s.deleteKey,
				"share lease": s.shareLease,
				"end lease":   s.endLease,
			})
			s.requireEveryWaiterGetsItsTurn(t)

			for _, session := range s.sessions {
				_ = session.Close() // its lease may have ended already
			}
			require.Empty(t, s.keys(t), "keys remain after the leases have ended")
		})
	})
}

// sessionTTL is the time to live of a sequence's sessions, in seconds.
const sessionTTL = 2

// A sequence is the state of one generated sequence of calls.
type sequence struct {
	client   *clientv3.Client
	names    []string
	sessions []*concurrency.Session
	handles  []*handle
	ended    map[clientv3.LeaseID]bool
}

// A handle is a Mutex, an Election or a Locker.
type handle struct {
	name             string
	lease            clientv3.LeaseID
	acquire, release func(context.Context) error
	key              func() string

	// These fields are set while a call of acquire is in progress.
	result <-chan error
	cancel context.CancelFunc

	// These fields identify the key with which acquire last succeeded.
	wonKey string
	wonRev int64
}

// start calls acquire in the background.
func (h *handle) start(t *rapid.T) {
	ctx, cancel := context.WithCancel(t.Context())
	ctx = drawContext(t, ctx)
	h.cancel = cancel
	h.result = later(func() error { return h.acquire(ctx) })
}

func (h *handle) isWaiting() bool { return h.result != nil }

func (s *sequence) addSession(t *rapid.T, opts ...concurrency.SessionOption) {
	session, err := concurrency.NewSession(s.client, append(opts, concurrency.WithTTL(sessionTTL))...)
	require.NoError(t, err)
	s.sessions = append(s.sessions, session)
}

// create adds a new handle, and tries to acquire it.
func (s *sequence) create(t *rapid.T) {
	session := s.drawSession(t)
	h := &handle{name: rapid.SampledFrom(s.names).Draw(t, "name"), lease: session.Lease()}
	mutex, election := concurrency.NewMutex(session, h.name), concurrency.NewElection(session, h.name)

	switch rapid.SampledFrom([]string{"Campaign", "Lock", "TryLock", "Locker"}).Draw(t, "kind") {
	case "Campaign":
		h.useElection(election)
	case "Lock":
		h.acquire, h.release, h.key = mutex.Lock, mutex.Unlock, mutex.Key
	case "TryLock":
		h.acquire, h.release, h.key = mutex.TryLock, mutex.Unlock, mutex.Key
	case "Locker":
		h.useLocker(session)
	}
	s.handles = append(s.handles, h)
	h.start(t)
}

func (h *handle) useElection(e *concurrency.Election) {
	h.acquire = func(ctx context.Context) error { return e.Campaign(ctx, "candidate") }
	h.release, h.key = e.Resign, e.Key
}

// useLocker makes h a Locker. Like a sync.Mutex, a Locker must not be locked or unlocked twice in a row.
func (h *handle) useLocker(session *concurrency.Session) {
	locker, locked := concurrency.NewLocker(session, h.name), false
	h.key = func() string { return fmt.Sprintf("%s/%x", h.name, h.lease) }
	h.acquire = func(context.Context) (err error) {
		if locked {
			return concurrency.ErrLocked
		}
		defer func() { err, _ = recover().(error) }()
		locker.Lock()
		locked = true
		return nil
	}
	h.release = func(context.Context) error {
		if locked {
			locker.Unlock()
		}
		locked = false
		return nil
	}
}

// resume lets any session resume the election of a current or former owner.
func (s *sequence) resume(t *rapid.T) {
	original := draw(t, "handle", s.handles, func(h *handle) bool { return h.wonRev != 0 })
	session := s.drawSession(t)
	name := original.name + rapid.SampledFrom([]string{"", "/"}).Draw(t, "suffix")
	election := concurrency.ResumeElection(session, name, original.wonKey, original.wonRev)

	h := &handle{name: original.name, lease: session.Lease()}
	h.useElection(election)
	s.handles = append(s.handles, h)
	if rapid.Bool().Draw(t, "proclaim") {
		_ = election.Proclaim(t.Context(), "resumed") // fails if the key is gone
	}
	if original.lease != h.lease && rapid.Bool().Draw(t, "the owner dies") {
		_, _ = s.client.Revoke(t.Context(), original.lease) // it may have ended already
		s.ended[original.lease] = true
		s.addSession(t)
		s.requireOneOwner(t)
	}
	if rapid.Bool().Draw(t, "campaign") {
		h.start(t)
	}
}

func (s *sequence) giveUp(t *rapid.T) { draw(t, "handle", s.handles, (*handle).isWaiting).cancel() }

// deleteKey deletes the key of an owner or a waiter, as an operator might.
func (s *sequence) deleteKey(t *rapid.T) {
	h := draw(t, "handle", s.handles, func(h *handle) bool { return !s.ended[h.lease] })
	_, err := s.client.Delete(t.Context(), fmt.Sprintf("%s/%x", h.name, h.lease))
	require.NoError(t, err)
}

func (s *sequence) shareLease(t *rapid.T) {
	option := concurrency.WithLease
	if rapid.Bool().Draw(t, "WithSharedLease") {
		option = concurrency.WithSharedLease
	}
	s.addSession(t, option(s.drawSession(t).Lease()))
}

// endLease closes a session or lets its lease expire, and adds a new session in its place.
func (s *sequence) endLease(t *rapid.T) {
	session := s.drawSession(t)
	s.ended[session.Lease()] = true
	s.addSession(t)
	if rapid.Bool().Draw(t, "close") {
		require.NoError(t, session.Close())
		return
	}

	for _, other := range s.sessions {
		if other.Lease() == session.Lease() {
			other.Orphan()
		}
	}
	time.Sleep(2 * sessionTTL * time.Second)
}

// requireOneOwner collects the results of the calls that have returned, and then checks rule 1.
func (s *sequence) requireOneOwner(t *rapid.T) {
	synctest.Sleep(200 * time.Millisecond) // lets a watch that starts in the past catch up
	keys := s.keys(t)

	owners := map[string]clientv3.LeaseID{}
	for i, h := range s.handles {
		select {
		case err := <-h.result:
			t.Logf("handle %d returns %v", i, err)
			h.result = nil
			if err == nil {
				h.wonKey, h.wonRev = h.key(), keys[h.key()]
				require.NotZero(t, h.wonRev, "handle %d has won without a key", i)
				require.True(t, strings.HasPrefix(h.wonKey, h.name+"/"), "%q is not in the queue of %q", h.wonKey, h.name)
			}
		default:
		}

		if h.wonRev == 0 || keys[h.wonKey] != h.wonRev || s.ended[h.lease] {
			continue
		}
		other, found := owners[h.name]
		require.False(t, found && other != h.lease, "%q has two owners", h.name)
		owners[h.name] = h.lease
	}
}

// requireEveryWaiterGetsItsTurn checks rule 2. In every round, the live sessions release whatever they own.
func (s *sequence) requireEveryWaiterGetsItsTurn(t *rapid.T) {
	for round := 0; slices.ContainsFunc(s.handles, (*handle).isWaiting); round++ {
		require.LessOrEqual(t, round, len(s.handles), "a waiter never gets its turn")
		for _, h := range s.handles {
			if !h.isWaiting() && !s.ended[h.lease] {
				_ = h.release(t.Context()) // fails if h owns nothing
			}
		}
		s.requireOneOwner(t)
	}
}

// keys returns the create revision of every key in the store.
func (s *sequence) keys(t *rapid.T) map[string]int64 {
	r, err := s.client.Get(t.Context(), "", clientv3.WithPrefix())
	require.NoError(t, err)
	keys := map[string]int64{}
	for _, kv := range r.Kvs {
		keys[string(kv.Key)] = kv.CreateRevision
	}
	return keys
}

func (s *sequence) drawSession(t *rapid.T) *concurrency.Session {
	return draw(t, "session", s.sessions, func(session *concurrency.Session) bool { return !s.ended[session.Lease()] })
}

func (s *sequence) drawIdle(t *rapid.T) *handle {
	return draw(t, "handle", s.handles, func(h *handle) bool { return !h.isWaiting() })
}

// draw returns one of the items that fit. If there is none, it skips the current action.
func draw[T any](t *rapid.T, label string, items []T, fits func(T) bool) T {
	var indexes []int
	for i, item := range items {
		if fits(item) {
			indexes = append(indexes, i)
		}
	}
	if len(indexes) == 0 {
		t.Skip("no", label, "fits")
	}
	return items[rapid.SampledFrom(indexes).Draw(t, label)]
}

// afterResponse is the key of a context value. The value is a function to call after each response.
type afterResponse struct{}

// drawContext returns a context that may already be canceled, or be canceled in the middle of its call.
func drawContext(t *rapid.T, parent context.Context) context.Context {
	ctx, cancel := context.WithCancel(parent)
	t.Cleanup(cancel)
	switch rapid.SampledFrom([]string{"no", "no", "no", "no", "before", "during"}).Draw(t, "canceled") {
	case "before":
		cancel()
	case "during":
		return context.WithValue(ctx, afterResponse{}, cancel)
	}
	return ctx
}

func callAfterResponse(
	ctx context.Context, method string, req, reply any,
	cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption,
) error {
	if cancel, ok := ctx.Value(afterResponse{}).(context.CancelFunc); ok {
		defer cancel()
	}
	return invoke(ctx, method, req, reply, cc, opts...)
}

// startInMemory starts a member on an in-memory network, where it can run in virtual time, and returns a
// client for it.
func startInMemory(t *rapid.T, dir string) *clientv3.Client {
	cluster := servertest.New()
	t.Cleanup(func() {
		cluster.Close()
		time.Sleep(time.Minute) // lets the goroutines that are waiting for a timer exit
	})
	cfg := cluster.Config(dir, "m1", "m1")
	cfg.WALSegmentBytes = 1 << 20
	member, err := cluster.Start(cfg)
	require.NoError(t, err)
	<-member.ReadyNotify()

	listener, err := cluster.Network().Host("m1").Listen("m1:2379")
	require.NoError(t, err)
	server := v3rpc.NewServer(member, v3rpc.Options{})
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)

	dial := func(ctx context.Context, address string) (net.Conn, error) {
		return cluster.Network().Host("client").DialContext(ctx, "tcp", address)
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   []string{"m1:2379"},
		DialOptions: []grpc.DialOption{grpc.WithContextDialer(dial), grpc.WithChainUnaryInterceptor(callAfterResponse)},
	})
	require.NoError(t, err)
	t.Cleanup(func() { _ = client.Close() })
	return client
}
