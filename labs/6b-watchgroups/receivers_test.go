package watchgroups

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestSlowReceivers is the lab's checkpoint. It takes watchers through all of their states at random, and
// compares each response with the history.
func TestSlowReceivers(t *testing.T) {
	// The seeds earn no points unless the lab's central rules hold, so check those first.
	TestNoFalseProgress(t)
	TestEachWatcherGetsItsOwnEvents(t)
	TestAVictimDoesNotStopOthers(t)
	TestAVictimRemembersItsRevision(t)
	TestCatchingUp(t)
	TestCatchingUpInChunks(t)
	TestCompactionEndsAWatcher(t)
	TestRefusedResponsesComeLater(t)

	progressInEachState(t)
	compactionDuringAPass(t)
	seeds.Each(6, 3, func(seed uint64, _ int) {
		rnd := rand.New(rand.NewPCG(seed, 63))
		c := &receiver{store: stored(t), history: map[int64]string{}}
		defer c.disk.remove()
		c.Tell("%s", seeds.Replay(seed))

		c.add("abc", 2)
		for step := range 80 {
			if step == 50 {
				c.commit("+b!!")
			}
			c.step(rnd)
		}
		c.finish()
	})
}

// progressInEachState checks the cases of task 6B.1 that depend on the functions of the other tasks.
func progressInEachState(t *testing.T) {
	s := stored(t)
	s.watch("a", 2)
	s.write("+z", "+z")
	s.compact(3)
	s.requestProgress(1)
	s.expectTaken(ruleProgress, "W1 progress rev 3")

	s.watch("a", 2)
	s.sync()
	s.write("+a!!")
	s.requestProgress(1)
	s.requestProgress(2)
	s.expectTaken(ruleNoProgress, "W2 compacted at 3 rev 3")

	s.sync()
	s.requestProgress(1)
	s.expectWatchers(ruleProgress, 1, 0, 0)

	// In a new store, W1 becomes a victim, which must not keep W2 from getting its notification.
	s = stored(t)
	s.watch("a", 2)
	s.watch("b", 2)
	s.write("+b", "+a!!")
	s.requestProgress(2)
	s.expectTaken(ruleProgress, "W2 [+b@2] rev 2", "W2 progress rev 3")
}

// compactionDuringAPass checks a case of task 6B.3 that depends on deliver. The store is written to while W1 catches
// up, and the response that ends W1 must carry the new revision.
func compactionDuringAPass(t *testing.T) {
	s := stored(t, "+z!", "+a", "+a")
	s.watch("a", 2)
	s.sync()
	s.write("+z")
	s.compact(4)
	s.sync()
	s.expectTaken(ruleCompacted, "W1 compacted at 4 rev 5")
}

// A receiver acts as the client. It records the history, and how much of it each watcher has received.
type receiver struct {
	*store
	history   map[int64]string // maps each revision to its transaction
	compacted int64
	positions []*position // positions[i] belongs to the watcher with ID i+1
}

// A position records which keys a watcher watches, and which revision it needs next.
type position struct {
	keys  string
	next  int64
	ended bool
}

// step performs one random action.
func (c *receiver) step(rnd *rand.Rand) {
	pick := func(list ...string) string { return list[rnd.IntN(len(list))] }
	switch draw := rnd.IntN(20); {
	case draw < 1 && c.compacted < c.Rev():
		c.compacted += 1 + rnd.Int64N(c.Rev()-c.compacted)
		c.compact(c.compacted)
	case draw < 3:
		c.add(pick("a", "c", "bc", "d"), 1+rnd.Int64N(c.Rev()+4))
	case draw < 5:
		c.receive()
	case draw < 8:
		c.requestProgress(1 + mvcc.WatchID(rnd.IntN(len(c.positions))))
	case draw < 12:
		c.sync()
	default:
		c.commit(pick("+a", "+b", "+c +a", "+a +b -a", "+z", "+c!"))
	}
}

// add creates a watcher and starts tracking its position.
func (c *receiver) add(keys string, from int64) {
	c.watch(keys, from)
	c.positions = append(c.positions, &position{keys: keys, next: from})
}

// commit writes a transaction and adds it to the history.
func (c *receiver) commit(txn string) {
	c.write(txn)
	c.history[c.Rev()] = txn
}

// moveTo moves p past revision last, and returns the events that the watcher should have received up to there.
func (c *receiver) moveTo(p *position, last int64) (list []string) {
	for ; p.next <= last; p.next++ {
		for change := range strings.FieldsSeq(c.history[p.next]) {
			if strings.Contains(p.keys, change[1:2]) {
				list = append(list, fmt.Sprintf("%s@%d", change[:2], p.next))
			}
		}
	}
	return list
}

// receive takes the responses from the stream, and checks each one against its watcher's position.
func (c *receiver) receive() {
	for _, r := range c.responses() {
		c.Tell("  %s", describe(r))
		p := c.positions[r.WatchID-1]
		label := lang.Text{EN: "a response arrives after the watcher has ended", ZH: "watcher結束之後又收到了回應"}
		expect(c, ruleCompacted, label, false, p.ended)

		switch {
		case r.IsProgress():
			label := lang.Text{
				EN: "the progress notification moves the watcher backward",
				ZH: "進度通知讓客戶端的進度倒退了",
			}
			expect(c, ruleNoProgress, label, false, r.Revision+1 < p.next)
			label = lang.Text{EN: "missing events", ZH: "收到進度通知時還缺的事件"}
			expect(c, ruleNoProgress, label, "[]", c.moveTo(p, r.Revision))
		case r.CompactRevision != 0:
			label := lang.Text{
				EN: "the ended watcher needed a compacted revision",
				ZH: "watcher結束時，它需要的revision確實已被壓縮",
			}
			expect(c, ruleCompacted, label, true, p.next < c.compacted)
			p.ended = true
		default:
			last := r.Events[len(r.Events)-1].KV().ModRevision()
			expect(c, ruleOnce, lang.Text{EN: "events", ZH: "事件"}, c.moveTo(p, last), events(r))
		}
	}
}

// finish lets all watchers catch up, and checks that none of them has missed an event.
func (c *receiver) finish() {
	c.receive()
	for round := 0; c.Watchers().Unsynced > 0; round++ {
		label := lang.Text{EN: "the sync loop ends", ZH: "後台迴圈在500步之內補發完所有事件"}
		expect(c, ruleCatchUp, label, true, round < 500)
		c.sync()
		c.receive()
	}

	for i, p := range c.positions {
		if !p.ended {
			label := explain.Sprintf(lang.Text{EN: "missing events of W%d", ZH: "W%d漏掉的事件"}, i+1)
			expect(c, ruleOnce, label, "[]", c.moveTo(p, c.Rev()))
		}
	}
}
