package clientv3

import (
	"cmp"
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
type renewals struct {
	firstTimeout time.Duration
	lastResponse time.Time // when the latest response arrived, for any lease

	leases map[LeaseID]*renewal
	byWake *btree.BTreeG[*renewal]
}

// giveUpDelay is how long the client keeps trying after a lease may have expired. The lease often still
// exists, because a new leader restarts all countdowns. etcd's client looks for overdue leases once a
// second, so it too keeps trying for up to that long.
const giveUpDelay = time.Second

// renewal is the schedule entry for one lease.
type renewal struct {
	id        LeaseID
	wake      time.Time // when to send the next request or, if one is outstanding, when to give up
	deadline  time.Time // when to give up; zero until the first response
	requested bool      // whether a request is outstanding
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

// answered records the response to a renewal. The ttl is in seconds, and 0 means that the lease is gone.
func (r *renewals) answered(id LeaseID, ttl int64, now time.Time) {
	r.lastResponse = now
	if ttl <= 0 {
		r.remove(id)
	} else if l := r.leases[id]; l != nil {
		life := time.Duration(ttl) * time.Second
		l.requested = false
		l.deadline = now.Add(life + giveUpDelay)
		r.schedule(l, now.Add(life/3))
	}
}

// unanswered returns the leases with outstanding requests, most urgent first. A new stream has to send
// those requests again.
func (r *renewals) unanswered() (ids []LeaseID) {
	r.byWake.Ascend(func(l *renewal) bool {
		if l.requested {
			ids = append(ids, l.id)
		}
		return true
	})
	return ids
}
