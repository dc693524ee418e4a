package demo

import (
	"fmt"
	"slices"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/demo/sequence"
	"insideetcd/ch03-etcdraft/raftexample"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// These are the participants in the sequence diagrams of the raftexample demos.
var (
	clients  = sequence.Party{Name: lang.Text{EN: "Clients", ZH: "客戶端"}}
	raftNode = sequence.Named("raftNode", lang.Text{EN: "one goroutine", ZH: "一個goroutine"})
	theDisk  = sequence.Named("Log", lang.Text{EN: "the disk", ZH: "磁碟"})
	theStore = sequence.Named("kvstore", lang.Text{EN: "in memory", ZH: "在記憶體中"})
	aLeader  = sequence.Named("Leader", lang.Text{})
)

// onDisk returns a diagram row that shows what a restart would load from log. The log has no lock, so onDisk
// must be called either on the goroutine of the member that owns the log, or while that member is idle.
func onDisk(log raftexample.Log) sequence.Row {
	saved := play.Get(log.Load())
	row := sequence.Row{Name: lang.Text{EN: "On disk", ZH: "磁碟上"}}
	at := saved.Snapshot.Metadata.Index
	if at > 0 {
		row.Boxes = []sequence.Box{{Text: fmt.Sprint("Snapshot ", at)}}
	}

	commit := saved.HardState.Commit
	row.Boxes = append(row.Boxes, entryBoxes(saved.Entries, commit)...)
	last := at + uint64(len(saved.Entries))
	if commit > last {
		row.Boxes = append(row.Boxes, sequence.Box{Text: fmt.Sprint("✕ ", last+1, " … ", commit), Look: "gone"})
	}
	row.Boxes = append(row.Boxes, sequence.Box{Text: fmt.Sprint("Commit ", commit), Wrong: commit > last})
	return row
}

// entryBoxes returns a box for each saved entry, and marks those up to commit as committed.
func entryBoxes(saved []pb.Entry, commit uint64) (boxes []sequence.Box) {
	for i, text := range positions(saved) {
		boxes = append(boxes, sequence.Box{Text: text, Term: saved[i].Term, Look: "disk"})
		if saved[i].Index <= commit {
			boxes[i].Look = "committed"
		}
	}
	return boxes
}

// ---------- raftnode ----------

func (l *shownLog) rows() []sequence.Row {
	told := sequence.Row{Name: lang.Text{EN: "Got OK", ZH: "已回覆OK"}}
	for put := range l.answers {
		told.Boxes = append(told.Boxes, sequence.Box{Text: fmt.Sprint("x=", put+1)})
	}
	return []sequence.Row{onDisk(l.Log), told}
}

// drawStep adds an arrow to the diagram when a put is appended, applied or acknowledged.
func (l *shownLog) drawStep(step hop.Step, of hop.IDs) {
	put := l.answers + 1
	entry := fmt.Sprintf("%d/t%d", of.Index, of.Term)
	switch step {
	case hop.Appended:
		l.proposed = of.Index
		c := sequence.Call{From: clients, To: raftNode, Ask: fmt.Sprint("Put x=", put), Via: "inbox"}
		l.Draw(fmt.Sprint("proposed ", put), c, becomesEntry.With(put, entry))
	case hop.Applied:
		l.Draw("applied", sequence.Call{From: raftNode, To: theStore, Ask: "apply " + entry}, isApplied.With(entry))
	case hop.Answered:
		unsaved := play.Get(l.Load()).HardState.Commit < l.proposed
		c := sequence.Call{From: clients, To: raftNode, Reply: "OK", Wrong: unsaved}
		sentence := getsOK
		if unsaved {
			sentence = getsOKEarly
		}
		l.Draw(fmt.Sprint("answered ", l.answers), c, sentence)
	}
}

// ---------- powercut ----------

func (l *lastWriteLog) rows() []sequence.Row {
	return []sequence.Row{{Name: lang.Text{EN: "Load finds", ZH: "Load讀到"}, Boxes: onDisk(l.Log).Boxes}}
}

func (l *lastWriteLog) drawPowerCut() {
	c := sequence.Call{
		From:  raftNode,
		Note:  lang.Text{EN: "the power fails", ZH: "斷電"},
		Lost:  "party",
		Wrong: slices.ContainsFunc(onDisk(l.Log).Boxes, func(b sequence.Box) bool { return b.Wrong }),
	}
	sentence := ignoresSnapshot
	if c.Wrong {
		sentence = commitsTooMuch
	}
	l.Draw("power cut", c, sentence)
}

var (
	exampleHint = lang.Text{
		EN: "Time runs to the right. The rows show the state after the latest step.",
		ZH: "時間由左向右。下方各列是最新一步之後的狀態。",
	}

	becomesEntry = lang.Text{EN: "x=%d becomes entry %s, in memory. The client waits.", ZH: "x=%d成為記憶體中的條目%s，客戶端繼續等待。"}
	isSavedFirst = lang.Text{EN: "The entry is saved, with the commit index that covers it.", ZH: "保存條目，以及涵蓋它的提交索引。"}
	isApplied    = lang.Text{EN: "Then the store applies %s.", ZH: "接著kvstore套用%s。"}
	getsOK       = lang.Text{EN: "Only now does the client get OK.", ZH: "現在客戶端才得到OK。"}
	getsOKEarly  = lang.Text{
		EN: "The client gets OK for an entry that is not on any disk.",
		ZH: "條目還不在任何磁碟上，客戶端就得到了OK。",
	}
	failsToSave = lang.Text{EN: "The disk fails, and the member stops.", ZH: "磁碟故障，節點停止。"}
	replaysLog  = lang.Text{
		EN: "After a restart x is %s. Entry 4 is now the empty entry of a new term.",
		ZH: "重新啟動後x是%s。條目4現在是新任期的空條目。",
	}

	getsSnapshot = lang.Text{
		EN: "A node with one entry gets a snapshot at 100. Saving it takes two writes.",
		ZH: "只有一個條目的節點收到索引100的快照，保存它需要兩次寫入。",
	}
	writesFirst     = lang.Text{EN: "The first of the two writes is done.", ZH: "兩次寫入中的第一次完成了。"}
	ignoresSnapshot = lang.Text{
		EN: "The commit index does not cover the snapshot, so a restart will ignore it.",
		ZH: "提交索引沒有涵蓋這個快照，啟動時不會用它。",
	}
	commitsTooMuch = lang.Text{
		EN: "The disk says that 100 entries are committed, but holds only one.",
		ZH: "磁碟上的Commit是100，日誌卻只有一個條目。",
	}
)
