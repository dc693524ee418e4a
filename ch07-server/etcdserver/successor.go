package etcdserver

import (
	"sync"
	"time"
)

// A successorCheck decides whether a leader has to ask a quorum before it tells a renewing client that a lease is
// missing. A successor that the leader has not heard of could have granted that lease. The check relies on the members'
// clocks (see LEASE-MISSING in final/DIFFERS.md). It is safe for concurrent use.
//
// No confirmation rules out a successor during a leadership transfer, so each missing lease then needs its own. That
// could delay a stream of renewals until its live leases expire. A transfer therefore has an allowance of a fifth of an
// election timeout, and no longer counts once renewals have waited for that long.
//
// Invariants:
//  1. If the last confirmation is old enough for an election, there may be a successor, whatever is left of the
//     allowance.
//  2. Only a new transfer gets a new allowance. Otherwise repeated messages to one member would prolong the delay.
//  3. Waits that overlap are charged to the allowance only once, because they delay different streams.
type successorCheck struct {
	cfg *ServerConfig

	mu           sync.Mutex
	confirmedAt  time.Time     // when the last successful call of duties.ConfirmLeadership began
	timeoutNowAt time.Time     // when this member last sent MsgTimeoutNow
	timeoutNowTo uint64        // the member to which it sent that message
	waited       time.Duration // how much of the allowance has been spent
	waitedUntil  time.Time     // when the last wait ended
}

// mayHaveSuccessor reports whether another member could have been elected since this leader was last confirmed.
func (c *successorCheck) mayHaveSuccessor() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	timeout := c.cfg.ElectionTimeout()

	if c.transferring() && c.waited < timeout/5 {
		return true
	}

	// Any other election needs a majority that has not heard from the leader for an election timeout.
	// Followers count ticks, and the first tick may come right after the confirmation.
	return time.Since(c.confirmedAt) >= timeout-c.cfg.tick()
}

// transferring reports whether the target of the last transfer may still take over. The target campaigns as soon as
// MsgTimeoutNow arrives, even if the leader has given up by then, so a second election timeout allows for a message
// that is delayed. The caller must hold mu.
func (c *successorCheck) transferring() bool {
	return time.Since(c.timeoutNowAt) < 2*c.cfg.ElectionTimeout()
}

// recordConfirmation records that a quorum has confirmed this leader, in a round that began at the given time.
func (c *successorCheck) recordConfirmation(began time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.confirmedAt = began
}

// recordTimeoutNow records that this leader is telling a member to take over.
func (c *successorCheck) recordTimeoutNow(to uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if to != c.timeoutNowTo || !c.transferring() {
		c.waited = 0
	}
	c.timeoutNowAt, c.timeoutNowTo = time.Now(), to
}

// recordWait charges the time since began to the allowance of the current transfer.
func (c *successorCheck) recordWait(began time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.waited += min(time.Since(began), time.Since(c.waitedUntil))
	c.waitedUntil = time.Now()
}
