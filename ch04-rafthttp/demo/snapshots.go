package demo

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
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
		EN: "3. S3 accepts the request and does not read its body:",
		ZH: "3. S3接受了請求，卻不讀取body：",
	}
)

func playSnapshot(w *world) {
	w.startPicture("transfer", snapshotCaptions)
	one, two := w.start(1), w.start(2)
	w.connect(one, two)

	w.Title(slowDatabase)
	w.frame.Details = 1000 // the announced size
	rest, disk := io.Pipe()
	one.sendSnapshot(2, 10, io.MultiReader(zeros(500), rest), 1000)
	one.draw(two, "half")
	one.send(2, heartbeat)
	one.draw(two, "heartbeat")
	_, err := io.Copy(disk, zeros(500))
	must(err)
	must(disk.Close())
	w.settle()
	one.draw(two, "saved")

	w.Title(shortDatabase)
	short := one.sendSnapshot(2, 20, zeros(600), 1000)
	w.frame.Broken = !hasFailed(short)
	one.draw(two, "short")

	w.Title(stalledReceiver)
	three := w.start(3, filter{prefix: "/raft/snapshot", before: func(*http.Request) { time.Sleep(time.Minute) }})
	one.addPeer(three)
	w.began = time.Now()
	sent := one.sendSnapshot(3, 30, zeros(1_000_000), 1_000_000) // more than the connection can buffer
	w.frame.Details = sent.DatabaseBytes
	one.draw(three, "stalled")
	<-sent.Done()
	w.Show("Done after %v, failed: %v", time.Since(w.began), sent.Err() != nil)
	w.settle()
	one.draw(three, "given up")
}

// sendSnapshot starts sending a snapshot. It declares the database to be size bytes long, regardless of how many
// bytes can really be read from database.
func (m *stubMember) sendSnapshot(to ids.ID, index uint64, database io.Reader, size int64) *rafthttp.SnapshotMessage {
	s := rafthttp.NewSnapshotMessage(addressed(m.ID, to, snapshotAt(index)), io.NopCloser(database), size)
	f := m.w.trackMessage(s.Message)
	m.SendSnapshot(s)
	f.channel, f.database = m.channel, s
	m.showSent(to, fmt.Sprintf("%s + %d bytes", describe(s.Message), size), m.channel)
	m.w.settle()
	return s
}

func zeros(n int) io.Reader { return bytes.NewReader(make([]byte, n)) }

var (
	slowSync = lang.Text{
		EN: "1. S1 posts a snapshot. The disk of S2 needs eight seconds to sync it:",
		ZH: "1. S1送出快照，S2的磁碟需要八秒才能完成fsync：",
	}
	twoSnapshots = lang.Text{
		EN: "2. S1 posts a snapshot while the previous one is still being saved:",
		ZH: "2. 前一個快照還在保存，S1又送出一個：",
	}
	badSnapshots = lang.Text{
		EN: "3. Requests whose database is not saved. S9 was removed from the cluster:",
		ZH: "3. 這些請求的資料庫不會保存。S9已經從叢集移除：",
	}
)

func playSnapshotHandler(w *world) {
	w.startPicture("checks", snapshotHandlerCaptions)
	two := w.start(2)
	two.syncTime = 8 * time.Second
	two.AddPeer(1, []string{url(1)})
	post := func(from ids.ID, m pb.Message) {
		m = addressed(from, 2, m)
		w.posted = m
		body := m.AppendTo(binary.BigEndian.AppendUint64(nil, uint64(m.Size())))
		body = append(body, make([]byte, 1000)...) // the database
		w.ask(fmt.Sprintf("%s from S%s", describe(m), from), request(from, 2, "POST", "/raft/snapshot", body))
	}

	w.Title(slowSync)
	post(1, snapshotAt(10))
	w.settle()
	w.frame.Broken = !w.hasNoted("Process")
	two.drawRequest(snapshotSteps, "saved")

	w.Title(twoSnapshots)
	go post(1, snapshotAt(20))
	w.pass(time.Second)
	two.drawRequest(snapshotSteps, "syncing")
	post(1, snapshotAt(30))
	two.drawRequest(snapshotSteps, "busy")
	w.pass(two.syncTime)
	two.drawRequest(snapshotSteps, "synced")

	w.Title(badSnapshots)
	post(1, heartbeat)
	two.drawRequest(snapshotSteps, "type")
	post(removedID, snapshotAt(40))
	two.drawRequest(snapshotSteps, "removed")
	w.settle()
}
