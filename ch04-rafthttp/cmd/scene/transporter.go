package main

import (
	"time"

	"insideetcd/ch01-intro/lang"
)

var (
	beforeAddPeer = lang.Text{
		EN: "1. Member 1 has started, and does not know member 2 yet:",
		ZH: "1. 成員1已經啟動，但還不認識成員2：",
	}
	afterAddPeer = lang.Text{
		EN: "2. Both call AddPeer:",
		ZH: "2. 雙方都呼叫AddPeer：",
	}
	peerIsDown = lang.Text{
		EN: "3. Member 2 stops, and two seconds pass:",
		ZH: "3. 成員2停機，接著過了兩秒：",
	}
	afterRemovePeer = lang.Text{
		EN: "4. Member 1 calls RemovePeer:",
		ZH: "4. 成員1呼叫RemovePeer：",
	}
)

func playTransporter(w *world) {
	one, two := w.start(1), w.start(2)
	w.Scene(beforeAddPeer)
	one.send(2, heartbeat)

	w.Scene(afterAddPeer)
	w.connect(one, two)
	w.Show("1: ActivePeers() = %d", one.ActivePeers())
	one.send(2, heartbeat)

	w.Scene(peerIsDown)
	two.stop()
	w.pass(2 * time.Second)
	w.Show("1: ActivePeers() = %d", one.ActivePeers())
	one.send(2, appendOf(11))

	w.Scene(afterRemovePeer)
	one.RemovePeer(2)
	one.send(2, appendOf(11))
}
