package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/final/localcluster"
)

// hostileWithAuth are calls that al makes through Debian's member, with the outcome there, and then
// through ours, with the outcome here. Debian's etcd proposes some calls that it should refuse, and
// every member then applies them. If differs names a regression, our server refuses the call before it
// becomes a log entry.
var hostileWithAuth = []struct{ name, differs, there, here, call string }{
	{"puts a key", "", "OK", "OK", `KV/Put key: "a/1" value: "2"`},
	{"puts a foreign key", "", "PermissionDenied", "PermissionDenied", `KV/Put key: "x/1" value: "al"`},
	{"puts a read-only key", "", "PermissionDenied", "PermissionDenied", `KV/Put key: "r/1" value: "al"`},
	{"reads the previous value of a write-only key", "", "PermissionDenied", "PermissionDenied",
		`KV/Put key: "w/1" value: "al" prev_kv: true`},
	{"does the same inside a transaction", "A2", "OK", "PermissionDenied", `KV/Txn success { request_put { key: "w/1" value: "al" prev_kv: true } }`},
	{"puts a foreign key inside a transaction", "", "PermissionDenied", "PermissionDenied", `KV/Txn success { request_put { key: "x/1" value: "al" } }`},
	{"puts a foreign key in the branch that is not executed", "", "PermissionDenied", "PermissionDenied",
		`KV/Txn compare { key: "a/1" target: VERSION result: LESS version: 0 } success { request_put { key: "x/1" value: "al" } }`},
	{"compares a foreign key", "", "PermissionDenied", "PermissionDenied", `KV/Txn compare { key: "x/1" target: VALUE value: "secret" } success { request_put { key: "a/1" value: "3" } }`},
	{"puts a foreign key inside a nested transaction", "A2", "OK", "PermissionDenied",
		`KV/Txn success { request_txn { success { request_put { key: "x/1" value: "taken" } } } }`},
	{"reads and deletes all keys in a transaction of depth three", "A2", "OK", "PermissionDenied",
		`KV/Txn success { request_txn { success { request_txn { success { request_range { key: "x/" range_end: "\000" } } success { request_delete_range { key: "x/1" range_end: "x/l" prev_kv: true } } } } } }`},
	{"compares a foreign key inside a nested transaction", "A2", "OK", "PermissionDenied",
		`KV/Txn success { request_txn { compare { key: "x/leased" target: VALUE value: "secret" } success { request_put { key: "a/guess" value: "right" } } failure { request_put { key: "a/guess" value: "wrong" } } } }`},
	{"puts with a lease that has a foreign key", "", "PermissionDenied", "PermissionDenied",
		`KV/Put key: "a/2" value: "1" lease: 77`},
	{"does the same inside a transaction", "A2", "OK", "PermissionDenied", `KV/Txn success { request_put { key: "a/2" value: "1" lease: 77 } }`},
	{"puts with a lease that has only permitted keys", "", "OK", "OK", `KV/Txn success { request_put { key: "a/3" value: "1" lease: 78 } }`},
	{"puts with a lease that does not exist", "", "NotFound", "NotFound", `KV/Txn success { request_put { key: "a/3" value: "1" lease: 4711 } }`},
	{"revokes the lease of a foreign key", "", "PermissionDenied", "PermissionDenied", `Lease/LeaseRevoke ID: 77`},
	{"deletes all keys from a permitted one on", "", "PermissionDenied", "PermissionDenied",
		`KV/DeleteRange key: "a/" range_end: "\000"`},
	{"deletes all keys from a permitted one on, inside a transaction", "", "PermissionDenied", "PermissionDenied", `KV/Txn success { request_delete_range { key: "a/" range_end: "\000" } }`},
	{"deletes all keys from a foreign one on, inside a nested transaction", "A2", "OK", "PermissionDenied",
		`KV/Txn success { request_txn { success { request_delete_range { key: "x/" range_end: "\000" } } } }`},
	{"deletes many keys inside a nested transaction, and puts a key", "A2", "OK", "PermissionDenied",
		`KV/Txn success { request_put { key: "a/4" value: "1" } } success { request_txn { success { request_delete_range { key: "b" range_end: "\000" } } } }`},
	{"deletes permitted keys and puts one of them", "S9", "OK", "InvalidArgument",
		`KV/Txn success { request_txn { success { request_put { key: "a/5" value: "1" } } } } success { request_txn { success { request_delete_range { key: "a/" range_end: "a0" } } } }`},
	{"deletes an interval that begins with a permitted key", "", "PermissionDenied", "PermissionDenied", `KV/DeleteRange key: "a/" range_end: "a1"`},
	{"deletes an interval that ends with a permitted key", "", "PermissionDenied", "PermissionDenied", `KV/DeleteRange key: "a" range_end: "a0"`},
	{"deletes an interval between two permitted ones", "", "PermissionDenied", "PermissionDenied",
		`KV/DeleteRange key: "a/" range_end: "w0"`},
	{"deletes an empty permitted interval", "", "OK", "OK", `KV/DeleteRange key: "a/9" range_end: "a/1"`},
	{"deletes an empty foreign interval", "", "PermissionDenied", "PermissionDenied",
		`KV/DeleteRange key: "x/9" range_end: "x/1"`},
	{"grants the role root", "", "PermissionDenied", "PermissionDenied", `Auth/UserGrantRole user: "al" role: "root"`},
	{"grants a permission", "", "PermissionDenied", "PermissionDenied", `Auth/RoleGrantPermission name: "r" perm { permType: READWRITE key: "x" range_end: "\000" }`},
	{"disables authentication", "", "PermissionDenied", "PermissionDenied", `Auth/AuthDisable`},
}

