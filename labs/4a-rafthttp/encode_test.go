package traffic

import (
	"encoding/hex"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"
)

// Task 4A.3: encoding msgappv2. In these tests, member b reads the bytes that member a writes to the msgapp stream.

// large is the data of an entry that fills both the encoder's buffer and the connection.
var large = make([]byte, 300<<10)

// expectEncoded has member a send the messages, and checks their encodings. For each message, forms has a 1 if it must
// use the short form, or a 2 for the long form. Member b reads nothing until all are sent, so the messages that
// follow a large one are encoded in one batch.
func expectEncoded(t *testing.T, rule string, forms []byte, messages ...pb.Message) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		a, b := startPair(t)
		defer stopPair(a, b)
		stream := b.dial("msgapp")
		defer stream.Close()

		a.Tr.Send(messages)
		synctest.Wait()

		// next compares the next bytes on the stream with one part of an encoding. It shows at most 300 of them.
		next := func(part explain.Words, want []byte) {
			expect(a, rule, part, fmt.Sprintf("%.300x", want), fmt.Sprintf("%.300x", read(t, stream, len(want))))
		}
		for i, m := range messages {
			a.Tell(lang.Text{
				EN: "a sends %d entries of term %d, after entry %d of term %d, with commit index %d",
				ZH: "a發出MsgApp：任期是%[2]d，前一個條目是%[3]d/t%[4]d，帶著%[1]d個條目，提交索引是%[5]d",
			}, len(m.Entries), m.Term, m.Index, m.LogTerm, m.Commit)
			next(lang.Text{EN: "first byte (01: short form, 02: long form)", ZH: "第一個位元組（01是短格式，02是長格式）"},
				forms[i:i+1])
			if forms[i] == 2 {
				next("m.Size()", word(uint64(m.Size())))
				next("m.AppendTo", m.AppendTo(nil))
				continue
			}

			next("len(m.Entries)", word(uint64(len(m.Entries))))
			for j, e := range m.Entries {
				next(fmt.Sprintf("m.Entries[%d].Size()", j), word(uint64(e.Size())))
				next(fmt.Sprintf("m.Entries[%d].AppendTo", j), e.AppendTo(nil))
			}
			next("m.Commit", word(m.Commit))
		}
	})
}

// The first append on a stream uses the long form. The others continue where the previous one ended.
// The numbers in appends are the term, the index and term of the preceding entry, and the commit index. Those in
// newEntries are the first index, the term and the count.
func TestConsecutiveAppendsUseTheShortForm(t *testing.T) {
	expectEncoded(t, ruleShort, []byte{2, 1, 1, 1, 1},
		appends(me, other, 3, 10, 2, 9, newEntries(11, 3, 2)...),
		appends(me, other, 3, 12, 3, 20, newEntries(13, 3, 3)...),
		appends(me, other, 3, 15, 3, 14, pb.Entry{Index: 16, Term: 3, Type: pb.EntryConfChange, Data: large}),
		appends(me, other, 3, 16, 3, 0),
		appends(me, other, 3, 16, 3, 15, newEntries(17, 3, 100)...),
	)
}

// An append needs the long form if it does not continue where the previous one ended, if it starts a new term, or
// if its preceding entry is from another term. Only the appends named next and after have none of these
// properties.
//
// The numbers in appends are the term, the index and term of the preceding entry, and the commit index. Those in
// newEntries are the first index, the term and the count.
func TestOtherAppendsUseTheLongForm(t *testing.T) {
	first := appends(me, other, 3, 10, 3, 9, newEntries(11, 3, 2)...)
	first.Entries[1].Data = large
	back := appends(me, other, 3, 11, 3, 9, newEntries(12, 3, 1)...)
	gap := appends(me, other, 3, 20, 3, 9, newEntries(21, 3, 1)...)
	older := appends(me, other, 3, 21, 2, 9)
	newTerm := appends(me, other, 4, 21, 3, 9, newEntries(22, 4, 1)...)
	next := appends(me, other, 4, 22, 4, 22, newEntries(23, 4, 1)...)
	bothTerms := appends(me, other, 5, 23, 5, 22)

	expectEncoded(t, ruleBytes, []byte{2, 2, 2, 2, 2, 1, 2}, first, back, gap, older, newTerm, next, bothTerms)

	// The next two appends go back to end at index 8. Whatever the terms of their entries, and even if they have
	// none, they move the position to term 4 and index 8, where the append named after continues.
	oldEntries := appends(me, other, 4, 6, 2, 9, newEntries(7, 3, 2)...)
	probe := appends(me, other, 4, 8, 2, 9)
	after := appends(me, other, 4, 8, 4, 9, newEntries(9, 4, 1)...)
	expectEncoded(t, rulePosition, []byte{2, 2, 1, 2, 1}, first, oldEntries, after, probe, after)
}

// An idle stream carries link heartbeats, each of which is a single zero byte. They must not disturb the encoding
// of the append that follows.
func TestALinkHeartbeatIsOneByte(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := startPair(t)
		defer stopPair(a, b)
		stream := b.dial("msgapp")
		defer stream.Close()

		first := appends(me, other, 3, 0, 0, 0, newEntries(1, 3, 1)...)
		second := appends(me, other, 3, 1, 3, 0)
		want := [][]byte{wholeForm(first), shortForm(second.Commit)}
		for i, m := range []pb.Message{first, second} {
			a.Tell(lang.Text{EN: "nothing is sent for a few seconds", ZH: "a有幾秒沒有訊息要發"})
			time.Sleep(3500 * time.Millisecond)
			expect(a, ruleBytes, lang.Text{EN: "two link heartbeats", ZH: "兩個鏈路心跳的編碼"},
				"0000", hex.EncodeToString(read(t, stream, 2)))

			a.Tr.Send([]pb.Message{m})
			a.Tell(lang.Text{EN: "then an append after entry %d", ZH: "接著a發出一條MsgApp，前一個條目的索引是%d"}, m.Index)
			expect(a, rulePosition, lang.Text{EN: "bytes on the stream", ZH: "stream上的位元組"},
				hex.EncodeToString(want[i]), hex.EncodeToString(read(t, stream, len(want[i]))))
		}
	})
}
