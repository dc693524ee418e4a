package demo

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

var (
	threeAppends = lang.Text{
		EN: "1. The leader of term 3 sends three entries. The first one is from term 2:",
		ZH: "1. 任期3的Leader送出三個條目，第一個條目屬於任期2：",
	}
	otherMessage = lang.Text{
		EN: "2. A message on the other stream:",
		ZH: "2. 另一個stream上的訊息：",
	}
	nothingToSend = lang.Text{
		EN: "3. For two seconds there is nothing to send. The msgapp stream:",
		ZH: "3. 兩秒內沒有訊息要送。msgapp stream的內容：",
	}
	brokenStream = lang.Text{
		EN: "4. The connections are reset, and S2 cannot open new ones:",
		ZH: "4. 連線被重設，而且S2無法建立新的連線：",
	}
)

func playWriter(w *world) {
	w.startPicture("bytes", writerCaptions)
	var watched atomic.Value // the name of the stream whose writes are printed
	watch := func(stream string) filter {
		return filter{prefix: "/raft/stream/" + stream, write: func(b []byte) {
			if watched.Load() == stream {
				w.recordWrite(stream, b)
				w.note("Write: length %d, begins % x", len(b), b[:min(len(b), 9)])
			}
		}}
	}
	one := w.start(1, watch("msgapp"), watch("message"))
	two := w.start(2)
	w.connect(one, two)

	w.Title(threeAppends)
	watched.Store("msgapp")
	one.send(2, appendAfter(9, 2, 2))
	one.draw(two, "long")
	one.send(2, appendAfter(10, 2, 3))
	w.frame.Broken = !w.hasNoted("prev 10/t2")
	one.draw(two, "long again")
	one.send(2, appendAfter(11, 3, 3))
	one.draw(two, "short")

	w.Title(otherMessage)
	watched.Store("message")
	one.send(2, heartbeat)
	one.draw(two, "heartbeat")

	w.Title(nothingToSend)
	watched.Store("msgapp")
	w.pass(2 * time.Second)
	one.draw(two, "idle")

	w.Title(brokenStream)
	watched.Store("")
	w.net.Cut(host(1), host(2))
	w.net.Reset(host(1), host(2))
	w.frame = frame{View: "routes", Cut: true}
	one.draw(two, "reset")
	for i := range 3 {
		one.send(2, appendOf(13))
		one.draw(two, fmt.Sprint("attempt ", i+1))
	}
}

var (
	dialing = lang.Text{
		EN: "1. S2 asks S1 for a stream. S1 adds S2 only after three seconds:",
		ZH: "1. S2向S1請求stream，但是S1三秒後才把S2加為peer：",
	}
	idleStream = lang.Text{
		EN: "2. For twelve seconds there is no message:",
		ZH: "2. 十二秒內沒有任何訊息：",
	}
	waitingProposal = lang.Text{
		EN: "3. A proposal waits in Process for a leader. Another proposal and a heartbeat follow:",
		ZH: "3. 一個提案在Process中等待Leader，後面又來了一個提案和一個心跳：",
	}
	cutLink = lang.Text{
		EN: "4. The link is cut. No connection reports an error:",
		ZH: "4. 網路斷了，但是沒有任何連線回報錯誤：",
	}
)

func playReader(w *world) {
	w.startPicture("dialing", readerCaptions)
	now := func() string { return fmt.Sprintf("%.1fs", time.Since(w.began).Seconds()) }
	var opened atomic.Int32
	watch := filter{prefix: "/raft/stream/message", status: func(r *http.Request, code int) {
		w.note("%s  GET %s → %d", now(), r.URL.Path, code)
		if code == http.StatusOK {
			opened.Add(1)
		}
	}}
	one := w.start(1, watch, w.recordSignals())
	two := w.start(2)

	w.Title(dialing)
	two.addPeer(one)
	one.draw(two, "refused")
	w.pass(3 * time.Second)
	one.draw(two, "again")
	one.addPeer(two)
	w.pass(time.Second)
	one.draw(two, "open")

	w.Title(idleStream)
	w.pass(12 * time.Second)
	w.Show("%s  message streams opened so far: %d", now(), opened.Load())
	w.frame.Broken = opened.Load() != 1
	one.draw(two, "idle")

	w.Title(waitingProposal)
	one.send(2, pb.Message{Type: pb.MsgProp})
	one.send(2, pb.Message{Type: pb.MsgProp})
	one.send(2, heartbeat)
	w.frame.View = "inbox"
	one.draw(two, "proposals")

	w.Title(cutLink)
	w.net.Cut(host(1), host(2))
	w.frame.View = "dialing"
	w.frame.Cut = true
	one.draw(two, "cut")
	w.Show("%s  S2: ActivePeers() = %d", now(), two.ActivePeers())
	for two.ActivePeers() > 0 && time.Since(w.began) < time.Minute {
		w.pass(100 * time.Millisecond)
	}
	w.Show("%s  S2: ActivePeers() = %d", now(), two.ActivePeers())
	one.draw(two, "noticed")
}
