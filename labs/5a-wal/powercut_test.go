package tornlog

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"

	"github.com/stretchr/testify/require"
)

// This file is the lab's checkpoint. A member saves entries, loses power at a random disk operation, and restarts.

// TestLogs writes a random log for each seed, and cuts the power several times while it does so. It then damages
// the log in a way that a crash cannot, and expects Repair to refuse.
func TestLogs(t *testing.T) {
	seeds.Each(30, 12, func(seed uint64, _ int) {
		s := &powerCuts{rnd: rand.New(rand.NewPCG(seed, 51)), term: 1}
		s.testLog = onDisk(t, simdisk.New(seed), 2048+64*s.rnd.Int64N(40))
		s.calls.Store(noPowerCut)
		s.disk.SetBefore(s.before)
		s.Tell("%s", seeds.Replay(seed))
		s.create()

		for range 2 + s.rnd.IntN(5) {
			s.saveUntilPowerCut()
			s.restart()
		}
		s.damage()
	})

	// Random runs may miss a bug that loses data or breaks a central rule, so also test for those directly.
	TestMissingEntriesAreReported(t)
	TestEntriesComeBackInOrder(t)
	TestALaterEntryReplacesTheOldOne(t)
	TestOnlyEntriesAfterTheSnapshotAreReturned(t)
	TestAGapIsRefused(t)
	TestARecordThatIsCutOffIsTorn(t)
	TestARecordThatLacksASectorIsTorn(t)
	TestARecordFollowedByDataIsNotTorn(t)
	TestARecordThatWasAlteredIsNotTorn(t)
}

// powerCuts is a log together with a model of what must survive a power cut.
type powerCuts struct {
	*testLog
	rnd   *rand.Rand
	calls atomic.Int64 // the number of disk operations left until the power fails

	term    uint64
	log     []pb.Entry     // the entries that a restart must recover
	pending []pb.Entry     // the entries of an interrupted Save, any prefix of which may survive
	state   []pb.HardState // a restart must recover one of these
}

// last returns the index of the last entry.
func (s *powerCuts) last() uint64 { return uint64(len(s.log)) }

// apply returns the result of appending list to log. Existing entries from list's first index on are replaced.
func apply(log, list []pb.Entry) []pb.Entry {
	if len(list) == 0 {
		return log
	}
	return append(log[:list[0].Index-1:list[0].Index-1], list...)
}

// randomSave returns a random HardState and entries to save next. The entries either extend the log or replace some
// of its uncommitted entries.
func (s *powerCuts) randomSave() (st pb.HardState, list []pb.Entry) {
	st = s.state[len(s.state)-1]
	at := s.last() + 1
	if s.rnd.IntN(4) == 0 {
		s.term++
		at = st.Commit + 1 + s.rnd.Uint64N(s.last()-st.Commit+1)
	}

	st.Term, st.Vote = s.term, 1
	for i := range s.rnd.Uint64N(4) {
		e := entries(at+i, s.term)[0]
		if s.rnd.IntN(6) == 0 {
			e = large(at+i, s.term, 300+s.rnd.IntN(1500))
		}
		list = append(list, e)
	}
	return st, list
}

// saveUntilPowerCut keeps saving until the power fails, which happens at a random disk operation.
func (s *powerCuts) saveUntilPowerCut() {
	s.T.Helper()
	s.calls.Store(int64(1 + s.rnd.IntN(60)))
	for s.saveRandom() {
	}
	s.calls.Store(noPowerCut)
	s.w.Close() // The process has died, so the error does not matter.
	losses := []simdisk.Loss{simdisk.InOrder, simdisk.WholeSectors}
	s.disk.PowerCut(losses[s.rnd.IntN(len(losses))])
}

// noPowerCut is a number of disk operations that no test reaches.
const noPowerCut = math.MaxInt64

