package demo

import (
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/interval"
)

var sizeSteps = lang.Text{EN: "The size of a database with 1024 keys:", ZH: "有1024個鍵的資料庫，大小的變化："}

// playSize shows how puts, deletes, compaction and defragmentation affect the size of the file.
func playSize(story lang.Story) error {
	s := openStorage(time.Now)
	defer s.remove()

	// step calls do, commits, and then prints and returns the file's size.
	step := func(name string, moment sizeMoment, do func()) int64 {
		do()
		s.Commit()

		size := float64(s.backend.Size()) / (1 << 20)
		inUse := float64(s.backend.SizeInUse()) / (1 << 20)
		story.Show("%-26s  size %2.0f MiB  in use %2.0f MiB", name, size, inUse)
		moment.draw(story, s, size, inUse)
		return s.backend.Size()
	}
	compact := func() { s.compact(s.Rev()) }

	story.Drawing("strips", sizeWords)
	story.Title(sizeSteps)
	step("put each key", sizeFilled, func() { s.fill(1) })
	step("put each key 9 more times", sizeRewritten, func() { s.fill(9) })
	full := step("delete all keys", sizeDeleted, func() {
		txn := s.Write()
		txn.DeleteRange(interval.All())
		txn.End()
	})
	compacted := step("compact", sizeCompacted, compact)
	step("put each key 3 times", sizeReused, func() { s.fill(3) })
	step("compact", sizeGaps, compact)
	defragmented := step("defragment", sizeDefragmented, func() { must(s.backend.Defrag()) })
	check(compacted >= full && defragmented < full/4, "only a defragmentation makes the file smaller")
	return nil
}
