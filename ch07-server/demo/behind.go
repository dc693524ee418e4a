package demo

import (
	"fmt"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

var fallingBehind = lang.Text{
	EN: "A snapshot is due every %d entries, and the %d entries before it are kept. m3 is stopped twice:",
	ZH: "每%d個條目做一次快照，並保留快照之前的%d個條目。m3停機兩次：",
}

// behind runs the demo in which a member falls behind twice. The first time it catches up from the
// leader's log, and the second time from a snapshot.
func behind(story lang.Story, g *group) error {
	const every, kept = 20, 10
	story.Title(fallingBehind, every, kept)
	for _, m := range g.m {
		m.cfg.SnapshotCount = every
		m.cfg.SnapshotCatchUpEntries = kept
		m.cfg.InitialElectionTickAdvance = false
	}

	// The indexes are the same in every run, because m1 wins the first election, and because each pause
	// in virtual time lets the members finish applying entries and saving snapshots.
	m1, m3 := g.m["m1"], g.m["m3"]
	m1.cfg.ElectionTicks = 10
	g.run(g.names...)

	story.Drawing("behind", behindWords)
	for _, puts := range []int{5, 100} {
		time.Sleep(time.Second)
		g.Stop("m3")
		for i := range puts {
			play.Must(m1.put("k", fmt.Sprint(i+1)))
			time.Sleep(time.Millisecond)
		}
		lag := lagOf(m1, m3)
		story.Draw(fmt.Sprint("misses ", puts), lag, missesPuts)
		g.run("m3")

		installed := m3.log.count("applying a snapshot")
		lag["installed"] = installed
		story.Draw(fmt.Sprint("receives ", puts), lag, catchesUp)
		story.Show("m3 misses %3d puts: snapshots installed=%d  get k=%s", puts, installed, m3.get(serializable))
		play.Check((installed > 0) == (puts > kept), "only a member behind the kept entries needs a snapshot")
	}
	return nil
}
