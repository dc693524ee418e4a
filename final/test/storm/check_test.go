package storm

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
)

// Storms with real processes are tested in final/test/e2e and final/cmd/cluster. In this file, the model
// stands in for the cluster, and each case then falsifies part of the recorded history.

// A story is a round of a storm with one request per second. Its watch sees every change immediately.
type story struct {
	recorded
	store *model.Store
}

func newStory() *story {
	s := &story{store: model.New()}
	s.watches = []*watch{{
		member:  "m1",
		request: &pb.WatchCreateRequest{Key: []byte{0}, RangeEnd: []byte{0}, StartRevision: 2},
	}}
	return s
}

// do executes a request on the model, and records the operation and any events that it causes.
func (s *story) do(request any) *operation {
	now, before := time.Duration(len(s.operations))*time.Second, s.store.Rev()
	response, _ := s.store.Do(request)
	op := &operation{
		client:   len(s.operations),
		member:   "m1",
		request:  request,
		response: response,
		call:     now,
		end:      now + time.Millisecond,
	}
	s.operations = append(s.operations, op)
	w := s.watches[0]
	if events, _, _ := s.store.Events(model.Watcher{Request: w.request, Next: before + 1}); events != nil {
		s.changes = append(s.changes, change{events, op.end})
		w.responses = append(w.responses, watchResponse{&pb.WatchResponse{Events: events}, op.end})
	}
	return op
}

func (s *story) put(key, value string) *operation {
	return s.do(&pb.PutRequest{Key: []byte(key), Value: []byte(value)})
}
func (s *story) get() *operation { return s.do(&pb.RangeRequest{Key: []byte("a")}) }
func (s *story) del() *operation { return s.do(&pb.DeleteRangeRequest{Key: []byte("a")}) }

// staleRead records a read that follows a put, but returns the state from before that put.
func (s *story) staleRead() *operation {
	old := s.get()
	s.put("a", "new")
	read := s.get()
	read.response = old.response
	return read
}

// expire records a lease with the given TTL that the server revokes two seconds after granting it.
func (s *story) expire(ttl int64) {
	s.do(&pb.LeaseGrantRequest{ID: 7, TTL: ttl})
	s.do(&pb.PutRequest{Key: []byte("lease/7"), Value: []byte("leased"), Lease: 7})
	s.do(&pb.LeaseRevokeRequest{ID: 7})
	s.operations = s.operations[:len(s.operations)-1]
}

// sendToWatch records that the watch has received r.
func (s *story) sendToWatch(r *pb.WatchResponse) {
	now := time.Duration(len(s.operations)) * time.Second
	s.watches[0].responses = append(s.watches[0].responses, watchResponse{r, now})
}