// withoutToken are calls that are made without a token, most of which etcd 3.4 accepts. It also accepts
// alarms, but an alarm would make all later rows fail.
var withoutToken = []struct{ name, there, here, call string }{
	{"puts", "InvalidArgument", "InvalidArgument", `KV/Put key: "a/1" value: "anonymous"`},
	{"puts inside a nested transaction", "OK", "InvalidArgument", `KV/Txn success { request_txn { success { request_put { key: "x/anonymous" value: "was here" } } } }`},
	{"grants a lease", "OK", "InvalidArgument", `Lease/LeaseGrant ID: 79 TTL: 10000`},
	{"revokes a lease without keys", "OK", "InvalidArgument", `Lease/LeaseRevoke ID: 79`},
	{"revokes a lease with keys", "InvalidArgument", "InvalidArgument", `Lease/LeaseRevoke ID: 77`},
	{"compacts", "OK", "InvalidArgument", `KV/Compact revision: 3`},
}

// The test sends each call in hostileWithAuth and withoutToken through Debian's member ("there"), and then
// through ours ("here"). Each call must have the outcome that its row lists, and all members must hold the
// same data after it. At the end, they must also agree on the keys of leases, and on users and roles.
func TestHostileEntriesWithAuth(t *testing.T) {
	reference(t)
	t.Parallel()
	c := startCluster(t, "odd", "--bcrypt-cost", "4") // m1 is ours, and m2 and m3 are Debian's.
	own, debian := c.Member("m1"), c.Member("m2")
	c.switchAuthOn()
	there, here := c.signIn(debian, "al"), c.signIn(own, "al")
	for _, row := range hostileWithAuth {
		got := c.call(debian, there, row.call)
		c.catchUp()
		c.requireSameData()
		c.t.Logf("al %s (%s): %s", row.name, got, c.hash(own))
		require.Equal(t, row.there, got, "al %s, through Debian's", row.name)
		require.Equal(t, row.here, c.call(own, here, row.call), "al %s, through ours", row.name)
		require.Equal(t, row.differs != "", row.there != row.here, row.name)
		c.requireSameData()
	}
	c.callAsRoot(`KV/Put key: "x/1" value: "back"`, `KV/Put key: "x/leased" value: "back" lease: 77`)
	for _, row := range withoutToken {
		got := c.call(debian, "", row.call)
		c.catchUp()
		c.requireSameData()
		c.t.Logf("without a token: %s (%s): %s", row.name, got, c.hash(own))
		require.Equal(t, row.there, got, "without a token: %s, through Debian's", row.name)
		require.Equal(t, row.here, c.call(own, "", row.call), "without a token: %s, through ours", row.name)
		c.requireSameData()
	}
	for _, lease := range []string{"77", "78"} { // switchAuthOn has granted these two leases.
		require.Equal(t, c.keysOfLease(debian, lease), c.keysOfLease(own, lease), "the keys of lease "+lease)
	}
	c.checkPermissions()
}

