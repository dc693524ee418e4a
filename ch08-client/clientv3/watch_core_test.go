package clientv3

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
)

func header(rev int64) *pb.ResponseHeader { return &pb.ResponseHeader{Revision: rev} }

// created returns the server's confirmation of the watch with the given ID, at the store's revision rev.
func created(id, rev int64) *pb.WatchResponse {
	return &pb.WatchResponse{Header: header(rev), WatchId: id, Created: true}
}

// events returns a response for the watch with the given ID that has one event at each of the revisions.
func events(id int64, revs ...int64) *pb.WatchResponse {
	r := &pb.WatchResponse{WatchId: id, Header: header(revs[len(revs)-1])}
	for _, rev := range revs {
		r.Events = append(r.Events, &mvccpb.Event{Kv: &mvccpb.KeyValue{Key: []byte("k"), ModRevision: rev}})
	}
	return r
}

func revisions(r WatchResponse) (revs []int64) {
	for _, e := range r.Events {
		revs = append(revs, e.Kv.ModRevision)
	}
	return revs
}

// starts returns the revisions at which requested watches start.
func starts(requests []*pb.WatchRequest) (revs []int64) {
	for _, r := range requests {
		revs = append(revs, r.GetCreateRequest().StartRevision)
	}
	return revs
}

// After its stream breaks, a watch resumes after the last revision that it has reported, and drops repeated events.
// Here it has reported revisions 5 and 8, so it resumes at 9.
//
// The helpers created(id, rev) and events(id, revs...) build the server's responses. The watch has the ID 0 on the
// first stream, and 3 on the second.
func TestWorkedExample(t *testing.T) {
	c := newWatchCore()
	w := newWatchState(OpWatch("k", WithRev(5)))
	c.add(w)
	require.Equal(t, []int64{5}, starts(c.requests()))
	reports, send := c.receive(created(0, 10))
	require.Empty(t, send)
	require.True(t, reports[0].response.Created)
	reports, _ = c.receive(events(0, 5, 8))
	require.Equal(t, []int64{5, 8}, revisions(reports[0].response))

	c.broken()
	require.Equal(t, []int64{9}, starts(c.requests()))
	reports, _ = c.receive(created(3, 10))
	require.Empty(t, reports, "the caller knows that the watch exists")
	reports, _ = c.receive(events(3, 8))
	require.Empty(t, reports, "revision 8 has already been reported")
	reports, _ = c.receive(events(3, 8, 9))
	require.Equal(t, []int64{9}, revisions(reports[0].response))
}

// A start revision of 0 means "from now on". Once the server has confirmed the watch at revision 41, the watch
// must resume at 42, or it would miss the events that occur while the stream is broken.
func TestAWatchFromNowOnResumesWhereItWasCreated(t *testing.T) {
	c := newWatchCore()
	c.add(newWatchState(OpWatch("k")))
	require.Equal(t, []int64{0}, starts(c.requests()))
	c.broken()
	require.Equal(t, []int64{0}, starts(c.requests()), "a watch that was never created still starts at the current revision")
	c.receive(created(0, 41))
	c.broken()
	require.Equal(t, []int64{42}, starts(c.requests()), "the watch resumes after the revision at which it was created")
}

// A progress notification for one watch moves the revision at which that watch resumes. A notification for all
// watches is reported to each, but moves none. So the first watch still resumes at 5, and the second after 25.
//
// The helpers created(id, rev) and events(id, revs...) build the server's responses.
func TestProgressMovesTheResumePointOfItsWatchOnly(t *testing.T) {
	c := newWatchCore()
	c.add(newWatchState(OpWatch("a", WithRev(5))))
	c.add(newWatchState(OpWatch("b", WithRev(5))))
	c.requests()
	c.receive(created(0, 9))
	c.receive(created(1, 9))
	reports, _ := c.receive(&pb.WatchResponse{WatchId: 1, Header: header(20)})
	require.Len(t, reports, 1)
	require.True(t, reports[0].response.IsProgressNotify())
	// The ID -1 marks a progress notification for all watches (see W1 in final/test/REGRESSIONS.md).
	reports, _ = c.receive(&pb.WatchResponse{WatchId: -1, Header: header(30)})
	require.Len(t, reports, 2)
	reports, _ = c.receive(events(1, 21))
	require.Equal(t, []int64{21}, revisions(reports[0].response), "progress for all watches does not hide an event that arrives later")
	c.receive(&pb.WatchResponse{WatchId: 1, Header: header(25)})
	c.broken()
	require.Equal(t, []int64{5, 26}, starts(c.requests()))
}

