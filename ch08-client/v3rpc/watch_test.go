package v3rpc

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch06-storage/mvcc/mvcctest"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// A step is a request, and all the responses that are expected before the next request is sent.
type step struct {
	request *pb.WatchRequest
	want    []string
}

// Our server must respond to each series of watch requests as etcd 3.4.23 did, except where a comment marks a
// difference. The store has six puts of "a" (revisions 2 to 7) and one put of "b" (revision 8), and is compacted
// at revision 4.
//
// In a response, "PUT a@6 was@5" is a put at revision 6 whose previous value is from revision 5. W3 and W7 are
// bugs in final/test/REGRESSIONS.md.
func TestWatchConversations(t *testing.T) {
	a, compacted := []byte("a"), "id=0 rev=0 canceled compact=4"
	watch := func(r *pb.WatchCreateRequest) *pb.WatchRequest {
		if r.Key == nil && r.RangeEnd == nil {
			r.Key = a
		}
		return create(r)
	}
	for _, c := range []struct {
		name  string
		steps []step
	}{
		{"from now on, not from the last change", []step{
			{watch(&pb.WatchCreateRequest{Key: []byte("b")}), []string{"id=0 rev=8 created"}},
			{progress(), []string{"id=-1 rev=8"}}}},
		{"W7: from before the compaction", []step{
			{watch(&pb.WatchCreateRequest{StartRevision: 1}), []string{"id=0 rev=8 created", compacted}},
			{cancel(0), nil}, // etcd 3.4 confirms the cancellation a second time.
			{watch(&pb.WatchCreateRequest{}), []string{"id=1 rev=8 created"}}}},
		// Like etcd 3.4.38 and later, our server refuses a negative revision immediately.
		{"W7: from revision -1", []step{{watch(&pb.WatchCreateRequest{StartRevision: -1}),
			[]string{"id=-1 rev=8 created canceled reason: etcdserver: mvcc: required revision has been compacted"}}}},
		{"from an old revision", []step{{watch(&pb.WatchCreateRequest{StartRevision: 5}),
			[]string{"id=0 rev=8 created", "id=0 rev=8 PUT a@5 PUT a@6 PUT a@7"}}}},
		{"from the last of its revisions", []step{{watch(&pb.WatchCreateRequest{StartRevision: 7}),
			[]string{"id=0 rev=8 created", "id=0 rev=8 PUT a@7"}}}},
		{"from the current revision", []step{{watch(&pb.WatchCreateRequest{StartRevision: 8}), []string{"id=0 rev=8 created"}}}},
		{"W3: from a future revision", []step{{watch(&pb.WatchCreateRequest{StartRevision: 100}), []string{"id=0 rev=8 created"}}}},
		{"with previous values", []step{{watch(&pb.WatchCreateRequest{StartRevision: 6, PrevKv: true}),
			[]string{"id=0 rev=8 created", "id=0 rev=8 PUT a@6 was@5 PUT a@7 was@6"}}}},
		// Filter 0 drops puts, filter 1 drops deletes, and filter 9 does not exist.
		{"no puts, and an unknown filter", []step{
			{watch(&pb.WatchCreateRequest{StartRevision: 5, Filters: []pb.WatchCreateRequest_FilterType{9, 0}}),
				[]string{"id=0 rev=8 created"}},
			{watch(&pb.WatchCreateRequest{StartRevision: 7, Filters: []pb.WatchCreateRequest_FilterType{9, 1}}),
				[]string{"id=1 rev=8 created", "id=1 rev=8 PUT a@7"}}}},
		{"all keys, starting at the empty key",
			[]step{{watch(&pb.WatchCreateRequest{RangeEnd: []byte{0}, StartRevision: 7}),
				[]string{"id=0 rev=8 created", "id=0 rev=8 PUT a@7 PUT b@8"}}}},
		{"no key at all", []step{{create(&pb.WatchCreateRequest{}), []string{"id=0 rev=8 created"}}}},
		{"a range that ends before it begins", []step{
			{watch(&pb.WatchCreateRequest{Key: []byte("b"), RangeEnd: a}), []string{"id=-1 rev=8 created canceled reason: mvcc: watcher range is empty"}},
			{watch(&pb.WatchCreateRequest{Key: a, RangeEnd: a}), []string{"id=-1 rev=8 created canceled reason: mvcc: watcher range is empty"}},
			{watch(&pb.WatchCreateRequest{}), []string{"id=0 rev=8 created"}}}},
		{"a duplicate ID", []step{
			{watch(&pb.WatchCreateRequest{WatchId: 7}), []string{"id=7 rev=8 created"}},
			{watch(&pb.WatchCreateRequest{WatchId: 7}), []string{"id=-1 rev=8 created canceled reason: mvcc: duplicate watch ID provided on the WatchStream"}}}},
		{"an ID that is reused after a cancellation", []step{
			{watch(&pb.WatchCreateRequest{WatchId: 4}), []string{"id=4 rev=8 created"}},
			{cancel(4), []string{"id=4 rev=8 canceled"}},
			{watch(&pb.WatchCreateRequest{WatchId: 4}), []string{"id=4 rev=8 created"}}}},
		{"negative IDs", []step{
			{watch(&pb.WatchCreateRequest{WatchId: -3, StartRevision: 7}),
				[]string{"id=-3 rev=8 created", "id=-3 rev=8 PUT a@7"}},
			{cancel(-3), []string{"id=-3 rev=8 canceled"}}}},
		{"automatic IDs skip one that is in use", []step{
			{watch(&pb.WatchCreateRequest{WatchId: 1}), []string{"id=1 rev=8 created"}},
			{watch(&pb.WatchCreateRequest{}), []string{"id=0 rev=8 created"}},
			{watch(&pb.WatchCreateRequest{}), []string{"id=2 rev=8 created"}}}},
		{"W7: cancel an unknown watcher, a known one, and again", []step{
			{cancel(5), nil}, {cancel(0), nil},
			{watch(&pb.WatchCreateRequest{}), []string{"id=0 rev=8 created"}},
			{cancel(0), []string{"id=0 rev=8 canceled"}}, {cancel(0), nil},
			{watch(&pb.WatchCreateRequest{}), []string{"id=1 rev=8 created"}}}},
		{"progress, without and with a watcher", []step{
			{progress(), []string{"id=-1 rev=8"}},
			{watch(&pb.WatchCreateRequest{}), []string{"id=0 rev=8 created"}},
			{progress(), []string{"id=-1 rev=8"}}}},
		{"an empty request", []step{{&pb.WatchRequest{}, nil}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newTestServer(t, nil)
			for i := range 6 {
				b.put(fmt.Sprint(i), "a")
			}
			b.put("", "b")
			b.compact(4)
			b.converse(c.steps)
		})
	}
}

