package demo

import (
	"fmt"

	"insideetcd/ch01-intro/support/lang"
)

var btreeCost = lang.Text{
	EN: "A B+ tree has 10,000 values of 200 bytes. 100 of them, far apart, are changed:",
	ZH: "B+樹中有10,000個200位元組的值。修改其中彼此相隔很遠的100個：",
}

// playBtree shows why etcd batches its writes and orders its records by revision, by counting the
// pages that bbolt writes for 100 changes.
func playBtree(story lang.Story) error {
	// cost makes 100 changes, spread over the given number of commits, and returns the pages written.
	cost := func(order string, commits int, key func(clientKey int) []byte) int64 {
		f := openBoltFile()
		defer f.remove()
		f.commit(10_000, 200, key)

		frame := btreeFrame{Order: order}
		f.trace(&frame.Root, 0)
		draw := func(name string) { story.Draw(name, frame, btreeSentences[name].With(frame.Written)) }

		for c := range commits {
			frame.Written += f.commit(100/commits, 200, func(i int) []byte { return key(100 * (c + i)) })
			frame.Commits++
			f.trace(&frame.Root, 1)
			if c == 0 && commits > 1 {
				draw("first")
			}
		}

		story.Show("ordered by %-9s  commits %3d  pages written %3d", order, commits, frame.Written)
		draw(fmt.Sprint(order, " ", commits))
		return frame.Written
	}

	rev := 0
	byKey := func(k int) []byte { return fmt.Appendf(nil, "/registry/%07d", k) }
	byRevision := func(int) []byte {
		rev++
		return revisionKey(rev)
	}

	story.Drawing("btree", btreeWords)
	story.Title(btreeCost)
	each := cost("key", 100, byKey)
	batched := cost("key", 1, byKey)
	appended := cost("revision", 1, byRevision)
	check(appended < batched && batched < each,
		"a batch writes fewer pages, and a batch at the end of the tree the fewest")
	return nil
}
