package demo

import (
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/raftexample"
)

var (
	twoOwners = lang.Text{
		EN: "1. Two clients each try to set the key owner, but only if it is still empty:",
		ZH: "1. 兩個客戶端都想寫入owner這個鍵，條件是它還沒有值：",
	}
	snapshotting = lang.Text{
		EN: "2. A learner is added, and x=1 is written. A snapshot is taken after 5 entries:",
		ZH: "2. 加入一個Learner，再寫入x=1。每套用5個條目就創建快照：",
	}
	recovering = lang.Text{
		EN: "3. The member restarts:",
		ZH: "3. 節點重新啟動：",
	}
)

func playKVStore(s lang.Story) error {
	disk := &snapshotLog{Log: raftexample.NewMemoryLog()}
	config := raftexample.Config{Log: disk, SnapCount: 5}
	c := startCluster(config)
	member := c.elect()
	s.Drawing("kvstore", storeWords)

	s.Title(twoOwners)
	for _, name := range []string{"c1", "c2"} {
		r := play.Get(member.CompareAndSwap(background, "owner", "", name))
		s.Show("entry %d: owner=%s, found %q, refused %t", statusOf(member).Applied, name, r.Value, r.Refused)
		sentence := claimSucceeds
		if r.Refused {
			sentence = claimFails
		}
		s.Draw(name, disk.frame(member), sentence)
	}

	s.Title(snapshotting)
	must(member.AddMember(background, 2, address(2), true))
	s.Draw("learner", disk.frame(member), addsLearner)
	s.Draw("snapshot", disk.frame(member), makesSnapshot)
	play.Get(member.Put(background, "x", "1"))
	s.Draw("put", disk.frame(member), followsIt)

	c.stop()
	s.Draw("stopped", disk.frame(nil), losesMemory)
	saved := play.Get(config.Log.Load())
	s.Show("snapshot at %d, then entries %v", saved.Snapshot.Metadata.Index, positions(saved.Entries))
	for _, part := range strings.SplitAfter(string(saved.Snapshot.Data), "],") {
		s.Show("%s", part)
	}

	s.Title(recovering)
	c = startCluster(config)
	defer c.stop()
	member = c.elect()
	owner := play.Get(member.Get(background, "owner"))
	x := play.Get(member.Get(background, "x"))
	s.Show("owner=%s x=%s", owner.Value, x.Value)

	status := statusOf(member)
	s.Show("learners %v, address of 2: %q", status.Learners, status.Members[2])
	sentence := recovers
	if status.Members[2] == "" {
		sentence = forgetsAddress
	}
	s.Draw("restarted", disk.frame(member), sentence)
	return expect(status.Members[2] == address(2), "a restart keeps the addresses")
}
