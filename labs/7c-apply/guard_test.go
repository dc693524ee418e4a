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
	full       bool
	err        error
	needsSpace bool
	executed   []uint64
}

func (d *database) NeedsSpace(*pb.InternalRaftRequest) bool       { return d.needsSpace }
func (d *database) AvailableAtApply(*pb.InternalRaftRequest) bool { return !d.full }

func (d *database) Apply(index uint64, _ *pb.InternalRaftRequest) apply.Result {
	d.full = true
	d.executed = append(d.executed, index)
	if d.err != nil {
		return apply.Result{Err: d.err}
	}
	return done
}

// done is the result of an entry that succeeds.
var done = apply.Result{Resp: "done", Physc: make(chan struct{})}

// A request is the content of an entry, together with its name for the story and what the guard is told about it.
type request struct {
	name                    string
	changesKeys, needsSpace bool
	*pb.InternalRaftRequest
}

var requests = []request{
	{"Put", true, true, &pb.InternalRaftRequest{Put: &pb.PutRequest{}}},
	{"DeleteRange", true, false, &pb.InternalRaftRequest{DeleteRange: &pb.DeleteRangeRequest{}}},
	{"Txn(Put)", true, true, txn(puts(1), nil)},
	{"Txn()", true, false, txn(nil, nil)},
	{"LeaseGrant", true, true, &pb.InternalRaftRequest{LeaseGrant: &pb.LeaseGrantRequest{}}},
	{"Range", false, false, &pb.InternalRaftRequest{Range: &pb.RangeRequest{}}},
	{"Alarm", false, false, &pb.InternalRaftRequest{Alarm: &pb.AlarmRequest{}}},
}

// A guarded is a member whose entries all pass through the same guard, which is in front of a database.
type guarded struct {
	*member
	database database
	raised   int
}

func newGuarded(t *testing.T) *guarded {
	g := &guarded{member: newMember(t)}
	g.applier = apply.Guard(&g.database, g.alarms, &g.database, func() { g.raised++ })
	return g
}

// An outcome says whether an entry was executed, how often the guard called raise, and which error it returned.
type outcome struct {
	executed bool
	raised   int
	err      error
}

// expectGuard applies r as the next entry while the database is in the state d, and checks the outcome.
func (g *guarded) expectGuard(rule string, r request, d database, want outcome) {
	g.T.Helper()
	g.Tell(lang.Text{
		EN: "entry %d: %s; needs space: %t; fits before its execution: %t, after it: false; its own error: %v",
		ZH: "條目%d的請求：%s；NeedsSpace傳回%t；執行前AvailableAtApply傳回%t，執行後傳回false；執行本身的錯誤：%v",
	}, g.index+1, r.name, r.needsSpace, !d.full, d.err)

	d.needsSpace = r.needsSpace
	g.database, g.raised = d, 0
	got := g.apply(r.InternalRaftRequest)

	var executed []uint64
	if want.executed {
		executed = []uint64{g.index}
	}
	explain.Expect(g, rule, lang.Text{EN: "executed entries", ZH: "已執行的條目"}, executed, g.database.executed)
	explain.Expect(g, rule, lang.Text{EN: "error", ZH: "錯誤"}, want.err, got.Err)
	explain.Expect(g, rule, lang.Text{EN: "has a response", ZH: "Resp不是nil"}, want.err == nil, got.Resp != nil)
	label := lang.Text{EN: "the whole Result is unchanged", ZH: "整個Result原樣傳回"}
	explain.Expect(g, rule, label, want.err == nil, got == done)
	explain.Expect(g, rule, lang.Text{EN: "calls to raise", ZH: "呼叫raise的次數"}, want.raised, g.raised)
}

// If there is no alarm and the database has space, the guard executes the entry and returns its result or its error.
func TestAnEntryPassesTheGuard(t *testing.T) {
	g := newGuarded(t)
	for _, r := range requests {
		g.expectGuard(rulePass, r, database{}, outcome{executed: true})
		g.expectGuard(rulePass, r, database{err: apply.ErrKeyNotFound},
			outcome{executed: true, err: apply.ErrKeyNotFound})
	}
}

// NOSPACE refuses only requests that need space, such as a put. CORRUPT also refuses a delete, but still allows
// reads and requests about alarms. Each alarm is enforced by itself, and only for as long as it is active.
func TestWhatAlarmsRefuse(t *testing.T) {
	g := newGuarded(t)
	for _, active := range []struct{ noSpace, corrupt bool }{{true, false}, {true, true}, {false, true}, {}} {
		g.setAlarm(pb.AlarmType_NOSPACE, active.noSpace)
		g.setAlarm(pb.AlarmType_CORRUPT, active.corrupt)

		for _, r := range requests {
			for _, d := range []database{{}, {full: true}} {
				switch {
				case active.corrupt && r.changesKeys:
					g.expectGuard(ruleAlarm, r, d, outcome{err: apply.ErrCorrupt})
				case active.noSpace && r.needsSpace:
					g.expectGuard(ruleAlarm, r, d, outcome{err: apply.ErrNoSpace})
				case active.noSpace || !d.full:
					g.expectGuard(ruleAlarm, r, d, outcome{executed: true})
				default:
					g.expectGuard(ruleFull, r, d, outcome{executed: true, raised: 1, err: apply.ErrNoSpace})
				}
			}
		}
	}
}

// An entry that exceeds the quota is still executed, but raises the alarm. If it has an error of its own, that
// error takes precedence over ErrNoSpace. This repeats for every entry until the alarm has been applied.
func TestAnEntryOverTheQuotaRaisesTheAlarm(t *testing.T) {
	g := newGuarded(t)
	for _, r := range requests {
		g.expectGuard(ruleFull, r, database{full: true}, outcome{executed: true, raised: 1, err: apply.ErrNoSpace})
		g.expectGuard(ruleFull, r, database{full: true, err: apply.ErrKeyNotFound},
			outcome{executed: true, raised: 1, err: apply.ErrKeyNotFound})
	}
}
