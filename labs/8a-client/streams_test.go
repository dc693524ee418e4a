package client

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

var newReportsLabel = lang.Text{EN: "new reports", ZH: "新收到的報告"}

// TestBrokenStreams is the lab's checkpoint. It checks that a watch reports each event exactly once, even
// though its stream keeps breaking.
func TestBrokenStreams(t *testing.T) {
	// The seeds earn no points unless the lab's central rules hold, so check those first.
	TestStreamProgressDoesNotAdvanceAWatch(t)
	TestEventsAreReportedOnce(t)
	TestAWatchResumesAfterItsLastEvent(t)
	TestFragmentsAreJoined(t)
	TestAQuietWatchAdvances(t)
	checkUncertainWrites(t)

	// A progress notification for all watches must not disturb a response that has only partly arrived, or move the
	// watch back to its last event.
	serve(t, clientv3.Config{}, func(s *server) {
		w := s.watch(3)
		s.fragment(9, 4)
		s.progressOfAll(9)
		s.send(9, 5)
		explain.Expect(s, ruleAll, reportsLabel, "[] header 9, [4 5] header 9", reports(w))

		s.send(11)
		s.progressOfAll(14)
		explain.Expect(s, ruleAll, resumeLabel, 12, s.breakStream())
	})

	seeds.Each(8, 1, func(seed uint64, _ int) {
		serve(t, clientv3.Config{}, func(s *server) {
			s.Tell("%s", seeds.Replay(seed))
			s.play(rand.New(rand.NewPCG(seed, 82)), 25)
		})
	})
}

// A tally counts what has happened to a watch, for the questions about the trace.
type tally struct {
	events, reports, dropped int
	resumed                  []int64
}

// play sends the events of some random transactions, and follows each transaction with an incident. There are
// four kinds of incidents, and all of them occur, in a random order.
func (s *server) play(rnd *rand.Rand, transactions int) (n tally) {
	w := s.watch(2)
	rev, header := int64(1), int64(1)
	interrupt := func() {
		explain.Expect(s, ruleResume, resumeLabel, rev+1, s.breakStream())
		n.resumed = append(n.resumed, rev+1)
	}

	for _, incident := range rnd.Perm(transactions) {
		rev += 1 + rnd.Int64N(3)
		header = max(header, rev+rnd.Int64N(5))
		revs := slices.Repeat([]int64{rev}, 1+rnd.IntN(3))

		cut := rnd.IntN(len(revs))
		if cut > 0 {
			s.fragment(header, revs[:cut]...)
		}
		s.send(header, revs[cut:]...)
		explain.Expect(s, ruleOnce, newReportsLabel, fmt.Sprint(revs, " header ", header), reports(w))
		n.events += len(revs)
		n.reports++

		switch incident % 4 {
		case 0:
			// The stream breaks after a fragment, and the server then sends the whole revision again.
			header++
			s.fragment(header, rev+1)
			interrupt()
			rev++
			s.send(header, rev, rev)
			want := fmt.Sprint([]int64{rev, rev}, " header ", header)
			explain.Expect(s, ruleFragments, newReportsLabel, want, reports(w))
			n.events += 2
			n.reports++
			n.dropped++
		case 1:
			// The stream breaks, and the server then repeats events that have already been reported.
			interrupt()
			s.send(header, revs...)
			explain.Expect(s, ruleOnce, newReportsLabel, "none", reports(w))
			n.dropped += len(revs)
		case 2:
			// The server sends a progress notification for this watch.
			rev = header
			s.send(header)
			explain.Expect(s, ruleQuiet, newReportsLabel, fmt.Sprint("[] header ", header), reports(w))
		case 3:
			// The server sends a progress notification for all watches.
			s.progressOfAll(header)
			explain.Expect(s, ruleAll, newReportsLabel, fmt.Sprint("[] header ", header), reports(w))
		}
	}
	interrupt()
	return n
}