// The client holds back a fragment until the rest of the response arrives, and discards it if the stream breaks
// first. Here revision 6 has two events, of which the first arrives in a fragment.
//
// The helpers created(id, rev) and events(id, revs...) build the server's responses.
func TestFragmentsAreJoinedAndDroppedWhenTheStreamBreaks(t *testing.T) {
	c := newWatchCore()
	c.add(newWatchState(OpWatch("k", WithRev(5), WithFragment())))
	c.requests()
	c.receive(created(0, 9))
	part := events(0, 6)
	part.Fragment = true
	reports, _ := c.receive(part)
	require.Empty(t, reports)
	c.broken()
	require.Equal(t, []int64{5}, starts(c.requests()))
	c.receive(created(0, 9))
	reports, _ = c.receive(part)
	require.Empty(t, reports)
	reports, _ = c.receive(events(0, 6, 7))
	require.Equal(t, []int64{6, 6, 7}, revisions(reports[0].response), "both events of revision 6, once each")
}

// A response that refuses a watch has no watch ID. The server responds in the order of the requests, so the
// second response must be reported to the second watch.
func TestRefusedCreationsAreMatchedByOrder(t *testing.T) {
	c := newWatchCore()
	a, b, d := newWatchState(OpWatch("a")), newWatchState(OpWatch("b")), newWatchState(OpWatch("d"))
	for _, w := range []*watchState{a, b, d} {
		c.add(w)
	}
	c.requests()
	reports, _ := c.receive(created(0, 1))
	require.Same(t, a, reports[0].to)
	refused := &pb.WatchResponse{WatchId: -1, Created: true, Canceled: true, CancelReason: "no", Header: header(1)}
	reports, _ = c.receive(refused)
	require.Same(t, b, reports[0].to)
	require.True(t, reports[0].last)
	require.EqualError(t, reports[0].response.Err(), "no")
	reports, _ = c.receive(created(1, 1))
	require.Same(t, d, reports[0].to)
}

// If the caller cancels a watch before the server has confirmed it, the client sends the cancellation as soon as it
// learns the watch's ID. It reports nothing to the caller.
//
// The helpers created(id, rev) and events(id, revs...) build the server's responses.
func TestAWatchCanceledEarlyIsCanceledOnceItIsCreated(t *testing.T) {
	c := newWatchCore()
	w := newWatchState(OpWatch("k"))
	c.add(w)
	c.requests()
	require.Empty(t, c.cancel(w), "a watch cannot be canceled before it has an ID")
	reports, send := c.receive(created(7, 1))
	require.Empty(t, reports)
	require.EqualValues(t, 7, send[0].GetCancelRequest().WatchId)
	reports, send = c.receive(events(7, 2))
	require.Empty(t, reports)
	require.Empty(t, send, "the cancellation is not sent twice")
	c.receive(&pb.WatchResponse{WatchId: 7, Canceled: true}) // The client now forgets the ID 7.
	_, send = c.receive(events(7, 3))
	require.Len(t, send, 1, "an unknown watch is canceled")
}

// The server cancels a watch from revision 2, because it has compacted up to revision 5. The client reports the
// error and nothing after it (invariant 5 of watchCore), and does not recreate the watch on a new stream.
func TestCompactionEndsAWatch(t *testing.T) {
	c := newWatchCore()
	c.add(newWatchState(OpWatch("k", WithRev(2))))
	c.requests()
	c.receive(created(0, 9))
	reports, _ := c.receive(&pb.WatchResponse{WatchId: 0, Canceled: true, CompactRevision: 5, Header: header(0)})
	require.True(t, reports[0].last)
	require.EqualError(t, reports[0].response.Err(), "etcdserver: mvcc: required revision has been compacted")
	reports, _ = c.receive(events(0, 6))
	require.Empty(t, reports, "invariant 5: nothing is reported after the last response")
	c.broken()
	require.Empty(t, c.requests())
}