// before runs before every disk operation. It stops the disk when s.calls runs out.
func (s *powerCuts) before(c simdisk.Call) error {
	if isPipelineCall(c) || s.calls.Add(-1) >= 0 {
		return nil
	}
	s.disk.Stop()
	return simdisk.ErrStopped
}

// isPipelineCall reports whether c comes from the goroutine that prepares the next segment in advance. Those
// operations happen at unpredictable times, so they are not counted.
func isPipelineCall(c simdisk.Call) bool {
	return filepath.Ext(c.Path) == ".tmp" && c.Op != simdisk.Write && c.Op != simdisk.Sync && c.Op != simdisk.Rename
}

// saveRandom saves a random HardState and entries, and reports whether the power is still on.
func (s *powerCuts) saveRandom() bool {
	if len(s.state) == 0 {
		s.state = []pb.HardState{{}}
	}
	st, list := s.randomSave()
	before := s.state[len(s.state)-1]
	err := s.w.Save(st, list)
	s.Tell(lang.Text{EN: "Save %s, %s: %v", ZH: "Save %s，%s：%v"}, show(list), showState(st), errOrDone(err))

	s.state = append(s.state, st)
	if err != nil {
		s.pending = list
		return false
	}
	s.log = apply(s.log, list)
	if len(list) > 0 || st.Term != before.Term || st.Vote != before.Vote {
		s.state = s.state[len(s.state)-1:] // This Save has synced, so no older state may come back.
	}
	return s.advanceCommit()
}

// advanceCommit sometimes saves a higher commit index, which the log does not sync. It reports whether the power
// is still on.
func (s *powerCuts) advanceCommit() bool {
	st := s.state[len(s.state)-1]
	if st.Commit == s.last() || s.rnd.IntN(2) == 0 {
		return true
	}
	st.Commit += 1 + s.rnd.Uint64N(s.last()-st.Commit)
	err := s.w.Save(st, nil)
	s.Tell(lang.Text{EN: "Save %s: %v", ZH: "Save（%s）：%v"}, showState(st), errOrDone(err))
	s.state = append(s.state, st)
	return err == nil
}

// errOrDone describes the outcome of a Save for the story.
func errOrDone(err error) string {
	if err != nil {
		return explain.Phrase(lang.Text{EN: "the power fails", ZH: "斷電"})
	}
	return explain.Phrase(lang.Text{EN: "done", ZH: "完成"})
}

// restart opens the log as a member does, repairing it if necessary, and compares its contents with the model.
func (s *powerCuts) restart() {
	s.T.Helper()
	st, list, err := s.open()
	if errors.Is(err, wal.ErrTorn) {
		report, repairErr := s.cfg.Repair(dir)
		s.Tell(lang.Text{EN: "power is back; %v", ZH: "恢復供電；%v"}, showRepair(report))
		s.check(repairErr == nil, lang.Text{
			EN: "Repair fixes the log after a power failure",
			ZH: "斷電之後，Repair能修復日誌",
		}, repairErr)
		st, list, err = s.open()
	}
	s.check(err == nil, lang.Text{EN: "the log opens after a power cut", ZH: "斷電之後，日誌能正常讀取"}, err)
	s.Tell(lang.Text{EN: "read %s, %s", ZH: "讀到%s，%s"}, show(list), showState(st))

	survived := -1 // how many entries of the interrupted Save have survived
	for n := 0; n <= len(s.pending) && survived < 0; n++ {
		if show(apply(s.log, s.pending[:n])) == show(list) {
			survived = n
		}
	}
	s.check(survived >= 0, explain.Sprintf(lang.Text{
		EN: "%s, with any prefix of %s saved on top",
		ZH: "在%s的基礎上，寫入了%s中的前幾個條目（也可以一個都沒有）",
	}, show(s.log), show(s.pending)), show(list))
	s.expectData(ruleKept, apply(s.log, s.pending[:survived]), list)

	known := false
	for _, promised := range s.state {
		known = known || promised == st
	}
	s.check(known, explain.Sprintf(lang.Text{EN: "one of the HardStates %v", ZH: "HardState是%v中的一個"}, s.state), st)

	err = wal.CheckComplete(uint64(len(list)), st.Commit, s.state[0].Commit)
	s.check(err == nil, lang.Text{
		EN: "neither the commit index nor the consistent index is beyond the end of the log",
		ZH: "提交索引和consistent index都沒有超出日誌末尾",
	}, err)

	s.log, s.pending, s.state = list, nil, []pb.HardState{st}
	s.term = max(s.term, st.Term)
}

