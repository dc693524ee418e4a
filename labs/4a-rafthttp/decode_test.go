package traffic

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/labs/internal/explain"
)

// Task 4A.4: decoding msgappv2. In these tests, member b writes raw bytes to the msgapp stream, and the test
// checks which messages member a passes to raft.

// expectDecoded writes each slice of bytes to member a's msgapp stream, and checks that raft receives
// the messages in want.
func expectDecoded(t *testing.T, rule string, bytes [][]byte, want []pb.Message) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		a, b := startPair(t)
		defer stopPair(a, b)
		for _, piece := range bytes {
			b.msgapp <- piece
		}
		a.Tell(lang.Text{
			EN: "b sends %d appends in %d writes; only the first append has the long form",
			ZH: "b分%[2]d次寫入了%[1]d條MsgApp，只有第一條是長格式",
		}, len(want), len(bytes))

		got := a.Received()
		for i := range min(len(want), len(got)) {
			a.Tell("%d: %s", i+1, raft.DescribeMessage(want[i]))
			a.expectSame(rule, "m", reflect.ValueOf(want[i]), reflect.ValueOf(got[i]))
		}
		expect(a, rule, lang.Text{EN: "messages that raft gets", ZH: "raft收到的訊息數"}, len(want), len(got))
	})
}

// expectSame compares two values field by field, so that a failure names the first field that differs.
func (a *member) expectSame(rule, name string, want, got reflect.Value) {
	switch want.Interface().(type) {
	case pb.Message, pb.Entry:
		for field, value := range want.Fields() {
			a.expectSame(rule, name+"."+field.Name, value, got.FieldByName(field.Name))
		}
	case []pb.Entry:
		expect(a, rule, "len("+name+")", want.Len(), got.Len())
		for i := range want.Len() {
			a.expectSame(rule, fmt.Sprintf("%s[%d]", name, i), want.Index(i), got.Index(i))
		}
	default:
		expect(a, rule, name, want, got)
	}
}

// The decoder must rebuild the fields that the short form omits, even after an empty append or a link heartbeat. The
// numbers in appends are the term, the index and term of the preceding entry, and the commit index. Those in
// newEntries are the first index, the term and the count.
func TestTheShortFormIsReadBack(t *testing.T) {
	first := appends(other, me, 3, 10, 2, 9, newEntries(11, 3, 2)...)
	second := appends(other, me, 3, 12, 3, 20, newEntries(13, 3, 3)...)
	empty := appends(other, me, 3, 15, 3, 0)
	third := appends(other, me, 3, 15, 3, 14, newEntries(16, 3, 1)...)

	stream := [][]byte{
		wholeForm(first),
		shortForm(second.Commit, second.Entries...),
		shortForm(empty.Commit, empty.Entries...),
		{0}, // a link heartbeat
		shortForm(third.Commit, third.Entries...),
	}
	expectDecoded(t, ruleRebuilt, stream, []pb.Message{first, second, empty, third})
}

// Two appends, one in the long form and one in the short form, arrive one byte at a time. Both must be decoded
// unchanged. If the stream ends before the last piece, the second append must not reach raft.
func TestAMessageMayComeInPieces(t *testing.T) {
	first := appends(other, me, 3, 10, 3, 9, newEntries(11, 3, 2)...)
	second := appends(other, me, 3, 12, 3, 12, newEntries(13, 3, 2)...)
	var pieces [][]byte
	for _, b := range append(wholeForm(first), shortForm(second.Commit, second.Entries...)...) {
		pieces = append(pieces, []byte{b})
	}
	expectDecoded(t, ruleRebuilt, pieces, []pb.Message{first, second})

	// The stream ends before the first size, within the first entry, and before and within the commit index.
	short := shortForm(second.Commit, second.Entries...)
	for _, n := range []int{9, 20, len(short) - 8, len(short) - 1} {
		synctest.Test(t, func(t *testing.T) {
			a, b := startPair(t)
			defer stopPair(a, b)
			b.msgapp <- short[:n]
			synctest.Wait()
			b.end()
			a.Tell(lang.Text{EN: "b writes %x, and then closes the stream", ZH: "b寫入%x，然後關閉了stream"}, short[:n])
			expect(a, ruleFailedRead, lang.Text{EN: "raft gets", ZH: "raft收到的訊息"}, "[]", a.Received())
		})
	}
}

