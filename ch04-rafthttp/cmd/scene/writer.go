package main

import (
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/lang"
)

var (
	threeAppends = lang.Text{
		EN: "1. The leader of term 3 sends three entries. The first one is of term 2:",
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
		EN: "4. The connections are reset, and member 2 cannot open new ones:",
		ZH: "4. 連線被重設，而且成員2無法建立新的連線：",
	}
)

func playWriter(w *world) {
	var watched atomic.Value // the name of a stream
	watch := func(stream string) filter {
		return filter{prefix: "/raft/stream/" + stream, write: func(b []byte) {
			if watched.Load() == stream {
				w.note("Write: length %d, begins % x", len(b), b[:min(len(b), 9)])
			}
		}}
	}
	one, two := w.start(1, watch("msgapp"), watch("message")), w.start(2)
	w.connect(one, two)

	w.Scene(threeAppends)
	watched.Store("msgapp")
	one.send(2, appendAfter(9, 2, 2))
	one.send(2, appendAfter(10, 2, 3))
	one.send(2, appendAfter(11, 3, 3))

	w.Scene(otherMessage)
	watched.Store("message")
	one.send(2, heartbeat)

	w.Scene(nothingToSend)
	watched.Store("msgapp")
	w.pass(2 * time.Second)

	w.Scene(brokenStream)
	watched.Store("")
	w.net.Cut(host(1), host(2))
	w.net.Reset(host(1), host(2))
	for range 3 {
		one.send(2, appendOf(13))
	}
}
