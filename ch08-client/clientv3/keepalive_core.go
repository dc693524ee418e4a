package clientv3

import (
	"cmp"
	"time"

	"github.com/google/btree"
)

// renewals knows when each lease has to be renewed. It has no clock: the time is an argument. A client
// may have tens of thousands of leases, so only a new connection visits them all.
//
//	K1  A renewal is sent when a third of the TTL has passed since the last response, or at once if
//	    there was none. It is sent again only on a new connection: a stream loses nothing, and a
//	    copy would only delay the requests behind it.
//	K2  A lease without a response until its deadline is given up: it may have ended.
//	K3  Before the first response the TTL is not known. Such a lease is given up when no lease at all
//	    had a response for firstTimeout: until then its request may be waiting behind the others.
type renewals struct {
	firstTimeout time.Duration
	lastResponse time.Time // for any lease

	leases map[LeaseID]*renewal
	byWake *btree.BTreeG[*renewal]
}

type renewal struct {
	id        LeaseID
	wake      time.Time // when to send the next request; after that, when to give up
	deadline  time.Time // zero before the first response
	requested bool
}

func newRenewals(firstTimeout time.Duration) *renewals {
	earlier := func(a, b *renewal) bool { return cmp.Or(a.wake.Compare(b.wake), cmp.Compare(a.id, b.id)) < 0 }
	return &renewals{firstTimeout: firstTimeout, leases: map[LeaseID]*renewal{}, byWake: btree.NewG(16, earlier)}
}

// add starts to renew a lease.
func (r *renewals) add(id LeaseID, now time.Time) {
	if r.leases[id] == nil {
		r.leases[id] = &renewal{id: id}
		r.schedule(r.leases[id], now)
	}
}

func (r *renewals) remove(id LeaseID) {
	if l := r.leases[id]; l != nil {
		r.byWake.Delete(l)
		delete(r.leases, id)
	}
}

func (r *renewals) schedule(l *renewal, wake time.Time) {
	r.byWake.Delete(l) // BEFORE its key changes
	l.wake = wake
	r.byWake.ReplaceOrInsert(l)
}

// wakeAt returns the next time at which advance has work to do.
func (r *renewals) wakeAt() (at time.Time, ok bool) {
	if l, ok := r.byWake.Min(); ok {
		return l.wake, true
	}
	return time.Time{}, false
}

// advance returns the leases for which a request has to be sent now, and those that are given up.
func (r *renewals) advance(now time.Time) (due, overdue []LeaseID) {
	for l, ok := r.byWake.Min(); ok && !l.wake.After(now); l, ok = r.byWake.Min() {
		firstDeadline := r.lastResponse.Add(r.firstTimeout)
		switch {
		case !l.requested:
			due = append(due, l.id)
			l.requested = true
			r.schedule(l, cmp.Or(l.deadline, now.Add(r.firstTimeout)))
		case l.deadline.IsZero() && firstDeadline.After(now): // K3
			r.schedule(l, firstDeadline)
		default:
			overdue = append(overdue, l.id)
			r.remove(l.id)
		}
	}
	return due, overdue
}

// answered records a renewal; ttl is in seconds. With a ttl of 0 the lease has ended.
func (r *renewals) answered(id LeaseID, ttl int64, now time.Time) {
	r.lastResponse = now
	if ttl <= 0 {
		r.remove(id)
	} else if l := r.leases[id]; l != nil {
		life := time.Duration(ttl) * time.Second
		l.requested = false
		l.deadline = now.Add(life)
		r.schedule(l, now.Add(life/3))
	}
}

// unanswered returns the leases whose requests a new connection has to send, the most urgent first.
func (r *renewals) unanswered() (ids []LeaseID) {
	r.byWake.Ascend(func(l *renewal) bool {
		if l.requested {
			ids = append(ids, l.id)
		}
		return true
	})
	return ids
}
