package admission

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch06-storage/interval"
	"insideetcd/ch07-server/auth"
)

// reading is a read of one key by user u, whose steps the test performs.
type reading struct {
	*member
	key   string
	r     Read
	step  Step
	read  []string // what was read, attempt by attempt
	while func()   // happens while it reads
}

func (m *member) reads(key string, f Freshness) *reading {
	c := &reading{member: m, key: key, while: func() {}}
	c.r, c.step = m.Read(f)
	return c
}

func (c *reading) does(actions ...Action) *reading {
	c.t.Helper()
	for i, want := range actions {
		require.Equal(c.t, want.String(), c.step.Do.String(), "step %d of %v", i+1, actions)
		if want == CatchUp {
			c.catchUp()
			c.step = c.r.CaughtUp(nil)
			continue
		}
		who, err := c.identify("u")
		c.step = c.r.Identified(who, err,
			func(who *auth.Info) error { return c.State.Accounts().MayRead(who, interval.Point([]byte(c.key))) },
			func() error {
				c.read = append(c.read, c.value(c.key))
				c.while()
				return nil
			})
	}
	return c
}

func (c *reading) ends() error {
	c.t.Helper()
	require.Equal(c.t, Done.String(), c.step.Do.String())
	return c.step.Err
}

func TestAReadFailsIfItsPermissionIsRevokedMidway(t *testing.T) {
	m := started(t)
	m.makeAccounts()
	m.enableAuth()
	c := m.reads("k", Linearizable)
	c.while = func() { m.forbid("k") }
	require.ErrorIs(t, c.does(CatchUp, Identify, Identify).ends(), auth.ErrPermissionDenied)
	require.Len(t, c.read, 1)
}

// A long read ends even while an operator adds users all the time.
func TestARequestReadsOnceWhileTheAuthStoreChanges(t *testing.T) {
	m := started(t)
	m.makeAccounts()
	for _, enabled := range []bool{false, true} {
		if enabled {
			m.enableAuth()
		}
		c := m.reads("k", Linearizable)
		c.while = func() { m.permit(fmt.Sprint("another ", enabled)) }
		require.NoError(t, c.does(CatchUp, Identify, Identify).ends())
		require.Len(t, c.read, 1)
	}
}

func TestAuthenticationIsEnabledDuringARead(t *testing.T) {
	m := started(t)
	m.makeAccounts()
	c := m.reads("secret", Local)
	c.while = m.enableAuth
	require.ErrorIs(t, c.does(Identify, Identify).ends(), auth.ErrPermissionDenied)
}

func TestFreshnessDecidesWhetherAMemberCatchesUp(t *testing.T) {
	m, lagging := oneLagsBehind(t)
	m.commit(put("k", "1"))
	m.commit(put("new", "1"))

	known := lagging.reads("k", Local).does(Identify)
	require.NoError(t, known.ends())
	require.Equal(t, []string{"<none>"}, known.read, "a serializable read can return old data")
	require.ErrorIs(t, lagging.reads("new", Local).does(Identify).ends(), auth.ErrPermissionDenied)

	m.commit(put("k", "2"))
	c := lagging.reads("k", Linearizable).does(CatchUp, Identify)
	require.NoError(t, c.ends())
	require.Equal(t, []string{"2"}, c.read)
}
