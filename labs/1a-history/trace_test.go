package history

import (
	"testing"

	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestTrace prints a series of requests without their responses. The questions in lab.json ask for the results.
func TestTrace(t *testing.T) {
	s, rnd := start(explain.Silent(t)), seeds.Trace(12)
	for range 14 {
		s.request(rnd)
	}
	s.put("a", "last")

	requests := s.Text()
	a := s.get("a")
	explain.Ask(t, requests,
		s.Rev(), a.CreateRevision, a.Version, s.get("b").GetModRevision(), len(s.events(s.watch("a", "z", 5))))
}
