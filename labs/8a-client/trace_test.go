package client

import (
	"testing"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestTrace prints the trace that this lab's questions are about. The last line of its output holds the answers.
func TestTrace(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		loud := s.T
		s.T = explain.Silent(loud)
		n := s.play(seeds.Trace(82), 7)
		explain.Ask(loud, s.Text(), n.events, n.reports, n.dropped, n.resumed[0], n.resumed[len(n.resumed)-1])
	})
}
