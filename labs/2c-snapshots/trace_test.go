package snapshots

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestTrace prints the messages that a leader and a follower receive. The questions in lab.json ask for their
// state at the marks A to E.
func TestTrace(t *testing.T) {
	rnd := seeds.Trace(24)
	s := leader(explain.Silent(t))
	for range 3 {
		s.compact(ruleCompact, 15+rnd.Uint64N(25))
	}
	s.refuse(50, 5+rnd.Uint64N(30))
	s.Tell("-- A --")

	next, _ := s.progress()
	s.Tell(lang.Text{EN: "server 2 accepts the message that the leader has just sent", ZH: "節點2接受了Leader剛發出的訊息"})
	reply := &paper.AppendEntriesReply{Success: true, MatchIndex: next - 1}
	s.Step(paper.Message{From: 2, To: 1, Term: s.Status().Term, Body: reply})
	s.Tell("-- B --")
	answers := []any{next, len(s.sentEntries())}

	f := start(explain.Silent(t), 20, 20+rnd.IntN(10), 2+rnd.Uint64N(6))
	// This function avoids Receive, which would print the log's last index and so give away an answer.
	receive := func(index, term uint64, mark string) {
		body := &paper.InstallSnapshot{Snapshot: paper.Snapshot{Index: index, Term: term}}
		f.Step(paper.Message{From: 2, To: 1, Term: leaderTerm, Body: body})
		f.Tell(lang.Text{
			EN: "server 2 sends InstallSnapshot (term %d) %v\n-- %s --",
			ZH: "節點2發來InstallSnapshot（任期%d）%v\n-- %s --",
		}, leaderTerm, body, mark)
	}

	receive(10+rnd.Uint64N(10), 1, "C")
	answers = append(answers, len(f.Output().Committed))
	receive(28+rnd.Uint64N(10), 3, "D") // This snapshot conflicts with the log.
	f.Output()
	answers = append(answers, f.Status().LastIndex)
	receive(21+rnd.Uint64N(18), 3, "E")

	separator := explain.Phrase(lang.Text{EN: "\n\nanother cluster:\n", ZH: "\n\n另一個叢集：\n"})
	explain.Ask(t, s.Text()+separator+f.Text(), append(answers, f.answer().MatchIndex)...)
}
