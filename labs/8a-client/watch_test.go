package client

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/internal/explain"
)

func TestProgressReachesEveryWatch(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		first, second := s.watch(3), s.watch(5)
		s.progressOfAll(9)
		explain.Expect(s, ruleAll, lang.Text{EN: "reports of the first", ZH: "第一個watch收到的報告"}, "[] header 9", reports(first))
		explain.Expect(s, ruleAll, lang.Text{EN: "reports of the second", ZH: "第二個watch收到的報告"}, "[] header 9", reports(second))
	})
}

func TestProgressOfAllMovesNoWatch(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		s.watch(3)
		s.progressOfAll(9)
		explain.Expect(s, ruleAll, lang.Text{EN: "resumes at", ZH: "斷線後從哪個revision繼續"}, 3, s.breakStream())
	})
}

func TestEventsAreReportedOnce(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		w := s.watch(3)
		s.send(9, 3, 5, 5)
		got := reports(w)
		explain.Expect(s, ruleReport, lang.Text{EN: "the caller gets a report", ZH: "呼叫方是否收到了報告"}, true, got != "none")
		explain.Expect(s, ruleOnce, lang.Text{EN: "reports", ZH: "收到的報告"}, "[3 5 5] header 9", got)
		s.send(9, 3)
		explain.Expect(s, ruleOnce, lang.Text{EN: "new reports", ZH: "新收到的報告"}, "none", reports(w))
		s.send(9, 5, 5, 6)
		explain.Expect(s, ruleOnce, lang.Text{EN: "new reports", ZH: "新收到的報告"}, "[6] header 9", reports(w))
	})
}

func TestAWatchResumesAfterItsLastEvent(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		s.watch(3)
		s.send(20, 4, 7)
		explain.Expect(s, ruleResume, lang.Text{EN: "resumes at", ZH: "斷線後從哪個revision繼續"}, 8, s.breakStream())
		s.send(20, 4)
		explain.Expect(s, ruleResume, lang.Text{EN: "resumes at", ZH: "斷線後從哪個revision繼續"}, 8, s.breakStream())
	})
}

func TestFragmentsAreJoined(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		w := s.watch(3)
		s.fragment(9, 4, 5)
		explain.Expect(s, ruleFragments, lang.Text{EN: "reports", ZH: "收到的報告"}, "none", reports(w))
		explain.Expect(s, ruleFragments, lang.Text{EN: "resumes at", ZH: "斷線後從哪個revision繼續"}, 3, s.breakStream())
		s.fragment(9, 4, 5)
		s.fragment(9, 5)
		s.send(9, 5)
		explain.Expect(s, ruleFragments, lang.Text{EN: "reports", ZH: "收到的報告"}, "[4 5 5 5] header 9", reports(w))
	})
}

// A progress notification moves a watch forward, but a later response with an older revision must not move it back.
func TestAQuietWatchAdvances(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		w := s.watch(3)
		s.send(4, 4)
		s.send(9)
		explain.Expect(s, ruleQuiet, lang.Text{EN: "reports", ZH: "收到的報告"}, "[4] header 4, [] header 9", reports(w))
		explain.Expect(s, ruleQuiet, lang.Text{EN: "resumes at", ZH: "斷線後從哪個revision繼續"}, 10, s.breakStream())
		s.send(6, 4)
		s.send(6)
		explain.Expect(s, ruleQuiet, lang.Text{EN: "resumes at", ZH: "斷線後從哪個revision繼續"}, 10, s.breakStream())
	})
}
