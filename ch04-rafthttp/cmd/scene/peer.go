package main

import (
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
)

var (
	noStreams = lang.Text{
		EN: "1. Member 2 has not added member 1, so there are no streams. It can still answer:",
		ZH: "1. 成員2還沒有把成員1加為peer，所以沒有stream，但是它仍然可以回覆：",
	}
	withStreams = lang.Text{
		EN: "2. Member 2 adds member 1, and opens its streams:",
		ZH: "2. 成員2把成員1加為peer，並開啟stream：",
	}
	stuckStream = lang.Text{
		EN: "3. A write to the msgapp stream does not return, and more messages follow:",
		ZH: "3. msgapp stream的一次寫入卡住了，後面還有更多訊息：",
	}
)

func playPeer(w *world) {
	var stuck atomic.Bool
	one := w.start(1, filter{prefix: "/raft/stream/msgapp", write: func([]byte) {
		if stuck.Load() {
			time.Sleep(time.Second)
		}
	}})
	two := w.start(2)

	w.Scene(noStreams)
	one.addPeer(two)
	one.send(2, vote)
	two.send(1, pb.Message{Type: pb.MsgVoteResp, Term: term})

	w.Scene(withStreams)
	two.addPeer(one)
	one.send(2, appendOf(11))
	one.send(2, heartbeat)
	one.sendSnapshot(2, 11, zeros(1000), 1000)

	w.Scene(stuckStream)
	stuck.Store(true)
	one.send(2, appendOf(12))
	one.flood(2, 13, rafthttp.ChannelMsgApp)
	one.send(2, heartbeat)
}