// The checker must accept correct histories, and name the rule that a falsified history violates. It must also be
// able to draw the violation. Each case continues a history in which the key "a" was put at revisions 2 and 3, and
// gives a regular expression for the first violation, or "" if there must be none.
func TestTheCheckerReportsOnlyRealViolations(t *testing.T) {
	for name, c := range map[string]struct {
		play func(*story)
		want string // the rule, and a part of the detail
	}{
		"a correct history": {func(s *story) {
			s.get()
			s.del()
			s.del()
			s.put("a", "3")
			s.get()
		}, ""},
		"a read of the past": {func(s *story) { s.do(&pb.RangeRequest{Key: []byte("a"), Revision: 2}) }, ""},
		"a stale read":       {func(s *story) { s.staleRead() }, "linearizable.*old state.*saw revision 4"},
		"a stale read that is serializable": {func(s *story) {
			s.staleRead().request.(*pb.RangeRequest).Serializable = true
		}, ""},
		"an old read that began before the put": {func(s *story) { s.staleRead().call -= time.Second }, ""},
		"a wrong value": {func(s *story) {
			s.get().response.(*pb.RangeResponse).Kvs = nil
		}, "linearizable.*response is wrong"},
		"a lost write": {func(s *story) {
			s.put("a", "3").request.(*pb.PutRequest).Value = []byte("other")
		}, "linearizable.*write was lost"},
		"writes without a response": {func(s *story) {
			s.put("a", "3").response = nil
			s.del().response = nil
			s.get()
		}, ""},
		// Shortening s.operations hides a request but keeps its effect.
		"a write without a response is applied twice": {func(s *story) {
			s.put("a", "3").response = nil
			s.put("a", "3")
			s.operations = s.operations[:3]
		}, "once.*Revision 5 .*no request explains"},
		"a write is applied before it was sent": {func(s *story) {
			op := s.del()
			op.response, op.call = nil, time.Hour
		}, "once.*no request explains"},
		"one revision for two writes": {func(s *story) {
			s.put("a", "3").response = s.operations[1].response
			s.operations[2].call -= time.Second
		}, "linearizable.*both told"},
		"the server writes a lock": {func(s *story) {
			s.put(lockName+"/1", "")
			s.operations = s.operations[:2]
		}, ""},
		"a wrong version": {func(s *story) {
			s.changes[0].events = []*mvccpb.Event{{Kv: &mvccpb.KeyValue{
				Key: []byte("a"), Value: []byte("1"), CreateRevision: 2, ModRevision: 2, Version: 7,
			}}}
		}, "linearizable.*expected.*version:1.*got.*version:7"},
		// Requests are one second apart, so s.expire(ttl) grants a lease at 2s and lets it end at 4.001s.
		"a lease ends in time": {func(s *story) { s.expire(2) }, ""},
		"a lease ends early":   {func(s *story) { s.expire(3) }, "lease.*4.001s. It was promised until 5s"},
		"a key outlives its lease": {func(s *story) {
			s.expire(2)
			s.operations = append(s.operations, &operation{
				request:  &pb.LeaseRevokeRequest{ID: 7},
				response: &pb.LeaseRevokeResponse{Header: &pb.ResponseHeader{Revision: 4}},
				end:      time.Hour,
			})
		}, "lease.*still has this lease"},
		// Each value that is put in the register starts with the writer's fencing token.
		"tokens grow": {func(s *story) {
			s.put(register, "5 x")
			s.put(register, "5 y")
			s.put(register, "10 z")
		}, ""},
		"an older token": {func(s *story) {
			s.put(register, "10 x")
			s.put(register, "5 y")
		}, "fencing.*token 5"},
		// The watch has seen revisions 2 and 3, and needs 4 next.
		"an event twice": {func(s *story) {
			s.sendToWatch(s.watches[0].responses[1].WatchResponse)
		}, "watch.*expected +0 events"},
		"an event is missing": {func(s *story) {
			s.watches[0].responses = s.watches[0].responses[1:]
		}, "watch.*expected +2 events"},
		"a correct progress notification": {func(s *story) {
			s.sendToWatch(&pb.WatchResponse{Header: &pb.ResponseHeader{Revision: 3}})
		}, ""},
		"progress before its events": {func(s *story) {
			s.sendToWatch(&pb.WatchResponse{Header: &pb.ResponseHeader{Revision: 4}})
			s.put("a", "3")
		}, "watch.*got +0 events"},
		"a compaction ends a watch": {func(s *story) {
			s.compacted = 9
			s.sendToWatch(&pb.WatchResponse{Canceled: true, CompactRevision: 9})
		}, ""},
		"a compaction ends a watch that is not behind it": {func(s *story) {
			s.compacted = 4
			s.sendToWatch(&pb.WatchResponse{Canceled: true, CompactRevision: 4})
		}, "watch.*canceled by a compaction"},
	} {
		s := newStory()
		s.put("a", "1")
		s.put("a", "2")
		c.play(s)
		found := newChecker().check(s.recorded)
		if c.want == "" {
			require.Empty(t, found, name)
			continue
		}
		require.NotEmpty(t, found, name)
		require.Regexp(t, "(?s)^"+c.want, found[0].Rule+" "+found[0].Detail, name)
		var page strings.Builder
		require.NoError(t, found[0].Draw(&page), name)
		require.Contains(t, page.String(), "Put a at m1", name)
	}
}

// Violations are listed in the order in which they showed, and not in the order in which the checker finds them. Of
// two violations of the same rule, the earlier one is kept.
func TestTheEarliestViolationComesFirst(t *testing.T) {
	s := newStory()
	s.violations = []Violation{{Rule: "v2", At: time.Millisecond}, {Rule: "health", At: time.Hour}}
	s.put("a", "1")
	s.sendToWatch(s.watches[0].responses[0].WatchResponse)
	wrongRead := s.get()
	wrongRead.response.(*pb.RangeResponse).Kvs = nil
	s.staleRead()

	found := newChecker().check(s.recorded)

	var rules []string
	for _, v := range found {
		rules = append(rules, v.Rule)
	}
	require.Equal(t, []string{"v2", "watch", "linearizable", "health"}, rules)
	require.Same(t, wrongRead, found[2].wrong)
}

// Large values do not fill up a violation's text, and do not hide the fields that follow them.
func TestViolationsShortenLargeValues(t *testing.T) {
	s := newStory()
	s.put("a", "1"+strings.Repeat(" ", 4000))
	s.get().response.(*pb.RangeResponse).Count = 7
	s.sendToWatch(s.watches[0].responses[0].WatchResponse)

	found := newChecker().check(s.recorded)

	require.Len(t, found, 2)
	require.Regexp(t, `value:"1…".*count:7`, found[0].Detail)
	require.Contains(t, found[1].Detail, `value:"1…"`)
	require.Less(t, len(found[0].Detail+found[1].Detail), 1500)
}
