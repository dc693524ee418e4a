package demo

import (
	"context"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
)

var story lang.Story // of the tour

// Tour lets three raft nodes send their messages over HTTP. It prints which
// channel each message uses, with and without streams, what happens when links are cut and healed,
// and how a member that is far behind gets a snapshot with a database.
//
// The network is in memory (memnet), so that links can be cut. All other code is the same as with
// TCP.
func Tour(out lang.Story) error {
	story = out
	n := memnet.New()
	one, two, three := startRaftMember(n, 1, peers), startRaftMember(n, 2, peers), startRaftMember(n, 3, peers)
	all := []*raftMember{one, two, three}

	story.Scene(pipelineScene)
	one.tr.AddPeer(2, []string{url(2)})
	one.tr.AddPeer(3, []string{url(3)})
	await("all know who the members are", func() bool { return one.ready() && two.ready() && three.ready() })
	one.ticks.Store(true) // the others get no ticks yet, so that 1 campaigns first
	must(one.node.Campaign(context.Background()))
	await("member 1 leads", func() bool { return one.node.Status().Lead == 1 })
	await("member 2 has answered", func() bool { return two.channels("MsgPreVoteResp", "MsgVoteResp") != nil })
	two.ticks.Store(true)
	three.ticks.Store(true)
	show("member 1", one.channels("MsgPreVote", "MsgVote"))
	show("member 2", two.channels("MsgPreVoteResp", "MsgVoteResp"))
	story.Explain(pipelineMeaning)

	story.Scene(streamScene)
	for _, m := range all {
		for _, o := range all {
			m.tr.AddPeer(o.id, []string{url(o.id)})
		}
	}
	await("each member streams to each other", func() bool { return streaming(all...) })
	one.forget()
	two.forget()
	one.propose("to")
	one.propose("be")
	await("all have the words", func() bool { return two.has("be") && three.has("be") })
	await("a heartbeat was answered", func() bool { return two.channels("MsgHeartbeatResp") != nil })
	show("member 1", one.channels("MsgApp", "MsgHeartbeat"))
	show("member 2", two.channels("MsgAppResp", "MsgHeartbeatResp"))
	story.Explain(streamCount)

	catchUpBySnapshot(n, one, two, three)

	story.Scene(againScene)
	await("each member streams to each other", func() bool { return streaming(all...) })
	one.forget()
	one.propose("again")
	await("all have the word", func() bool { return two.has("again") && three.has("again") })
	show("member 1", one.channels("MsgApp"))
	for _, m := range all {
		m.stop()
	}
	check(n.Open() == 0, "no connection is left open")

	story.Next(next...)
	return nil
}

// catchUpBySnapshot disconnects member 3 until it needs a snapshot.
func catchUpBySnapshot(n *memnet.Network, one, two, three *raftMember) {
	story.Scene(cutScene)
	for _, o := range []*raftMember{one, two} {
		n.Cut(host(o.id), host(3))
		n.Reset(host(o.id), host(3))
	}
	await("the leader has no stream to member 3", func() bool { return one.tr.Channel(3, pb.MsgApp) == rafthttp.ChannelPipeline })
	told := one.reports()
	one.propose("read")
	await("a quorum has the word", func() bool { return one.has("read") && two.has("read") })
	// At most four messages were sent before it, so after more than eight reports it is lost.
	await("raft was told", func() bool { return one.reports() > told+8 })
	one.compact()
	for _, m := range []*raftMember{one, two, three} {
		story.Show("member %s  has the word \"read\": %v", m.id, m.has("read"))
	}
	story.Explain(cutMeaning)

	story.Scene(snapshotScene)
	one.forget()
	n.Heal(host(1), host(3))
	n.Heal(host(2), host(3))
	await("member 3 has the word", func() bool { return three.has("read") })
	show("member 1", one.channels("MsgSnap"))
	story.Show("member 3  received a database of %d bytes", three.received())
	story.Explain(snapshotMeaning)
}