// open opens and reads the log. If that succeeds, the log stays open for writing.
func (s *powerCuts) open() (st pb.HardState, list []pb.Entry, err error) {
	w, err := s.cfg.Open(dir, walpb.Snapshot{})
	if err != nil {
		return st, nil, err
	}
	_, st, list, err = w.ReadAll()
	if err != nil {
		return st, nil, errors.Join(err, w.Close())
	}
	s.w = w
	s.T.Cleanup(func() { w.Close() })
	return st, list, nil
}

// check fails the test with an explanation unless ok is true.
func (s *powerCuts) check(ok bool, expected explain.Words, got any) {
	s.T.Helper()
	explain.That(s.T, ok, explain.Case{
		Given:    s.Given(),
		Expected: explain.Phrase(expected),
		Got:      fmt.Sprint(got),
		Rule:     ruleKept,
	})
}

// damage flips a bit in an older record of the last segment, and expects Repair to refuse. It then checks that
// CheckComplete notices when an applied entry is missing from the log.
func (s *powerCuts) damage() {
	s.T.Helper()
	list := []pb.Entry{large(s.last()+1, s.term+1, 700), entries(s.last()+2, s.term+1)[0]}
	st := pb.HardState{Term: s.term + 1, Vote: 1, Commit: s.last()}
	require.NoError(s.T, s.w.Save(st, list))
	require.NoError(s.T, s.w.Save(st, list[1:]))
	require.NoError(s.T, s.w.Close())

	all := s.records()
	newest := all[len(all)-1].File
	var old []record // the entries in the last segment that are followed by other records
	for _, r := range all[:len(all)-2] {
		if r.File == newest && r.rec.Type == wal.EntryType {
			old = append(old, r)
		}
	}
	if len(old) == 0 {
		return
	}

	r := old[s.rnd.IntN(len(old))]
	file, err := fileutil.ReadFile(s.disk, r.File)
	require.NoError(s.T, err)
	at := r.end(file) - 1 - s.rnd.Int64N(8) // This offset is within the entry's data.
	s.Tell(lang.Text{
		EN: "a bit of byte %d is flipped in %s, in the record at byte %d",
		ZH: "在%[2]s中，位置%[1]d翻轉了一個位元，它所在的記錄從位置%[3]d開始",
	}, at, r.File, r.Offset)
	f, err := s.disk.OpenFile(r.File, os.O_RDWR, 0)
	require.NoError(s.T, err)
	_, err = f.WriteAt([]byte{file[at] ^ 1<<s.rnd.IntN(7)}, at)
	require.NoError(s.T, err)
	require.NoError(s.T, f.Close())

	_, err = s.cfg.Repair(dir)
	var damage *wal.DamageError
	explain.That(s.T, errors.As(err, &damage) && !damage.Torn, explain.Case{
		Given: s.Given(),
		Expected: explain.Phrase(lang.Text{
			EN: "Repair refuses with a *DamageError that is not torn",
			ZH: "Repair拒絕修復，傳回*DamageError，其中Torn為false",
		}),
		Got:  fmt.Sprint(err),
		Rule: ruleRefused,
	})

	err = wal.CheckComplete(s.last(), s.last(), s.last()+1)
	explain.That(s.T, errors.Is(err, wal.ErrLostEntries), explain.Case{
		Given:    describeIndexes(s.last(), s.last(), s.last()+1),
		Expected: "ErrLostEntries",
		Got:      fmt.Sprint(err),
		Rule:     rulePromise,
	})
}
