package main

import (
	"fmt"
	"io"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/lang"
)

var (
	goodStream = lang.Text{
		EN: "1. Member 2 has asked member 1 for its streams. Member 1 writes into one of the answers:",
		ZH: "1. 成員2已經向成員1請求stream，成員1把訊息寫進其中一個回覆：",
	}
	badStreams = lang.Text{
		EN: "2. Requests below /raft/stream/ that member 1 refuses:",
		ZH: "2. 成員1拒絕的請求（路徑在/raft/stream/之下）：",
	}
	secondStream = lang.Text{
		EN: "3. Member 3 asks for the same stream twice:",
		ZH: "3. 成員3請求同一個stream兩次：",
	}
	removedDials = lang.Text{
		EN: "4. Member 9 does not know that it was removed, and starts again:",
		ZH: "4. 成員9不知道自己已被移除，又重新啟動：",
	}
)

func playStreamHandler(w *world) {
	one, two := w.start(1), w.start(2)
	get := func(stream string, from, to ids.ID) io.ReadCloser { // always at the URL of member 1
		name := stream + "/" + from.String()
		r := withHeader(request(from, 1, "GET", "/raft/stream/"+name, nil), "X-Raft-To", to.String())
		defer w.settle()
		return w.ask(fmt.Sprintf("GET %s, X-Raft-To %s", name, to), r)
	}

	w.Scene(goodStream)
	w.connect(one, two)
	one.send(2, heartbeat)

	w.Scene(badStreams)
	get("other", 2, 1)
	get("message", removedID, 1)
	get("message", 7, 1)
	get("message", 2, 3)

	w.Scene(secondStream)
	one.AddPeer(3, []string{url(3)})
	first, second := get("message", 3, 1), get("message", 3, 1)
	defer first.Close()
	defer second.Close()
	one.send(3, heartbeat)
	for i, stream := range []io.Reader{first, second} {
		n, err := stream.Read(make([]byte, 100))
		w.Show("answer %d: read %d bytes, error %v", i+1, n, err)
	}

	w.Scene(removedDials)
	removed := w.start(removedID)
	removed.addPeer(one)
	for len(removed.ErrorC) > 0 {
		w.Show("%s: ErrorC: %v", removed.ID, <-removed.ErrorC)
	}
}
