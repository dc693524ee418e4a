package demo

import (
	"fmt"
	"slices"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

// A history is one frame of the "keyindex" picture. It shows the key index and the records that the
// index points to.
type history struct {
	Rev       int64  `json:"rev"`
	Applied   uint64 `json:"applied"` // the index of the last applied log entry
	Saved     commit `json:"saved"`
	Compacted int64  `json:"compacted,omitempty"` // the compact revision, if the frame shows a compaction
	Read      int64  `json:"read,omitempty"`      // the revision being read, if the frame shows a read

	Keys    map[string][][]string `json:"keys"` // each key's revisions, grouped by generation
	Records []record              `json:"records"`
}

// A commit records how far the store had gotten when the backend last committed.
type commit struct {
	Rev   int64  `json:"rev"`
	Index uint64 `json:"index"` // the index of the last applied log entry
}

func (s *storage) reached() commit { return commit{Rev: s.Rev(), Index: s.ConsistentIndex()} }

// A record describes one record in the "key" bucket.
type record struct {
	Rev     string `json:"rev"`
	Main    int64  `json:"main"`
	Bytes   string `json:"bytes"` // its backend key, in hex
	Key     string `json:"key"`
	Value   string `json:"value"`
	Created int64  `json:"created"` // 0 for a tombstone
	Version int64  `json:"version"`
	Found   bool   `json:"found,omitempty"` // whether the read shown in the frame returns this record

	// These fields are set only in a frame that shows a compaction.
	Gone   bool      `json:"gone,omitempty"`   // whether the record has been removed
	Needed bool      `json:"needed,omitempty"` // whether a read or a watch could still ask for it
	Why    lang.Text `json:"why,omitzero"`     // why it is or is not needed
}

// historyOf returns a frame for the store's current state. The read argument is a revision, or 0 for
// none. The frame marks the records that a read at that revision returns.
func historyOf(s *storage, saved commit, read int64) history {
	h := history{Rev: s.Rev(), Applied: s.ConsistentIndex(), Saved: saved, Read: read, Keys: map[string][][]string{}}
	res, err := s.Range(interval.All(), mvcc.RangeOptions{Rev: read})
	must(err)

	s.records(func(rev mvcc.Revision, k, v []byte) {
		kv := mvccpb.RawKeyValue(v)
		isThisRecord := func(found mvccpb.RawKeyValue) bool { return slices.Equal(found, kv) }
		h.Records = append(h.Records, record{
			Rev:     rev.String(),
			Main:    rev.Main,
			Bytes:   fmt.Sprintf("% x", k),
			Key:     string(kv.Key()),
			Value:   string(kv.Value()),
			Created: kv.CreateRevision(),
			Version: kv.Version(),
			Found:   read > 0 && slices.ContainsFunc(res.KVs, isThisRecord),
		})
	})

	for _, key := range []string{"color", "size"} {
		h.Keys[key] = [][]string{}
		for _, generation := range s.Generations([]byte(key)) {
			var revs []string
			for _, rev := range generation {
				revs = append(revs, rev.String())
			}
			h.Keys[key] = append(h.Keys[key], revs)
		}
	}
	return h
}

// compacted returns the frame and the caption for a store that has just been compacted. The before
// argument must be a frame, made before any compaction, that shows a read at the compact revision.
// Comparing that frame with the store reveals which records were removed, and whether any of them
// were still needed.
func compacted(s *storage, before history) (history, lang.Text) {
	h := historyOf(s, s.reached(), 0)
	kept := h.Records
	h.Compacted = before.Read
	h.Records = slices.Clone(before.Records)

	removed := 0
	sentence := removesNothing.With(h.Compacted)
	for i := range h.Records {
		r := &h.Records[i]
		r.Gone = !slices.ContainsFunc(kept, func(k record) bool { return k.Rev == r.Rev })
		r.Needed = r.Found || r.Main >= h.Compacted
		switch {
		case r.Main > h.Compacted:
			r.Why = isNewer.With(h.Compacted)
		case r.Main == h.Compacted && !r.Found:
			r.Why = isWatched
		case r.Found:
			r.Why = isTheValue.With(h.Compacted)
		default:
			r.Why = isUnneeded.With(h.Compacted)
		}
		if r.Gone {
			removed++
			sentence = removes.With(h.Compacted, removed, len(h.Records))
		}
	}

	if at := slices.IndexFunc(h.Records, func(r record) bool { return r.Gone && r.Needed }); at >= 0 {
		sentence = removesTooMuch.With(h.Compacted, h.Records[at].Rev)
	}
	return h, sentence
}

var (
	isTransaction = lang.Text{
		EN: "One transaction puts two keys, and gets revision 2.",
		ZH: "一個交易寫入兩個鍵，得到revision 2。",
	}
	isChange = lang.Text{
		EN: "A put overwrites nothing. It adds a record.",
		ZH: "put不會覆寫任何東西，只是增加一筆記錄。",
	}
	isDelete = lang.Text{
		EN: "A delete adds a record too: a tombstone, which ends a generation.",
		ZH: "刪除也是增加一筆記錄：墓碑，它結束一個generation。",
	}
	isNewLife = lang.Text{
		EN: "size is put again. That begins a new generation, with version 1.",
		ZH: "再次寫入size：新的generation開始，version是1。",
	}
	reads      = lang.Text{EN: "A read at revision %d returns %s.", ZH: "在revision %d讀取，得到%s。"}
	isAhead    = lang.Text{EN: "The log is two entries ahead of the file.", ZH: "日誌比檔案多出兩個條目。"}
	hasCrashed = lang.Text{
		EN: "After a crash, only the log and the committed records are left.",
		ZH: "當機後只剩下日誌和已提交的記錄。",
	}
	isRebuilt  = lang.Text{EN: "The key index is rebuilt from the records.", ZH: "鍵索引由記錄重建。"}
	isReplayed = lang.Text{
		EN: "The entries after the consistent index are applied again, and get the same revisions.",
		ZH: "consistent index之後的條目再套用一次，得到同樣的revision。",
	}
	isCommitted    = lang.Text{EN: "After the next commit, the file has all five records.", ZH: "再提交一次，五筆記錄就都在檔案裡了。"}
	removesNothing = lang.Text{EN: "A compaction at %d removes nothing.", ZH: "在%d壓縮，沒有刪除任何記錄。"}
	removes        = lang.Text{
		EN: "A compaction at %d removes %d of %d records, but not the oldest.",
		ZH: "在%d壓縮，刪除了%d筆記錄（共%d筆），最舊的卻還在。",
	}
	removesTooMuch = lang.Text{
		EN: "A compaction at %d has removed %s, which is still needed.",
		ZH: "在%d壓縮，刪除了仍然需要的%s。",
	}

	isNewer    = lang.Text{EN: "newer than %d", ZH: "比%d新"}
	isWatched  = lang.Text{EN: "a watch needs it", ZH: "watch需要它"}
	isTheValue = lang.Text{EN: "the value at %d", ZH: "在%d仍有效"}
	isUnneeded = lang.Text{EN: "outdated at %d", ZH: "在%d已過時"}
)

var historyWords = map[string]lang.Text{
	"hint": {
		EN: "Step through writes, reads, a crash and compactions. Drag the handle; click a record for its bytes.",
		ZH: "逐步查看寫入、讀取、當機與壓縮。把手可以拖動；點擊記錄可以看它的位元組。",
	},
	"revision":   {EN: "Revisions", ZH: "各個revision"},
	"index":      {EN: "Key index", ZH: "鍵索引"},
	"memory":     {EN: "in memory", ZH: "在記憶體中"},
	"records":    {EN: "Changes", ZH: "變更"},
	"bucket":     {EN: "records in a file", ZH: "檔案中的記錄"},
	"file":       {EN: "File", ZH: "檔案"},
	"client":     {EN: "Client has seen", ZH: "客戶端已收到"},
	"write":      {EN: "Now: {}", ZH: "現在：{}"},
	"read":       {EN: "Read at {}", ZH: "在{}讀取"},
	"compact":    {EN: "Compact at {}", ZH: "在{}壓縮"},
	"refused":    {EN: "reads are refused", ZH: "不能再讀取"},
	"generation": {EN: "a generation", ZH: "生命週期"},
	"tombstone":  {EN: "tombstone", ZH: "墓碑"},
	"created":    {EN: "created {}", ZH: "創建於{}"},
	"unsaved":    {EN: "in buffer", ZH: "在緩衝區"},
	"entry":      {EN: "entry {}", ZH: "條目{}"},
	"crash":      {EN: "lost in the crash", ZH: "當機時遺失"},
	"stays":      {EN: "Stays", ZH: "保留"},
	"removed":    {EN: "Removed", ZH: "已清除"},
	"key":        {EN: "Key of {}", ZH: "{}的鍵"},
}