// converse executes the steps on a new stream, and checks that the server sends no other responses.
func (b *testServer) converse(steps []step) {
	b.t.Helper()
	c := b.watch(b.t.Context())
	for i, s := range steps {
		c.send(s.request)
		for _, want := range s.want {
			require.Equal(b.t, want, format(c.recv()), "step %d", i+1)
		}
	}
	id, _ := c.create(&pb.WatchCreateRequest{Key: []byte("z"), WatchId: 999})
	require.EqualValues(b.t, 999, id)
}

// etcd 3.4.23 accepts a watcher with a negative start revision but never sends it an event (W7 in
// final/test/REGRESSIONS.md). Like 3.4.38 and later, our server refuses the watcher and reports the revision as
// compacted.
func TestRegression_W7_NegativeStartBeforeAnyCompaction(t *testing.T) {
	b := newTestServer(t, nil)
	b.converse([]step{{create(&pb.WatchCreateRequest{Key: []byte("a"), StartRevision: -1}),
		[]string{"id=-1 rev=1 created canceled reason: etcdserver: mvcc: required revision has been compacted"}}})
}

// The first three puts create revisions 2 to 4, and the watcher must get only the last of them. This is bug W3 in
// final/test/REGRESSIONS.md.
func TestRegression_W3_AFutureWatchGetsNoEarlierEvents(t *testing.T) {
	b := newTestServer(t, nil)
	c := b.watch(t.Context())
	c.create(&pb.WatchCreateRequest{Key: []byte("a"), StartRevision: 4})
	for range 3 {
		b.put("", "a")
	}
	require.Equal(t, "id=0 rev=4 PUT a@4", format(c.recv()))
	b.put("", "a")
	require.Equal(t, "id=0 rev=5 PUT a@5", format(c.recv()))
}

