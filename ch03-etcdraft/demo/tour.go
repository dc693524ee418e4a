package demo

import (
	"math/rand/v2"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/sim/raftengine"
)

// app is an application with a RawNode. Its storage takes the place of a disk, and its state
// machine is a list of words.
type app struct {
	node    *raft.RawNode
	storage *raft.MemoryStorage
	words   []string
}

var story lang.Story // of the tour

// Tour shows a raft node in memory, from its first tick to its restart from
// storage, with each Ready and how the application handles it. Then three nodes run beside three
// nodes of chapter 2, to show a difference between the library and the paper.
func Tour(out lang.Story) error {
	story = out
	storage := raft.NewMemoryStorage()

	story.Explain(readyMeaning)
	story.Scene(bootstrapScene)
	a := start(storage)
	must(a.node.Bootstrap([]raft.Peer{{ID: 1}}))
	a.handleAll()

	story.Scene(electionScene)
	ticks := 0
	for ; a.node.BasicStatus().RaftState != raft.StateLeader && ticks < 100; ticks++ {
		a.node.Tick()
	}
	check(ticks >= 10 && ticks <= 19, "the election timeout is between 10 and 19 ticks")
	a.handleAll()
	story.Explain(electionTicks, ticks)

	story.Scene(proposalScene)
	for _, word := range []string{"to", "be", "read"} {
		must(a.node.Propose([]byte(word)))
	}
	check(len(a.words) == 0, "proposed is not committed")
	a.handleAll()
	check(strings.Join(a.words, " ") == "to be read", "the state machine has all three, in order")

	story.Scene(readScene)
	a.node.ReadIndex([]byte("read-1"))
	rd := a.node.Ready()
	check(len(rd.ReadStates) == 1 && rd.ReadStates[0].Index == 5, "the read must see entry 5")
	story.Show("ReadState: request %s, index %d", rd.ReadStates[0].RequestCtx, rd.ReadStates[0].Index)
	a.node.Advance(rd)

	story.Scene(snapshotScene)
	snap, err := storage.CreateSnapshot(4, &pb.ConfState{Voters: []uint64{1}}, []byte("to be"))
	must(err)
	must(storage.Compact(4))
	story.Show("Snapshot: index %d, term %d, state %q", snap.Metadata.Index, snap.Metadata.Term, snap.Data)

	story.Scene(restartScene)
	b := start(storage)
	b.words = strings.Fields(string(snap.Data))
	b.handleAll()
	check(strings.Join(b.words, " ") == "to be read", "the new process knows every acknowledged word")
	must(b.node.Campaign())
	b.handleAll()
	story.Explain(restartMeaning)
	check(b.node.BasicStatus().Term == 3, "a new election has a new term")

	story.Scene(enginesScene)
	compareEngines()

	story.Next(next...)
	return nil
}

func start(storage *raft.MemoryStorage) *app {
	node, err := raft.NewRawNode(&raft.Config{
		ID: 1, ElectionTick: 10, HeartbeatTick: 1, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 512,
		Storage: storage, Logger: raft.DiscardLogger(),
		RandIntn: rand.New(rand.NewPCG(1, 1)).IntN, // the same run each time
	})
	must(err)
	return &app{node: node, storage: storage}
}

// handleAll handles all Readies, each in the required order.
func (a *app) handleAll() {
	for a.node.HasReady() {
		rd := a.node.Ready()
		describeReady(rd)
		must(a.storage.Append(rd.Entries)) // 1. persist, entries first
		if !raft.IsEmptyHardState(rd.HardState) {
			must(a.storage.SetHardState(rd.HardState))
		}
		for _, e := range rd.CommittedEntries { // 2. only then apply
			a.apply(e)
		}
		a.node.Advance(rd) // 3. then tell raft
		story.Show("→ on disk: %d entries; applied: %d", len(rd.Entries), len(rd.CommittedEntries))
	}
}

func (a *app) apply(e pb.Entry) {
	if e.Type == pb.EntryConfChange {
		var cc pb.ConfChange
		must(cc.Unmarshal(e.Data))
		a.node.ApplyConfChange(cc)
	} else if len(e.Data) > 0 {
		a.words = append(a.words, string(e.Data))
	}
}

// describeReady prints a Ready as the library describes it.
func describeReady(rd raft.Ready) {
	for line := range strings.Lines(raft.DescribeReady(rd)) {
		story.Show("%s", strings.TrimSpace(line))
	}
}

// electAndWrite has commands of chapter 2's player: an election and a write.
const electAndWrite = `
cluster nodes=3
hide messages
elect 1
propose 1 x=1
deliver
log`

const oneTickLater = `
hide commits applies
run 1
log`

// compareEngines runs the script with Raft as in the paper and with this chapter's library, and
// shows the first difference.
func compareEngines() {
	paper, raft := scenario.NewPlayer(paperengine.Engine{}), scenario.NewPlayer(raftengine.Engine{})
	paperLines, raftLines := play(paper, electAndWrite), play(raft, electAndWrite)
	same := 0
	for same < min(len(paperLines), len(raftLines))-1 && paperLines[same] == raftLines[same] {
		same++
	}
	for _, line := range paperLines[:same] {
		story.Show("both    %s", line)
	}
	story.Show("paper   %s", paperLines[same])
	story.Show("raft    %s", raftLines[same])
	check(raftLines[same] == "S2 commits up to 1", "the library sends the commit index at once")
	story.Explain(differenceMeaning)
	show(paperLines, raftLines)
	story.Explain(agreementMeaning)
	paperLines, raftLines = play(paper, oneTickLater), play(raft, oneTickLater)
	show(paperLines, raftLines)
	check(strings.Join(paperLines, "\n") == strings.Join(raftLines, "\n"), "both engines agree in the end")
}

