package appendlog

import (
	"cmp"
	"math/rand/v2"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var commitJump = 0
var indexSpan = 0

func TestEarlierSyncsAndCuts(t *testing.T) {
	jump, most := uint64(cmp.Or(commitJump, 10)), uint64(cmp.Or(indexSpan, 30))
	seeds.Drawn(func(rnd *rand.Rand) {
		m, commit := begin(t, neverFull), rnd.Uint64N(4)
		m.save(state(1, 1, commit), entries(1, 1, most-1)...)
		expect(m, ruleJump, lang.Text{EN: "calls", ZH: "磁碟操作"}, noCalls, m.save(state(1, 1, commit+jump-1)))
		expect(m, ruleJump, lang.Text{EN: "calls", ZH: "磁碟操作"}, noCalls, m.save(state(1, 1, commit+jump)))
		expect(m, ruleJump, lang.Text{EN: "synced", ZH: "做了同步"}, commitJump > 0, m.save(state(1, 1, commit+2*jump)) == oneSync)

		m = begin(t, neverFull)
		last, first, segments := uint64(0), uint64(0), 1
		for _, beyond := range []uint64{0, 1 + rnd.Uint64N(5), 0} {
			m.save(unchanged, entries(1, last+1, first+most-1)...)
			expect(m, ruleSpan, lang.Text{EN: "segments", ZH: "日誌檔案"}, segments, len(m.segments()))
			last = first + most + beyond
			m.save(unchanged, entries(1, first+most, last)...)
			first, segments = last+1, segments+min(1, indexSpan)
			expect(m, ruleSpan, lang.Text{EN: "segments", ZH: "日誌檔案"}, segments, len(m.segments()))
		}
	})
	m := begin(t, small)
	m.save(unchanged, filling(1, 1))
	m.save(state(1, 1, 1))
	expect(m, ruleSpan, lang.Text{EN: "segments", ZH: "日誌檔案"}, "[0-0.wal 1-2.wal]", m.segments())
}
