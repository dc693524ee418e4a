package demo

import (
	"fmt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/raft"
)

// goroutines is the state of the drawing "loop", which shows what passes through a Node's channels.
type goroutines struct {
	story lang.Story
	node  node

	Via   string              `json:"via"`   // the channel that the frame is about
	On    map[string]bool     `json:"on"`    // the state of the channels that the loop can turn off
	Calls map[string][]string `json:"calls"` // the latest call on each channel, followed by its result if any
	Ready []string            `json:"ready"` // the contents of the Ready that the application is handling
	Early []string            `json:"early"`

	// Fate is "untaken" or "dropped" for a proposal, and "offered" or "discarded" for a Ready.
	Fate  string `json:"fate"`
	Wrong bool   `json:"wrong"`

	Role   string            `json:"role"` // empty once the node has stopped
	Term   uint64            `json:"term"`
	Log    map[uint64]string `json:"log"` // the proposal in each entry
	Saved  uint64            `json:"saved"`
	Commit uint64            `json:"commit"`
	Match  uint64            `json:"match"`
}

func goroutinesOf(s lang.Story, n node) *goroutines {
	s.Drawing("loop", loopWords)
	return &goroutines{story: s, node: n, Calls: map[string][]string{}, Log: map[uint64]string{}}
}

// draw adds a frame about a channel, and then resets the fields that describe only that frame.
func (g *goroutines) draw(name, channel string, sentence lang.Text) {
	g.Via = channel
	g.Saved = play.Get(g.node.disk.LastIndex())

	status := g.node.Status()
	if status.ID != raft.None { // a stopped node returns the zero Status
		g.Role = status.RaftState.String()
		g.Term, g.Commit = status.Term, status.Commit
		g.Match = status.Progress[status.ID].Match

		// The channel that the select has just chosen is still shown as on. In these demos, every
		// call that the loop takes gives it a Ready to offer.
		out := channel == "advancec" || g.Ready != nil && channel != "readyc"
		g.On = map[string]bool{
			"propc":    status.Lead != raft.None,
			"readyc":   !out && g.Fate != "untaken",
			"advancec": out,
		}
	}
	g.story.Draw(name, g, sentence)

	g.Role, g.Fate = "", ""
	g.On, g.Early = nil, nil
	g.Wrong = false
}

// call draws a call to a Node method that sends on the given channel.
func (g *goroutines) call(name, method, channel string, sentence lang.Text) {
	g.Calls[channel] = []string{method}
	g.draw(name, channel, sentence)
}

// proposed draws a call to Propose and its result.
func (g *goroutines) proposed(name, word string, err error, sentence lang.Text) {
	// A Node does not reveal its unsaved entries, but the leader sends each new one to S2 immediately.
	next := g.node.Status().Progress[2].Next
	if next > 0 && g.Log[next-1] == "" {
		g.Log[next-1] = word
	}

	g.Calls["propc"] = []string{"Propose " + word, fmt.Sprint(err)}
	g.draw(name, "propc", sentence)
}

// notTaken draws a call to Propose whose proposal never reached the node's goroutine.
func (g *goroutines) notTaken(name, word string, err error, sentence lang.Text) {
	g.Fate = "untaken"
	g.proposed(name, word, err, sentence)
	clear(g.Calls)
}

// taken draws the application receiving rd. It stays in the picture until the demo clears g.Ready.
func (g *goroutines) taken(name string, rd raft.Ready, sentence lang.Text) {
	g.Ready = contents(rd)
	g.draw(name, "readyc", sentence)
}

// finish handles rd, and draws the moment just before Advance.
func (g *goroutines) finish(name string, rd raft.Ready, sentence lang.Text) {
	must(g.node.disk.Save(rd))
	g.taken(name, rd, sentence)
	g.node.Advance()
	g.Ready = nil
}

// votesTaken draws the application receiving a candidate's Ready, which is wrong if it has no vote requests.
func (g *goroutines) votesTaken(rd raft.Ready) {
	g.Wrong = len(rd.Messages) == 0
	sentence := keepsVotes
	if g.Wrong {
		sentence = losesVotes
	}
	g.taken("votes", rd, sentence)
}

// dropped draws a call to Propose whose proposal raft has dropped. The err argument is what Propose returned. If
// it is nil, the caller was not told about the drop, so the call is marked as wrong.
func (g *goroutines) dropped(err error) {
	g.Fate = "dropped"
	g.Wrong = err == nil
	sentence := isDropped
	if g.Wrong {
		sentence = looksAccepted
	}
	g.proposed("dropped", "b", err, sentence)
}

// contents returns the name of a field of rd, followed by a label for each of its elements. It describes only the
// first of these fields that is not empty: Entries, CommittedEntries, ReadStates and Messages.
func contents(rd raft.Ready) []string {
	switch {
	case len(rd.Entries) > 0:
		return append([]string{"Entries"}, positions(rd.Entries)...)
	case len(rd.CommittedEntries) > 0:
		return append([]string{"Committed"}, positions(rd.CommittedEntries)...)
	case len(rd.ReadStates) > 0:
		return []string{"ReadStates", fmt.Sprintf("%s: index %d", rd.ReadStates[0].RequestCtx, rd.ReadStates[0].Index)}
	}

	labels := []string{"Messages"}
	for _, m := range rd.Messages {
		labels = append(labels, fmt.Sprintf("%s → S%d", m.Type, m.To))
	}
	return labels
}

var loopWords = map[string]lang.Text{
	"hint": {
		EN: "Each wire is a channel. An open switch is a channel that the loop has set to nil.",
		ZH: "每條線是一個channel。開關斷開，表示迴圈把它設成了nil。",
	},
	"callers":     {EN: "Callers", ZH: "呼叫者"},
	"application": {EN: "Application", ZH: "上層"},
	"log":         {EN: "Raft's log", ZH: "raft的日誌"},
	"memory":      {EN: "in memory", ZH: "在記憶體中"},
	"disk":        {EN: "saved", ZH: "已保存"},
	"committed":   {EN: "committed", ZH: "已提交"},
	"this":        {EN: "in this Ready", ZH: "本次Ready"},
	"next":        {EN: "next Ready", ZH: "下一個Ready"},
	"offered":     {EN: "on offer", ZH: "等待取走"},
	"discarded":   {EN: "discarded", ZH: "已丟棄"},
	"dropped":     {EN: "no entry", ZH: "沒有條目"},
	"exited":      {EN: "exited", ZH: "已結束"},
	"empty":       {EN: "empty", ZH: "空"},
}

var (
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
		ZH: "迴圈重新創建了Ready，兩個投票請求都還在。",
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
		ZH: "上層取走Ready，開始保存條目3。",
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
		ZH: "上層從這個Ready才得知條目3已經提交。",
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
