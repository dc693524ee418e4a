package demo

import (
	bolt "go.etcd.io/bbolt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/backend"
)

// leaves returns the pages of the leaves, in the order of their keys.
func (f *boltFile) leaves() (ids []int) {
	image := f.bytes()
	var follow func(id int)
	follow = func(id int) {
		_, below := backend.InspectPage(image[id*pageSize:])
		if len(below) == 0 {
			ids = append(ids, id)
		}
		for _, child := range below {
			follow(child)
		}
	}
	must(f.View(func(tx *bolt.Tx) error { follow(int(tx.Cursor().Bucket().Root())); return nil }))
	return ids
}

// btreeStrip has those leaves in ink that are on another page than before: they were written.
func btreeStrip(label lang.Text, before, after []int, pages int64) pageStrip {
	strip, written := pageStrip{Label: label}, 0
	for i, id := range after {
		isNew := i >= len(before) || before[i] != id
		if strip.add(isNew); isNew {
			written++
		}
	}
	strip.Note = btreeNote.With(written, pages)
	return strip
}

var (
	btreeLabels = map[string]lang.Text{
		"key 100":    {EN: "by key, 100 commits", ZH: "依鍵排序，提交100次"},
		"key 1":      {EN: "by key, 1 commit", ZH: "依鍵排序，提交1次"},
		"revision 1": {EN: "by revision, 1 commit", ZH: "依revision，提交1次"},
	}
	btreeSentences = map[string]lang.Text{
		"key 100":    {EN: "Each commit writes a leaf, the path above it and a meta page: %d pages.", ZH: "每次提交都要寫一個葉子、它上面的路徑和meta頁：共%d頁。"},
		"key 1":      {EN: "One commit shares the paths, but the leaves are as many: %d pages.", ZH: "一次提交可以共用路徑，葉子卻一樣多：共%d頁。"},
		"revision 1": {EN: "Ordered by revision, all changes lie together at the end: %d pages.", ZH: "依revision排序，所有的修改都集中在最後面：共%d頁。"},
	}
	btreeNote = lang.Text{EN: "%d leaves, %d pages written", ZH: "寫入%d個葉子，共%d頁"}
)

var btreeWords = map[string]lang.Text{
	"hint": {EN: "Each row has all leaves of a tree, in its order, after 100 values were changed. Click a row to go there.", ZH: "每一行是修改100個值之後，一棵樹依序排列的所有葉子。點擊一行可以跳到那一步。"},
	"ink":  {EN: "leaves written", ZH: "寫入的葉子"},
	"rest": {EN: "leaves unchanged", ZH: "沒有改變的葉子"},
}
