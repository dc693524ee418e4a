package demo

import (
	"insideetcd/ch01-intro/support/lang"
)

// restoreFilm shows the history of the price of tea in the original cluster and in each restored one.
func restoreFilm(story lang.Story, m *member) *film {
	f := newFilm(story, "restore", restoreWords, restoreCaptions)
	f.observe = func() facts {
		store := m.KV()
		var history []facts
		for revision := max(store.FirstRev(), 1); revision <= store.Rev(); revision++ {
			history = append(history, keysAt(store, revision)...)
		}
		return facts{"cluster": m.ClusterID().String(), "history": history, "compacted": store.FirstRev()}
	}
	return f
}

var restoreWords = map[string]lang.Text{
	"hint": {
		EN: "Each bead is a revision of the key tea, and shows its value, which is a price.",
		ZH: "每個圓點是鍵tea的一個revision，上面寫著它的值，也就是茶葉的價格。",
	},
	"original": {EN: "Original cluster", ZH: "原來的叢集"},
	"restored": {EN: "Restored", ZH: "還原後"},
	"bumped":   {EN: "Restored with a bump", ZH: "還原並調高revision"},
	"backup":   {EN: "backup", ZH: "備份"},
	"watcher":  {EN: "The watcher has seen", ZH: "watcher看到的"},
	"resumes":  {EN: "the watch resumes at {}", ZH: "watch從{}繼續"},
	"missed":   {EN: "missed", ZH: "漏掉了"},
	"canceled": {EN: "canceled:\ncompacted at {}", ZH: "已取消：\n壓縮到{}"},
}

var restoreCaptions = []caption{{
	EN: "The backup holds the history up to revision 3.",
	ZH: "備份中有到revision 3為止的歷史。",
}, {
	EN: "Three more puts follow, and a watcher sees them.",
	ZH: "之後又有三個put，watcher都看到了。",
}, {
	EN: "The restored cluster has the same ID, but is back at revision 3.",
	ZH: "還原後的叢集ID不變，revision卻退回了3。",
}, {
	EN: "Revisions 4 to 6 are used again, so the watcher misses three puts.",
	ZH: "revision 4到6又用了一次，watcher因此漏掉三個put。",
}, {
	EN: "This restore jumps to revision 1003, and marks the history as compacted.",
	ZH: "這次還原直接跳到revision 1003，並把歷史標記為已壓縮。",
}, {
	EN: "The watch is canceled, so its client knows that it must read everything again.",
	ZH: "watch被取消，客戶端由此知道必須重新讀取全部資料。",
}}
