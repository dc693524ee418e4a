package traffic

import (
	"encoding/hex"
	"testing"
	"testing/synctest"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := startPair(t)
		defer stopPair(a, b)
		stream := b.dial("msgapp")
		defer stream.Close()

		// The second append continues the first, but its preceding entry is from another term. Both need the long
		// form.
		for _, m := range []pb.Message{
			appends(me, other, 3, 10, 3, 9, newEntries(11, 3, 1)...),
			appends(me, other, 3, 11, 2, 9),
		} {
			a.Tr.Send([]pb.Message{m})
			want := wholeForm(m)
			expect(a, ruleBytes, "bytes", hex.EncodeToString(want), hex.EncodeToString(read(t, stream, len(want))))
		}

		// These appends continue the stream in the same term, so they use the short form.
		for last := uint64(11); last <= 12; last++ {
			m := appends(me, other, 3, last, 3, 9, newEntries(last+1, 3, 1)...)
			a.Tr.Send([]pb.Message{m})
			want := shortForm(m.Commit, m.Entries...)
			expect(a, ruleShort, "bytes", want, read(t, stream, len(want)))
		}

		// The last snapshot does not fit into the pipeline, and must be reported.
		for range pipelineHolds + 1 {
			a.Tr.Send([]pb.Message{{Type: pb.MsgSnap, From: uint64(me), To: uint64(other), Term: 1}})
			synctest.Wait()
		}
		unreachable, snapshots := a.Reports()
		expect(a, ruleReported, "unreachable", 1, unreachable)
		expect(a, ruleSnap, "snapshots reported", 1, len(snapshots))

		close(b.hold)
		synctest.Wait()
	})
}
