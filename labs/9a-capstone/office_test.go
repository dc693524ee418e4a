package capstone

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

func TestAnOrderIsLookedUp(t *testing.T) {
	h := open(t)
	h.put(h.machines[0], order("ann", 12).Key(), "37")
	h.Tell(lang.Text{EN: "ann/12 has seat 37", ZH: "ann/12的座位是37"})
	expect(h, ruleRecord, lang.Text{EN: "seat", ZH: "座位"}, 37, h.seat(order("ann", 12), nil))
	expect(h, ruleRecord, lang.Text{EN: "seat", ZH: "座位"}, 0, h.seat(order("ann", 1), nil))
	expect(h, ruleUnknown, lang.Text{EN: "seat", ZH: "座位"}, 37, h.seat(order("ann", 12), faults{1: h.loseAnswer}))
	h.Tell(lang.Text{EN: "the office's member has not applied this sale yet", ZH: "售票處連線的成員還沒套用這筆銷售"})
	h.behind = true
	expect(h, ruleFresh, lang.Text{EN: "seat", ZH: "座位"}, 37, h.seat(order("ann", 12), nil))
}

func TestAnOrderIsSoldOnce(t *testing.T) {
	h := open(t)
	expect(h, ruleNext, lang.Text{EN: "seat", ZH: "座位"}, 1, h.sell(order("ann", 1), nil))
	expect(h, ruleRecord, explain.Sprintf(lang.Text{EN: "value of %s", ZH: "%s的值"}, order("ann", 1).Key()), "1", h.stored(order("ann", 1).Key()))
	expect(h, ruleNext, lang.Text{EN: "seat", ZH: "座位"}, 2, h.sell(order("bob", 1), nil))
	expect(h, ruleOnce, lang.Text{EN: "seat", ZH: "座位"}, 1, h.sell(order("ann", 1), nil))
	expect(h, ruleNext, lang.Text{EN: "seat", ZH: "座位"}, 3, h.sell(order("ann", 2), nil))
}

func TestTwoOfficesSellAtOnce(t *testing.T) {
	h, other := open(t), 0
	for _, before := range []int{0, 1} { // a missing key compares differently
		for f := range h.atEachRequest(h.overtake(func() { other = h.sell(order("bob", 1), nil) })) {
			h.sellTo("cy", before)
			other = before + 2 // if the fault comes too late
			seat := h.sell(order("ann", 1), f)
			expect(h, ruleAlone, lang.Text{EN: "ann and bob have the same seat", ZH: "ann和bob的座位相同"}, false, seat == other)
			expect(h, ruleNext, lang.Text{EN: "their seats", ZH: "兩人的座位"}, []int{before + 1, before + 2}, []int{min(seat, other), max(seat, other)})
		}
	}
	for f := range h.atEachRequest(h.overtake(func() { h.sell(order("ann", 1), nil) })) {
		expect(h, ruleOnce, lang.Text{EN: "seat", ZH: "座位"}, 1, h.sell(order("ann", 1), f))
		expect(h, ruleNext, lang.Text{EN: "seat", ZH: "座位"}, 2, h.sell(order("bob", 1), nil))
	}
}

func TestASaleSurvivesATimeout(t *testing.T) {
	h := open(t)
	for _, lose := range []fault{h.loseRequest, h.loseAnswer} {
		for f := range h.atEachRequest(lose) {
			expect(h, ruleUnknown, lang.Text{EN: "seat", ZH: "座位"}, 1, h.sell(order("ann", 1), f))
			expect(h, ruleUnknown, explain.Sprintf(lang.Text{EN: "value of %s", ZH: "%s的值"}, order("ann", 1).Key()), "1", h.stored(order("ann", 1).Key()))
			expect(h, ruleUnknown, lang.Text{EN: "seat", ZH: "座位"}, 2, h.sell(order("bob", 1), nil))
		}
	}
}

// atEachRequest yields the fault for request 1, 2, … until a sale needs fewer requests. Each time the hall
// is empty.
func (h *hall) atEachRequest(f fault) func(yield func(faults) bool) {
	return func(yield func(faults) bool) {
		for n, reached := 1, true; reached; n++ {
			h.empty()
			reached = false
			if !yield(faults{n: func(send func() error) error { reached = true; return f(send) }}) {
				return
			}
		}
	}
}

// empty deletes all keys. It does not use await, whose first attempt could arrive after the next sale.
func (h *hall) empty() {
	_, err := h.machines[0].client.Delete(h.T.Context(), "", clientv3.WithPrefix())
	require.NoError(h.T, err)
	h.Story = explain.Begin(h.T)
	h.Tell(lang.Text{EN: "no seat is sold", ZH: "還沒有賣出任何座位"})
}

// sellTo sells the first n orders of a customer.
func (h *hall) sellTo(customer string, n int) {
	for i := range n {
		h.sell(order(customer, i+1), nil)
	}
}

func (h *hall) stored(key string) string {
	if found := h.get(h.machines[0], key).Kvs; len(found) > 0 {
		return string(found[0].Value)
	}
	return "none"
}
