package appendlog

import (
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestTrace prints the trace that the lab's questions are about. The last line of the output holds the answers.
func TestTrace(t *testing.T) {
	rnd := seeds.Trace(52)
	f := &follower{member: begin(explain.Silent(t), neverFull)}
	for i := 0; i < 12 || f.snapshot == 0 || f.state.Commit == f.last; i++ {
		f.must(f.step(rnd))
	}

	f.save(state(f.state.Term, f.state.Vote, f.last))
	unfinished := at(f.state.Term, f.last+3)
	f.must(f.saveFile(unfinished))
	if rnd.IntN(2) == 0 {
		f.must(f.saveRecord(unfinished))
	}

	f.Tell(lang.Text{
		EN: "the process is killed, and loses the buffer of its encoder; no segment was full",
		ZH: "行程被kill，編碼器緩衝區中的記錄丟了；整個過程中沒有切換過日誌檔案",
	})
	f.disk.Restart()
	records, _ := f.records("0-0.wal")
	found := f.restart()
	explain.Ask(t, f.Text(), f.syncs, strings.Count(records, "commit"),
		found.Snapshot.Metadata.Index, found.HardState.Commit, len(found.Entries))
}
