package admission

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch06-storage/interval"
	"insideetcd/ch07-server/auth"
)

// read reads a key as user u, and returns the value that each attempt found. After each attempt, it calls
// the functions in meanwhile.
func (m *member) read(key string, needs Freshness, meanwhile ...func()) (values []string, err error) {
	permitted := func(who *auth.Info) error { return m.State.Accounts().MayRead(who, interval.Point([]byte(key))) }
	err = m.Read(m.as("u"), needs, permitted, func() error {
		values = append(values, m.value(key))
		for _, change := range meanwhile {
			change()
		}
		return nil
	})
	return values, err
}

// User u may read k when the read starts. The callback revokes that permission just before the read returns.
func TestAReadFailsIfItsPermissionIsRevokedMidway(t *testing.T) {
	m := started(t)
	m.makeAccounts()
	m.enableAuth()
	_, err := m.read("k", Linearizable, func() { m.forbid("k") })
	require.ErrorIs(t, err, auth.ErrPermissionDenied)
}

// A long read must finish even if an operator keeps changing permissions. Here the callback grants an unrelated
// permission during the read. m.read returns one value for each attempt, and there must be only one.
func TestAReadIsNotRepeatedWhenTheAuthStoreChanges(t *testing.T) {
	m := started(t)
	m.makeAccounts()
	m.enableAuth()
	values, err := m.read("k", Linearizable, func() { m.permit("another") })
	require.NoError(t, err)
	require.Len(t, values, 1)
}

// If authentication is enabled while a read is running, a user without permission must not get the result. The
// read is made by user u, who may read only k.
func TestAuthenticationIsEnabledDuringARead(t *testing.T) {
	m := started(t)
	m.makeAccounts()
	_, err := m.read("secret", Local, m.enableAuth)
	require.ErrorIs(t, err, auth.ErrPermissionDenied)
}

// The lagging member has applied neither the put nor the entry that permits user u to read the key "new". A local
// (serializable) read therefore finds no value for k, and is denied access to "new".
func TestOnlyALinearizableReadCatchesUp(t *testing.T) {
	m, lagging := oneLagsBehind(t)
	m.commit(put("k", "1"))

	values, err := lagging.read("k", Local)
	require.NoError(t, err)
	require.Equal(t, []string{"<none>"}, values, "a serializable read can return old data")
	_, err = lagging.read("new", Local)
	require.ErrorIs(t, err, auth.ErrPermissionDenied)

	values, err = lagging.read("k", Linearizable)
	require.NoError(t, err)
	require.Equal(t, []string{"1"}, values, "a linearizable read sees every acknowledged write")
}
