package demo

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/scene"
	"insideetcd/ch03-etcdraft/demo/sequence"
	"insideetcd/ch03-etcdraft/raftexample"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// These are the participants in the sequence diagrams of the raftexample scenes.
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
	saved := scene.Get(log.Load())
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
		unsaved := scene.Get(l.Load()).HardState.Commit < l.proposed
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

// ---------- http ----------

// requests is a sequence diagram of the HTTP requests that clients make to three members.
type requests struct {
	*sequence.Diagram
	cluster *cluster
	asked   uint64 // the member that received the latest request
}

func memberParty(id uint64) sequence.Party {
	p := sequence.Named(fmt.Sprint("S", id), lang.Text{})
	p.Thick = aLeader.Name
	return p
}

func (r *requests) begin(s lang.Story) {
	r.Diagram = sequence.New(s, httpHint, r.rows, clients, memberParty(1), memberParty(2), memberParty(3))
}

// rows returns diagram rows with the applied entries of member 1 and of the member that responded last. The
// other members are left out, because their progress depends on the scheduler and would differ between runs.
func (r *requests) rows() (rows []sequence.Row) {
	for _, id := range slices.Compact([]uint64{1, r.asked}) {
		row := sequence.Row{Name: lang.Text{EN: "S%d applied", ZH: "S%d已套用"}.With(id)}
		for i := range statusOf(r.cluster.members[id]).Applied {
			row.Boxes = append(row.Boxes, sequence.Box{Text: fmt.Sprint(i + 1), Look: "committed"})
		}
		rows = append(rows, row)
	}
	return rows
}

// draw adds a client's request and the response of member id to the diagram. If the request succeeded even though
// the member is cut off, the call is marked as wrong.
func (r *requests) draw(name string, id uint64, request string, status int, answer string, sentence lang.Text) {
	c := sequence.Call{From: clients, To: memberParty(id), Ask: request, Reply: fmt.Sprint(status, " ", answer)}
	if status == http.StatusOK && strings.HasPrefix(request, http.MethodPut) {
		c.Reply = "200 OK" // the body is the previous value, which would look like the result of the PUT
	}
	c.Wrong = id == r.cluster.cutOff.Load() && status == http.StatusOK
	if c.Wrong {
		sentence = answersAlone
	}

	r.asked = id
	if statusOf(r.cluster.members[1]).Lead == 1 {
		r.Thick = []sequence.Party{memberParty(1)}
	}
	r.Draw(name, c, sentence)
}

func (r *requests) drawCut() {
	r.Thick = []sequence.Party{memberParty(1)}
	c := sequence.Call{From: memberParty(3), Note: lang.Text{EN: "S3 is cut off", ZH: "S3斷線"}, Lost: "party"}
	r.Draw("cut", c, isCutOff)
}

// ---------- kvstore ----------

// A snapshotLog is a Log that remembers what it held just before a snapshot was saved. This lets the scene draw
// the log as it was before the snapshot, even though the member has already taken the snapshot by then.
type snapshotLog struct {
	raftexample.Log
	before *sequence.Row
}

func (l *snapshotLog) SaveSnapshot(snapshot pb.Snapshot) error {
	l.before = new(onDisk(l.Log))
	return l.Log.SaveSnapshot(snapshot)
}

// row returns a diagram row that shows the contents of the disk. The first call after a snapshot has been
// saved shows the contents as they were just before that snapshot.
func (l *snapshotLog) row() sequence.Row {
	row := onDisk(l.Log)
	if l.before != nil {
		row, l.before = *l.before, nil
	}
	return row
}

