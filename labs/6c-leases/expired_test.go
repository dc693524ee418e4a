package leases

import (
	"testing"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/lease"

	"github.com/stretchr/testify/require"
)

// The primary offers each lease for revocation as soon as it expires, the earliest first. A member that has been
// demoted offers none. The arguments of expectOffers are the time in seconds and the expected lease IDs.
func TestLeasesAreOfferedAtTheirExpiry(t *testing.T) {
	play(t, func(m *member) {
		m.promote()
		m.expectOffers(ruleExpired, 0)

		m.grant(1, 12)
		m.grant(2, 11)
		m.grant(3, 10)
		m.grant(4, 60)
		m.expectOffers(ruleExpired, 9.999)
		m.expectOffers(ruleExpired, 10, 3)
		m.expectOffers(ruleExpired, 12.5, 2, 1)

		m.demote()
		m.expectOffers(ruleExpired, 100)
	})
}

// An expired lease that has not been revoked is offered again once three seconds have passed since the last offer.
// That holds every time, for each lease, and however late the last offer was.
func TestAnOfferIsRepeated(t *testing.T) {
	play(t, func(m *member) {
		m.promote()
		m.grant(1, 10)
		m.grant(2, 11)
		m.expectOffers(ruleRetry, 11, 1, 2)
		label := lang.Text{EN: "the lease exists and is expired", ZH: "租約還在，而且仍然是過期的"}
		expect(m, ruleRetry, label, true, m.IsExpired(1))

		m.expectOffers(ruleRetry, 13.999)
		for _, second := range []float64{14, 17.5, 20.5, 100, 103, 9000} {
			m.expectOffers(ruleRetry, second, 1, 2)
			m.expectOffers(ruleRetry, second+2.999)
		}

		// Lease 3 expires before leases 4 and 5, but once it has been offered, it comes after them in the queue.
		m.expectOffers(ruleRetry, 9003, 1, 2)
		m.grant(3, 2)
		m.grant(4, 4)
		m.expectOffers(ruleRetry, 9005.5, 3)
		m.grant(5, 2)
		m.expectOffers(ruleExpired, 9009, 1, 2, 4, 5, 3)
	})
}

// One call offers at most 500 expired leases for revocation, and the next call offers the remainder.
func TestOffersAreLimited(t *testing.T) {
	play(t, func(m *member) {
		m.promote()
		m.tell(lang.Text{
			EN: "501 leases are granted with TTL 10; the limit is 500",
			ZH: "創建501個租約，TTL都是10；limit是500",
		})
		for id := range lease.ID(501) {
			_, err := m.Grant(id+1, 10)
			require.NoError(m.T, err)
		}
		m.checkpoint(501, 4)

		m.at(11)
		expect(m, ruleLimit, lang.Text{EN: "number of offers", ZH: "上報的租約個數"}, 500, len(m.offers()))

		remainder := m.Expired()
		label := lang.Text{EN: "number of offers in the next call", ZH: "下一次呼叫上報的租約個數"}
		expect(m, ruleLimit, label, 1, len(remainder))
		m.expectLogged(ruleRetry, 501, 10, 4)

		// The result belongs to the caller, so a later call must not overwrite it.
		m.at(14)
		m.offers()
		label = lang.Text{EN: "the snapshot that was returned at 11s", ZH: "第11秒傳回的租約副本"}
		want := lease.Lease{ID: 501, TTL: 10, RemainingTTL: 4, Remaining: -time.Second}
		expect(m, ruleExpired, label, want, *remainder[0])
	})
}
