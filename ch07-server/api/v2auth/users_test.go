package v2auth

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The empty string counts as a role name or a pattern like any other. It must not be taken to mean that no
// duplicate was found.
func TestGrantingTheEmptyStringTwiceIsADuplicate(t *testing.T) {
	twice := []string{"", ""}

	user := User{User: "joe", Roles: []string{"reader"}}
	_, err := user.merge(User{Grant: twice})
	require.ErrorContains(t, err, "Granting duplicate role")

	role := everything("reader")
	_, err = role.merge(Role{Grant: &Permissions{KV: Patterns{Read: twice}}})
	require.ErrorContains(t, err, "Granting duplicate read permission")
	_, err = role.merge(Role{Grant: &Permissions{KV: Patterns{Write: twice}}})
	require.ErrorContains(t, err, "Granting duplicate write permission")
}