// storeRows returns diagram rows that show a member's key-value pairs, the member addresses that it knows, and
// its log.
func storeRows(member *raftexample.Server, log *snapshotLog) []sequence.Row {
	pairs := sequence.Row{Name: lang.Text{EN: "Pairs", ZH: "鍵與值"}}
	for _, key := range []string{"owner", "x"} {
		if r := scene.Get(member.Get(background, key)); r.Found {
			pairs.Boxes = append(pairs.Boxes, sequence.Box{Text: key + "=" + r.Value, Look: "memory"})
		}
	}

	members := sequence.Row{Name: lang.Text{EN: "Addresses", ZH: "成員位址"}}
	status := statusOf(member)
	for _, id := range slices.Concat(status.Voters, status.Learners) {
		addr := status.Members[id]
		box := sequence.Box{Text: fmt.Sprintf("%d: %q", id, addr), Look: "memory", Wrong: addr == ""}
		members.Boxes = append(members.Boxes, box)
	}
	return []sequence.Row{pairs, members, log.row()}
}

// drawClaim draws a client's attempt to set the key "owner" to its own name.
func drawClaim(d *sequence.Diagram, client string, refused bool) {
	c := sequence.Call{From: clients, To: raftNode, Ask: "CompareAndSwap owner=" + client, Reply: "OK"}
	sentence := claimSucceeds
	if refused {
		c.Reply = "Refused"
		sentence = claimFails
	}
	d.Draw(client, c, sentence)
}

// drawRecovery draws a member loading its log after a restart. The call is marked as wrong if hasAddress is
// false, which means that the member has lost the address of the learner that the scene added earlier.
func drawRecovery(d *sequence.Diagram, saved raftexample.Saved, hasAddress bool) {
	found := fmt.Sprintf("Snapshot %d, Entries %v", saved.Snapshot.Metadata.Index, positions(saved.Entries))
	c := sequence.Call{From: raftNode, To: theDisk, Ask: "Start: Load", Reply: found, Wrong: !hasAddress}
	sentence := recovers
	if c.Wrong {
		sentence = forgetsAddress
	}
	d.Draw("restarted", c, sentence)
}

var (
	exampleHint = lang.Text{
		EN: "Time runs to the right. The rows show the state after the latest step.",
		ZH: "時間由左向右。下方各列是最新一步之後的狀態。",
	}
	httpHint = lang.Text{
		EN: "Time runs to the right. The leader's lane is thick; messages between members are not shown.",
		ZH: "時間由左向右。Leader的線是粗的；成員之間的訊息沒有畫出。",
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

	isNotTaken = lang.Text{
		EN: "There is no leader. 503 means that raft did not accept the write.",
		ZH: "還沒有Leader。503表示raft沒有接受這次寫入。",
	}
	isForwarded = lang.Text{
		EN: "The follower S2 responds once it has applied the entry.",
		ZH: "Follower S2套用了條目之後才回覆。",
	}
	isEntryAnyway = lang.Text{
		EN: "The condition fails when the entry is applied, but the request still used up an entry.",
		ZH: "條件在套用時不成立，但仍然佔了一個條目。",
	}
	readsAnywhere = lang.Text{
		EN: "S3 gets an index from the leader, and then reads its own map.",
		ZH: "S3先向Leader取得索引，再讀取自己的map。",
	}
	isCutOff = lang.Text{
		EN: "S3 can no longer reach the other members, but clients can still reach it.",
		ZH: "S3連不上其他成員了，但客戶端仍然連得上它。",
	}
	leavesBehind = lang.Text{EN: "S1 and S2 are a majority, and x becomes new.", ZH: "S1和S2構成多數派，x變成new。"}
	getsNoIndex  = lang.Text{
		EN: "S3 is behind and cannot get a read index, so the GET times out.",
		ZH: "S3落後了，也拿不到read index：GET逾時。",
	}
	isUnknown    = lang.Text{EN: "504 means that the outcome of the write is unknown.", ZH: "504表示這次寫入的結果未知。"}
	answersAlone = lang.Text{EN: "S3 is cut off, and yet responds with 200.", ZH: "S3已經斷線，卻仍然回覆200。"}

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
)
