package capstone

import (
	"fmt"
	"testing"

	"insideetcd/ch01-intro/support/lang"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var aisle = 0
var most = 0

// seatOfSale returns the seat of the n-th sale, counted from 1.
func seatOfSale(n int) int {
	if aisle == 0 {
		return n
	}
	return n + (n-1)/(aisle-1)
}

func TestTheRulesOfYourHall(t *testing.T) {
	h := open(t)
	for n := 1; n <= 2*aisle+1; n++ {
		expect(h, ruleAisle, lang.Text{EN: "seat", ZH: "座位"}, seatOfSale(n), h.sell(order(fmt.Sprint("guest", n), 1), nil))
	}
	if most == 0 {
		return
	}
	what := lang.Text{EN: "seat (-1: ErrLimit)", ZH: "座位（-1表示ErrLimit）"}
	h.empty()
	h.sellTo("anna", 1)
	for n := 1; n <= most; n++ {
		expect(h, ruleLimit, what, seatOfSale(1+n), h.sell(order("ann", n), nil))
	}
	expect(h, ruleLimit, what, refused, h.sell(order("ann", most+1), nil))
	expect(h, ruleOnce, what, seatOfSale(2), h.sell(order("ann", 1), nil))
	expect(h, ruleNext, what, seatOfSale(most+2), h.sell(order("bob", 1), nil))

	for f := range h.atEachRequest(h.overtake(func() { h.sell(order("ann", most+1), nil) })) {
		h.sellTo("ann", most-1)
		one, other := h.sell(order("ann", most), f), h.sell(order("ann", most+1), nil)
		expect(h, ruleLimit, lang.Text{EN: "exactly one of the last two orders is refused", ZH: "最後兩張訂單恰好有一張被拒絕"}, true, (one == refused) != (other == refused))
	}
	for f := range h.atEachRequest(h.overtake(func() { h.sell(order("ann", most), nil) })) {
		h.sellTo("ann", most-1)
		expect(h, ruleOnce, what, seatOfSale(most), h.sell(order("ann", most), f))
	}
}