// catchUp returns when every running member has applied all entries that are committed now,
// including those that change no revision.
func (c *testCluster) catchUp() {
	c.t.Helper()
	c.callAsRoot(slices.Repeat([]string{`KV/Range key: "a/1"`}, len(c.running()))...) // one read through each member
}

// keysOfLease returns the keys of a lease as a member lists them.
func (c *testCluster) keysOfLease(m *localcluster.Member, lease string) string {
	c.t.Helper()
	answer := c.answer(context.Background(), m, "Lease/LeaseTimeToLive keys: true ID: "+lease)
	var keys []string
	for line := range strings.Lines(answer) {
		if strings.HasPrefix(line, "keys") {
			keys = append(keys, line)
		}
	}
	slices.Sort(keys)
	return strings.Join(keys, "")
}

// A change to users and roles through one member takes effect on all members, and survives when each of them
// is killed and restarted. The changes include new users, a new password that invalidates old tokens, and a
// revoked permission.
func TestAccountsAreTheSameOnAllMembers(t *testing.T) {
	reference(t)
	t.Parallel()
	c := startCluster(t, "ood", "--bcrypt-cost", "4") // m1 and m2 are ours, and m3 is Debian's.
	c.switchAuthOn()
	c.checkPermissions()
	for i, via := range c.Members() {
		user := fmt.Sprint("user", i)
		for _, call := range []string{
			`Auth/UserAdd name: "` + user + `" password: "` + user + `"`,
			`Auth/RoleAdd name: "of-` + user + `"`,
			`Auth/RoleGrantPermission name: "of-` + user + `" perm { permType: READWRITE key: "` + user +
				`/" range_end: "` + user + `0" }`,
			`Auth/UserGrantRole user: "` + user + `" role: "of-` + user + `"`,
		} {
			require.Equal(t, "OK", c.call(via, c.signIn(via, "root"), call))
		}
		// Debian's etcd reads the auth revision before it waits for a token, so on a member that is
		// behind, the revision would be out of date.
		c.catchUp()
		for _, m := range c.Members() {
			token := c.signIn(m, user)
			for _, at := range c.Members() { // a token of one member is valid on all
				require.Equal(t, "OK", c.call(at, token, `KV/Put key: "`+user+`/1" value: "1"`),
					"%s made via %s, signed in at %s, at %s", user, via.Name, m.Name, at.Name)
				require.Equal(t, "PermissionDenied", c.call(at, token, `KV/Put key: "a/1" value: "1"`))
			}
		}
		c.requireSameDataAndAccounts()
	}
	al := c.signIn(c.Member("m1"), "al")
	m3 := c.Member("m3")

	// Setting the password invalidates the tokens of al, even though the password stays the same.
	require.Equal(t, "OK", c.call(m3, c.signIn(m3, "root"), `Auth/UserChangePassword name: "al" password: "al"`))
	for _, m := range c.Members() {
		c.eventually("the old token is invalid at "+m.Name, func() error {
			if code := c.call(m, al, `KV/Range key: "a/1"`); code != "Unauthenticated" {
				return errors.New(code)
			}
			return nil
		})
	}
	c.checkRevokedRights(*rightsRounds)
	for _, m := range c.Members() {
		m.Kill()
		c.leader()
		require.NoError(t, m.Start())
		c.healthy()
		c.signInAsRoot(m)
		c.checkPermissions()
	}
}
