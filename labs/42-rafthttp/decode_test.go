package traffic

import (
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"

	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/members"
)

// Task 4.2.4: decoding msgappv2. The peer writes bytes on the msgapp stream, and raft gets messages.

// reads lets a read bytes and compares what its raft gets.
func reads(t *testing.T, rule string, bytes [][]byte, want []pb.Message) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		a, b := startPair(t)
		defer stopPair(a, b)
		for _, piece := range bytes {
			b.msgapp <- piece
			a.Tell("b writes %x", piece)
		}
		expect(a, rule, "raft gets", fmt.Sprint(want), fmt.Sprint(a.Received()))
	})
}

func TestTheShortFormIsReadBack(t *testing.T) {
	first := appends(other, me, 3, 10, 2, 9, members.Entries(11, 3, 2)...)
	second := appends(other, me, 3, 12, 3, 12, members.Entries(13, 3, 3)...)
	empty := appends(other, me, 3, 15, 3, 15)
	third := appends(other, me, 3, 15, 3, 15, members.Entries(16, 3, 1)...)
	reads(t, ruleRebuilt, [][]byte{members.Whole(first), members.Short(second.Commit, second.Entries...), members.Short(empty.Commit, empty.Entries...), {0}, members.Short(third.Commit, third.Entries...)},
		[]pb.Message{first, second, empty, third})
}

func TestAMessageMayComeInPieces(t *testing.T) {
	first := appends(other, me, 3, 10, 3, 9, members.Entries(11, 3, 2)...)
	second := appends(other, me, 3, 12, 3, 12, members.Entries(13, 3, 2)...)
	var pieces [][]byte
	for _, b := range append(members.Whole(first), members.Short(second.Commit, second.Entries...)...) {
		pieces = append(pieces, []byte{b})
	}
	reads(t, ruleRebuilt, pieces, []pb.Message{first, second})
}

func TestAWrongLengthCostsNoMemory(t *testing.T) {
	for what, bytes := range map[string][]byte{
		"a number of entries beyond any memory": append([]byte{1}, members.Word(1<<60)...),
		"an entry of 2^62 bytes":                append(append([]byte{1}, members.Word(1)...), members.Word(1<<62)...),
		"lengths whose sum wraps around":        append(append(append(append([]byte{1}, members.Word(3)...), members.Word(2)...), 8, 0), members.Word(1<<64-40)...),
		"an entry that is no protobuf":          append(append(append([]byte{1}, members.Word(1)...), members.Word(2)...), 0xff, 0xff),
	} {
		synctest.Test(t, func(t *testing.T) {
			a, b := startPair(t)
			defer stopPair(a, b)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			b.msgapp <- bytes
			a.Tell("b announces %s: %x", what, bytes)
			got := a.Received()
			runtime.ReadMemStats(&after)
			expect(a, ruleLength, "raft gets", fmt.Sprint([]pb.Message(nil)), fmt.Sprint(got))
			expect(a, ruleLength, "less than 8 MiB were allocated", true, after.TotalAlloc-before.TotalAlloc < 8<<20)
		})
	}
}
