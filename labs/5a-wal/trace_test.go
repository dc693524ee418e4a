package tornlog

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"

	"github.com/stretchr/testify/require"
)

// TestTrace prints the trace that the lab's questions are about. It lists the records of a log whose last Save is
// torn by a power cut. The last line of the output holds the answers.
func TestTrace(t *testing.T) {
	rnd := seeds.Trace(513)
	b := begin(explain.Silent(t), 1<<16)
	replaced, last := saveRandomHistory(b, rnd)
	inSave := entries(last+1, 4, 4, 4)
	b.save(last, inSave...)
	file, all := b.close().file(), b.records()
	torn := rnd.IntN(len(inSave))
	hit := all[len(all)-4+torn] // The log ends with three entries and a HardState.
	at := hit.Offset + 9 + rnd.Int64N(hit.end(file)-hit.Offset-9)

	var out strings.Builder
	out.WriteString(explain.Sprintf(lang.Text{
		EN: "%s\n\nbyte  record, entries as index/tTERM\n",
		ZH: "%s\n\n位置  記錄（位置的單位是位元組；7/t3表示索引7、任期3的條目）\n",
	}, b.Text()))
	for _, r := range all {
		fmt.Fprintf(&out, "%4d  %s\n", r.Offset, r)
	}
	out.WriteString(explain.Sprintf(lang.Text{
		EN: "\nThe last Save does not return: the power fails, and then the file is zero from byte %d on.\n",
		ZH: "\n最後一次Save還沒返回就斷電了，檔案從位置%d起全是零。\n",
	}, at))

	cut := b.put(zeroed(file, at, int64(len(file))), lang.Text{EN: "the power fails", ZH: "斷電"})
	report, err := cut.cfg.Repair(dir)
	require.NoError(t, err)
	require.True(t, report.Repaired)
	st, list := cut.all()
	require.EqualValues(t, last+uint64(torn), len(list))
	explain.Ask(t, out.String(), report.Offset, len(list), st.Commit, replaced, torn)
}

// saveRandomHistory saves random entries from three leaders, each of which may replace some of its predecessor's
// entries. It returns the number of entries that were replaced, and the log's last index.
func saveRandomHistory(b *testLog, rnd *rand.Rand) (replaced int, last uint64) {
	commit := uint64(0)
	for term := uint64(1); term <= 3; term++ {
		at := commit + 1 + rnd.Uint64N(last-commit+1)
		replaced += int(last + 1 - at)
		for range 2 + rnd.IntN(2) {
			b.save(commit, entries(at, term, term)...)
			at += 2
			last = at - 1
		}
		commit += 1 + rnd.Uint64N(last-commit-1)
	}
	return replaced, last
}

// all returns the log's last HardState and its entries. It decodes the records itself instead of using ReadAll.
func (b *testLog) all() (st pb.HardState, list []pb.Entry) {
	b.T.Helper()
	for _, r := range b.records() {
		var e pb.Entry
		switch r.rec.Type {
		case wal.EntryType:
			require.NoError(b.T, e.Unmarshal(r.rec.Data))
			list = apply(list, []pb.Entry{e})
		case wal.StateType:
			require.NoError(b.T, st.Unmarshal(r.rec.Data))
		}
	}
	return st, list
}
