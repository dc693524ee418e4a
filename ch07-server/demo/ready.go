package demo

import (
	"errors"
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace/trail"
	"insideetcd/ch07-server/etcdserver/servertest"
)

var twoPuts = lang.Text{
	EN: "Two puts at a single member. The raft loop is paused just before each Ready is saved:",
	ZH: "對唯一的成員送出兩個put。每次都在Ready即將寫入磁碟時暫停raft迴圈：",
}

// ready runs the demo that shows that a single member answers a put only after it has saved the
// entry, and what happens if the entry cannot be saved.
func ready(story lang.Story, m *member) error {
	d := servertest.NewDisk()
	m.cfg.LogFS = d
	m.cfg.UnsafeNoFsync = false
	recorder := &trail.Recorder{Member: "m1"}
	m.cfg.Hop = func(step hop.Step, of hop.IDs) {
		recorder.Hook(step, of)
		m.hop(step, of)
	}
	if err := m.start(); err != nil {
		return err
	}

	put := func(value string, meanwhile func()) {
		index := m.AppliedIndex() + 1
		early := false
		hops, err := trail.Record(func() (err error) {
			early, err = pausedPut(story, m, value, meanwhile)
			return err
		}, recorder)
		// Pick out this put's steps by hand. trail.Follow learns a call's log index only when its
		// entry is applied, and the second put's entry is never applied.
		hops = slices.DeleteFunc(hops, func(h hop.Hop) bool { return h.Call != call && h.Index != index })
		drawPaused(story, value, hops, err, early)
	}

	story.Title(twoPuts)
	put("one", func() {})
	put("two", func() {
		d.OnSync(func() error { return errBroken })
		story.Show("  the disk breaks: the sync will fail")
	})
	<-m.StoppingNotify()
	story.Show("m1 has stopped; because of the disk: %t", errors.Is(m.Err(), errBroken))
	return nil
}

// pausedPut writes value to the key "k". It pauses the Raft loop just before the entry is saved, and
// calls meanwhile during the pause. It reports whether the response arrived before the entry was
// saved, which happens only if a bug has been planted in the server as an exercise.
func pausedPut(story lang.Story, m *member, value string, meanwhile func()) (early bool, err error) {
	saving := m.pauseAt(hop.Saving)
	applied := m.AppliedIndex()
	response := make(chan error)
	go func() {
		_, err := m.Put(hop.With(ctx, call), &pb.PutRequest{Key: []byte("k"), Value: []byte(value)})
		response <- err
	}()

	<-saving.reached
	handed := m.CommittedIndex()
	story.Show("put k %s: raft has committed entry %d; the apply loop was given entries up to %d",
		value, m.RaftStatus().Commit, handed)
	meanwhile()

	if handed > applied { // the apply loop already has the entry, so the response will not wait for the disk
		err = <-response
		story.Show("  answer before the save: %s", outcome(err))
		close(saving.resume)
		return true, err
	}
	close(saving.resume)
	err = <-response
	story.Show("  answer: %s; applied up to %d", outcome(err), m.AppliedIndex())
	return false, err
}

var errBroken = errors.New("the disk is broken")

// drawPaused draws the path of one put in the "ready" demo. If the response arrived before the entry
// was saved (early is true), the drawing leaves out the steps that save the entry.
func drawPaused(story lang.Story, value string, hops []hop.Hop, err error, early bool) {
	w := trail.WaterfallOf("put k "+value, hops)
	if err == nil {
		w.Hops[len(w.Hops)-1].Label = "OK"
	}
	switch {
	case early:
		w.Hops = slices.DeleteFunc(w.Hops, func(h trail.Box) bool {
			return h.Step == hop.Saving || h.Step == hop.Saved
		})
		for i := range w.Hops {
			h := &w.Hops[i]
			switch h.Step {
			case hop.Committed:
				h.Sentence = isQueuedEarly
			case hop.Answered:
				h.Broken = true
				h.Sentence = isAnsweredEarly
			}
		}
	case err != nil:
		w.Hops = append(w.Hops,
			trail.Box{Row: "disk", Step: hop.Saved, Broken: true, Sentence: syncFails},
			trail.Box{Row: "call", Step: hop.Answered, Label: "error", Sentence: isStopped.With(err)})
	}
	w.DrawHops(story, value)
}

var (
	isQueuedEarly = lang.Text{
		EN: "The entry goes to the apply loop before it has been saved.",
		ZH: "條目還沒寫入磁碟，就交給了套用迴圈。",
	}
	isAnsweredEarly = lang.Text{
		EN: "The caller gets an OK, but the entry is not on any disk.",
		ZH: "呼叫端得到OK，條目卻不在任何磁碟上。",
	}
	syncFails = lang.Text{
		EN: "The sync fails. The member stops, and applies nothing more.",
		ZH: "fsync失敗。成員停止，不再套用任何條目。",
	}
	isStopped = lang.Text{
		EN: "The wait ends without an OK: %v.",
		ZH: "等待結束，得到的不是OK，而是%v。",
	}
)
