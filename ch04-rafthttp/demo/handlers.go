package demo

import (
	"fmt"
	"io"
	"net/http"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

var (
	goodPost = lang.Text{
		EN: "1. S1 posts a message to S2, which does not know it. S2 responds:",
		ZH: "1. S1用POST送訊息給還不認識它的S2，S2回覆：",
	}
	badRequests = lang.Text{
		EN: "2. Requests that S2 refuses:",
		ZH: "2. S2拒絕的請求：",
	}
	badMessages = lang.Text{
		EN: "3. Messages that S2 refuses. Its log ends with entry 10; S9 was removed:",
		ZH: "3. S2拒絕的訊息。它的日誌到條目10為止；S9已經從叢集移除：",
	}
)

func playPipelineHandler(w *world) {
	w.startPicture("layers", pipelineHandlerCaptions)
	one, two := w.start(1), w.start(2)
	// The request always goes to S2, even if the message is addressed to another member.
	post := func(from, to ids.ID, m pb.Message) *http.Request {
		w.posted = addressed(from, to, m)
		return request(from, 2, "POST", "/raft", w.posted.AppendTo(nil))
	}

	w.Title(goodPost)
	w.ask("MsgVote from S1 to S2", post(1, 2, vote))
	w.settle()
	two.drawRequest(pipelineSteps, "accepted")
	two.send(1, pb.Message{Type: pb.MsgVoteResp, Term: term})
	two.draw(one, "answer")

	w.Title(badRequests)
	w.ask("GET", request(1, 2, "GET", "/raft", nil))
	two.drawRequest(pipelineSteps, "method")
	w.ask("version 2.3.0", withHeader(post(1, 2, vote), "X-Server-Version", "2.3.0"))
	two.drawRequest(pipelineSteps, "version")
	w.ask("cluster ff", withHeader(post(1, 2, vote), "X-Etcd-Cluster-ID", "ff"))
	two.drawRequest(pipelineSteps, "cluster")
	w.ask("body ff", request(1, 2, "POST", "/raft", []byte{0xff}))
	two.drawRequest(pipelineSteps, "body")
	w.settle()

	w.Title(badMessages)
	two.process = raftWithTenEntries(w)
	misdirected := pb.Message{Type: pb.MsgHeartbeat, Term: term, Commit: 12}
	w.ask("MsgHeartbeat commit 12 from S1 to S3", post(1, 3, misdirected))
	w.frame.Broken = w.hasNoted("panic")
	two.drawRequest(pipelineSteps, "recipient")
	w.ask("MsgHup from S1 to S2", post(1, 2, pb.Message{Type: pb.MsgHup}))
	two.drawRequest(pipelineSteps, "type")
	w.ask("MsgVote from S9 to S2", post(removedID, 2, vote))
	two.drawRequest(pipelineSteps, "removed")
	w.settle()
}

// raftWithTenEntries creates a raft node for S2, with a log that ends at index 10. It returns a function that
// passes a message to that node. If the node panics, the function recovers and adds the panic to the demo's output.
func raftWithTenEntries(w *world) func(pb.Message) {
	storage := raft.NewMemoryStorage()
	at := pb.SnapshotMetadata{Index: 10, Term: term, ConfState: pb.ConfState{Voters: []uint64{1, 2, 3}}}
	must(storage.ApplySnapshot(pb.Snapshot{Metadata: at}))
	node, err := raft.NewRawNode(&raft.Config{
		ID:              2,
		ElectionTick:    10,
		HeartbeatTick:   1,
		Storage:         storage,
		MaxSizePerMsg:   1 << 20,
		MaxInflightMsgs: 256,
		Logger:          raft.DiscardLogger(),
	})
	must(err)

	return func(m pb.Message) {
		defer func() {
			if reason := recover(); reason != nil {
				w.note("S2: panic: %v", reason)
			}
		}()
		w.note("S2: Process(%s)", describe(m))
		_ = node.Step(m) // the demo is about panics, not about errors
	}
}

var (
	goodStream = lang.Text{
		EN: "1. S2 has asked S1 for its streams. S1 writes into one of the responses:",
		ZH: "1. S2已經向S1請求stream，S1把訊息寫進其中一個回覆：",
	}
	badStreams = lang.Text{
		EN: "2. Requests below /raft/stream/ that S1 refuses:",
		ZH: "2. S1拒絕的請求（路徑在/raft/stream/之下）：",
	}
	secondStream = lang.Text{
		EN: "3. S3 asks for the same stream twice:",
		ZH: "3. S3請求同一個stream兩次：",
	}
	removedDials = lang.Text{
		EN: "4. S9 does not know that it was removed, and starts again:",
		ZH: "4. S9不知道自己已被移除，又重新啟動：",
	}
)

func playStreamHandler(w *world) {
	w.startPicture("layers", streamHandlerCaptions)
	one, two := w.start(1), w.start(2)
	// The request always goes to S1, even if its header names another recipient.
	get := func(stream string, from, to ids.ID) io.ReadCloser {
		name := stream + "/" + from.String()
		r := withHeader(request(from, 1, "GET", "/raft/stream/"+name, nil), "X-Raft-To", to.String())
		defer w.settle()
		return w.ask(fmt.Sprintf("GET %s, X-Raft-To %s", name, to), r)
	}

	w.Title(goodStream)
	one.addPeer(two)
	// Keep the two members from ever dialing at the same moment. Otherwise the dial that finished last
	// would decide whether the peer counts as active, and the output would vary.
	w.pass(10 * time.Millisecond)
	two.addPeer(one)
	// If S2 refuses its streams, it redials every 100 ms. Send the heartbeat late in such an interval,
	// because net/http may keep reading a closed response for a moment, to reuse its connection.
	w.pass(180 * time.Millisecond)
	one.send(2, heartbeat)
	w.frame.Broken = !w.hasNoted("Process")
	one.draw(two, "heartbeat")

	w.Title(badStreams)
	get("other", 2, 1)
	one.drawRequest(streamSteps, "path")
	get("message", removedID, 1)
	one.drawRequest(streamSteps, "removed")
	get("message", 7, 1)
	one.drawRequest(streamSteps, "unknown")
	get("message", 2, 3)
	one.drawRequest(streamSteps, "recipient")

	w.Title(secondStream)
	one.AddPeer(3, []string{url(3)})
	first := get("message", 3, 1)
	one.drawRequest(streamSteps, "accepted")
	second := get("message", 3, 1)
	defer first.Close()
	defer second.Close()
	one.send(3, heartbeat)
	for i, stream := range []io.Reader{first, second} {
		n, err := stream.Read(make([]byte, 100))
		w.note("answer %d: read %d bytes, error %v", i+1, n, err)
	}
	w.settle()
	one.drawRequest(streamSteps, "replaced")

	w.Title(removedDials)
	removed := w.start(removedID)
	removed.addPeer(one)
	for len(removed.ErrorC) > 0 {
		w.note("S%s: ErrorC: %v", removed.ID, <-removed.ErrorC)
	}
	w.settle()
	one.draw(removed, "stops")
}
