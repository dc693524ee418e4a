package demo

import (
	"net/http"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
)

var (
	beforeAddPeer = lang.Text{
		EN: "1. S1 has started, and does not know S2 yet:",
		ZH: "1. S1已經啟動，但還不認識S2：",
	}
	afterAddPeer = lang.Text{
		EN: "2. Both call AddPeer:",
		ZH: "2. 雙方都呼叫AddPeer：",
	}
	peerIsDown = lang.Text{
		EN: "3. S2 stops, and two seconds pass:",
		ZH: "3. S2停機，接著過了兩秒：",
	}
	afterRemovePeer = lang.Text{
		EN: "4. S1 calls RemovePeer:",
		ZH: "4. S1呼叫RemovePeer：",
	}
)

func playTransporter(w *world) {
	w.startPicture("layers", transporterCaptions)
	one, two := w.start(1), w.start(2)
	w.Title(beforeAddPeer)
	one.draw(two, "start")
	one.send(2, heartbeat)
	one.draw(two, "unknown")

	w.Title(afterAddPeer)
	w.connect(one, two)
	w.Show("S1: ActivePeers() = %d", one.ActivePeers())
	one.draw(two, "connected")
	one.send(2, heartbeat)
	one.draw(two, "heartbeat")

	w.Title(peerIsDown)
	two.stop()
	w.pass(2 * time.Second)
	w.Show("S1: ActivePeers() = %d", one.ActivePeers())
	one.draw(two, "stopped")
	one.send(2, appendOf(11))
	w.frame.Broken = !w.hasNoted("ReportUnreachable")
	one.draw(two, "lost")

	w.Title(afterRemovePeer)
	one.RemovePeer(2)
	one.send(2, appendOf(11))
	one.draw(two, "removed")
}

var (
	noStreams = lang.Text{
		EN: "1. S2 has not added S1, so there are no streams. It can still respond:",
		ZH: "1. S2還沒有把S1加為peer，所以沒有stream，但是它仍然可以回覆：",
	}
	withStreams = lang.Text{
		EN: "2. S2 adds S1, and opens its streams:",
		ZH: "2. S2把S1加為peer，並開啟stream：",
	}
	stuckStream = lang.Text{
		EN: "3. A write to the msgapp stream does not return, and more messages follow:",
		ZH: "3. msgapp stream的一次寫入卡住了，後面還有更多訊息：",
	}
)

func playPeer(w *world) {
	w.startPicture("routes", peerCaptions)
	var stuck atomic.Bool
	one := w.start(1, filter{prefix: "/raft/stream/msgapp", write: func([]byte) {
		if stuck.Load() {
			time.Sleep(time.Second)
		}
	}})
	two := w.start(2)

	w.Title(noStreams)
	one.addPeer(two)
	one.draw(two, "start")
	one.send(2, vote)
	one.draw(two, "vote")
	two.send(1, pb.Message{Type: pb.MsgVoteResp, Term: term})
	w.frame.View = "layers"
	two.draw(one, "response")

	w.Title(withStreams)
	two.addPeer(one)
	w.frame.View = "routes"
	one.draw(two, "streams")
	one.send(2, appendOf(11))
	one.send(2, heartbeat)
	one.draw(two, "both")
	one.sendSnapshot(2, 11, zeros(1000), 1000)
	one.draw(two, "snapshot")

	w.Title(stuckStream)
	stuck.Store(true)
	one.send(2, appendOf(12))
	one.draw(two, "stuck")
	one.flood(2, 13, rafthttp.ChannelMsgApp)
	w.frame.Broken = one.channel != rafthttp.ChannelNone
	one.draw(two, "full")
	one.send(2, heartbeat)
	one.draw(two, "heartbeat")
}

var (
	twoURLs = lang.Text{
		EN: "1. S1 has two URLs for S2. The first one actually belongs to S3:",
		ZH: "1. S1有S2的兩個URL，但是在第一個URL回覆的是S3：",
	}
	overtaking = lang.Text{
		EN: "2. The request with entry 11 is delayed by a second, but the next one is not:",
		ZH: "2. 條目11的請求延遲一秒，下一個請求沒有延遲：",
	}
	allDelayed = lang.Text{
		EN: "3. All requests are delayed:",
		ZH: "3. 所有請求都延遲：",
	}
)

func playPipeline(w *world) {
	w.startPicture("workers", pipelineCaptions)
	var delayed atomic.Bool
	network := filter{
		before: func(*http.Request) {
			if delayed.Load() {
				time.Sleep(time.Second)
			}
		},
		status: func(r *http.Request, code int) { w.note("%s %s%s → %d", r.Method, r.Host, r.URL.Path, code) },
	}
	one, two := w.start(1), w.start(2, network)
	w.start(3, network)
	w.frame.Details = map[string]any{"workers": 4, "capacity": 64, "hosts": []string{addr(3), addr(2)}}
	one.AddRemote(2, []string{url(3), url(2)}) // unlike a peer, a remote has only a pipeline

	w.Title(twoURLs)
	one.draw(two, "start")
	one.send(2, vote)
	one.draw(two, "refused")
	one.send(2, heartbeat)
	w.frame.Broken = !w.hasNoted("Process")
	one.draw(two, "next URL")

	w.Title(overtaking)
	delayed.Store(true)
	one.send(2, appendOf(11))
	delayed.Store(false)
	one.send(2, appendOf(12))
	one.draw(two, "overtaken")
	w.pass(time.Second)
	one.draw(two, "late")

	w.Title(allDelayed)
	delayed.Store(true)
	one.flood(2, 13, rafthttp.ChannelPipeline)
	one.draw(two, "full")
}
