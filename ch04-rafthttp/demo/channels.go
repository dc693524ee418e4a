package demo

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/memnet"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

var (
	costOfRequests = lang.Text{
		EN: "1. S1 sends a burst of 60 appends, first without streams, then with them:",
		ZH: "1. S1一次送出60個追加訊息，起初沒有stream，後來有：",
	}
	costOfOneQueue = lang.Text{
		EN: "2. A stream carries 10 MiB a second. S1 sends 30 appends of 1 MiB, then two small messages:",
		ZH: "2. 一個stream每秒傳送10 MiB。S1送出30個1 MiB的追加訊息，再送兩個小訊息：",
	}
	costOfDelay = lang.Text{
		EN: "1. Without PreVote. All messages to S2 wait for three seconds, as if behind a snapshot:",
		ZH: "1. 沒有PreVote。發給S2的訊息都要等三秒，就像排在快照後面一樣：",
	}
	delayWithPreVote = lang.Text{
		EN: "2. With PreVote. All messages to S2 wait for three seconds:",
		ZH: "2. 有PreVote。發給S2的訊息都要等三秒：",
	}
	delayWithoutSpare = lang.Text{
		EN: "3. With PreVote. All messages to S2 wait for three seconds, and S3 is down:",
		ZH: "3. 有PreVote。發給S2的訊息都要等三秒，而且S3停機了：",
	}
	costOfDrops = lang.Text{
		EN: "3. Three raft nodes. The messages between the leader and S2 are dropped for three writes:",
		ZH: "3. 三個raft節點。在三次寫入期間，Leader和S2之間的訊息全部被丟棄：",
	}
)

func playChannels(w *world) {
	w.startPicture("burst", channelsCaptions)
	var requests, appends atomic.Int32
	one := w.start(1, filter{prefix: "/raft/stream", write: func(b []byte) {
		time.Sleep(time.Duration(len(b)) * time.Second / (10 << 20))
	}})
	two := w.start(2, filter{prefix: "/raft", before: func(r *http.Request) {
		if r.Method == http.MethodPost {
			requests.Add(1)
		}
	}})
	two.process = func(pb.Message) { appends.Add(1) }

	sendAppends := func(first, last uint64, bytes int) (channel string) {
		for index := first; index <= last; index++ {
			m := appendOf(index)
			m.Entries[0].Data = make([]byte, bytes)
			channel = one.sendQuietly(2, m)
		}
		return channel
	}
	burst := func(first uint64) {
		channel := sendAppends(first, first+59, 0)
		w.pass(time.Second)
		w.frame.Details = requests.Load()
		one.draw(two, channel, appends.Load(), requests.Load())
		w.Show("[%s]  arrived: %d, HTTP requests for them: %d", channel, appends.Swap(0), requests.Swap(0))
	}

	w.Title(costOfRequests)
	one.addPeer(two)
	burst(1)
	two.addPeer(one)
	burst(61)

	w.Title(costOfOneQueue)
	w.began = time.Now()
	two.process = func(m pb.Message) {
		if m.Size() < 1<<20 {
			w.note("%s arrives after %.1fs", m.Type, time.Since(w.began).Seconds())
		}
	}
	sendAppends(121, 150, 1<<20)
	one.send(2, appendOf(151))
	one.send(2, heartbeat)
	w.frame.View = "race"
	w.pass(40 * time.Millisecond)
	one.draw(two, "behind")
	w.pass(1500 * time.Millisecond)
	one.draw(two, "halfway")
	w.pass(1500 * time.Millisecond)
	one.draw(two, "last")
	w.pass(960 * time.Millisecond)

	w.Title(costOfDrops)
	repairDrops(w)
	drawCuts(w.Picture)
}

// startCluster starts three raft members, and makes the first one the leader. The caller must stop them.
func startCluster(w *world, preVote bool) []*raftMember {
	n := memnet.New()
	all := []*raftMember{startRaftMember(n, 1, preVote), startRaftMember(n, 2, preVote), startRaftMember(n, 3, preVote)}
	for _, m := range all {
		for _, o := range all {
			m.tr.AddPeer(o.id, []string{url(o.id)})
		}
	}

	leader := all[0]
	w.pass(time.Second)
	must(leader.node.Campaign(context.Background()))
	leader.ticks.Store(true)
	w.pass(tick / 2)
	return all
}

// repairDrops shows that raft itself resends the entries that the transport has dropped.
func repairDrops(w *world) {
	all := startCluster(w, true)
	for _, m := range all {
		defer m.stop()
	}

	leader := all[0]
	report := func(when string) {
		s := leader.node.Status()
		pr := s.Progress[2]
		w.Show("%-20s commit %d, sent %d, acknowledged %d", when, s.Commit, pr.Next-1, pr.Match)
		w.drawLogs(when, all, s)
	}
	report("before")

	leader.tr.CutPeer(2)
	for _, word := range []string{"a", "b", "c"} {
		leader.propose(word)
	}
	w.settle()
	report("after three writes")

	leader.tr.MendPeer(2)
	w.pass(tick)
	report("one heartbeat later")
	check(all[1].has("c"), "S2 has caught up")
}

// playStall shows what messages that are only late can do to a cluster, and how much PreVote helps.
func playStall(w *world) {
	w.startPicture("stall", stallCaptions)
	w.Title(costOfDelay)
	stall(w, "plain", startCluster(w, false))

	w.Title(delayWithPreVote)
	stall(w, "prevote", startCluster(w, true))

	w.Title(delayWithoutSpare)
	all := startCluster(w, true)
	all[2].stop()
	stall(w, "down", all)
}

// stall holds back the messages to S2 for three seconds, and prints a member's role whenever it changes. It
// then stops the members. The names of its frames begin with name.
func stall(w *world, name string, all []*raftMember) {
	for _, m := range all {
		defer m.stop()
	}

	end := time.Now().Add(3 * time.Second)
	all[1].stalledUntil.Store(&end)
	all[1].ticks.Store(true)

	var history [3][]sample // for each member, one sample per tick
	w.frame.Details = &history
	var shown [3]string
	for ticks := range 31 {
		now := fmt.Sprintf("%.1fs", float64(ticks)*tick.Seconds())
		for i, m := range all {
			s := m.sample()
			history[i] = append(history[i], s)

			state := s.Role
			if s.Term > 0 {
				state += fmt.Sprint(", term ", s.Term)
			}
			if state != shown[i] {
				w.Show("%s  S%s %s", now, m.id, state)
			}
			shown[i] = state
		}

		frameName := name + " " + now
		if _, ok := stallCaptions[frameName]; ok {
			w.addFrame(frameName, w.frame)
		}
		w.pass(tick)
	}
}
