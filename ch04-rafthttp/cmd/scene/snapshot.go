package main

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/rafthttp"
)

var (
	slowDatabase = lang.Text{
		EN: "1. Half of a database has been sent when a heartbeat is due:",
		ZH: "1. 資料庫送到一半時，有一個心跳要送：",
	}
	shortDatabase = lang.Text{
		EN: "2. A database of 1000 bytes is announced, but reading it ends after 600:",
		ZH: "2. 資料庫應該有1000個位元組，卻只讀到600個就結束了：",
	}
	stalledReceiver = lang.Text{
		EN: "3. Member 3 accepts the request and does not read its body:",
		ZH: "3. 成員3接受了請求，卻不讀取body：",
	}
)

func playSnapshot(w *world) {
	one, two := w.start(1), w.start(2)
	w.connect(one, two)

	w.Scene(slowDatabase)
	rest, disk := io.Pipe()
	one.sendSnapshot(2, 10, io.MultiReader(zeros(500), rest), 1000)
	one.send(2, heartbeat)
	_, err := io.Copy(disk, zeros(500))
	must(err)
	must(disk.Close())
	w.settle()

	w.Scene(shortDatabase)
	one.sendSnapshot(2, 20, zeros(600), 1000)

	w.Scene(stalledReceiver)
	one.addPeer(w.start(3, filter{prefix: "/raft/snapshot", before: func(*http.Request) { time.Sleep(time.Minute) }}))
	begin := time.Now()
	sent := one.sendSnapshot(3, 30, zeros(1_000_000), 1_000_000) // more than the connection can buffer
	<-sent.Done()
	w.Show("Done after %v, failed: %v", time.Since(begin), sent.Err() != nil)
	w.settle()
}

// sendSnapshot begins to send a database that is announced to have size bytes.
func (m *member) sendSnapshot(to ids.ID, index uint64, database io.Reader, size int64) *rafthttp.SnapshotMessage {
	s := rafthttp.NewSnapshotMessage(addressed(m.ID, to, snapshotAt(index)), io.NopCloser(database), size)
	m.SendSnapshot(s)
	m.showSent(to, fmt.Sprintf("%s + %d bytes", describe(s.Message), size), m.channel)
	m.w.settle()
	return s
}

func zeros(n int) io.Reader { return bytes.NewReader(make([]byte, n)) }
