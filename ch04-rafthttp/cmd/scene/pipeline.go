package main

import (
	"net/http"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/rafthttp"
)

var (
	twoURLs = lang.Text{
		EN: "1. Member 1 has two URLs for member 2. At the first one, member 3 answers:",
		ZH: "1. 成員1有成員2的兩個URL，但是在第一個URL回覆的是成員3：",
	}
	overtaking = lang.Text{
		EN: "2. The request with entry 11 is delayed by a second, the next one is not:",
		ZH: "2. 條目11的請求延遲一秒，下一個請求沒有延遲：",
	}
	allDelayed = lang.Text{
		EN: "3. All requests are delayed:",
		ZH: "3. 所有請求都延遲：",
	}
)

func playPipeline(w *world) {
	var delayed atomic.Bool
	network := filter{
		before: func(*http.Request) {
			if delayed.Load() {
				time.Sleep(time.Second)
			}
		},
		status: func(r *http.Request, code int) { w.note("%s %s%s → %d", r.Method, r.Host, r.URL.Path, code) },
	}
	one := w.start(1)
	w.start(2, network)
	w.start(3, network)
	one.AddRemote(2, []string{url(3), url(2)}) // a remote has a pipeline and nothing else

	w.Scene(twoURLs)
	one.send(2, vote)
	one.send(2, heartbeat)

	w.Scene(overtaking)
	delayed.Store(true)
	one.send(2, appendOf(11))
	delayed.Store(false)
	one.send(2, appendOf(12))
	w.pass(time.Second)

	w.Scene(allDelayed)
	delayed.Store(true)
	one.flood(2, 13, rafthttp.ChannelPipeline)
}