// The decoder must not allocate memory merely because an append announces many entries or a long one. Where c.ends
// is true, it must also fail immediately, and where c.tooLong is true, its error must name the limit. Where
// c.waits is true, the append is within the limit, so the decoder must wait for the rest.
//
// Each case is the beginning of an append in the short form: the number of entries, and then the length and data of
// each entry. Each number is encoded by word().
func TestAWrongLengthCostsNoMemory(t *testing.T) {
	const limit, entryWeight = rafthttp.MaxMessageBytes, 64
	// Both of these entries are two bytes long. twoOfThree announces three entries, and contains the first two.
	valid, invalid := append(word(2), 8, 0), append(word(2), 0xff, 0xff)
	twoOfThree := slices.Concat(word(3), valid, valid)
	for _, c := range []struct {
		what                 lang.Text
		bytes                []byte
		waits, ends, tooLong bool
	}{
		// The smaller count comes first because a decoder that trusts the larger one panics.
		{
			what:  lang.Text{EN: "a million entries, and sends 5000", ZH: "一百萬個條目，但只發了5000個"},
			bytes: slices.Concat(word(1_000_000), slices.Repeat(valid, 5000)),
			waits: true,
		},
		{what: lang.Text{EN: "2^60 entries", ZH: "2^60個條目"}, bytes: word(1 << 60)},
		{
			what:  lang.Text{EN: "2^63 entries, and sends one", ZH: "2^63個條目，但只發了一個"},
			bytes: slices.Concat(word(1<<63), valid),
		},
		{
			what:  lang.Text{EN: "an entry that is above the limit with entryWeight", ZH: "一個條目，算上entryWeight就超過上限"},
			bytes: slices.Concat(word(1), word(limit-entryWeight+1)),
			ends:  true, tooLong: true,
		},
		{
			what:  lang.Text{EN: "three entries that are exactly at the limit", ZH: "三個條目，算上entryWeight恰好達到上限"},
			bytes: slices.Concat(twoOfThree, word(limit-4-3*entryWeight)),
			waits: true,
		},
		{
			what: lang.Text{
				EN: "three entries that are one byte above the limit, with entryWeight",
				ZH: "三個條目，算上entryWeight比上限多一個位元組",
			},
			bytes: slices.Concat(twoOfThree, word(limit-3-3*entryWeight)),
			ends:  true, tooLong: true,
		},
		{
			what:  lang.Text{EN: "a length that wraps around with entryWeight", ZH: "一個條目，長度加上entryWeight會溢位"},
			bytes: slices.Concat(word(1), word(1<<64-40)),
			ends:  true, tooLong: true,
		},
		{
			what:  lang.Text{EN: "lengths whose sum wraps around", ZH: "三個條目，長度相加會溢位"},
			bytes: slices.Concat(twoOfThree, word(1<<64-100)),
			ends:  true, tooLong: true,
		},
		{
			what:  lang.Text{EN: "two entries, the first not valid protobuf", ZH: "兩個條目，但第一個不是合法的protobuf編碼"},
			bytes: slices.Concat(word(2), invalid, valid, word(9)),
			ends:  true,
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			a, b := startPair(t)
			defer stopPair(a, b)

			// An earlier append must not count toward the limit.
			b.msgapp <- shortForm(9, newEntries(1, 3, 1)...)
			a.Received()
			a.Tell(lang.Text{EN: "b sends a valid append with one entry", ZH: "b先發出一條正常的MsgApp，帶著一個條目"})

			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			// The type byte 1 announces the short form.
			bytes := append([]byte{1}, c.bytes...)
			b.msgapp <- bytes
			a.Tell(lang.Text{EN: "b announces %s: %.60x", ZH: "b聲稱有%s：%.60x"}, explain.Phrase(c.what), bytes)
			got := a.Received()
			runtime.ReadMemStats(&after)

			expect(a, ruleLength, lang.Text{EN: "messages that raft gets", ZH: "raft收到的訊息數"}, 0, len(got))
			expect(a, ruleLength, lang.Text{EN: "less than 4 MiB were allocated", ZH: "分配的記憶體是否少於4 MiB"},
				true, after.TotalAlloc-before.TotalAlloc < 4<<20)

			err := a.StreamError()
			if c.waits {
				expect(a, ruleLength, lang.Text{EN: "error", ZH: "錯誤"}, nil, err)
			}
			if c.ends {
				expect(a, ruleLength, lang.Text{EN: "the decoder returns an error immediately", ZH: "解碼器是否立即傳回了錯誤"},
					true, err != nil)
			}
			if c.tooLong {
				a.Tell(lang.Text{EN: "the error is %q", ZH: "錯誤是%q"}, err)
				expect(a, ruleLength, lang.Text{
					EN: `it contains "append of more than"`,
					ZH: "錯誤是否包含「append of more than」",
				}, true, strings.Contains(err.Error(), "append of more than"))
			}
		})
	}
}
