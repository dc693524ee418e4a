package capstone

import (
	"regexp"
	"testing"

	"insideetcd/labs/explain"
	"insideetcd/labs/seeds"
)

// TestTrace tells the story that the questions of this lab are about, without the seats that Sell returns.
func TestTrace(t *testing.T) {
	h, rnd := open(explain.Silent(t)), seeds.Trace(91)
	before := 2 + rnd.IntN(20)
	h.sellTo("guest", before)
	h.Story = explain.Begin(h.T)
	h.Tell("%d seats are sold, and the store is at revision %d", before, h.revision(h.machines[0]))
	customers, seats := []string{"ann", "bob", "cy", "dee"}, make([]any, 4)
	for _, i := range rnd.Perm(len(customers)) {
		other := h.overtake(func() { h.sell(order("eve", 1+rnd.IntN(3)), nil) })
		lose := []fault{h.loseRequest, h.loseAnswer}[rnd.IntN(2)]
		seats[i] = h.sell(order(customers[i], 1), faults{3: lose, 4 + rnd.IntN(2): other})
	}
	trace := regexp.MustCompile(`\d+, <nil>`).ReplaceAllString(h.Text(), explain.Phrase("a seat"))
	explain.Ask(t, trace, append(seats, h.revision(h.machines[0]))...)
}
