package client

import (
	"testing"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/explain"
)

func TestProgressReachesEveryWatch(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		first, second := s.watch(3), s.watch(5)
		s.progressOfAll(9)
		explain.Expect(s, ruleAll, "reports of the first", "[] header 9", reports(first))
		explain.Expect(s, ruleAll, "reports of the second", "[] header 9", reports(second))
	})
}

func TestProgressOfAllMovesNoWatch(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		s.watch(3)
		s.progressOfAll(9)
		explain.Expect(s, ruleAll, "resumes at", 3, s.breakStream())
	})
}

func TestEventsAreReportedOnce(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		w := s.watch(3)
		s.send(9, 3, 5, 5)
		got := reports(w)
		explain.Expect(s, ruleReport, "the caller gets a report", true, got != "none")
		explain.Expect(s, ruleOnce, "reports", "[3 5 5] header 9", got)
		s.send(9, 3)
		explain.Expect(s, ruleOnce, "new reports", "none", reports(w))
		s.send(9, 5, 5, 6)
		explain.Expect(s, ruleOnce, "new reports", "[6] header 9", reports(w))
	})
}

func TestAWatchResumesAfterItsLastEvent(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		s.watch(3)
		s.send(20, 4, 7)
		explain.Expect(s, ruleResume, "resumes at", 8, s.breakStream())
		s.send(20, 4)
		explain.Expect(s, ruleResume, "resumes at", 8, s.breakStream())
	})
}

func TestFragmentsAreJoined(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		w := s.watch(3)
		s.fragment(9, 4, 5)
		explain.Expect(s, ruleFragments, "reports", "none", reports(w))
		explain.Expect(s, ruleFragments, "resumes at", 3, s.breakStream())
		s.fragment(9, 4, 5)
		s.fragment(9, 5)
		s.send(9, 5)
		explain.Expect(s, ruleFragments, "reports", "[4 5 5 5] header 9", reports(w))
	})
}

func TestAQuietWatchAdvances(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		w := s.watch(3)
		s.send(4, 4)
		s.send(9)
		explain.Expect(s, ruleQuiet, "reports", "[4] header 4, [] header 9", reports(w))
		explain.Expect(s, ruleQuiet, "resumes at", 10, s.breakStream())
		s.send(6, 4)
		s.send(6)
		explain.Expect(s, ruleQuiet, "resumes at", 10, s.breakStream())
	})
}
