package demo

import (
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch07-server/etcdserver/servertest"
	"insideetcd/ch07-server/membership"
)

var replacing = lang.Text{
	EN: "Of five members, m5 is lost. When the others have been connected for 5 s, m6 takes its place:",
	ZH: "五個成員中的m5永久故障。等其他成員彼此連線滿5秒，再用m6取代它：",
}

// replace runs the demo that replaces a dead member by adding a learner, promoting the learner, and
// removing the dead member.
func replace(story lang.Story, g *group) error {
	story.Title(replacing)
	g.run(g.names...)
	g.Stop("m5")
	time.Sleep(5200 * time.Millisecond) // a member counts as healthy once it has been connected for 5 s

	m1 := g.m["m1"]
	film := replaceFilm(story, g)
	tell := func(change string, err error) {
		voters := len(m1.Cluster().VotingMembers())
		story.Show("%-19s voters=%d  majority=%d  %s", change, voters, voters/2+1, outcome(err))
		film.next(outcome(err))
	}

	m6 := membership.NewLearner("", servertest.PeerURLs("m6"), "", nil)
	_, err := m1.AddMember(ctx, *m6)
	tell("add learner m6", err)
	if err != nil {
		return nil
	}
	_, err = m1.PromoteMember(ctx, m6.ID)
	tell("promote m6", err)
	play.Check(err != nil, "a learner that has not caught up is not promoted")

	joining := g.configure("m6", append(g.names, "m6"))
	joining.cfg.NewCluster = false
	g.run("m6")
	until("m6 is promoted", func() bool {
		_, err = m1.PromoteMember(ctx, m6.ID)
		return err == nil
	})
	tell("start m6, promote", err)

	_, err = m1.RemoveMember(ctx, g.m["m5"].ID())
	tell("remove m5", err)
	play.Check(len(m1.Cluster().VotingMembers()) == 5, "five voters again")
	return nil
}