var peers = []raft.Peer{{ID: 1}, {ID: 2}, {ID: 3}}

// await waits until f returns true, for at most ten seconds.
func await(what string, f func() bool) {
	for end := time.Now().Add(10 * time.Second); !f(); time.Sleep(time.Millisecond) {
		check(time.Now().Before(end), what)
	}
}

// streaming reports whether each member has both streams to each other member.
func streaming(members ...*raftMember) bool {
	for _, m := range members {
		for _, o := range members {
			if o != m && (m.tr.Channel(o.id, pb.MsgApp) != rafthttp.ChannelMsgApp || m.tr.Channel(o.id, pb.MsgHeartbeat) != rafthttp.ChannelMessage) {
				return false
			}
		}
	}
	return true
}

func show(who string, lines []string) {
	for _, line := range lines {
		story.Show("%s  %s", who, line)
	}
}

// What the demonstration explains, in the order in which it is printed.
var (
	pipelineScene = lang.Text{
		EN: "1. There is no stream between the members yet. Member 1 asks for votes, and the others answer:",
		ZH: "1. 成員之間還沒有stream。成員1請其他成員投票，其他成員回覆：",
	}
	pipelineMeaning = lang.Text{
		EN: "Without a stream each message travels in an HTTP request of its own, a POST. This is the pipeline.",
		ZH: "沒有stream時，每個訊息用一個HTTP請求（POST）送出，這就是pipeline。",
	}
	streamScene = lang.Text{
		EN: "2. Now each member opens two streams to every other member, and reads its messages from them:",
		ZH: "2. 現在每個成員向其他每個成員開啟兩個stream，接收對方的訊息：",
	}
	streamCount = lang.Text{
		EN: "There are 12 streams: 3 members × 2 others × 2 types. MsgApp carries entries and has its own type.",
		ZH: "一共有12個stream：3個成員 × 另外2個成員 × 2種。MsgApp帶有日誌的條目，使用專屬的stream。",
	}
	cutScene = lang.Text{
		EN: "3. Member 3 is disconnected. The other two are a majority and commit the word \"read\":",
		ZH: "3. 成員3的連線中斷。另外兩個成員是多數，仍然可以提交單字「read」：",
	}
	cutMeaning = lang.Text{
		EN: "The transport tells raft that messages to member 3 were lost. Member 1 makes a snapshot and removes the log before it.",
		ZH: "傳輸層通知raft，送給成員3的訊息遺失了。接著成員1建立快照，並刪除快照之前的日誌。",
	}
	snapshotScene = lang.Text{
		EN: "4. Member 3 is connected again. The log no longer has the entries it needs, so it gets a snapshot:",
		ZH: "4. 成員3恢復連線。成員1的日誌已經沒有它缺少的條目，所以送出快照：",
	}
	snapshotMeaning = lang.Text{
		EN: "The database comes with the snapshot in the same request. It is saved before raft sees the message.",
		ZH: "資料庫和快照在同一個HTTP請求中送達。成員3先儲存資料庫，再把訊息交給raft。",
	}
	againScene = lang.Text{
		EN: "5. The streams are open again, and the next word uses them:",
		ZH: "5. stream重新開啟，下一個單字又經由stream送出：",
	}
)

var next = []lang.Command{
	{Line: "go run ./ch04-rafthttp list", What: lang.Text{EN: "a scene for each section of the book", ZH: "書中每一節各有一個場景"}},
	{Line: "go run ./ch04-rafthttp httpserver", What: lang.Text{EN: "the parts of http.Server that are used here", ZH: "這裡用到的http.Server功能"}},
	{Line: "go run ./ch04-rafthttp roundtripper", What: lang.Text{EN: "what a RoundTripper does", ZH: "RoundTripper的作用"}},
	{Line: "go run ./labs start 4A ../rafthttp-lab", What: lang.Text{EN: "write a part of it yourself", ZH: "自己動手寫其中一部分"}},
}