// show prints the last three lines of each, which are the logs; | is after the last committed
// entry.
func show(paper, raft []string) {
	for i := range 3 {
		story.Show("paper   %-24s raft   %s", paper[len(paper)-3+i], raft[len(raft)-3+i])
	}
}

func play(p *scenario.Player, commands string) []string {
	output, err := p.Play(commands)
	must(err)
	return strings.Split(strings.TrimSpace(output), "\n")
}

// What the demonstration explains, in the order in which it is printed.
var (
	readyMeaning = lang.Text{
		EN: "raft never writes a file and sends no message itself. It says what is to be done in a Ready: Entries and HardState go to disk, CommittedEntries to the state machine. The application does it in this order and calls Advance. Each entry below is written as index/term.",
		ZH: "raft函式庫不寫檔案，也不送訊息；它用Ready說明應用程式要做什麼：先把Entries與HardState寫入磁碟，再把CommittedEntries交給狀態機。應用程式做完之後呼叫Advance，才會得到下一個Ready。下面的條目寫成「索引/任期」。",
	}
	bootstrapScene = lang.Text{
		EN: "1. A cluster of one node begins. The first entry of its log adds the node:",
		ZH: "1. 只有一個節點的叢集開始運作。日誌的第一個條目把這個節點加入叢集：",
	}
	electionScene = lang.Text{
		EN: "2. There is no leader. The clock ticks until the election timeout, and the node elects itself:",
		ZH: "2. 還沒有Leader。時鐘走到選舉逾時，唯一的節點投票給自己，立刻當選：",
	}
	electionTicks = lang.Text{
		EN: "It became leader after %d ticks; the timeout is a random number from 10 to 19.",
		ZH: "經過%d個tick後當選；逾時時間是10到19之間的亂數。",
	}
	proposalScene = lang.Text{
		EN: "3. Three words are proposed. They come in one Ready, so one fsync serves all three:",
		ZH: "3. 提議三個單字。它們在同一個Ready裡，所以只要同步磁碟一次：",
	}
	readScene = lang.Text{
		EN: "4. A linearizable read: ReadIndex returns the index that must be applied before the answer:",
		ZH: "4. linearizable讀取：ReadIndex指出必須先套用到哪個條目，才能回覆：",
	}
	snapshotScene = lang.Text{
		EN: "5. A snapshot replaces the log up to index 4:",
		ZH: "5. 快照取代日誌的條目1到4：",
	}
	restartScene = lang.Text{
		EN: "6. The process ends. A new one starts from the snapshot, the entries after it and the HardState:",
		ZH: "6. 程式停止，再重新啟動。它從快照、之後的條目和HardState恢復：",
	}
	restartMeaning = lang.Text{
		EN: "Entry 5 is applied again, because the snapshot ends at 4. The new election has a new term.",
		ZH: "快照只到索引4，所以條目5再套用一次。新的選舉有新的任期。",
	}
	enginesScene = lang.Text{
		EN: "7. Three nodes, with Raft as in chapter 2 (\"paper\") and with this library (\"raft\"), or \"both\":",
		ZH: "7. 比較第2章的Raft（paper）和這個函式庫（raft）：三個節點，同樣的步驟。both表示兩者相同：",
	}
	differenceMeaning = lang.Text{
		EN: "The last two lines are the first difference. In the paper, followers learn of a new commit index with the next AppendEntries. The library sends it at once (announceCommit in raft/replicate.go), so followers can apply the entry earlier. The logs before the next tick, with | after the committed entries:",
		ZH: "最後兩行是第一個差別。在論文中，Follower從下一個AppendEntries得知新的提交索引；這個函式庫會立刻送出（raft/replicate.go的announceCommit），所以Follower可以更早套用。這時兩邊的日誌如下，「|」之前是已提交的條目：",
	}
	agreementMeaning = lang.Text{
		EN: "After one more tick with its heartbeats, the logs are the same:",
		ZH: "再過一個tick，Follower收到心跳，兩邊的日誌就相同了：",
	}
)

var next = []lang.Command{
	{Line: "go run ./ch03-etcdraft list", What: lang.Text{EN: "scenes for single sections of the book", ZH: "書中各節的場景"}},
	{Line: "go run ./ch03-etcdraft election", What: lang.Text{EN: "several nodes, message by message", ZH: "逐一查看節點之間的訊息"}},
	{Line: "go run ./ch03-etcdraft sim -seeds 300", What: lang.Text{EN: "this library under random faults", ZH: "用隨機的故障測試這個函式庫"}},
	{Line: "go run ./ch05-wal-snap", What: lang.Text{EN: "the same entries on a real disk", ZH: "把同樣的條目寫入真正的磁碟"}},
	{Line: "go run ./labs start 3A ../ready-lab", What: lang.Text{EN: "write a part of it yourself", ZH: "自己動手寫其中一部分"}},
}
