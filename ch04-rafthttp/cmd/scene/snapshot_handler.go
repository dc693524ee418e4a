package main

import (
	"encoding/binary"
	"fmt"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

var (
	slowSync = lang.Text{
		EN: "1. Member 1 posts a snapshot. The disk of member 2 needs eight seconds to sync it:",
		ZH: "1. 成員1送出快照，成員2的磁碟需要八秒才能同步完成：",
	}
	twoSnapshots = lang.Text{
		EN: "2. Member 1 posts a snapshot while the one before is still being saved:",
		ZH: "2. 前一個快照還在儲存，成員1又送出一個：",
	}
	badSnapshots = lang.Text{
		EN: "3. Requests whose database is not saved. Member 9 was removed from the cluster:",
		ZH: "3. 這些請求的資料庫不會儲存。成員9已經從叢集移除：",
	}
)

func playSnapshotHandler(w *world) {
	two := w.start(2)
	two.syncTime = 8 * time.Second
	two.AddPeer(1, []string{url(1)})
	post := func(from ids.ID, m pb.Message) {
		m = addressed(from, 2, m)
		body := m.AppendTo(binary.BigEndian.AppendUint64(nil, uint64(m.Size())))
		body = append(body, make([]byte, 1000)...) // the database
		w.ask(fmt.Sprintf("%s from %s", describe(m), from), request(from, 2, "POST", "/raft/snapshot", body))
	}

	w.Scene(slowSync)
	post(1, snapshotAt(10))
	w.settle()

	w.Scene(twoSnapshots)
	go post(1, snapshotAt(20))
	w.pass(time.Second)
	post(1, snapshotAt(30))
	w.pass(two.syncTime)

	w.Scene(badSnapshots)
	post(1, heartbeat)
	post(removedID, snapshotAt(40))
	w.settle()
}
