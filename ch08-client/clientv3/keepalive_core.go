package clientv3

import (
	"cmp"
	"slices"
	"time"

	"github.com/google/btree"
)

// renewals is the schedule of a client's lease renewals. It has no clock of its own, so the caller
// passes in the time. A client may have tens of thousands of leases, so no operation visits them all,
// except to find the requests that must be resent after a reconnection.
//
//	K1  A lease is renewed as soon as it is added, and then a third of its TTL after each response.
//	    A request is repeated only on a new stream. An open stream does not lose messages, so a
//	    duplicate would merely delay the requests behind it.
//	K2  If a whole TTL and then giveUpDelay pass without a response, the lease is abandoned.
//	K3  Until the first response for a lease, its TTL is unknown. Such a lease is abandoned only when
//	    firstTimeout has passed without a response for any lease. As long as responses keep arriving,
//	    the lease's request may simply be queued behind other requests.
//	K4  If the member refuses to renew a lease, the other leases are still renewed. A refusal ends the stream,
//	    so the next stream repeats the remaining requests, and the refused lease is tried again later. Each
//	    refusal thus delays the others, and hundreds of refusals can make them expire.
type renewals struct {
	firstTimeout time.Duration
	lastResponse time.Time // when the latest response arrived, for any lease
	requests     int64     // how many requests have been made, not counting those that a new stream repeats

	leases map[LeaseID]*renewal
	byWake *btree.BTreeG[*renewal]
}

// giveUpDelay is how long the client keeps trying after a lease may have expired. The lease often still
// exists, because a new leader restarts all countdowns. etcd's client looks for overdue leases once a
// second, so it too keeps trying for up to that long.
const giveUpDelay = time.Second

// renewal is the schedule entry for one lease.
type renewal struct {
	id       LeaseID
	wake     time.Time // when to send the next request or, if one is outstanding, when to give up
	deadline time.Time // when to give up; zero until the first response or refusal
	request  int64     // the sequence number of the outstanding request, or 0 if there is none
}

func newRenewals(firstTimeout time.Duration) *renewals {
	earlier := func(a, b *renewal) bool { return cmp.Or(a.wake.Compare(b.wake), cmp.Compare(a.id, b.id)) < 0 }
	return &renewals{firstTimeout: firstTimeout, leases: map[LeaseID]*renewal{}, byWake: btree.NewG(16, earlier)}
}

// add schedules a lease for immediate renewal, unless it is already in the schedule.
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
	r.byWake.Delete(l) // the tree is ordered by l.wake, so remove l before changing that field
	l.wake = wake
	r.byWake.ReplaceOrInsert(l)
}

// wakeAt returns the next time at which a lease must be renewed or abandoned. It returns false if there
// are no leases.
func (r *renewals) wakeAt() (at time.Time, ok bool) {
	if l, ok := r.byWake.Min(); ok {
		return l.wake, true
	}
	return time.Time{}, false
}

// advance moves the schedule forward to now. It returns the leases that are due for a renewal, and the
// leases whose responses are overdue. It removes the overdue leases from the schedule.
func (r *renewals) advance(now time.Time) (due, overdue []LeaseID) {
	for l, ok := r.byWake.Min(); ok && !l.wake.After(now); l, ok = r.byWake.Min() {
		firstDeadline := r.lastResponse.Add(r.firstTimeout)
		switch {
		case l.request == 0:
			due = append(due, l.id)
			r.requests++
			l.request = r.requests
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

// answered records the response to a renewal. The ttl is in seconds, and 0 means that the lease is gone.
func (r *renewals) answered(id LeaseID, ttl int64, now time.Time) {
	r.lastResponse = now
	if ttl <= 0 {
		r.remove(id)
	} else if l := r.leases[id]; l != nil {
		life := time.Duration(ttl) * time.Second
		l.request = 0
		l.deadline = now.Add(life + giveUpDelay)
		r.schedule(l, now.Add(life/3))
	}
}

// refused records that the member has denied the permission to renew a lease (invariant K4). The error
// does not name the lease, but a member handles requests in order, so it is the oldest outstanding one.
//
// The lease is not abandoned before its deadline, because the permission may be granted again. Each attempt
// costs a stream, so a lease that has a lot of time left is tried less often.
func (r *renewals) refused(now time.Time) {
	waiting := r.unanswered()
	if len(waiting) == 0 {
		return
	}

	l := r.leases[waiting[0]]
	l.request = 0
	l.deadline = cmp.Or(l.deadline, now.Add(r.firstTimeout))
	left := l.deadline.Sub(now)
	pause := max(longPause, left/10)
	r.schedule(l, now.Add(min(pause, left)))
}

// unanswered returns the leases with outstanding requests, in the order of those requests. A new stream has
// to send them again. If the most urgent lease came first, one that is always refused would block the others.
func (r *renewals) unanswered() (ids []LeaseID) {
	for id, l := range r.leases {
		if l.request != 0 {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, func(a, b LeaseID) int { return cmp.Compare(r.leases[a].request, r.leases[b].request) })
	return ids
}