func TestAWatcherReceivesNewEvents(t *testing.T) {
	b := newTestServer(t, nil)
	c := b.watch(t.Context())
	c.create(&pb.WatchCreateRequest{Key: []byte("a"), RangeEnd: []byte("c"), PrevKv: true})
	b.put("1", "a", "b", "c") // Three keys get the value 1. The key c is outside the range.
	require.Equal(t, "id=0 rev=2 PUT a@2 PUT b@2", format(c.recv()))
	b.delete("b")
	require.Equal(t, "id=0 rev=3 DELETE b@3 was@2", format(c.recv())) // The previous value is from revision 2.
}

// A progress notification at revision r promises that all events up to r have been sent (W1 in
// final/test/REGRESSIONS.md). requireGuarantees fails if such an event follows the notification.
func TestRegression_W1_ProgressComesAfterTheEvents(t *testing.T) {
	b := newTestServer(t, nil)
	c := b.watch(t.Context())
	_, rev := c.create(&pb.WatchCreateRequest{Key: []byte("a")})
	var stream []mvcctest.Response
	for range 50 {
		b.put("", "a")
		c.send(progress())
	}
	// Read until a progress notification, which is a response without events, covers the last put.
	for len(stream) == 0 || stream[len(stream)-1].Revision < rev+50 || len(stream[len(stream)-1].Events) > 0 {
		r := c.recv()
		stream = append(stream, mvcctest.Response{WatchID: r.WatchId, Revision: r.Header.Revision, Events: r.Events})
	}
	b.requireGuarantees(mvcctest.Watch{Key: []byte("a"), StartRev: rev + 1, Through: rev + 50}, stream)
}

// A history of more than 1 MiB arrives in pieces (WATCH-PIECES in final/DIFFERS.md). To learn when it has all of
// them, a client requests progress, and reads until a header has the revision at which its watch was created.
// Here only the reply to that request has it, because the last revision changes another key.
func TestAClientCanTellWhenItHasCaughtUp(t *testing.T) {
	b := newTestServer(t, nil)
	for range 6 {
		b.put(strings.Repeat("x", 600_000), "a")
	}
	b.put("", "b")

	c := b.watch(t.Context())
	_, created := c.create(&pb.WatchCreateRequest{Key: []byte("a"), StartRevision: 2})
	c.send(progress())
	var sizes []int
	for rev := int64(0); rev < created; {
		r := c.recv()
		rev = r.Header.Revision
		sizes = append(sizes, len(r.Events))
	}
	require.Equal(t, []int{2, 2, 2, 0}, sizes)
}

// Of the first three watchers, only the last one (ID 2) may get progress notifications. A notification has only
// the watcher's ID and the revision of the store, which stays at 1.
func TestProgressNotifyGoesToIdleWatchersThatRequestedIt(t *testing.T) {
	b := newTestServer(t, func(_ *testServer, s *watchServer) { s.progressInterval = 5 * time.Millisecond })
	c := b.watch(t.Context())
	c.create(&pb.WatchCreateRequest{Key: []byte("a")})
	// A watcher that starts at a future revision gets no notifications yet.
	c.create(&pb.WatchCreateRequest{Key: []byte("a"), ProgressNotify: true, StartRevision: 9})
	// This watcher is created last, because it may get a notification at any moment.
	c.create(&pb.WatchCreateRequest{Key: []byte("a"), ProgressNotify: true})
	for range 3 {
		require.Equal(t, "id=2 rev=1", format(c.recv()))
	}
	// The notifications for watcher 2 end with its cancellation, and a new watcher gets its own.
	c.send(cancel(2))
	for r := c.recv(); !r.Canceled; r = c.recv() {
		require.EqualValues(t, 2, r.WatchId)
	}
	c.create(&pb.WatchCreateRequest{Key: []byte("a"), ProgressNotify: true, WatchId: 8})
	require.Equal(t, "id=8 rev=1", format(c.recv()))
}

