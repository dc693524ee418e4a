package demo

import (
	"strings"
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/etcdserver/servertest"
)

var (
	onePut = lang.Text{
		EN: "1. The leader m1 gets a put. Each sync takes 10 ms.",
		ZH: "1. Leader m1收到一個put。每次fsync要10 ms。",
	}
	fourReads = lang.Text{
		EN: "2. m2, which is now 30 ms away from the leader, gets four reads of k.",
		ZH: "2. m2與Leader之間的單程延遲變成30 ms。它收到四個對k的讀請求。",
	}
	putAndRead = lang.Text{
		EN: "3. During a round, a client sets k to two, and then sends read D.",
		ZH: "3. 一輪還沒結束，客戶端把k改成two，接著發出讀請求D。",
	}
)

// waits runs the demo that shows which syncs a put waits for, and which round of ReadIndex a read
// waits for. It runs in virtual time, in which nothing takes any time except the syncs and the delay
// between m1 and m2.
func waits(story lang.Story, g *group) error {
	story.Drawing("timeline", waitsWords)
	t := timeline{story: story}
	t.watch(g)
	g.run(g.names...)
	t.reset()

	put := func(value string) {
		end := t.begin("put k " + value)
		end(outcome(g.m["m1"].put("k", value)))
	}
	read := func(name rune) string {
		end := t.begin("read " + string(name))
		value, _, _ := strings.Cut(g.m["m2"].get(linearizable), " (version")
		end(value)
		return value
	}

	put("one")
	t.show("put", onePut, false)

	g.Network().SetDelay("m1", "m2", 30*time.Millisecond)
	for _, name := range "ABCD" {
		go read(name)
		time.Sleep(15 * time.Millisecond)
	}
	t.show("reads", fourReads, false)

	go read('A')
	time.Sleep(35 * time.Millisecond)
	put("two")
	isStale := read('D') != "two"
	t.show("late read", putAndRead, isStale)
	return nil
}

// watch configures the members so that each sync takes 10 ms, and so that the timeline gets a bar for
// each sync and for each round of m2's read loop.
func (t *timeline) watch(g *group) {
	for name, m := range g.m {
		disk := servertest.NewDisk()
		disk.OnSync(func() error {
			end := t.begin(name)
			time.Sleep(10 * time.Millisecond)
			end("fsync")
			return nil
		})
		m.cfg.LogFS = disk
		m.cfg.UnsafeNoFsync = false
	}

	var endRound func(string)
	g.m["m2"].cfg.Hop = func(step hop.Step, _ hop.IDs) {
		switch step {
		case hop.Asked:
			endRound = t.begin("round")
		case hop.CaughtUp:
			endRound("ReadIndex")
		}
	}
}
