package tornlog

import (
	"math/rand/v2"
	"testing"

	"insideetcd/labs/explain"
	"insideetcd/labs/seeds"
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
		damage  string
		content []byte
		limit   int
	}{
		{"the file ends in it", file[:sector], mostCutOff},
		{"it ends in zeros", zeroed(file, sector, int64(len(file))), mostCutOff},
		{"a sector in it is zero", zeroed(file, sector, sector+512), mostWithHole},
	} {
		damaged := b.put(c.content, "the length field of the last record says %d bytes, and %s", length, explain.Phrase(c.damage))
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
