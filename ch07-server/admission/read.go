package admission

import "insideetcd/ch07-server/auth"

// Freshness specifies how up to date a member has to be in order to serve a read.
type Freshness uint8

const (
	// Local reads this member's current state without waiting, as a serializable read does. The
	// permission is checked against that same state.
	Local Freshness = iota

	// Linearizable reads a state that includes every write acknowledged, by any member, before the
	// call.
	Linearizable
)

// A Read is a request that a member serves from its own stores. It proceeds in steps like a
// [Write], but never proposes anything.
//
// Invariant: if the auth store changes during the read, the permission is checked again afterward.
// The permission may have been revoked just before the data was read, and a read, unlike a write,
// has no log entry that would be checked again later. The data is not read a second time, because
// a long read might then never finish while users and roles keep changing.
type Read struct {
	c               *Control
	accountsVersion auth.Version // version of the auth store when the current check began
	hasRead         bool         // whether the data has been read
	outcome         error        // the error from reading the data, if any
}

// Read starts a read with the given freshness, and returns its first step.
func (c *Control) Read(needs Freshness) (Read, Step) {
	r := Read{c: c}
	if needs == Linearizable {
		return r, Step{Do: CatchUp}
	}
	step := r.identify() // modifies r, so it must run before r is copied into the result
	return r, step
}

// CaughtUp tells the read how its CatchUp step ended, and returns the next step.
func (r *Read) CaughtUp(err error) Step {
	if err != nil {
		return refuse(err)
	}
	return r.identify()
}

// identify returns an Identify step. It notes the version of the auth store first, so that any change
// during the check is detected.
func (r *Read) identify() Step {
	r.accountsVersion = r.c.State.Accounts().Version()
	return Step{Do: Identify}
}

// Identified tells the read how its Identify step ended, and returns the next step. If the client is
// anonymous, who is nil. Identified calls permitted to check the user and, if the check passes, calls
// do to read the data. These functions are not stored in r, so that they do not escape to the heap.
func (r *Read) Identified(who *auth.Info, err error, permitted func(*auth.Info) error, do func() error) Step {
	if err != nil {
		return refuse(err)
	}

	accounts := r.c.State.Accounts()
	if accounts.Enabled() {
		err = permitted(who)
	}
	if err == nil {
		if r.hasRead {
			return refuse(r.outcome)
		}
		r.outcome = do()
		r.hasRead = true
		err = r.outcome
	}

	if accounts.Version() != r.accountsVersion {
		return r.identify()
	}
	return refuse(err)
}
