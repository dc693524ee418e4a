package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/demo/script"
	"insideetcd/ch03-etcdraft/raft"
)

var (
	firstStart = lang.Text{
		EN: "1. StartNode with an empty Storage, and S1 as the only peer:",
		ZH: "1. 用空的Storage呼叫StartNode，成員只有S1：",
	}
	counting = lang.Text{
		EN: "2. The node is elected. Its state machine is a counter, and each proposal adds one:",
		ZH: "2. 節點當選。它的狀態機是計數器，每個提案加一：",
	}
	restartEmpty = lang.Text{
		EN: "3. RestartNode. The counter was only in memory, so it starts at 0:",
		ZH: "3. RestartNode。計數器只存在記憶體裡，所以從0開始：",
	}
	restartApplied = lang.Text{
		EN: "4. RestartNode. This time the counter was saved after entry 4, with the value 2:",
		ZH: "4. RestartNode。這次計數器在套用條目4之後存過檔，值是2：",
	}
)

func playStart(s lang.Story) error {
	s.Drawing("ruler", script.RulerWords)
	s.Title(firstStart)
	disk := raft.NewMemoryStorage()
	n := node{raft.StartNode(config(disk), []raft.Peer{{ID: 1}}), disk}
	rd := showReady(s, <-n.Ready())
	n.finishDrawn(s, "bootstrap", rd, counter{}, 0, bootstraps)
	members := n.Status().Config.ConfState()
	play.Get(disk.CreateSnapshot(1, &members, nil)) // a restarted node learns the membership from the snapshot
	must(disk.Compact(1))

	s.Title(counting)
	must(n.Campaign(background))
	for range 3 {
		must(n.Propose(background, []byte("+1")))
	}
	want := countAndStop(s, n, "elected", counter{}, commitsAlone)

	s.Title(restartEmpty)
	replayed := countAndStop(s, restart(config(disk)), "restarted", counter{}, replays)

	s.Title(restartApplied)
	c := config(disk)
	c.Applied = 4
	resumed := countAndStop(s, restart(c), "resumed", counter{value: 2, applied: c.Applied}, resumes)
	return expect(replayed == want && resumed == want, "each entry counts once")
}

// counter holds the state of the demo's state machine at the time the node starts.
type counter struct {
	value   int
	applied uint64
}

// countAndStop applies one Ready to the counter, stops the node, and returns the counter's new value.
func countAndStop(s lang.Story, n node, frame string, before counter, sentence lang.Text) int {
	defer n.Stop()
	status := n.Status()
	s.Show("%s %s Applied:%d %s",
		status.RaftState, raft.DescribeHardState(status.HardState), status.Applied, status.Config)

	rd := <-n.Ready()
	value := before.value
	for _, e := range rd.CommittedEntries {
		if len(e.Data) > 0 {
			value++
		}
	}
	n.finishDrawn(s, frame, rd, before, value, sentence)
	s.Show("applies %v: counter %d → %d", positions(rd.CommittedEntries), before.value, value)
	return value
}
