package main

import (
	"io"
	"net/http"
	"time"

	"insideetcd/ch01-intro/lang"
)

var (
	silentStream = lang.Text{
		EN: "1. Member 2 reads requests and never answers. Member 1 asks it for a stream:",
		ZH: "1. 成員2會讀取請求，但是從不回覆。成員1向它請求stream：",
	}
	silentPost = lang.Text{
		EN: "2. Member 1 posts a message to it:",
		ZH: "2. 成員1用POST送訊息給它：",
	}
)

func playClient(w *world) {
	const stream = "/raft/stream/message/1"
	givenUp := map[string]chan struct{}{stream: make(chan struct{}), "/raft": make(chan struct{})}
	silent := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done() // the client has closed the connection
		select {
		case givenUp[r.URL.Path] <- struct{}{}:
		default: // the scene is not waiting for this request
		}
	})}
	l, err := w.net.Host(host(2)).Listen(addr(2))
	must(err)
	go func() { _ = silent.Serve(l) }()
	defer silent.Close()

	await := func(method, path string) {
		begin := time.Now()
		select {
		case <-givenUp[path]:
			w.Show("%s %s: given up after %v", method, path, time.Since(begin))
		case <-time.After(time.Minute):
			w.Show("%s %s: still waiting after %v", method, path, time.Since(begin))
		}
		w.settle()
	}
	one := w.start(1)
	w.Scene(silentStream)
	one.AddPeer(2, []string{url(2)})
	await("GET", stream)

	w.Scene(silentPost)
	one.send(2, vote)
	await("POST", "/raft")
}
