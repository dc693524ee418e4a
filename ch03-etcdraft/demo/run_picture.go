package demo

import (
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/scene"
	"insideetcd/ch03-etcdraft/demo/sequence"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// These are the goroutines that use or run a Node, as they appear in the diagrams of the "run" and "calls" scenes.
var (
	callers = sequence.Party{
		Name: lang.Text{EN: "Callers", ZH: "呼叫者"},
		Note: lang.Text{EN: "any goroutine", ZH: "任何goroutine"},
	}
	loop        = sequence.Named("node.run", lang.Text{EN: "owns raft's state", ZH: "獨佔raft的狀態"})
	application = sequence.Party{
		Name:  lang.Text{EN: "Application", ZH: "應用程式"},
		Note:  lang.Text{EN: "saves and sends", ZH: "負責保存與送出"},
		Thick: lang.Text{EN: "has a Ready", ZH: "正在處理Ready"},
	}
)

// goroutines is a sequence diagram of the values that pass through a Node's channels.
type goroutines struct {
	*sequence.Diagram
	node node
}

func goroutinesOf(s lang.Story, n node) goroutines {
	return goroutines{sequence.New(s, channelsHint, n.rows, callers, loop, application), n}
}

// rows returns the state shown below the diagram: the node's status, and the entries on its disk.
func (n node) rows() []sequence.Row {
	status := n.Status()
	inRaft := sequence.Row{Name: lang.Text{EN: "In raft", ZH: "raft的狀態"}}
	if status.ID != raft.None { // a stopped node returns the zero Status
		inRaft.Boxes = []sequence.Box{{Text: status.RaftState.String()}, {Text: fmt.Sprint("commit ", status.Commit)}}
	}
	if own, leads := status.Progress[status.ID]; leads {
		inRaft.Boxes = append(inRaft.Boxes, sequence.Box{Text: fmt.Sprint("Match[S1] ", own.Match)})
	}

	saved, _, err := n.disk.InitialState()
	must(err)
	entries := scene.Get(n.disk.EntriesAfter(1))
	onDisk := sequence.Row{
		Name:  lang.Text{EN: "Saved", ZH: "已保存"},
		Boxes: entryBoxes(entries, max(status.Commit, saved.Commit)),
	}
	return []sequence.Row{inRaft, onDisk}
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

// call draws a call to a Node method, as an arrow labeled with the channel that the method sends on.
func (g goroutines) call(name, method, channel string, sentence lang.Text) {
	g.Draw(name, sequence.Call{From: callers, To: loop, Ask: method, Via: channel}, sentence)
}

// proposeCall returns the arrow for a call to Propose that returned err.
func proposeCall(word string, err error) sequence.Call {
	return sequence.Call{From: callers, To: loop, Ask: "Propose " + word, Via: "propc", Reply: fmt.Sprint(err)}
}

// proposed draws a call to Propose and its result.
func (g goroutines) proposed(name, word string, err error, sentence lang.Text) {
	g.Draw(name, proposeCall(word, err), sentence)
}

// notTaken draws a call to Propose whose proposal never reached the node's goroutine.
func (g goroutines) notTaken(name, word string, err error, sentence lang.Text) {
	c := proposeCall(word, err)
	c.Via = ""
	c.Lost = "ask"
	g.Draw(name, c, sentence)
}

// taken draws the application receiving rd. To show that the application is now busy, its line in the diagram
// stays thick until the scene clears g.Thick.
func (g goroutines) taken(name string, rd raft.Ready, sentence lang.Text) {
	g.Thick = []sequence.Party{application}
	g.Draw(name, sequence.Call{From: loop, To: application, Ask: "Ready: " + contents(rd), Via: "readyc"}, sentence)
}

// finish handles rd, and draws the Ready and the matching call to Advance as one request and reply.
func (g goroutines) finish(name string, rd raft.Ready, sentence lang.Text) {
	c := sequence.Call{From: loop, To: application, Ask: "Ready: " + contents(rd), Reply: "Advance"}
	g.node.finish(rd) // must follow contents(rd), because Advance lets raft reuse rd.Messages
	g.Thick = []sequence.Party{application}
	g.Draw(name, c, sentence)
	g.Thick = nil
}

// votesTaken draws the application receiving a candidate's Ready. If the Ready contains no vote requests, the
// arrow in the diagram is marked as wrong.
func (g goroutines) votesTaken(rd raft.Ready) {
	c := sequence.Call{
		From:  loop,
		To:    application,
		Ask:   fmt.Sprintf("Ready: %d\u00a0MsgVote", len(rd.Messages)),
		Via:   "readyc",
		Wrong: len(rd.Messages) == 0,
	}
	sentence := keepsVotes
	if c.Wrong {
		sentence = losesVotes
	}
	g.Thick = []sequence.Party{application}
	g.Draw("votes", c, sentence)
}

// dropped draws a call to Propose whose proposal raft has dropped. The err argument is what Propose returned. If
// it is nil, the caller was not told about the drop, so the call is marked as wrong.
func (g goroutines) dropped(err error) {
	c := proposeCall("b", err)
	c.Wrong = err == nil
	sentence := isDropped
	if c.Wrong {
		sentence = looksAccepted
	}
	g.Draw("dropped", c, sentence)
}

// contents returns a short label for rd. The label describes only the first of these fields that is not empty:
// Entries, CommittedEntries, ReadStates and Messages.
func contents(rd raft.Ready) string {
	switch {
	case len(rd.Entries) > 0:
		return "Entries " + strings.Join(positions(rd.Entries), " ")
	case len(rd.CommittedEntries) > 0:
		return "Committed " + strings.Join(positions(rd.CommittedEntries), " ")
	case len(rd.ReadStates) > 0:
		return fmt.Sprintf("ReadStates %s, index %d", rd.ReadStates[0].RequestCtx, rd.ReadStates[0].Index)
	}

	var types []string
	for _, m := range rd.Messages {
		types = append(types, m.Type.String())
	}
	return strings.Join(slices.Compact(types), " ")
}

var (
	channelsHint = lang.Text{
		EN: "Each lane is a goroutine, each arrow a channel. The application's lane is thick from a Ready to its Advance.",
		ZH: "每條線是一個goroutine，每個箭頭是一個channel。從Ready到Advance，應用程式的線是粗的。",
	}

	waitsForLeader = lang.Text{
		EN: "Without a leader the loop does not read propc. The caller waits, and gives up.",
		ZH: "沒有Leader時，迴圈不讀取propc。呼叫者等不到，只好放棄。",
	}
	campaigns = lang.Text{
		EN: "The node is a candidate. The loop offers a Ready with its vote requests.",
		ZH: "節點成了Candidate。迴圈準備交出帶有投票請求的Ready。",
	}
	statusWins = lang.Text{
		EN: "A status request arrives first, so the offered Ready is discarded.",
		ZH: "查詢狀態的請求先到，準備好的Ready被丟棄。",
	}
	keepsVotes = lang.Text{
		EN: "The loop has built the Ready again, with both vote requests.",
		ZH: "迴圈重新建立了Ready，兩個投票請求都還在。",
	}
	losesVotes = lang.Text{
		EN: "The vote requests were thrown away with the first Ready.",
		ZH: "投票請求隨著第一個Ready被丟棄了。",
	}
	isAccepted = lang.Text{
		EN: "Propose returns nil. The entry is neither saved nor committed.",
		ZH: "Propose傳回nil。條目還沒有保存，也沒有提交。",
	}
	beginsToWrite = lang.Text{
		EN: "The application takes the Ready, and begins to save entry 3.",
		ZH: "應用程式取走Ready，開始保存條目3。",
	}
	takesMore  = lang.Text{EN: "The loop accepts %s without waiting for the disk.", ZH: "迴圈不等磁碟，照樣接受%s。"}
	sendsEarly = lang.Text{
		EN: "There is no second Ready before Advance. Only messages that promise nothing are sent.",
		ZH: "Advance之前不會有第二個Ready，只有不是承諾的訊息能送出。",
	}
	advances = lang.Text{
		EN: "Entry 3 is saved. After Advance the leader counts its own copy.",
		ZH: "條目3已經保存。Advance之後，Leader才算上自己的那一份。",
	}
	isBatched = lang.Text{EN: "b and c come in one Ready, so one sync serves both.", ZH: "b和c在同一個Ready裡，只需要同步一次。"}

	isOnlySaved = lang.Text{
		EN: "The leader has saved entry 3. One copy out of three is not enough to commit it.",
		ZH: "Leader保存了條目3。三份之中只有一份，還不能提交。",
	}
	isAnswered = lang.Text{
		EN: "S2 has entry 3 too. Raft commits it, but Step does not report that.",
		ZH: "S2也有了條目3。raft提交了它，Step卻不會告知。",
	}
	showsCommit = lang.Text{
		EN: "Only this Ready tells the application that entry 3 is committed.",
		ZH: "應用程式從這個Ready才得知條目3已經提交。",
	}
	asksForIndex = lang.Text{EN: "ReadIndex returns immediately, without an index.", ZH: "ReadIndex立刻返回，沒有給出索引。"}
	asksMajority = lang.Text{
		EN: "The leader checks with the others that it is still the leader.",
		ZH: "Leader向其他節點確認自己仍是Leader。",
	}
	isConfirmed = lang.Text{EN: "S2 responds. With the leader, that is a majority.", ZH: "S2回覆了，加上Leader就是多數派。"}
	showsIndex  = lang.Text{EN: "The index arrives in a Ready, labeled r1.", ZH: "索引出現在Ready裡，以r1為名。"}
	handsOver   = lang.Text{EN: "The leader starts transferring leadership to S2.", ZH: "Leader開始轉移給S2。"}
	isDropped   = lang.Text{
		EN: "Raft drops b and tells the caller, so it is safe to retry.",
		ZH: "raft丟棄了b，也告知了呼叫者：可以安全地重試。",
	}
	looksAccepted = lang.Text{EN: "Raft drops b, but Propose returns nil.", ZH: "raft丟棄了b，Propose卻傳回nil。"}
	hasNoEntry    = lang.Text{EN: "The next Ready has no entry for b.", ZH: "下一個Ready裡沒有b的條目。"}
	stops         = lang.Text{EN: "Stop ends the loop.", ZH: "Stop結束了迴圈。"}
	hangsNot      = lang.Text{
		EN: "Nothing reads propc anymore. The caller gets an error instead of hanging.",
		ZH: "再也沒有goroutine讀取propc。呼叫者得到錯誤，不會卡住。",
	}
)
