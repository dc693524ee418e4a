package traffic

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"

	"github.com/stretchr/testify/require"
)

// TestTrace prints the trace that the lab's questions are about, in which a leader sends appends on a new
// msgapp stream. The last line of the output holds the answers.
func TestTrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rnd := seeds.Trace(424)
		a, b := startPair(t)
		defer stopPair(a, b)
		stream := b.dial("msgapp")
		defer stream.Close()

		shorts, bytes, ents, firstShort, lastWhole := 0, 0, 0, 0, 0
		sent := randomAppends(rnd, 9)
		var out strings.Builder
		fmt.Fprintln(&out, explain.Phrase(lang.Text{
			EN: "The stream is new: both ends remember term 0 and index 0.",
			ZH: "stream剛剛建立，兩端記住的任期和索引都是0。",
		}))

		for i, m := range sent {
			a.Tr.Send([]pb.Message{m})
			kind := read(t, stream, 1)
			want := wholeForm(m)
			if kind[0] == 1 {
				want = shortForm(m.Commit, m.Entries...)
				shorts++
				if firstShort == 0 {
					firstShort = i + 1
				}
			} else {
				lastWhole = i + 1
			}
			require.Equal(t, want[1:], read(t, stream, len(want)-1))
			bytes += len(want)
			ents += len(m.Entries)
			out.WriteString(explain.Sprintf(lang.Text{
				EN: "append %d: term %d, after entry %d of term %d, %d entries\n",
				ZH: "第%d條MsgApp：任期是%d，前一個條目是%d/t%d，帶著%d個條目\n",
			}, i+1, m.Term, m.Index, m.LogTerm, len(m.Entries)))
		}

		last := sent[len(sent)-1]
		out.WriteString(explain.Sprintf(lang.Text{
			EN: "all in all %d entries in %d bytes",
			ZH: "總共%d個條目，%d個位元組",
		}, ents, bytes))
		explain.Ask(t, out.String(), shorts, firstShort, lastWhole, last.Index+uint64(len(last.Entries)), last.Term)
	})
}
