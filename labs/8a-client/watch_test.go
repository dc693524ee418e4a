package client

import (
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/internal/explain"
)

var (
	resumeLabel  = lang.Text{EN: "revision at which the watch resumes", ZH: "斷線後從哪個revision繼續"}
	reportsLabel = lang.Text{EN: "reports", ZH: "收到的報告"}
)

// A progress notification for the whole stream reaches every open watch, even one that starts at a later revision.
// Each reports it as a response with no events ("[]") and with revision 9 in its header.
func TestProgressReachesEveryWatch(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		s.watch(2)
		watches := []clientv3.WatchChan{s.watch(3), s.watch(9), s.watch(20)}
		s.Tell(lang.Text{EN: "the server cancels the watch with ID 0", ZH: "伺服器取消了ID為0的watch"})
		s.respond(&pb.WatchResponse{Canceled: true}, 8, nil)

		s.progressOfAll(9)
		for i, w := range watches {
			label := explain.Sprintf(lang.Text{EN: "reports of the watch with ID %d", ZH: "ID為%d的watch收到的報告"}, i+1)
			explain.Expect(s, ruleAll, label, "[] header 9", reports(w))
		}
	})
}

// After the stream breaks, each watch must resume where it started, even though a progress notification for the whole
// stream has reported revision 9. The first watch asks for revision 0, which means "from now on", so it starts at 2.
func TestStreamProgressDoesNotAdvanceAWatch(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		s.watch(0)
		s.watch(9)
		s.watch(20)
		s.progressOfAll(9)
		explain.Expect(s, ruleAll, resumeLabel, "[2 9 20]", []int64{s.breakStream(), <-s.starts, <-s.starts})
	})
}

// The client must report both events of revision 5, but drop the events of any revision that it has already
// reported, or that is before the start. The arguments of s.send are the header's revision, followed by the revision
// of each event.
func TestEventsAreReportedOnce(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		w := s.watch(3)
		s.send(9, 2, 3, 5, 5)
		got := reports(w)
		label := lang.Text{EN: "the caller gets a report", ZH: "呼叫方是否收到了報告"}
		explain.Expect(s, ruleReport, label, true, got != "none")
		explain.Expect(s, ruleOnce, reportsLabel, "[3 5 5] header 9", got)

		s.send(9, 3)
		explain.Expect(s, ruleOnce, newReportsLabel, "none", reports(w))

		s.send(9, 5, 5, 6)
		s.send(9, 6)
		explain.Expect(s, ruleOnce, newReportsLabel, "[6] header 9", reports(w))

		// A report must not change while it waits for a caller that is slow to read it.
		s.send(12, 7)
		s.send(12, 8)
		s.send(12, 9)
		explain.Expect(s, ruleKept, newReportsLabel, "[7] header 12, [8] header 12, [9] header 12", reports(w))
	})
}

// The last event has revision 7, so the watch resumes at 8, although the header says 20. An old event that is
// sent again does not move that position back.
func TestAWatchResumesAfterItsLastEvent(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		s.watch(3)
		s.send(20, 4, 7)
		explain.Expect(s, ruleResume, resumeLabel, 8, s.breakStream())

		s.send(20, 4)
		explain.Expect(s, ruleResume, resumeLabel, 8, s.breakStream())

		s.send(20, 8)
		explain.Expect(s, ruleResume, resumeLabel, 9, s.breakStream())
	})
}

// Fragments are reported together once the last part has arrived. If the stream breaks before then, the client
// discards them and resumes where it was. The arguments of fragment and send are the header's revision, followed by
// the revision of each event.
func TestFragmentsAreJoined(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		w := s.watch(3)
		s.fragment(9)
		s.fragment(9, 4)
		s.fragment(9, 5)
		explain.Expect(s, ruleFragments, reportsLabel, "none", reports(w))
		explain.Expect(s, ruleFragments, resumeLabel, 3, s.breakStream())

		s.fragment(9, 4, 5)
		s.fragment(9, 5)
		s.send(9, 5)
		explain.Expect(s, ruleFragments, reportsLabel, "[4 5 5 5] header 9", reports(w))

		// A last part without events is not a progress notification, even if the fragments hold only duplicates.
		s.fragment(12, 5, 6)
		s.send(12)
		s.fragment(12, 7, 8)
		s.send(12)
		s.fragment(12, 8)
		s.send(12)
		explain.Expect(s, ruleJoined, newReportsLabel, "[6] header 12, [7 8] header 12", reports(w))
		explain.Expect(s, ruleResume, resumeLabel, 9, s.breakStream())
	})
}

// A progress notification moves a watch forward, but a later response with an older revision must not move it back.
func TestAQuietWatchAdvances(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		w := s.watch(3)
		s.send(3) // a response without events is a progress notification, here for revision 3
		explain.Expect(s, ruleQuiet, resumeLabel, 4, s.breakStream())

		s.send(4, 4)
		s.send(9)
		explain.Expect(s, ruleQuiet, reportsLabel, "[] header 3, [4] header 4, [] header 9", reports(w))
		explain.Expect(s, ruleQuiet, resumeLabel, 10, s.breakStream())

		// The server goes back. It repeats the event of revision 4, but that of revision 7 is new to the caller.
		s.send(6, 4)
		s.send(2)
		s.send(8, 4, 7)
		s.send(9, 8)
		explain.Expect(s, ruleBack, newReportsLabel, "[] header 2, [7] header 8, [8] header 9", reports(w))
		explain.Expect(s, ruleBack, resumeLabel, 10, s.breakStream())
	})
}
