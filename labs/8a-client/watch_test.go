package client

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/internal/explain"
)

var (
	resumeLabel  = lang.Text{EN: "revision at which the watch resumes", ZH: "斷線後從哪個revision繼續"}
	reportsLabel = lang.Text{EN: "reports", ZH: "收到的報告"}
)

// A progress notification for the whole stream reaches both watches. Each reports it as a response with no events
// ("[]") and with revision 9 in its header.
func TestProgressReachesEveryWatch(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		first, second := s.watch(3), s.watch(5)
		s.progressOfAll(9)
		label := lang.Text{EN: "reports of the first watch", ZH: "第一個watch收到的報告"}
		explain.Expect(s, ruleAll, label, "[] header 9", reports(first))
		label = lang.Text{EN: "reports of the second watch", ZH: "第二個watch收到的報告"}
		explain.Expect(s, ruleAll, label, "[] header 9", reports(second))
	})
}

// The watch starts at revision 3. After the stream breaks, it must resume at 3, even though a progress notification
// for the whole stream has reported revision 9.
func TestStreamProgressDoesNotAdvanceAWatch(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		s.watch(3)
		s.progressOfAll(9)
		explain.Expect(s, ruleAll, resumeLabel, 3, s.breakStream())
	})
}

// The client must report both events of revision 5, but drop the events of any revision that it has already
// reported. The arguments of s.send are the header's revision, followed by the revision of each event.
func TestEventsAreReportedOnce(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		w := s.watch(3)
		s.send(9, 3, 5, 5)
		got := reports(w)
		label := lang.Text{EN: "the caller gets a report", ZH: "呼叫方是否收到了報告"}
		explain.Expect(s, ruleReport, label, true, got != "none")
		explain.Expect(s, ruleOnce, reportsLabel, "[3 5 5] header 9", got)

		s.send(9, 3)
		explain.Expect(s, ruleOnce, newReportsLabel, "none", reports(w))

		s.send(9, 5, 5, 6)
		explain.Expect(s, ruleOnce, newReportsLabel, "[6] header 9", reports(w))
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
	})
}

// Fragments are reported together once the last part has arrived. If the stream breaks before then, the client
// discards them and resumes where it was. The arguments of fragment and send are the header's revision, followed by
// the revision of each event.
func TestFragmentsAreJoined(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		w := s.watch(3)
		s.fragment(9, 4, 5)
		explain.Expect(s, ruleFragments, reportsLabel, "none", reports(w))
		explain.Expect(s, ruleFragments, resumeLabel, 3, s.breakStream())

		s.fragment(9, 4, 5)
		s.fragment(9, 5)
		s.send(9, 5)
		explain.Expect(s, ruleFragments, reportsLabel, "[4 5 5 5] header 9", reports(w))
	})
}

// A progress notification moves a watch forward, but a later response with an older revision must not move it back.
func TestAQuietWatchAdvances(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		w := s.watch(3)
		s.send(4, 4)
		s.send(9) // a response without events is a progress notification, here for revision 9
		explain.Expect(s, ruleQuiet, reportsLabel, "[4] header 4, [] header 9", reports(w))
		explain.Expect(s, ruleQuiet, resumeLabel, 10, s.breakStream())

		s.send(6, 4)
		s.send(6)
		explain.Expect(s, ruleQuiet, resumeLabel, 10, s.breakStream())
	})
}
