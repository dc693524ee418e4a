package lease

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// quorum imitates a cluster that elects another leader at the time deposed. A confirmation takes one
// round trip, and succeeds only if it began before that time.
type quorum struct {
	mu        sync.Mutex
	roundTrip time.Duration
	deposed   time.Time // the zero time means never
	asked     int
}

var errDeposed = errors.New("another member has been elected")

func (q *quorum) ConfirmLeadership(ctx context.Context) error {
	q.mu.Lock()
	q.asked++
	isDeposed := !q.deposed.IsZero() && !time.Now().Before(q.deposed)
	q.mu.Unlock()
	select {
	case <-time.After(q.roundTrip):
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if isDeposed {
		return errDeposed
	}
	return nil
}

// withQuorum makes m the primary of a cluster whose election timeout is extend.
func (m *member) withQuorum(roundTrip, extend time.Duration) *quorum {
	q := &quorum{roundTrip: roundTrip}
	m.SetLeadership(q)
	m.Promote(extend)
	return q
}

func (m *member) renew(id ID) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
	defer cancel()
	_, err := m.Renew(ctx, id)
	return err
}

// Before it acknowledges a renewal, the primary confirms with a quorum that it is still the leader. A confirmation
// stays valid for the extension that was passed to Promote, which is one second here. A new promotion needs a
// new confirmation.
func TestLeadershipIsConfirmedOncePerExtend(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		q := m.withQuorum(10*time.Millisecond, time.Second)
		m.grant(1, 60)
		for range 100 { // 10 s
			require.NoError(t, m.renew(1))
			synctest.Sleep(100 * time.Millisecond)
		}
		require.InDelta(t, 10, q.asked, 1, "confirmations for 100 renewals in 10 s")

		require.NoError(t, m.renew(1))
		asked := q.asked
		m.Demote()
		m.Promote(time.Second)
		require.NoError(t, m.renew(1))
		require.Equal(t, asked+1, q.asked, "a new term needs a new confirmation")
	})
}

// Before it acknowledges a renewal, the primary confirms with a quorum that it is still the leader. That takes 100 ms
// here, and the result is valid for one second, so 50 concurrent renewals need to ask only once.
func TestConcurrentRenewalsShareOneConfirmation(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		q := m.withQuorum(100*time.Millisecond, time.Second)
		m.grant(1, 60)
		var clients sync.WaitGroup
		for range 50 {
			clients.Go(func() {
				if err := m.renew(1); err != nil {
					t.Error(err)
				}
			})
		}
		clients.Wait()
		require.Equal(t, 1, q.asked)
	})
}

// A renewal fails if the primary cannot confirm its leadership. The test covers a deposed leader, a
// confirmation that takes too long, a canceled context and a demotion. If no Leadership is set, a renewal
// needs no confirmation.
func TestARenewalFailsWithoutAConfirmation(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		// The quorum responds immediately, and a confirmation is valid for one second.
		q := m.withQuorum(0, time.Second)
		m.grant(1, 60)
		require.NoError(t, m.renew(1))
		q.deposed = time.Now()
		synctest.Sleep(30 * time.Second)
		require.ErrorIs(t, m.renew(1), errDeposed)
		require.ErrorIs(t, m.renew(2), errDeposed,
			"a deposed leader must not report a lease as missing, because its successor may have granted it")
		require.Equal(t, 60*time.Second, m.Lookup(1).Remaining, "a renewal that fails may still extend the lease")

		q.deposed = time.Time{}
		q.roundTrip = 2 * time.Second
		require.ErrorContains(t, m.renew(1), "took 2s, but a new leader would extend leases by only 1s")
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		_, err := m.Renew(ctx, 1)
		require.ErrorIs(t, err, context.Canceled)

		go func() {
			time.Sleep(time.Second)
			m.Demote()
		}()
		require.ErrorIs(t, m.renew(1), ErrNotPrimary, "demoted during the confirmation")
		m.SetLeadership(nil)
		m.Promote(time.Second)
		require.NoError(t, m.renew(1), "without a Leadership, confirming is up to the caller")
	})
}

// A renewal arrives when the lease has 0.5 s left, and the confirmation takes 0.8 s. The lease must not expire in the
// meantime. The client counts the TTL from the response, so all 5 s must be left at that point. A renewal that arrives
// after the expiry cannot save the lease.
func TestALeaseDoesNotExpireWhileItsRenewalIsConfirmed(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		const roundTrip = 800 * time.Millisecond
		m.withQuorum(roundTrip, time.Second)
		m.grant(1, 5)
		m.grant(2, 4)
		synctest.Sleep(4500 * time.Millisecond)

		var clients sync.WaitGroup
		clients.Go(func() { assert.ErrorIs(t, m.renew(2), context.DeadlineExceeded) })
		defer clients.Wait()

		start := time.Now()
		require.NoError(t, m.renew(1))
		require.Equal(t, roundTrip, time.Since(start), "the response waits for the confirmation")
		require.Equal(t, 5*time.Second, m.Lookup(1).Remaining)
		require.Equal(t, []ID{2}, m.offered())
	})
}

// leadershipFunc is a function that implements Leadership.
type leadershipFunc func(ctx context.Context) error

