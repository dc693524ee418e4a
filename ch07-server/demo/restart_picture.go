package demo

import (
	"fmt"
	"strings"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/raftpb"
)

// restartFilm shows a member's log between the two things that are built from it: the state in memory,
// which a restart loses, and the database, which it keeps.
func restartFilm(story lang.Story, m *member, captions []caption) *film {
	f := newFilm(story, "restart", restartWords, captions)
	var held uint64 // the consistent index that the database had when it was opened
	f.observe = func() facts {
		consistent := m.Backend().ConsistentIndex()
		if m.AppliedIndex() == 0 {
			held = consistent
		}

		entries := []facts{}
		for _, e := range play.Get(m.RaftStorage().EntriesAfter(0)) {
			label, target := describeEntry(e)
			entries = append(entries, facts{"index": e.Index, "term": e.Term, "label": label, "target": target})
		}

		state := facts{
			"entries":    entries,
			"applied":    m.AppliedIndex(),
			"consistent": consistent,
			"held":       held,
			"members":    len(m.Cluster().Members()),
		}
		select {
		case <-m.ReadyNotify():
			state["ready"] = true
		default:
		}
		if m.KV().Rev() > 1 {
			state["v3"] = "k = " + m.get(serializable)
		}
		if color, err := m.GetV2("/1/color", false); err == nil {
			state["v2"] = color.Node.Key + " = " + *color.Node.Value
		}
		return state
	}
	return f
}

// describeEntry returns a label for e, which is a string or a lang.Text, and the name of the fact that
// e changes, if there is one.
func describeEntry(e raftpb.Entry) (label any, target string) {
	if e.Type == raftpb.EntryConfChange {
		return lang.Text{EN: "add\nmember", ZH: "新增\n成員"}, "members"
	}
	if len(e.Data) == 0 {
		return lang.Text{EN: "new\nterm", ZH: "新任期"}, ""
	}

	v3, v2, err := pb.DecodeRaftEntry(e.Data)
	play.Must(err)
	switch {
	case v2 == nil:
		return fmt.Sprintf("put %s\n%s", v3.Put.Key, v3.Put.Value), "v3"
	case strings.HasSuffix(v2.Path, "/attributes") && e.Term > 2: // the first start is in term 2
		return "publish", "ready"
	case strings.HasPrefix(v2.Path, "/0/"):
		// At the first start, the attributes and the cluster version share a label, as their order varies.
		return lang.Text{EN: "cluster\ninfo", ZH: "叢集\n資訊"}, ""
	}
	return v2.Method + "\n" + v2.Path, "v2"
}

var restartWords = map[string]lang.Text{
	"memory":   {EN: "Memory", ZH: "記憶體"},
	"database": {EN: "Database", ZH: "資料庫"},
	"members":  {EN: "members: {}", ZH: "成員數：{}"},
	"v2":       {EN: "no v2 key", ZH: "沒有v2的鍵"},
	"v3":       {EN: "no v3 key", ZH: "沒有v3的鍵"},
	"held":     {EN: "{} at restart", ZH: "重啟時是{}"},
	"waits":    {EN: "needs at least #{}", ZH: "至少要等到#{}"},
	"ready":    {EN: "ready", ZH: "就緒"},
	"empty":    {EN: "The log is empty.", ZH: "日誌是空的。"},

	"unreplayed": {EN: "nothing replayed yet", ZH: "還沒開始重放"},
}

var openCaptions = []caption{{
	Request: "NewServer()",
	EN:      "NewServer has opened an empty directory. Nothing is applied.",
	ZH:      "NewServer開啟了空的目錄，還沒有套用任何條目。",
}, {
	Request: "Start()",
	EN:      "The first entries add the member, and publish it.",
	ZH:      "最初的幾個條目加入這個成員，並發布它的資訊。",
}, {
	Request: "PUT /1/color red, put k one",
	EN:      "A v2 key and a v3 key are written, by entries 5 and 6.",
	ZH:      "條目5和6分別寫入一個v2的鍵和一個v3的鍵。",
}, {
	Request: "Stop(), NewServer()",
	EN:      "After NewServer the v3 key is there. The v2 key and the members are not.",
	ZH:      "NewServer之後，v3的鍵還在，v2的鍵和成員卻都沒有。",
}, {
	Request: "Start()",
	EN:      "The replay brings back the tree and the members, and skips the put of k.",
	ZH:      "重新套用日誌：樹和成員都回來了，k的put則被跳過。",
	Expect:  facts{"v3": "k = one (version 1)"},
}}

var startCaptions = []caption{{
	Request: "put k one",
	EN:      "The first put is in the log and in the database.",
	ZH:      "第一個put在日誌中，也在資料庫中。",
}, {
	Request: "put k two",
	EN:      "The second put is acknowledged too.",
	ZH:      "第二個put也已回覆OK。",
}, {
	Request: "NewServer()",
	EN:      "After a power failure the database lacks that put. The log has it.",
	ZH:      "斷電之後，資料庫遺失了那個put，日誌中還有。",
}, {
	Request: "get k (serializable)",
	EN:      "A serializable read finds the old value.",
	ZH:      "serializable讀取得到舊的值。",
}, {
	Request: "get k (linearizable)",
	EN:      "A linearizable read waits: this member has applied nothing yet.",
	ZH:      "linearizable讀取會等待：這個成員還沒有套用任何條目。",
	Expect:  facts{"result": ""},
}, {
	Request: "get k (linearizable)",
	EN:      "The log is applied. Only then does the waiting read get its value.",
	ZH:      "日誌套用完畢，等待中的讀取才得到值。",
}}
