package demo

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"insideetcd/ch01-intro/support/lang"
)

var (
	slowClient = lang.Text{
		EN: "1. A client of a member's server sends one more byte of its header every two seconds:",
		ZH: "1. 客戶端連上成員的伺服器，每兩秒才多送一個位元組的標頭：",
	}
	silentClient = lang.Text{
		EN: "2. Another client begins a header, and then sends nothing:",
		ZH: "2. 另一個客戶端的標頭送到一半就停下來：",
	}
)

func playServer(w *world) {
	w.start(1)
	w.Title(slowClient)
	w.Show("slow client: %s", sendHeader(w, "x"))
	w.Title(silentClient)
	w.Show("silent client: %s", sendHeader(w, ""))
}

// sendHeader starts a request but never finishes its header. The more argument is the text to add to the last header
// line every two seconds. When the server closes the connection, or after an hour, sendHeader returns a description
// of the outcome.
func sendHeader(w *world, more string) (outcome string) {
	conn, err := w.net.Host("client").DialContext(context.Background(), "tcp", addr(1))
	must(err)
	defer conn.Close()
	closed := make(chan struct{})
	go func() {
		_, _ = io.Copy(io.Discard, conn)
		close(closed)
	}()

	begin := time.Now()
	fmt.Fprint(conn, "POST /raft HTTP/1.1\r\nX-Slow: ")
	for time.Since(begin) < time.Hour {
		select {
		case <-closed:
			return fmt.Sprintf("closed by the server after %v", time.Since(begin))
		case <-time.After(2 * time.Second):
			fmt.Fprint(conn, more)
		}
	}
	return fmt.Sprintf("still open after %v", time.Since(begin))
}

var (
	silentStream = lang.Text{
		EN: "1. S2 reads requests but never responds. S1 asks it for a stream:",
		ZH: "1. S2會讀取請求，但是從不回覆。S1向它請求stream：",
	}
	silentPost = lang.Text{
		EN: "2. S1 posts a message to it:",
		ZH: "2. S1用POST送訊息給它：",
	}
)

func playClient(w *world) {
	const stream = "/raft/stream/message/1"
	givenUp := map[string]chan struct{}{stream: make(chan struct{}), "/raft": make(chan struct{})}
	silent := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done() // wait until the client closes the connection
		select {
		case givenUp[r.URL.Path] <- struct{}{}:
		default: // the demo is not waiting for this request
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
	w.Title(silentStream)
	one.AddPeer(2, []string{url(2)})
	await("GET", stream)

	w.Title(silentPost)
	one.send(2, vote)
	await("POST", "/raft")
}