func (f leadershipFunc) ConfirmLeadership(ctx context.Context) error { return f(ctx) }

// A demotion makes a waiting renewal fail immediately, even if no quorum responds to the confirmation.
func TestADemotionEndsAConfirmation(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		m.SetLeadership(leadershipFunc(func(ctx context.Context) error {
			<-ctx.Done()
			return errors.New("broken off")
		}))
		m.Promote(time.Second)
		m.grant(1, 60)
		began := time.Now()
		time.AfterFunc(100*time.Millisecond, m.Demote)
		require.ErrorIs(t, m.renew(1), ErrNotPrimary, "a demotion ends a confirmation: the renewal fails")
		require.Equal(t, 100*time.Millisecond, time.Since(began), "a demotion should end a confirmation immediately")
	})
}

// The member is demoted and promoted again during the first confirmation, so the renewal has to ask for a
// second one. Replacing the Leadership also invalidates a confirmation.
func TestAConfirmationIsValidForOneTerm(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		confirmations := 0
		m.SetLeadership(leadershipFunc(func(context.Context) error {
			confirmations++
			if confirmations == 1 {
				m.Demote()
				m.Promote(time.Second)
			}
			return nil
		}))
		m.Promote(time.Second)
		m.grant(1, 60)
		require.NoError(t, m.renew(1))
		require.Equal(t, 2, confirmations, "a confirmation is valid for one term, not for the next")
		q := &quorum{}
		m.SetLeadership(q)
		require.NoError(t, m.renew(1))
		require.Equal(t, 1, q.asked, "a new Leadership should be asked for its own confirmation")
	})
}

// Another leader is elected while the old one is paused or partitioned. The old leader does not know,
// and keeps renewing a lease for as long as it is allowed to. Each renewal promises a full TTL. The new
// leader must keep that promise even though it never hears of the renewal.
func TestRegression_L2_TheNextLeaderKeepsRenewedLeases(t *testing.T) {
	const ttl, extend = 10, time.Second
	for _, roundTrip := range []time.Duration{0, 30 * time.Millisecond, 400 * time.Millisecond} {
		for shift := range 12 { // offset between the election and the confirmations
			t.Run(fmt.Sprint(roundTrip, " ", shift), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					old, next := newMember(t, Config{}), newMember(t, Config{})
					defer old.stop()
					defer next.stop()
					q := old.withQuorum(roundTrip, extend)
					q.deposed = time.Now().Add(3*time.Second + time.Duration(shift)*100*time.Millisecond)
					old.grant(1, ttl)
					next.grant(1, ttl)
					time.AfterFunc(time.Until(q.deposed), func() { next.Promote(extend) })
					kept, refused := 0, 0
					for range 150 {
						if err := old.renew(1); err != nil {
							require.ErrorIs(t, err, errDeposed)
							refused++
						} else if !time.Now().Before(q.deposed) {
							kept++
							require.GreaterOrEqual(t, next.Lookup(1).Remaining, ttl*time.Second,
								"%v after the election", time.Since(q.deposed))
						}
						synctest.Sleep(50 * time.Millisecond)
					}
					require.NotZero(t, refused, "the old leader should refuse renewals within one election timeout")
					t.Log(kept, "renewals after the election,", refused, "refused")
				})
			})
		}
	}
}

// Before the server proposes to revoke an expired lease, it calls ConfirmExpired, which asks the quorum every
// time. The call must fail on a leader that has been deposed without knowing it, and must report false after a
// demotion.
func TestRegression_L1_AnOfferIsProposedOnlyByAConfirmedLeader(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		q := m.withQuorum(0, time.Second)
		m.grant(1, 10)
		require.NoError(t, m.renew(1))
		synctest.Sleep(12 * time.Second)
		require.Equal(t, []ID{1}, m.offered())
		expired, err := m.ConfirmExpired(context.Background(), 1)
		require.NoError(t, err)
		require.True(t, expired)

		asked := q.asked
		q.deposed = time.Now()
		_, err = m.ConfirmExpired(context.Background(), 1)
		require.ErrorIs(t, err, errDeposed, "a revocation cannot be undone, so it needs a fresh confirmation")
		require.Equal(t, asked+1, q.asked)

		q.deposed = time.Time{}
		m.Demote()
		expired, err = m.ConfirmExpired(context.Background(), 1)
		require.NoError(t, err)
		require.False(t, expired)
	})
}

// For 1 s after a promotion, the old leader may still renew a lease for its full TTL of 10 s. The new leader
// therefore lets the lease live until 11 s. A renewal at the new leader after 0.1 s must not shorten that, so
// 10.9 s are left. A renewal after the first second gives the usual 10 s.
func TestARenewalAtTheNextLeaderKeepsTheExtension(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		m.grant(1, 10)
		m.Promote(time.Second)
		synctest.Sleep(100 * time.Millisecond)
		require.NoError(t, m.renew(1))
		require.Equal(t, 10900*time.Millisecond, m.Lookup(1).Remaining)
		synctest.Sleep(time.Second)
		require.NoError(t, m.renew(1))
		require.Equal(t, 10*time.Second, m.Lookup(1).Remaining)
	})
}
