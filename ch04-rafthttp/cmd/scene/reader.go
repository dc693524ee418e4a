package main

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

var (
	dialing = lang.Text{
		EN: "1. Member 2 asks member 1 for a stream. Member 1 adds member 2 only after three seconds:",
		ZH: "1. 成員2向成員1請求stream，但是成員1三秒後才把成員2加為peer：",
	}
	idleStream = lang.Text{
		EN: "2. For twelve seconds there is no message:",
		ZH: "2. 十二秒內沒有任何訊息：",
	}
	waitingProposal = lang.Text{
		EN: "3. A proposal waits in Process for a leader. Another proposal and a heartbeat follow:",
		ZH: "3. 一個提議在Process中等待Leader，後面又來了一個提議和一個心跳：",
	}
	cutLink = lang.Text{
		EN: "4. The link is cut. No connection reports an error:",
		ZH: "4. 網路斷了，但是沒有任何連線回報錯誤：",
	}
)

func playReader(w *world) {
	begin := time.Now()
	now := func() string { return fmt.Sprintf("%.1fs", time.Since(begin).Seconds()) }
	var opened atomic.Int32
	one := w.start(1, filter{prefix: "/raft/stream/message", status: func(r *http.Request, code int) {
		w.note("%s  GET %s → %d", now(), r.URL.Path, code)
		if code == http.StatusOK {
			opened.Add(1)
		}
	}})
	two := w.start(2)

	w.Scene(dialing)
	two.addPeer(one)
	w.pass(3 * time.Second)
	one.addPeer(two)
	w.pass(time.Second)

	w.Scene(idleStream)
	w.pass(12 * time.Second)
	w.Show("%s  message streams opened so far: %d", now(), opened.Load())

	w.Scene(waitingProposal)
	one.send(2, pb.Message{Type: pb.MsgProp})
	one.send(2, pb.Message{Type: pb.MsgProp})
	one.send(2, heartbeat)

	w.Scene(cutLink)
	w.net.Cut(host(1), host(2))
	w.Show("%s  2: ActivePeers() = %d", now(), two.ActivePeers())
	for two.ActivePeers() > 0 && time.Since(begin) < time.Minute {
		w.pass(100 * time.Millisecond)
	}
	w.Show("%s  2: ActivePeers() = %d", now(), two.ActivePeers())
}
