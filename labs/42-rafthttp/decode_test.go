package traffic

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/labs/explain"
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
	const most, entryWeight = rafthttp.MaxMessageBytes, 64
	word := members.Word
	firstOfTwo := slices.Concat(word(2), word(2), []byte{8, 0})
	for _, c := range []struct {
		what          string
		bytes         []byte
		ends, tooLong bool
	}{
		// The small number is first: a decoder that trusts the large one panics.
		{what: "a million entries", bytes: word(1_000_000)},
		{what: "2^60 entries", bytes: word(1 << 60)},
		{what: "two entries that are exactly at the limit", bytes: slices.Concat(firstOfTwo, word(most-2-2*entryWeight))},
		{"two entries that are one byte above the limit, with entryWeight", slices.Concat(firstOfTwo, word(most-1-2*entryWeight)), true, true},
		{"an entry of 2^62 bytes", slices.Concat(word(1), word(1<<62)), true, true},
		{"lengths whose sum wraps around", slices.Concat(firstOfTwo, word(1<<64-40)), true, true},
		{"an entry that is no protobuf", slices.Concat(word(1), word(2), []byte{0xff, 0xff}), true, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			a, b := startPair(t)
			defer stopPair(a, b)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			bytes := append([]byte{1}, c.bytes...)
			b.msgapp <- bytes
			a.Tell("b announces %s: %x", explain.Phrase(c.what), bytes)
			got := a.Received()
			runtime.ReadMemStats(&after)
			expect(a, ruleLength, "raft gets", fmt.Sprint([]pb.Message(nil)), fmt.Sprint(got))
			expect(a, ruleLength, "less than 4 MiB were allocated", true, after.TotalAlloc-before.TotalAlloc < 4<<20)
			err := a.StreamError()
			if c.ends {
				expect(a, ruleLength, "the decoder returns an error at once", true, err != nil)
			}
			if c.tooLong {
				a.Tell("the error is %q", err)
				expect(a, ruleLength, `it contains "append of more than"`, true, strings.Contains(err.Error(), "append of more than"))
			}
		})
	}
}
