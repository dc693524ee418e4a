package traffic

import (
	"encoding/hex"
	"io"
	"testing"
	"testing/synctest"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"

	"github.com/stretchr/testify/require"
)

// Task 4A.3: encoding msgappv2. In these tests, member b reads the bytes that member a writes to the msgapp stream.

// expectEncoded has member a send the messages one at a time, and checks that each is encoded as in want.
func expectEncoded(t *testing.T, rule string, messages []pb.Message, want [][]byte) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		a, b := startPair(t)
		defer stopPair(a, b)
		stream := b.dial("msgapp")
		defer stream.Close()

		for i, m := range messages {
			a.Tr.Send([]pb.Message{m})
			a.Tell(lang.Text{
				EN: "a sends %d entries of term %d, after entry %d of term %d",
				ZH: "a發出MsgApp：任期是%[2]d，前一個條目是%[3]d/t%[4]d，帶著%[1]d個條目",
			}, len(m.Entries), m.Term, m.Index, m.LogTerm)
			expect(a, rule, lang.Text{EN: "first byte (01: short form, 02: long form)", ZH: "第一個位元組（01是短格式，02是長格式）"},
				hex.EncodeToString(want[i][:1]), hex.EncodeToString(read(t, stream, 1)))
			expect(a, rule, lang.Text{EN: "the other bytes", ZH: "其餘的位元組"},
				hex.EncodeToString(want[i][1:]), hex.EncodeToString(read(t, stream, len(want[i])-1)))
		}
	})
}

// The first append on a stream uses the long form (wholeForm). The other two continue where the previous one ended.
// The numbers in appends are the term, the index and term of the preceding entry, and the commit index. Those in
// newEntries are the first index, the term and the count.
func TestConsecutiveAppendsUseTheShortForm(t *testing.T) {
	first := appends(me, other, 3, 10, 2, 9, newEntries(11, 3, 2)...)
	second := appends(me, other, 3, 12, 3, 12, newEntries(13, 3, 3)...)
	empty := appends(me, other, 3, 15, 3, 15)

	want := [][]byte{
		wholeForm(first),
		shortForm(second.Commit, second.Entries...),
		shortForm(empty.Commit, empty.Entries...),
	}
	expectEncoded(t, ruleShort, []pb.Message{first, second, empty}, want)
}

// An append needs the long form if it does not continue where the previous one ended, if it starts a new term, or
// if its preceding entry is from another term. Only the append named next has none of these properties.
//
// The numbers in appends are the term, the index and term of the preceding entry, and the commit index. Those in
// newEntries are the first index, the term and the count.
func TestOtherAppendsUseTheLongForm(t *testing.T) {
	first := appends(me, other, 3, 10, 3, 9, newEntries(11, 3, 2)...)
	back := appends(me, other, 3, 11, 3, 9, newEntries(12, 3, 1)...)
	gap := appends(me, other, 3, 20, 3, 9, newEntries(21, 3, 1)...)
	older := appends(me, other, 3, 21, 2, 9)
	newTerm := appends(me, other, 4, 21, 3, 9, newEntries(22, 4, 1)...)
	next := appends(me, other, 4, 22, 4, 22, newEntries(23, 4, 1)...)
	bothTerms := appends(me, other, 5, 23, 5, 22)

	messages := []pb.Message{first, back, gap, older, newTerm, next, bothTerms}
	want := [][]byte{
		wholeForm(first), wholeForm(back), wholeForm(gap), wholeForm(older), wholeForm(newTerm),
		shortForm(next.Commit, next.Entries...),
		wholeForm(bothTerms),
	}
	expectEncoded(t, ruleBytes, messages, want)
}

// An idle stream carries link heartbeats, each of which is a single zero byte. They must not disturb the encoding
// of the append that follows.
func TestALinkHeartbeatIsOneByte(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := startPair(t)
		defer stopPair(a, b)
		stream := b.dial("msgapp")
		defer stream.Close()

		a.Tell(lang.Text{EN: "nothing is sent for five seconds", ZH: "a有五秒沒有訊息要發"})
		got := make([]byte, 2)
		_, err := io.ReadFull(stream, got)
		require.NoError(t, err)
		expect(a, ruleBytes, lang.Text{EN: "two link heartbeats", ZH: "兩個鏈路心跳的編碼"}, "0000", hex.EncodeToString(got))

		m := appends(me, other, 3, 0, 0, 0, newEntries(1, 3, 1)...)
		a.Tr.Send([]pb.Message{m})
		a.Tell(lang.Text{EN: "then an append", ZH: "接著a發出一條MsgApp"})
		expect(a, ruleBytes, lang.Text{EN: "bytes on the stream", ZH: "stream上的位元組"},
			hex.EncodeToString(wholeForm(m)), hex.EncodeToString(read(t, stream, len(wholeForm(m)))))
	})
}
