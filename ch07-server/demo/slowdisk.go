package demo

import (
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

var (
	shortSync = lang.Text{
		EN: "1. The raft loop of the leader m1 waits five heartbeat intervals for a sync, as in etcd:",
		ZH: "1. Leader m1像etcd一樣在raft迴圈中等待WAL的fsync，等了五個心跳間隔：",
	}
	slowCommit = lang.Text{
		EN: "2. A commit of the database takes 150 ms, and a put is applied meanwhile:",
		ZH: "2. 資料庫的一次提交花了150 ms，這時正好要套用一個put：",
	}
	longSync = lang.Text{
		EN: "3. A sync of the WAL takes longer than the election timeout:",
		ZH: "3. WAL的一次fsync比選舉逾時還久：",
	}
)

// slowDisk runs the demo that shows the symptoms of a slow disk: late heartbeats, slow applies, and
// finally an election.
func slowDisk(story lang.Story, g *group) error {
	g.run(g.names...)
	m1, m2 := g.m["m1"], g.m["m2"]

	// The first heartbeat of a term never counts as late. A linearizable read triggers a heartbeat,
	// which gets that first one out of the way.
	play.Must(m1.LinearizableReadNotify(ctx))
	film := slowDiskFilm(story, m1, m2)

	// stall pauses a put on m1 at the given step, and calls the meanwhile function, which must resume
	// the put. If warning is not empty, stall then waits until m1 has logged that warning.
	stall := func(at hop.Step, warning string, meanwhile func(resume func())) {
		until("m1 has applied its log", func() bool { return m1.AppliedIndex() == m1.CommittedIndex() })
		p := m1.pauseAt(at)
		response := make(chan error)
		go func() { response <- m1.put("k", "v") }()
		<-p.reached
		meanwhile(func() { close(p.resume) })
		story.Show("put: %s; m1 still leads: %t", outcome(<-response), m2.Leader() == m1.ID())
		if warning != "" {
			until("m1 warns", func() bool { return m1.log.count(warning) > 0 })
			story.Show("m1 logs: %s", warning)
		}

		film.notes["stalled"] = at
		film.next(warning)
	}

	keepDiskBusy := func(d time.Duration) {
		film.notes["millis"] = d.Milliseconds()
		time.Sleep(d)
	}

	story.Title(shortSync)
	stall(hop.Saving, "failed to send out heartbeat on time", func(resume func()) {
		keepDiskBusy(100 * time.Millisecond)
		resume()
	})

	story.Title(slowCommit)
	stall(hop.Applying, "apply request took too long", func(resume func()) {
		batch := m1.Backend().BatchTx()
		batch.Lock() // a commit holds this lock too
		defer batch.Unlock()
		resume()
		keepDiskBusy(150 * time.Millisecond)
	})

	story.Title(longSync)
	term := m2.Term()
	stall(hop.Saving, "", func(resume func()) {
		defer resume()
		until("an election", func() bool { return m2.Leader() != 0 && m2.Leader() != m1.ID() })
		story.Show("the others have elected a leader; the term has risen: %t", m2.Term() > term)
	})
	play.Check(m2.Leader() != m1.ID(), "m1 has lost the leadership")
	return nil
}
