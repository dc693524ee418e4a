package tickets

import (
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/9a-tickets/office"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

var seatLabel = lang.Text{EN: "seat", ZH: "座位"}

func valueLabel(o office.Order) string {
	return explain.Sprintf(lang.Text{EN: "value of %s", ZH: "%s的值"}, o.Key())
}

// Seat returns 0 for the unknown order ann/1, although its key is a prefix of the key of ann/12. If its request
// fails, it returns an error. A member that is behind must not make an order that was sold look unknown.
func TestAnOrderIsLookedUp(t *testing.T) {
	h := open(t)
	expect(h, ruleRecord, seatLabel, 0, h.seat(order("ann", 12), nil))
	_, err := h.members[0].client.Put(t.Context(), order("ann", 12).Key(), "37")
	require.NoError(t, err)
	h.Tell(lang.Text{EN: "ann/12 has seat 37", ZH: "ann/12的座位是37"})

	expect(h, ruleRecord, seatLabel, 37, h.seat(order("ann", 12), nil))
	expect(h, ruleRecord, seatLabel, 0, h.seat(order("ann", 1), nil))

	v := &visit{order: order("ann", 12), faults: faults{1: h.loseResponse}, once: true}
	seat := h.ask("Seat", office.Office.Seat, v)
	expect(h, ruleRecord, lang.Text{EN: "Seat returns an error", ZH: "Seat傳回錯誤"}, true, seat == noResult)

	h.fallBehind()
	expect(h, ruleFresh, seatLabel, 37, h.seat(order("ann", 12), nil))
}

// fallBehind makes serializable reads find nothing from now on.
func (h *hall) fallBehind() {
	h.Tell(lang.Text{
		EN: "the office's member has not applied this sale yet",
		ZH: "售票處連線的成員落後了，還沒有套用這次寫入",
	})
	h.behind = true
}

// Each new order gets the next seat, which is stored under the order's key. Repeating an order returns the same
// seat, and does not use up another. The limit on requests still holds when more than 100 seats have been sold.
func TestAnOrderIsSoldOnce(t *testing.T) {
	h := open(t)
	expect(h, ruleNext, seatLabel, 1, h.sell(order("ann", 1), nil))
	expect(h, ruleRecord, valueLabel(order("ann", 1)), "1", h.stored(order("ann", 1).Key()))
	expect(h, ruleNext, seatLabel, 2, h.sell(order("bob", 1), nil))
	expect(h, ruleOnce, seatLabel, 1, h.sell(order("ann", 1), nil))
	expect(h, ruleNext, seatLabel, 3, h.sell(order("ann", 2), nil))

	// The IDs count down, so that the key of a new order is sometimes a prefix of an existing key.
	for seat := 4; seat <= 102; seat++ {
		expect(h, ruleNext, seatLabel, seat, h.sell(order("cy", 103-seat), nil))
	}
	h.repeatOrders()
}

// repeatOrders repeats an order that has a seat, first while a request fails, and then while a member is behind.
func (h *hall) repeatOrders() {
	for f := range h.atEachRequest(h.loseRequest) {
		h.sellTo("ann", 1)
		expect(h, ruleOnce, seatLabel, 1, h.sell(order("ann", 1), f))
	}

	// The member catches up eventually, so an office may use stale reads if its transaction checks them.
	h.Tell(lang.Text{
		EN: "until request 10, serializable reads reach another member, which has not applied this sale yet",
		ZH: "在第10個請求之前，serializable讀都發到了另一個成員，它還沒有套用這次寫入",
	})
	h.behind = true
	catchUp := func(send func() error) error {
		h.behind = false
		return send()
	}
	expect(h, ruleOnce, seatLabel, 1, h.sell(order("ann", 1), faults{10: catchUp}))
	h.behind = false

	// These orders differ, although their fields look the same when they are joined.
	expect(h, ruleAlone, seatLabel, 2, h.sell(order("bob", 11), nil))
	expect(h, ruleAlone, seatLabel, 3, h.sell(order("bob1", 1), nil))
}

// Each request of ann's sale is delayed in turn, while another office completes a sale. In the first loop, the other
// office sells to bob, who must get a different seat. In the second, it sells ann's own order, which must use up only
// one seat.
func TestTwoOfficesSellConcurrently(t *testing.T) {
	h := open(t)
	other := 0
	bobFirst := h.overtake(func() { other = h.sell(order("bob", 1), nil) })

	// The very first sale is a special case, because it compares a key that does not exist yet.
	for _, before := range []int{0, 1} {
		for f := range h.atEachRequest(bobFirst) {
			h.sellTo("cy", before)
			other = before + 2 // this value remains if ann's sale ends before the fault is reached
			seat := h.sell(order("ann", 1), f)

			same := lang.Text{EN: "ann and bob have the same seat", ZH: "ann和bob的座位相同"}
			expect(h, ruleAlone, same, false, seat == other)
			seats := []int{min(seat, other), max(seat, other)}
			expect(h, ruleNext, lang.Text{EN: "their seats", ZH: "兩人的座位"}, []int{before + 1, before + 2}, seats)
		}
	}

	for f := range h.atEachRequest(h.overtake(func() { h.sell(order("ann", 1), nil) })) {
		expect(h, ruleOnce, seatLabel, 1, h.sell(order("ann", 1), f))
		expect(h, ruleNext, seatLabel, 2, h.sell(order("bob", 1), nil))
	}
	h.sellAfterConflicts()
}

// sellAfterConflicts checks that an office is as careful when it starts over as it is on its first attempt. New orders
// overtake the first requests of ann's sale, and then another office sells her own order.
func (h *hall) sellAfterConflicts() {
	for _, conflicts := range []int{2, 3, 4, 36} {
		h.empty()
		var taken []int
		newOrder := h.overtake(func() { taken = append(taken, h.sell(order("bob", len(taken)+1), nil)) })
		f := faults{conflicts + 1: h.overtake(func() { h.sellTo("ann", 1) })}
		for n := range conflicts {
			f[n+1] = newOrder
		}
		seat := h.sell(order("ann", 1), f)

		label := lang.Text{EN: "bob has ann's seat too", ZH: "ann的座位也賣給了bob"}
		expect(h, ruleAlone, label, false, slices.Contains(taken, seat))
		expect(h, ruleOnce, seatLabel, len(taken)+2, h.sell(order("cy", 1), nil))
	}
}

// Each request of ann's sale times out in turn, because either the request or its response is lost. Every iteration
// begins with no seats sold, and h.sell repeats the order after an error. Ann must get seat 1 and no other, so bob
// gets seat 2.
func TestASaleSurvivesATimeout(t *testing.T) {
	h := open(t)
	for _, lose := range []fault{h.loseRequest, h.loseResponse} {
		for f := range h.atEachRequest(lose) {
			expect(h, ruleUnknown, seatLabel, 1, h.sell(order("ann", 1), f))
			expect(h, ruleUnknown, valueLabel(order("ann", 1)), "1", h.stored(order("ann", 1).Key()))
			expect(h, ruleUnknown, seatLabel, 2, h.sell(order("bob", 1), nil))
		}
	}

	// Bob overtakes one request, and all later ones are lost. Sell must give up within the limit on requests, and may
	// return a seat only if it is stored.
	for _, overtaken := range []int{1, 2, 3} {
		h.empty()
		f := faults{overtaken: h.overtake(func() { h.sellTo("bob", 1) })}
		for n := overtaken + 1; n <= maxRequests; n++ {
			f[n] = h.loseRequest
		}
		seat := h.ask("Sell", office.Office.Sell, &visit{order: order("ann", 1), faults: f, once: true})
		if seat != noResult {
			expect(h, ruleKept, valueLabel(order("ann", 1)), seat, h.stored(order("ann", 1).Key()))
		}
	}
}

// atEachRequest assigns the fault to request 1, then to request 2, and so on, until a sale needs fewer requests
// than that. It empties the hall each time.
func (h *hall) atEachRequest(f fault) func(yield func(faults) bool) {
	return func(yield func(faults) bool) {
		for n, reached := 1, true; reached; n++ {
			h.empty()
			reached = false
			noted := func(send func() error) error {
				reached = true
				return f(send)
			}
			if !yield(faults{n: noted}) {
				return
			}
		}
	}
}

// empty deletes all keys.
func (h *hall) empty() {
	_, err := h.members[0].client.Delete(h.T.Context(), "", clientv3.WithPrefix())
	require.NoError(h.T, err)
	h.Story = explain.Begin(h.T)
	h.Tell(lang.Text{EN: "no seat has been sold", ZH: "還沒有賣出任何座位"})
}

// sellTo sells the first n orders of a customer.
func (h *hall) sellTo(customer string, n int) {
	for i := range n {
		h.sell(order(customer, i+1), nil)
	}
}
