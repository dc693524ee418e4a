package demo

import (
	bolt "go.etcd.io/bbolt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/backend/pages"
)

// A btreeFrame is one frame of the "btree" picture. It shows which pages of a tree a series of
// commits has written.
type btreeFrame struct {
	Order   string    `json:"order"`   // "key" or "revision"
	Commits int       `json:"commits"` // each of which also writes a meta page
	Written int64     `json:"written"` // the total number of pages, as counted by bbolt
	Root    btreePage `json:"root"`
}

// A btreePage is a position in a tree. Every write moves it to another page of the file.
type btreePage struct {
	id     int
	Writes int         `json:"writes,omitempty"`
	Below  []btreePage `json:"below,omitempty"`
}

// trace updates a tree to match the file, and adds writes to the count of each position that is new
// or has moved to another page. It assumes that the tree grows only at its end.
func (f *boltFile) trace(root *btreePage, writes int) {
	image := f.bytes()

	var follow func(page *btreePage, id int)
	follow = func(page *btreePage, id int) {
		if page.id == id {
			return
		}
		page.id = id
		page.Writes += writes

		_, below := pages.InspectPage(image[id*pageSize:])
		for i, child := range below {
			if i == len(page.Below) {
				page.Below = append(page.Below, btreePage{})
			}
			follow(&page.Below[i], child)
		}
	}

	must(f.View(func(tx *bolt.Tx) error {
		follow(root, int(tx.Cursor().Bucket().Root()))
		return nil
	}))
}

var btreeSentences = map[string]lang.Text{
	"first": {
		EN: "To change one value, a commit writes its leaf and every page above it: %d pages.",
		ZH: "只改一個值，也要重寫它的葉子和上面的每一頁：共%d頁。",
	},
	"key 100": {
		EN: "100 commits write the top of the tree 100 times: %d pages in all.",
		ZH: "提交100次，樹的頂端就要重寫100次：共%d頁。",
	},
	"key 1": {
		EN: "One commit writes the top only once, but just as many leaves: %d pages.",
		ZH: "一次提交可以共用路徑，葉子卻一樣多：共%d頁。",
	},
	"revision 1": {
		EN: "Ordered by revision, all changes lie together at the end: %d pages.",
		ZH: "依revision排序，所有的修改都集中在最後面：共%d頁。",
	},
}

var btreeWords = map[string]lang.Text{
	"hint": {
		EN: "Each box is a page of a real tree with 10,000 values. The yellow pages were written.",
		ZH: "這棵樹存有10,000個值，每個方塊是一頁。標出顏色的是寫入過的頁。",
	},
	"first":      {EN: "a single change", ZH: "只改一個值"},
	"key 100":    {EN: "by key, 100 commits", ZH: "依鍵排序，提交100次"},
	"key 1":      {EN: "by key, 1 commit", ZH: "依鍵排序，提交1次"},
	"revision 1": {EN: "by revision, 1 commit", ZH: "依revision，提交1次"},
	"meta":       {EN: "Meta", ZH: "meta"},
	"root":       {EN: "Root", ZH: "根"},
	"branches":   {EN: "Branches", ZH: "分支"},
	"leaves":     {EN: "{} leaves", ZH: "{}個葉子"},
	"key":        {EN: "by key →", ZH: "依鍵排序 →"},
	"revision":   {EN: "by revision →", ZH: "依revision →"},
	"writes":     {EN: "written {}×", ZH: "寫入{}次"},
	"pages":      {EN: "{} pages", ZH: "{}頁"},
	"of which":   {EN: "leaves: {}", ZH: "其中葉子{}頁"},
}
