package applying

import (
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch07-server/apply"
	"insideetcd/labs/explain"
)

// database is the size limit and the applier behind a guard. Any execution fills it.
type database struct {
	full     bool
	err      error
	executed []uint64
}

func (d *database) NeedsSpace(r *pb.InternalRaftRequest) bool     { return r.Put != nil }
func (d *database) AvailableAtApply(*pb.InternalRaftRequest) bool { return !d.full }

func (d *database) Apply(index uint64, _ *pb.InternalRaftRequest) apply.Result {
	d.full, d.executed = true, append(d.executed, index)
	if d.err != nil {
		return apply.Result{Err: d.err}
	}
	return apply.Result{Resp: "done"}
}

var requests = map[string]*pb.InternalRaftRequest{
	"put": {Put: &pb.PutRequest{}}, "delete": {DeleteRange: &pb.DeleteRangeRequest{}}, "list alarms": {Alarm: &pb.AlarmRequest{}},
}

type outcome struct {
	executed bool
	raised   int
	err      error
}

func (m *member) expectGuard(rule, request string, d database, want outcome) {
	m.T.Helper()
	s, raised := m.Branch(), 0
	s.Tell("entry 7: %s; fits before its execution: %t, after it: false; its own error: %v", explain.Phrase(request), !d.full, d.err)
	got := apply.Guard(&d, m.alarms, &d, func() { raised++ }).Apply(7, requests[request])
	var executed []uint64
	if want.executed {
		executed = []uint64{7}
	}
	explain.Expect(s, rule, "executed entries", executed, d.executed)
	explain.Expect(s, rule, "error", want.err, got.Err)
	explain.Expect(s, rule, "has a response", want.err == nil, got.Resp != nil)
	explain.Expect(s, rule, "calls of raise", want.raised, raised)
}

func TestAnEntryPassesTheGuard(t *testing.T) {
	m := newMember(t)
	m.expectGuard(rulePass, "put", database{}, outcome{executed: true})
	m.expectGuard(rulePass, "put", database{err: apply.ErrKeyNotFound}, outcome{executed: true, err: apply.ErrKeyNotFound})
}

func TestWhatAlarmsRefuse(t *testing.T) {
	m := newMember(t)
	m.setAlarm(pb.AlarmType_NOSPACE, true)
	m.expectGuard(ruleAlarm, "put", database{}, outcome{err: apply.ErrNoSpace})
	m.expectGuard(ruleAlarm, "delete", database{full: true}, outcome{executed: true})
	m.setAlarm(pb.AlarmType_CORRUPT, true)
	m.expectGuard(ruleAlarm, "put", database{}, outcome{err: apply.ErrCorrupt})
	m.expectGuard(ruleAlarm, "delete", database{}, outcome{err: apply.ErrCorrupt})
	m.expectGuard(ruleAlarm, "list alarms", database{}, outcome{executed: true})
}

func TestAnEntryThatDoesNotFit(t *testing.T) {
	m := newMember(t)
	m.expectGuard(ruleFull, "put", database{full: true}, outcome{executed: true, raised: 1, err: apply.ErrNoSpace})
	m.expectGuard(ruleFull, "put", database{full: true, err: apply.ErrKeyNotFound}, outcome{executed: true, raised: 1, err: apply.ErrKeyNotFound})
}
