package tornlog

import (
	"math/rand/v2"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var mostCutOff = 0
var mostWithHole = 0

// TestLongRecords tears records whose lengths are at the limits, just above them, and drawn.
func TestLongRecords(t *testing.T) {
	if mostCutOff > 0 {
		for _, length := range []int{mostCutOff, mostCutOff + 1, mostWithHole, mostWithHole + 1} {
			tearLong(t, length)
		}
	}
	seeds.Drawn(func(rnd *rand.Rand) { tearLong(t, 2000+rnd.IntN(5000)) })
}

func tearLong(t *testing.T, length int) {
	b, file, last := endingIn(t, length)
	sector := (last.Offset/512 + 2) * 512
	for _, c := range []struct {
		damage  lang.Text
		content []byte
		limit   int
	}{
		{lang.Text{EN: "the file ends in it", ZH: "檔案在記錄的中途結束"}, file[:sector], mostCutOff},
		{lang.Text{EN: "it ends in zeros", ZH: "記錄的結尾全是零"}, zeroed(file, sector, int64(len(file))), mostCutOff},
		{lang.Text{EN: "a sector in it is zero", ZH: "記錄裡有一個磁區全是零"}, zeroed(file, sector, sector+512), mostWithHole},
	} {
		damaged := b.put(c.content, lang.Text{EN: "the length field of the last record says %d bytes, and %s", ZH: "最後一筆記錄的長度是%d個位元組，而且%s"}, length, explain.Phrase(c.damage))
		if c.limit > 0 && length > c.limit {
			damaged.expectRefusal(ruleLong, last.Offset, c.content)
		} else {
			damaged.expectRepair(ruleLong, last.Offset)
		}
	}
}

// endingIn returns a log whose last record has exactly this length. The length of the checksum varies, so
// it may take a few attempts, each with another term.
func endingIn(t *testing.T, length int) (*testLog, []byte, record) {
	for data, term := length, uint64(1); ; term++ {
		b, file, records := smallLog(t, large(4, term, data))
		last := records[len(records)-1]
		excess := int(last.end(file)-last.Offset-8) - length
		if excess == 0 {
			return b, file, last
		}
		data -= excess
	}
}
