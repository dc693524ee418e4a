package applying

import (
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/apply"
	"insideetcd/labs/internal/explain"
)

// A database stands in for both the quota and the applier behind a guard. It is full after executing any entry.
type database struct {
	full     bool
	err      error
	executed []uint64
}

func (d *database) NeedsSpace(r *pb.InternalRaftRequest) bool     { return r.Put != nil }
func (d *database) AvailableAtApply(*pb.InternalRaftRequest) bool { return !d.full }

func (d *database) Apply(index uint64, _ *pb.InternalRaftRequest) apply.Result {
	d.full = true
	d.executed = append(d.executed, index)
	if d.err != nil {
		return apply.Result{Err: d.err}
	}
	return apply.Result{Resp: "done"}
}

// A request is the content of an entry, together with its name for the story.
type request struct {
	name explain.Words
	*pb.InternalRaftRequest
}

var (
	aPut    = request{"put", &pb.InternalRaftRequest{Put: &pb.PutRequest{}}}
	aDelete = request{
		lang.Text{EN: "delete", ZH: "刪除"},
		&pb.InternalRaftRequest{DeleteRange: &pb.DeleteRangeRequest{}},
	}
	listAlarms = request{
		lang.Text{EN: "list alarms", ZH: "列出警報"},
		&pb.InternalRaftRequest{Alarm: &pb.AlarmRequest{}},
	}
)

// An outcome says whether an entry was executed, how often the guard called raise, and which error it returned.
type outcome struct {
	executed bool
	raised   int
	err      error
}

// expectGuard applies r as entry 7 through a guard in front of d, and checks the outcome.
func (m *member) expectGuard(rule string, r request, d database, want outcome) {
	m.T.Helper()
	s := m.Branch()
	s.Tell(lang.Text{
		EN: "entry 7: %s; fits before its execution: %t, after it: false; its own error: %v",
		ZH: "條目7的請求：%s；執行前AvailableAtApply傳回%t，執行後傳回false；執行本身的錯誤：%v",
	}, explain.Phrase(r.name), !d.full, d.err)

	raised := 0
	guard := apply.Guard(&d, m.alarms, &d, func() { raised++ })
	got := guard.Apply(7, r.InternalRaftRequest)

	var executed []uint64
	if want.executed {
		executed = []uint64{7}
	}
	explain.Expect(s, rule, lang.Text{EN: "executed entries", ZH: "已執行的條目"}, executed, d.executed)
	explain.Expect(s, rule, lang.Text{EN: "error", ZH: "錯誤"}, want.err, got.Err)
	explain.Expect(s, rule, lang.Text{EN: "has a response", ZH: "Resp不是nil"}, want.err == nil, got.Resp != nil)
	explain.Expect(s, rule, lang.Text{EN: "calls to raise", ZH: "呼叫raise的次數"}, want.raised, raised)
}

// If there is no alarm and the database has space, the guard executes the entry and returns its result or its error.
func TestAnEntryPassesTheGuard(t *testing.T) {
	m := newMember(t)
	m.expectGuard(rulePass, aPut, database{}, outcome{executed: true})
	m.expectGuard(rulePass, aPut, database{err: apply.ErrKeyNotFound},
		outcome{executed: true, err: apply.ErrKeyNotFound})
}

// NOSPACE refuses only requests that need space, such as a put. CORRUPT also refuses a delete, but still allows
// requests about alarms.
func TestWhatAlarmsRefuse(t *testing.T) {
	m := newMember(t)
	m.setAlarm(pb.AlarmType_NOSPACE, true)
	m.expectGuard(ruleAlarm, aPut, database{}, outcome{err: apply.ErrNoSpace})
	m.expectGuard(ruleAlarm, aDelete, database{full: true}, outcome{executed: true})

	m.setAlarm(pb.AlarmType_CORRUPT, true)
	m.expectGuard(ruleAlarm, aPut, database{}, outcome{err: apply.ErrCorrupt})
	m.expectGuard(ruleAlarm, aDelete, database{}, outcome{err: apply.ErrCorrupt})
	m.expectGuard(ruleAlarm, listAlarms, database{}, outcome{executed: true})
}

// An entry that exceeds the quota is still executed, but raises the alarm. If it has an error of its own, that
// error takes precedence over ErrNoSpace.
func TestAnEntryOverTheQuotaRaisesTheAlarm(t *testing.T) {
	m := newMember(t)
	m.expectGuard(ruleFull, aPut, database{full: true}, outcome{executed: true, raised: 1, err: apply.ErrNoSpace})
	m.expectGuard(ruleFull, aPut, database{full: true, err: apply.ErrKeyNotFound},
		outcome{executed: true, raised: 1, err: apply.ErrKeyNotFound})
}
