package demo

import (
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/etcdserver/servertest"
	"insideetcd/ch07-server/membership"
)

var (
	adding = lang.Text{
		EN: "1. m2 is added as a learner. The apply loop is paused before it executes the entry:",
		ZH: "1. 新增m2作為Learner。套用迴圈執行這個條目之前，先暫停一下：",
	}
	updating = lang.Text{
		EN: "2. The learner moves to another address:",
		ZH: "2. Learner搬到另一個位址：",
	}
	removing = lang.Text{
		EN: "3. m2 is removed. Then two changes are refused:",
		ZH: "3. 移除m2。接下來的兩個變更都被拒絕：",
	}
)

// members runs the demo that adds, updates and removes a learner, and shows when each change takes
// effect.
func members(story lang.Story, m *member) error {
	if err := m.start(); err != nil {
		return err
	}
	added := time.Unix(1_500_000_000, 0)
	m2 := *membership.NewLearner("", servertest.PeerURLs("m2"), "", &added)
	film := membersFilm(story, m)
	tell := func(change string, err error) {
		story.Show("%-12s  applied=%d  %s", change, m.AppliedIndex(), outcome(err))
		film.next(outcome(err))
	}

	story.Title(adding)
	applying := m.pauseAt(hop.Applying)
	response := make(chan error)
	go func() {
		_, err := m.AddMember(ctx, m2)
		response <- err
	}()
	<-applying.reached
	story.Show("committed=%d   applied=%d", m.CommittedIndex(), m.AppliedIndex())
	showMembers(story, m)
	film.next("")
	close(applying.resume)
	tell("add m2", <-response)
	showMembers(story, m)

	story.Title(updating)
	_, err := m.UpdateMember(ctx, m2.ID, servertest.PeerURLs("m2-new"))
	tell("update m2", err)
	showMembers(story, m)

	story.Title(removing)
	_, err = m.RemoveMember(ctx, m2.ID)
	tell("remove m2", err)
	_, err = m.AddMember(ctx, m2)
	tell("add m2 again", err)
	_, err = m.RemoveMember(ctx, m.ID())
	tell("remove m1", err)
	return nil
}

// showMembers prints each member's role, both according to the RaftCluster and according to Raft
// itself.
func showMembers(story lang.Story, m *member) {
	inRaft := m.RaftStatus().Progress
	story.Show("  nodes in raft: %d", len(inRaft))
	for _, listed := range m.Cluster().Members() {
		story.Show("  %s  %s  name=%-4q  RaftCluster: %-7s  raft: %s", listed.ID, listed.PeerURLs[0],
			listed.Name, roleName(listed.IsLearner), roleName(inRaft[uint64(listed.ID)].IsLearner))
	}
}

func roleName(isLearner bool) string {
	if isLearner {
		return "learner"
	}
	return "voter"
}
