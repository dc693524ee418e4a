package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"insideetcd/ch01-intro/lang"
)

var (
	silentClient = lang.Text{
		EN: "1. A client begins a header at the server of a member, and then sends nothing:",
		ZH: "1. 客戶端連上成員的伺服器，標頭送到一半就停下來：",
	}
	slowClient = lang.Text{
		EN: "2. Another client sends one more byte of its header every two seconds:",
		ZH: "2. 另一個客戶端每兩秒多送一個位元組的標頭：",
	}
)

func playServer(w *world) {
	w.start(1)
	w.Scene(silentClient)
	sendHeader(w, "")
	w.Scene(slowClient)
	sendHeader(w, "x")
}

// sendHeader begins a header, and adds more to it every two seconds, for at most an hour.
func sendHeader(w *world, more string) {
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
			w.Show("closed by the server after %v", time.Since(begin))
			return
		case <-time.After(2 * time.Second):
			fmt.Fprint(conn, more)
		}
	}
	w.Show("still open after %v", time.Since(begin))
}
