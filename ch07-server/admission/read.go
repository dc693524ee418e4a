package admission

import (
	"cmp"

	"insideetcd/ch07-server/auth"
)

// Freshness says how up to date a member must be when it answers from its own
// stores.
type Freshness uint8

const (
	// Local reads the current state of this member without waiting.
	Local Freshness = iota
	// Serializable is the same, but the member catches up before it refuses a user: it may not have
	// applied yet that the permission was granted.
	Serializable
	// Linearizable includes everything that was acknowledged, at any member, before the call.
	Linearizable
)

// Read is a request that a member answers from its own stores. It has steps like a Write, and
// never proposes.
//
// Invariant: if the auth store changes during the read, the caller's permission is checked again
// AFTER it: it may have been revoked between the first check and the read, and no entry will be
// checked later. The read itself is not repeated: otherwise a long read might never end while
// users and roles keep changing.
type Read struct {
	c               *Control
	needs           Freshness
	accountsVersion auth.Version // the auth store of this check
	refusal         error        // the refusal before the member caught up
	hasRead         bool
	outcome         error // of the read
}

// Read starts a read.
func (c *Control) Read(needs Freshness) (Read, Step) {
	r := Read{c: c, needs: needs}
	if needs == Linearizable {
		return r, Step{Do: CatchUp}
	}
	step := r.identify() // BEFORE r is copied
	return r, step
}

// CaughtUp is called when this member has caught up, or with the error if it could not. After an
// error, a request that was refused before stays refused.
func (r *Read) CaughtUp(err error) Step {
	if err != nil {
		return refuse(cmp.Or(r.refusal, err))
	}
	return r.identify()
}

// identify asks for the user of the call.
func (r *Read) identify() Step {
	r.accountsVersion = r.c.State.Accounts().Version() // BEFORE the user is identified
	return Step{Do: Identify}
}

// Identified is called with the user of the call (nil: none), or the error of the identification.
// It calls do, which reads, if permitted returns no error. (The functions are arguments and not
// fields, so that they stay on the caller's stack.)
func (r *Read) Identified(who *auth.Info, err error, permitted func(*auth.Info) error, do func() error) Step {
	if err != nil {
		return refuse(err)
	}
	accounts := r.c.State.Accounts()
	if accounts.Enabled() {
		err = permitted(who)
	}
	refused := err != nil
	switch {
	case refused:
	case r.hasRead:
		return refuse(r.outcome)
	default:
		r.outcome = do()
		r.hasRead = true
		err = r.outcome
	}
	switch {
	case accounts.Version() != r.accountsVersion:
		return r.identify()
	case refused && r.needs == Serializable && r.refusal == nil && r.c.Member.Leader() != 0:
		r.refusal = err
		return Step{Do: CatchUp}
	}
	return refuse(err)
}
