package demo

import (
	"encoding/json"
	"fmt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/demo/script"
	"insideetcd/ch03-etcdraft/raftexample"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A snapshotLog is a Log that remembers what it held just before a snapshot was saved. This lets the demo draw
// the log as it was before the snapshot, even though the member has already taken the snapshot by then.
type snapshotLog struct {
	raftexample.Log
	before *raftexample.Saved
}

func (l *snapshotLog) SaveSnapshot(snapshot pb.Snapshot) error {
	l.before = new(play.Get(l.Load()))
	return l.Log.SaveSnapshot(snapshot)
}

// frame returns a frame of the drawing "kvstore", with the contents of the disk and of the member's memory. The
// member is nil if it has stopped. The first call after a snapshot shows the disk as it was before that snapshot.
func (l *snapshotLog) frame(member *raftexample.Server) map[string]any {
	memory := map[string]string{}
	if member != nil {
		for _, key := range []string{"owner", "x"} {
			memory[key] = play.Get(member.Get(background, key)).Value
		}
		for id, addr := range statusOf(member).Members {
			memory[fmt.Sprint("S", id)] = addr
		}
	}

	saved := play.Get(l.Load())
	if l.before != nil {
		saved, l.before = *l.before, nil
	}

	entries := script.Boxes(saved.Entries)
	for i, e := range saved.Entries {
		var command struct{ Key, Val []byte }
		if json.Unmarshal(e.Data, &command) == nil {
			entries[i][2] = fmt.Sprintf("%s=%s", command.Key, command.Val)
		}
	}
	return map[string]any{
		"running":  member != nil,
		"memory":   memory,
		"entries":  entries,
		"covered":  saved.Snapshot.Metadata.Index,
		"snapshot": json.RawMessage(saved.Snapshot.Data),
	}
}

var storeWords = map[string]lang.Text{
	"hint": {
		EN: "Each arrow leads from a place on the disk to the value in memory that it can restore.",
		ZH: "每個箭頭從磁碟上的一處，指向它能還原的記憶體中的值。",
	},
	"disk":     {EN: "Log, on disk", ZH: "日誌（磁碟）"},
	"memory":   {EN: "kvstore, in memory", ZH: "kvstore（記憶體）"},
	"snapshot": {EN: "Snapshot, in place of entries 1 to {}", ZH: "快照，取代條目1到{}"},
	"refused":  {EN: "refused", ZH: "被拒絕"},
	"taken":    {EN: "{} is already {}", ZH: "{}已經是{}"},
	"lost":     {EN: "lost", ZH: "遺失"},
}

var (
	claimSucceeds = lang.Text{
		EN: "The key is empty when entry 3 is applied, so c1 gets it.",
		ZH: "套用條目3時鍵還沒有值，所以c1得到它。",
	}
	claimFails = lang.Text{
		EN: "c2 is refused when its request is applied, but the request is still entry 4.",
		ZH: "c2的請求在套用時被拒絕，但它仍然是條目4。",
	}
	addsLearner   = lang.Text{EN: "Entry 5 adds a learner.", ZH: "條目5加入一個Learner。"}
	makesSnapshot = lang.Text{EN: "A snapshot is saved, and replaces the five entries.", ZH: "快照保存之後，取代了這五個條目。"}
	followsIt     = lang.Text{
		EN: "x=1 is entry 6. It is in the log, and not in the snapshot.",
		ZH: "x=1是條目6。它在日誌裡，不在快照裡。",
	}
	recovers = lang.Text{
		EN: "The snapshot restores owner and the addresses, and entry 6 restores x.",
		ZH: "快照還原了owner和成員位址，條目6還原了x。",
	}
	forgetsAddress = lang.Text{EN: "Raft knows S2, but its address is lost.", ZH: "raft知道有S2，它的位址卻遺失了。"}
	losesMemory    = lang.Text{EN: "The member stops, and only the disk is left.", ZH: "節點停止，只剩下磁碟上的內容。"}
)
