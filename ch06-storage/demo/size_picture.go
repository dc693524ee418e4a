package demo

import (
	"math"
	"path/filepath"

	bolt "go.etcd.io/bbolt"

	"insideetcd/ch01-intro/support/lang"
)

// A pageStrip is one frame of the "strips" picture. It shows the pages of a file, and highlights
// those that are in use.
type pageStrip struct {
	Label lang.Text `json:"label"`
	Note  lang.Text `json:"note"`
	Pages int       `json:"pages"`
	Ink   [][2]int  `json:"ink"` // the half-open ranges of highlighted pages
}

// add appends a page to the strip, and highlights the page if isInk is true.
func (s *pageStrip) add(isInk bool) {
	if last := len(s.Ink) - 1; isInk && last >= 0 && s.Ink[last][1] == s.Pages {
		s.Ink[last][1]++ // extend the last range
	} else if isInk {
		s.Ink = append(s.Ink, [2]int{s.Pages, s.Pages + 1})
	}
	s.Pages++
}

// A sizeMoment holds the name, label and caption for one step of the demo in [playSize].
type sizeMoment struct {
	name            string
	label, sentence lang.Text
}

// draw adds a frame that shows which pages of the storage's file are in use. Both sizes are in MiB.
func (m sizeMoment) draw(story lang.Story, s *storage, size, inUse float64) {
	if story.Picture == nil {
		return
	}

	path := filepath.Join(s.dir, "picture") // the file itself is locked, so open a copy
	s.copyFile("db", path)
	db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true, PreLoadFreelist: true})
	must(err)

	strip := pageStrip{Label: m.label, Note: sizeNote.With(size, inUse)}
	must(db.View(func(tx *bolt.Tx) error {
		for id := range int(tx.Size()) / db.Info().PageSize {
			page, err := tx.Page(id)
			must(err)
			strip.add(page.Type != "free")
		}
		return nil
	}))
	must(db.Close())

	if m == sizeDefragmented {
		// The new file uses the machine's page size. To get the same picture everywhere, round to
		// whole MiB.
		pages := func(mib float64) int { return int(math.Round(mib)) << 20 / pageSize }
		strip.Pages = pages(size)
		strip.Ink = [][2]int{{0, pages(inUse)}}
	}
	story.Draw(m.name, strip, m.sentence)
}

var (
	sizeFilled = sizeMoment{
		name:     "put",
		label:    lang.Text{EN: "put each key", ZH: "每個鍵寫入1次"},
		sentence: lang.Text{EN: "1,024 keys take 1 MiB.", ZH: "1,024個鍵佔用1 MiB。"},
	}
	sizeRewritten = sizeMoment{
		name:  "put again",
		label: lang.Text{EN: "put each 9 more times", ZH: "再寫入9次"},
		sentence: lang.Text{
			EN: "The same keys now take 10 MiB: each put has added a record.",
			ZH: "同樣的鍵現在佔用10 MiB：每個put都增加一筆記錄。",
		},
	}
	sizeDeleted = sizeMoment{
		name:  "delete",
		label: lang.Text{EN: "delete all keys", ZH: "刪除所有的鍵"},
		sentence: lang.Text{
			EN: "A delete frees nothing. It adds tombstones.",
			ZH: "刪除不會空出任何空間，只是增加墓碑。",
		},
	}
	sizeCompacted = sizeMoment{
		name:  "compact",
		label: lang.Text{EN: "compact", ZH: "壓縮"},
		sentence: lang.Text{
			EN: "A compaction frees pages, but the file does not shrink.",
			ZH: "壓縮空出了頁，檔案卻還是一樣大。",
		},
	}
	sizeReused = sizeMoment{
		name:  "reuse",
		label: lang.Text{EN: "put each key 3 times", ZH: "每個鍵寫入3次"},
		sentence: lang.Text{
			EN: "New records go to free pages. The file does not grow.",
			ZH: "新的記錄寫入空閒頁，檔案不再變大。",
		},
	}
	sizeGaps = sizeMoment{
		name:  "compact again",
		label: sizeCompacted.label,
		sentence: lang.Text{
			EN: "The pages in use stay where they are, between the free ones.",
			ZH: "使用中的頁留在原處，前後都是空閒頁。",
		},
	}
	sizeDefragmented = sizeMoment{
		name:  "defragment",
		label: lang.Text{EN: "defragment", ZH: "碎片整理"},
		sentence: lang.Text{
			EN: "A defragmentation copies what is in use into a new, small file.",
			ZH: "碎片整理把使用中的內容複製到新的小檔案。",
		},
	}

	sizeNote = lang.Text{EN: "%.0f MiB, %.0f MiB in use", ZH: "%.0f MiB，使用%.0f MiB"}
)

var sizeWords = map[string]lang.Text{
	"hint": {
		EN: "Each row is the file after a step, page by page and to scale. Click a row to go there.",
		ZH: "每一行是一個步驟之後的檔案，按比例畫出每一頁。點擊一行可以跳到那一步。",
	},
	"ink":  {EN: "pages in use", ZH: "使用中的頁"},
	"rest": {EN: "free pages", ZH: "空閒頁"},
}