// TestRandomHistoriesDeliverEachEventOnce lets a member send the events of a random history in random pieces,
// repeat old events, and break the stream at any point. The caller must see every event once and in order
// (invariants 1 to 3 of watchCore).
func TestRandomHistoriesDeliverEachEventOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		perRevision := rapid.SliceOfN(rapid.IntRange(0, 3), 1, 30).Draw(t, "events of each revision")
		start := int64(rapid.IntRange(1, len(perRevision)).Draw(t, "start"))
		c := newWatchCore()
		w := newWatchState(OpWatch("k", WithRev(start)))
		c.add(w)
		member := &fakeMember{t: t, perRevision: perRevision, core: c, watch: w}
		for member.sent < int64(len(perRevision)) || member.id < 0 {
			member.step()
		}
		var want []string
		for i, n := range perRevision {
			for k := 0; k < n && int64(i+1) >= start; k++ {
				want = append(want, fmt.Sprintf("%d.%d", i+1, k))
			}
		}
		if fmt.Sprint(member.seen) != fmt.Sprint(want) {
			t.Fatalf("watch from %d\nwant %v\ngot  %v", start, want, member.seen)
		}
	})
}

// fakeMember sends the events of a history to a watchCore.
type fakeMember struct {
	t           *rapid.T
	perRevision []int
	core        *watchCore
	watch       *watchState
	id          int64 // the ID of the watch, -1 without one
	nextID      int64
	sent        int64 // last revision sent
	connected   bool
	seen        []string
}

func (m *fakeMember) step() {
	if !m.connected {
		m.connected, m.id = true, -1
		for _, r := range m.core.requests() {
			m.sent = r.GetCreateRequest().StartRevision - 1
			if m.sent > 0 && rapid.Bool().Draw(m.t, "repeat one") { // regression W5
				m.sent--
			}
		}
	}
	switch rapid.IntRange(0, 5).Draw(m.t, "step") {
	case 0:
		m.core.broken()
		m.connected = false
	case 1:
		if m.id >= 0 { // Report that all events up to m.sent have been sent.
			m.deliver(&pb.WatchResponse{WatchId: m.id, Header: header(m.sent)})
		}
	default:
		if m.id < 0 {
			m.id = m.nextID
			m.nextID++
			m.deliver(created(m.id, int64(len(m.perRevision))))
			return
		}
		m.sendSome()
	}
}

// sendSome sends the events of a few whole revisions, possibly in fragments. The stream may break
// between two fragments.
func (m *fakeMember) sendSome() {
	until := min(int64(len(m.perRevision)), m.sent+int64(rapid.IntRange(1, 3).Draw(m.t, "revisions")))
	var all []*mvccpb.Event
	for rev := m.sent + 1; rev <= until; rev++ {
		for k := range m.perRevision[rev-1] {
			all = append(all, &mvccpb.Event{Kv: &mvccpb.KeyValue{ModRevision: rev, Key: fmt.Append(nil, k)}})
		}
	}
	if len(all) == 0 {
		m.sent = until
		return
	}
	for len(all) > 1 && rapid.Bool().Draw(m.t, "fragment") {
		m.deliver(&pb.WatchResponse{WatchId: m.id, Header: header(until), Events: all[:1], Fragment: true})
		all = all[1:]
		if rapid.IntRange(0, 9).Draw(m.t, "break") == 0 {
			m.core.broken()
			m.connected = false
			return
		}
	}
	m.deliver(&pb.WatchResponse{WatchId: m.id, Header: header(until), Events: all})
	m.sent = until
}

func (m *fakeMember) deliver(r *pb.WatchResponse) {
	reports, _ := m.core.receive(r)
	for _, r := range reports {
		for _, e := range r.response.Events {
			m.seen = append(m.seen, fmt.Sprintf("%d.%s", e.Kv.ModRevision, e.Kv.Key))
		}
	}
}

// A faulty server confirms two watches with the same ID, 0. The client must end the second watch with an error
// instead of crashing.
func TestADuplicateWatchIDEndsTheSecondWatch(t *testing.T) {
	c := newWatchCore()
	c.add(newWatchState(OpWatch("a")))
	c.add(newWatchState(OpWatch("b")))
	c.requests()
	created := &pb.WatchResponse{Header: &pb.ResponseHeader{Revision: 1}, Created: true}
	c.receive(created)
	reports, _ := c.receive(created)
	require.Len(t, reports, 1)
	require.True(t, reports[0].last)
	require.ErrorContains(t, reports[0].response.Err(), "two watches")
}
