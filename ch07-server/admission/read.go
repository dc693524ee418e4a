package admission

import (
	"cmp"
	"context"

	"insideetcd/ch07-server/auth"
)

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

// Read serves a request from this member's own stores. It calls permitted to check the user, who is nil if
// the client is anonymous. If the check passes, it calls read and returns its error.
//
// If the auth store changes during the read, the permission is checked again afterward. The permission may
// have been revoked just before the data was read, and a read, unlike a write, has no log entry that would
// be checked again later. The data is not read a second time, because a long read might then never finish
// while users and roles keep changing.
func (c *Control) Read(ctx context.Context, needs Freshness,
	permitted func(*auth.Info) error, read func() error) error {
	if needs == Linearizable {
		if err := c.Member.LinearizableReadNotify(ctx); err != nil {
			return err
		}
	}

	checkedAt, err := c.checkReader(ctx, permitted)
	if err != nil {
		return err
	}
	readErr := read()
	if c.State.Accounts().Version() != checkedAt {
		_, err = c.checkReader(ctx, permitted)
	}
	return cmp.Or(err, readErr)
}

// checkReader identifies the user and calls permitted. It also returns the version that the auth store had
// before the check. If the auth store changes during a check that fails, the check is repeated.
func (c *Control) checkReader(ctx context.Context, permitted func(*auth.Info) error) (auth.Version, error) {
	accounts := c.State.Accounts()
	for {
		checkedAt := accounts.Version()
		who, err := c.Member.AuthInfoFromCtx(ctx)
		if err != nil || !accounts.Enabled() {
			return checkedAt, err
		}
		if err := permitted(who); err == nil || accounts.Version() == checkedAt {
			return checkedAt, err
		}
	}
}