// The events of a transaction that do not fit into one response are sent in consecutive fragments.
// Joining the fragments restores the whole transaction (W8 in final/test/REGRESSIONS.md).
func TestRegression_W8_FragmentsStayTogether(t *testing.T) {
	const limit = 10_000
	b := newTestServer(t, func(_ *testServer, s *watchServer) { s.fragmentBytes = limit })
	var keys []string
	for i := range 40 {
		keys = append(keys, fmt.Sprintf("k%02d", i))
	}
	c := b.watch(t.Context())
	c.create(&pb.WatchCreateRequest{Key: []byte("k"), RangeEnd: []byte("l"), Fragment: true, PrevKv: true})
	c.create(&pb.WatchCreateRequest{Key: []byte("k"), RangeEnd: []byte("l"), Fragment: true})
	c.create(&pb.WatchCreateRequest{Key: []byte("k"), RangeEnd: []byte("l")})
	for range 3 {
		b.put(strings.Repeat("v", 900), keys...)
	}
	last := b.put(strings.Repeat("w", limit+1), "k", "k1") // Each of these events exceeds the limit by itself.
	parts := map[int64]int{}
	var streams [3][]mvcctest.Response
	open, done := int64(-1), 0
	var joined mvcctest.Response
	for done < 3 {
		r := c.recv()
		require.True(t, open == -1 || open == r.WatchId, "watch %d got a response between the fragments of watch %d", r.WatchId, open)
		if len(r.Events) > 1 && r.WatchId != 2 {
			require.Less(t, r.SizeVT(), limit)
		}
		parts[r.WatchId]++
		joined.WatchID, joined.Revision = r.WatchId, r.Header.Revision
		joined.Events = append(joined.Events, r.Events...)
		open = -1
		if r.Fragment {
			open = r.WatchId
			continue
		}
		if joined.Events[len(joined.Events)-1].Kv.ModRevision == last {
			done++
		}
		streams[r.WatchId], joined = append(streams[r.WatchId], joined), mvcctest.Response{}
	}
	for id, stream := range streams {
		b.requireGuarantees(mvcctest.Watch{
			ID: int64(id), Key: []byte("k"), RangeEnd: []byte("l"), StartRev: 2, PrevKV: id == 0, Through: last,
		}, stream)
	}
	require.Greater(t, parts[0], parts[1], "with previous values there is more to send")
	// Watcher 2 gets at most one response for each of the four transactions.
	require.LessOrEqual(t, parts[2], 4, "without the option there are no fragments")
}

// fittingEvents returns how many events fit into a response that stays below the size limit, but always at least
// one. Here each event takes 10 bytes and the rest of the response takes 5, so three events need 35 bytes.
func TestFittingEvents(t *testing.T) {
	ten := mvcc.Event(make([]byte, 8)) // takes up 10 bytes in a response
	for _, c := range []struct {
		name         string
		events, want int
		limit        int
	}{
		{"all events fit", 3, 3, 36},
		{"the size must stay below the limit", 3, 2, 35},
		{"at least one event is sent", 3, 1, 1},
		{"a single event that is too large", 1, 1, 1},
	} {
		events := make([]mvcc.Event, c.events)
		for i := range events {
			events[i] = ten
		}
		require.Equal(t, c.want, fittingEvents(5, events, c.limit), c.name)
	}
}

// watchResponse encodes itself to the same bytes as the generated code produces for the same message.
func TestWatchResponseEncodesLikeTheGeneratedMessage(t *testing.T) {
	b := newTestServer(t, nil)
	w := b.store.NewWatchStream()
	defer w.Close()
	keys := watched(&pb.WatchCreateRequest{Key: []byte("a"), RangeEnd: []byte("z")})
	_, err := w.Watch(keys, mvcc.WatchOptions{PrevKV: true})
	require.NoError(t, err)
	b.put("one", "a", "b")
	b.delete("a")
	<-w.Chan()
	taken := w.Take()
	require.Len(t, taken, 2)

	// The put of b has no previous value, and the delete of a has one.
	events := []mvcc.Event{taken[0].Events[1], taken[1].Events[0]}
	header := func(rev int64, term uint64) *pb.ResponseHeader {
		return &pb.ResponseHeader{ClusterId: 1 << 63, MemberId: 2, Revision: rev, RaftTerm: term}
	}
	a := new(watchResponse) // It is reused for all responses, as on a stream.
	for i, frame := range []*pb.WatchResponse{
		{Header: header(3, 4)}, {Header: header(3, 4), WatchId: 1}, {Header: header(3, 4), WatchId: 300},
		{Header: header(4, 4), WatchId: -7}, {Header: header(4, 1<<40), WatchId: 7},
		{Header: header(0, 1<<40), WatchId: 7},
		{Header: header(4, 4), WatchId: 7, Fragment: true}, {Header: header(4, 4), WatchId: 7, Created: true},
		{Header: header(4, 4), WatchId: 7, Canceled: true, CancelReason: "because"},
		{Header: header(4, 4), CompactRevision: 3}, {Header: header(5, 4), WatchId: 2},
	} {
		for _, some := range [][]mvcc.Event{nil, events[:1], events} {
			f := &a.frame
			f.Header, f.WatchId = frame.Header, frame.WatchId
			f.CompactRevision, f.CancelReason = frame.CompactRevision, frame.CancelReason
			f.Created, f.Canceled, f.Fragment = frame.Created, frame.Canceled, frame.Fragment
			a.events = some
			encoded := a.AppendTo([]byte("before"))[len("before"):]
			require.Len(t, encoded, a.Size())
			decoded := frame.CloneVT()
			for _, e := range some {
				event, err := e.Decode()
				require.NoError(t, err)
				decoded.Events = append(decoded.Events, event)
			}
			want, err := decoded.MarshalVTStrict()
			require.NoError(t, err)
			require.Equal(t, want, encoded, "frame %d with %d events", i, len(some))
		}
	}
}

