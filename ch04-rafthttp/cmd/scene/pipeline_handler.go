package main

import (
	"net/http"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

var (
	goodPost = lang.Text{
		EN: "1. Member 1 posts a message to member 2, which does not know it. Member 2 answers:",
		ZH: "1. 成員1用POST送訊息給還不認識它的成員2，成員2回覆：",
	}
	badRequests = lang.Text{
		EN: "2. Requests that member 2 refuses:",
		ZH: "2. 成員2拒絕的請求：",
	}
	badMessages = lang.Text{
		EN: "3. Messages that member 2 refuses. Member 9 was removed from the cluster:",
		ZH: "3. 成員2拒絕的訊息。成員9已經從叢集移除：",
	}
)

func playPipelineHandler(w *world) {
	w.start(1)
	two := w.start(2)
	post := func(from, to ids.ID, m pb.Message) *http.Request { // always at the URL of member 2
		m = addressed(from, to, m)
		return request(from, 2, "POST", "/raft", m.AppendTo(nil))
	}

	w.Scene(goodPost)
	w.ask("MsgVote from 1 to 2", post(1, 2, vote))
	w.settle()
	two.send(1, pb.Message{Type: pb.MsgVoteResp, Term: term})

	w.Scene(badRequests)
	w.ask("GET", request(1, 2, "GET", "/raft", nil))
	w.ask("version 2.3.0", withHeader(post(1, 2, vote), "X-Server-Version", "2.3.0"))
	w.ask("cluster ff", withHeader(post(1, 2, vote), "X-Etcd-Cluster-ID", "ff"))
	w.ask("body ff", request(1, 2, "POST", "/raft", []byte{0xff}))
	w.settle()

	w.Scene(badMessages)
	w.ask("MsgHeartbeat from 1 to 3", post(1, 3, heartbeat))
	w.ask("MsgHup from 1 to 2", post(1, 2, pb.Message{Type: pb.MsgHup}))
	w.ask("MsgVote from 9 to 2", post(removedID, 2, vote))
	w.settle()
}
