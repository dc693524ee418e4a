package leases

import (
	"math/rand/v2"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/lease"
	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var many = 0
var longer = 0

func TestOffersOfLargeLeases(t *testing.T) {
	keys := strings.Split("abcdefghijklmnopqrstuvwxyz", "")
	seeds.Drawn(func(rnd *rand.Rand) {
		play(t, func(m *member) {
			n, ttl := many+1+rnd.IntN(4), 5+rnd.Int64N(50)
			m.promote()
			m.grant(1, ttl, keys[:n]...)
			due := float64(ttl)
			for ; n > 0; n-- {
				m.expectOffers(ruleLarge, due-0.001)
				m.expectOffers(ruleLarge, due, 1)
				if due += 3; n >= many {
					due += float64(longer)
				}
				m.tell(lang.Text{EN: "a key is deleted, %d remain", ZH: "刪除一個鍵，還剩%d個"}, n-1)
				expect(m, ruleLarge, lang.Text{EN: "error", ZH: "錯誤"}, nil, m.Assign([]byte(keys[n-1]), lease.NoLease))
			}
		})
	})
}