func TestAHalfClosedStreamContinues(t *testing.T) {
	b := newTestServer(t, nil)
	c := b.watch(t.Context())
	c.create(&pb.WatchCreateRequest{Key: []byte("a")})
	require.NoError(t, c.stream.CloseSend())
	b.put("", "a")
	require.Equal(t, "id=0 rev=2 PUT a@2", format(c.recv()))
}

func TestStreamsEndWhenTheMemberStopsOrDrains(t *testing.T) {
	stopped := rpctypes.ErrGRPCStopped.Error()
	for _, c := range []struct {
		name string
		end  func(*testServer)
	}{
		{"when the member stops", func(b *testServer) { close(b.stopping) }},
		{"when clients have to disconnect", func(b *testServer) { close(b.draining) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newTestServer(t, nil)
			first, second := b.watch(t.Context()), b.watch(t.Context())
			first.create(&pb.WatchCreateRequest{Key: []byte("a")})
			second.create(&pb.WatchCreateRequest{Key: []byte("a")})
			c.end(b)
			// The third stream is opened only after the others have been told to end.
			for _, s := range []*client{first, second, b.watch(t.Context())} {
				_, err := s.stream.Recv()
				require.EqualError(t, err, stopped)
			}
			b.grpc.GracefulStop() // This would hang if a stream were still open.
			require.Zero(t, b.store.Watchers())
		})
	}
}

// When the member loses its leader, it ends the stream that requires one through the "hasleader" metadata. The
// other stream continues.
func TestStreamsWithoutLeaderEnd(t *testing.T) {
	b := newTestServer(t, nil)
	patient := b.watch(t.Context())
	patient.create(&pb.WatchCreateRequest{Key: []byte("a")})
	strict := b.watch(metadata.AppendToOutgoingContext(t.Context(), "hasleader", "true"))
	strict.create(&pb.WatchCreateRequest{Key: []byte("a")})
	b.lead.Store(0)
	_, err := strict.stream.Recv()
	require.EqualError(t, err, rpctypes.ErrGRPCNoLeader.Error())
	b.put("", "a")
	require.Equal(t, "id=0 rev=2 PUT a@2", format(patient.recv()))
}

// A client that stops reading does not delay another client. The server stops queuing events for it when its
// outbox is full, but the client misses none of them once it reads again.
func TestASlowClientDelaysOnlyItself(t *testing.T) {
	b := newTestServer(t, nil)
	slow, quick := b.watch(t.Context()), b.watch(t.Context())
	slow.create(&pb.WatchCreateRequest{Key: []byte("a")})
	quick.create(&pb.WatchCreateRequest{Key: []byte("a")})
	value := strings.Repeat("v", 256<<10)
	var last int64
	for range 60 {
		last = b.put(value, "a")
		require.Equal(t, fmt.Sprintf("id=0 rev=%d PUT a@%d", last, last), format(quick.recv()))
	}
	// A victim is a watcher whose events did not fit into the outbox of its stream.
	require.NotZero(t, b.store.Watchers().Victims, "15 MiB of events do not fit into an outbox of 4 MiB")
	b.requireGuarantees(mvcctest.Watch{Key: []byte("a"), StartRev: 2, Through: last}, slow.until(last))
	require.Zero(t, b.store.Watchers().Victims)
}

// backlogOf creates n watchers on one stream, and then a large event for all of them. It returns once
// the server has begun to send the events, of which only a few fit into the connection's buffers.
func backlogOf(b *testServer, c *client, n int) {
	for range n {
		c.create(&pb.WatchCreateRequest{Key: []byte("a")})
	}
	b.put(strings.Repeat("v", 1<<20), "a")
	c.recv()
}

