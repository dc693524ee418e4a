package demo

import (
	"fmt"
	"maps"
	"slices"

	"insideetcd/ch01-intro/support/lang"
)

var (
	tearAbout = lang.Text{EN: "a power failure at each byte of a log", ZH: "在日誌的每一個位元組斷電"}
	tearAll   = lang.Text{
		EN: "Three entries are saved, and the power fails at each byte in turn. What the restarts do:",
		ZH: "儲存三個條目，輪流在每一個位元組斷電。重新啟動的結果：",
	}
	flipAbout = lang.Text{EN: "a flipped bit in each byte of a log", ZH: "日誌的每一個位元組各翻轉一個位元"}
	flipAll   = lang.Text{
		EN: "A log has three entries. The lowest bit of each byte flips in turn. What the restarts do:",
		ZH: "日誌有三個條目，輪流翻轉每一個位元組的最低位元。重新啟動的結果：",
	}
	sweepHint = lang.Text{
		EN: "Drag the handle along the bytes. A real restart gives each verdict.",
		ZH: "沿著位元組拖動把手。每個結論都來自真正的重新啟動。",
	}
)

// playTear shows that a member can restart no matter where a power failure cuts off its log.
func playTear(story lang.Story) error {
	story.Title(tearAll)
	const firstSave = 64 // the bytes before this offset are synced by Create, so they cannot be torn
	for _, f := range sweep(story, "cut", firstSave, func(rest []byte) { clear(rest) }) {
		check(f.Restart.Verdict != refuses, "a member starts after every power failure")
	}
	return nil
}

// playFlip shows that a flipped bit never makes a member lose an entry without noticing.
func playFlip(story lang.Story) error {
	story.Title(flipAll)
	for _, f := range sweep(story, "flip", 0, func(rest []byte) { rest[0] ^= 1 }) {
		check(!f.Restart.Lost, "no flipped bit costs an entry unnoticed")
	}
	return nil
}

// sweep tries damaging a three-entry log at every byte offset, beginning with first. For each offset,
// it copies the log, calls damage with the bytes from that offset to the end, and restarts a member on
// the copy. Finally it prints how often each outcome occurred.
func sweep(story lang.Story, kind string, first int, damage func(rest []byte)) (frames []logFrame) {
	story.Drawing("log", withWords(logWords, map[string]lang.Text{"hint": sweepHint}))
	intact := threeEntries()
	records, _ := recordsOf(intact)

	counts := map[string]int{}
	for at := first; at < endOf(records); at++ {
		damaged := slices.Clone(intact)
		damage(damaged[at:])
		f := compare(intact, damaged, kind, at, 0)
		if at > first {
			f.Records = nil // the records are the same as in the first frame
		}
		story.Draw(fmt.Sprint(kind, " ", at), f, f.sentence())
		frames = append(frames, f)
		counts[fmt.Sprintf("%-7s %v", f.Restart.Verdict, f.Restart.Entries)]++
	}

	for _, verdict := range slices.Sorted(maps.Keys(counts)) {
		story.Show("%3d bytes: %s", counts[verdict], verdict)
	}
	return frames
}
