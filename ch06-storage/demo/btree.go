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
	cost := func(order string, commits int, key func(clientKey int) []byte) (pages int64) {
		f := openBoltFile()
		defer f.remove()
		f.commit(10_000, 200, key)
		before := f.leaves()
		for c := range commits {
			pages += f.commit(100/commits, 200, func(i int) []byte { return key(100 * (c + i)) })
		}

		story.Show("ordered by %-9s  commits %3d  pages written %3d", order, commits, pages)
		name := fmt.Sprint(order, " ", commits)
		story.Draw(name, btreeStrip(btreeLabels[name], before, f.leaves(), pages), btreeSentences[name].With(pages))
		return pages
	}

	rev := 0
	byKey := func(k int) []byte { return fmt.Appendf(nil, "/registry/%07d", k) }
	byRevision := func(int) []byte {
		rev++
		return revisionKey(rev)
	}

	story.Drawing("strips", btreeWords)
	story.Scene(btreeCost)
	each := cost("key", 100, byKey)
	batched := cost("key", 1, byKey)
	appended := cost("revision", 1, byRevision)
	check(appended < batched && batched < each,
		"a batch writes fewer pages, and a batch at the end of the tree the fewest")
	return nil
}