// The server must confirm a new watcher without first sending all the events that are waiting on the same stream.
// Here each of 200 watchers has an event of 1 MiB waiting.
func TestRequestsDoNotWaitForTheBacklogOfOtherWatchers(t *testing.T) {
	const watchers = 200
	b := newTestServer(t, nil)
	c := b.watch(t.Context())
	backlogOf(b, c, watchers)

	c.send(create(&pb.WatchCreateRequest{Key: []byte("b")}))
	events := 1 // backlogOf has received the first event.
	for !c.recv().Created {
		events++
	}
	require.Less(t, events, watchers, "the new watcher was confirmed only after the whole backlog")
}

// Once the server has confirmed a cancellation, it must not send an event that was still waiting for that watcher.
// Here each watcher has an event of 1 MiB waiting, and only a few of them fit into the connection's buffers.
func TestACanceledWatcherGetsNothingFromTheBacklog(t *testing.T) {
	const watchers = 50
	b := newTestServer(t, nil)
	c := b.watch(t.Context())
	backlogOf(b, c, watchers)

	// Begin with the last watcher, whose event is at the end of the backlog.
	for id := int64(watchers - 1); id >= 0; id-- {
		c.send(cancel(id))
	}
	canceled := map[int64]bool{}
	for len(canceled) < watchers {
		r := c.recv()
		require.False(t, canceled[r.WatchId], "watcher %d got a response after its cancellation", r.WatchId)
		if r.Canceled {
			canceled[r.WatchId] = true
		}
	}
	c.create(&pb.WatchCreateRequest{Key: []byte("b")}) // fails if anything else arrives first
}

// A progress notification is still waiting to be sent when the client creates a watcher for old revisions. The
// server must send the notification before it confirms that watcher. Otherwise the watcher would seem to be up to
// date before it has received its events (W1 in final/test/REGRESSIONS.md).
func TestRegression_W1_ANewWatcherDoesNotOvertakeAProgressNotification(t *testing.T) {
	b := newTestServer(t, nil)
	sws := &serverWatchStream{
		hdr:        &header{raft: b, kv: b.KV},
		stream:     discardingStream{},
		watches:    b.store.NewWatchStream(),
		authorizer: open{},
		watchers:   map[mvcc.WatchID]*watcherState{},
	}
	defer sws.close()

	require.NoError(t, sws.handle(create(&pb.WatchCreateRequest{Key: []byte("a")})))
	b.put("v", "a")
	require.NoError(t, sws.handle(progress()))
	require.NoError(t, sws.deliver())
	require.Len(t, sws.pending, 1, "the event has been sent, and the notification has not")

	require.NoError(t, sws.handle(create(&pb.WatchCreateRequest{Key: []byte("a"), StartRevision: 1})))
	require.Empty(t, sws.pending, "W1: the notification would tell the new watcher that it has seen everything")
}

// discardingStream is a server stream that discards what is sent.
type discardingStream struct{ grpc.ServerStream }

func (discardingStream) Context() context.Context { return context.Background() }
func (discardingStream) SendMsg(any) error        { return nil }

func TestADisconnectRemovesTheClientsWatchers(t *testing.T) {
	b := newTestServer(t, nil)
	ctx, leave := context.WithCancelCause(t.Context())
	c := b.watch(ctx)
	for range 10 {
		c.create(&pb.WatchCreateRequest{Key: []byte("a"), ProgressNotify: true})
	}
	before := value(watchFailures.receive)
	leave(errors.New("gone"))
	noWatchers := func() bool { return b.store.Watchers() == mvcc.WatcherCounts{} }
	require.Eventually(t, noWatchers, 5*time.Second, time.Millisecond)
	require.Equal(t, before, value(watchFailures.receive), "disconnecting is not a failure")
}

// The interval between progress notifications is raised to at least 100 ms. Zero selects the default of 10
// minutes.
func TestProgressIsNotSentTooOften(t *testing.T) {
	for wanted, interval := range map[time.Duration]time.Duration{
		0: 10 * time.Minute, time.Millisecond: 100 * time.Millisecond, time.Hour: time.Hour,
	} {
		require.Equal(t, interval, newWatchServer(header{}, nil, open{}, 0, wanted).progressInterval)
	}
}
