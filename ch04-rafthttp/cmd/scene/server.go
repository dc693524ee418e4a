package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"insideetcd/ch01-intro/lang"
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
	w.Scene(slowClient)
	w.Show("slow client: %s", sendHeader(w, "x"))
	w.Scene(silentClient)
	w.Show("silent client: %s", sendHeader(w, ""))
}

// sendHeader begins a header, and adds more to it every two seconds, for at most an hour.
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
