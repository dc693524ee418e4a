package e2e

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/localcluster"
)

// The helpers in this file test authentication in mixed clusters, where our members and Debian's have to
// permit the same requests when they apply them.

// call makes a call through a member with this token and returns its code, such as "OK" or
// "PermissionDenied".
func (c *testCluster) call(m *localcluster.Member, token, call string) string {
	c.t.Helper()
	code, _, _ := strings.Cut(strings.TrimPrefix(c.answer(withToken(context.Background(), token), m, call), "["), "]")
	return code
}

// answer repeats a call until it has an outcome. While the leader changes, a member cannot tell
// whether the request was applied. If a repeated call then finds its work already done, the first
// call has succeeded.
func (c *testCluster) answer(ctx context.Context, m *localcluster.Member, call string) (answer string) {
	c.t.Helper()
	again := false
	c.eventually(call, func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		answer, err = callGRPC(ctx, c.conn(m), call)
		require.NoError(c.t, err, call)
		if strings.HasPrefix(answer, "[Unavailable]") {
			again = true
			return errors.New(answer)
		}
		return nil
	})
	if again && (strings.HasPrefix(answer, "[FailedPrecondition]") ||
		strings.HasPrefix(answer, "[NotFound]") && strings.HasPrefix(call, "Lease/LeaseRevoke")) {
		return "[OK]"
	}
	return answer
}

// retryUnavailable repeats a read while the leader changes.
func retryUnavailable[A any](c *testCluster, ask func(context.Context) (A, error)) (answer A) {
	c.t.Helper()
	c.eventually("an answer", func() (err error) {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		defer cancel()
		if answer, err = ask(ctx); status.Code(err) != codes.Unavailable {
			require.NoError(c.t, err)
		}
		return err
	})
	return answer
}

// signIn returns a new token from a member. The password of each user is the name.
func (c *testCluster) signIn(m *localcluster.Member, user string) string {
	c.t.Helper()
	return retryUnavailable(c, func(ctx context.Context) (*pb.AuthenticateResponse, error) {
		return stub.NewAuthClient(c.conn(m)).Authenticate(withToken(ctx, ""), &pb.AuthenticateRequest{
			Name: user, Password: user,
		})
	}).Token
}

// signInAsRoot makes all further calls to these members with a token of root.
func (c *testCluster) signInAsRoot(members ...*localcluster.Member) {
	c.t.Helper()
	for _, m := range members {
		c.tokens[m.Name].set(c.signIn(m, "root"))
	}
}

// callAsRoot makes calls as root, each through the next member.
func (c *testCluster) callAsRoot(calls ...string) {
	c.t.Helper()
	for i, call := range calls {
		m := c.running()[i%len(c.running())]
		answer := c.answer(context.Background(), m, call)
		require.Truef(c.t, strings.HasPrefix(answer, "[OK]"), "%s through %s: %s", call, m.Name, answer)
	}
}

// switchAuthOn creates the users root and al, and enables authentication. al may read and write under
// a/, read under r/, and write under w/. Each step goes through a different member.
func (c *testCluster) switchAuthOn() {
	c.t.Helper()
	c.callAsRoot(
		`Auth/UserAdd name: "root" password: "root"`,
		`Auth/UserGrantRole user: "root" role: "root"`,
		`Auth/RoleAdd name: "r"`,
		`Auth/RoleGrantPermission name: "r" perm { permType: READWRITE key: "a/" range_end: "a0" }`,
		`Auth/RoleGrantPermission name: "r" perm { permType: READ key: "r/" range_end: "r0" }`,
		`Auth/RoleGrantPermission name: "r" perm { permType: WRITE key: "w/" range_end: "w0" }`,
		`Auth/UserAdd name: "al" password: "al"`,
		`Auth/UserGrantRole user: "al" role: "r"`,
		`KV/Put key: "a/1" value: "1"`, `KV/Put key: "r/1" value: "1"`,
		`KV/Put key: "w/1" value: "1"`, `KV/Put key: "x/1" value: "secret"`,
		`Lease/LeaseGrant ID: 77 TTL: 10000`, `KV/Put key: "x/leased" value: "secret" lease: 77`,
		`Lease/LeaseGrant ID: 78 TTL: 10000`, `KV/Put key: "a/leased" value: "1" lease: 78`,
		`Auth/AuthEnable`,
	)
	c.signInAsRoot(c.Members()...)
	c.requireSameDataAndAccounts()
}

// requireSameDataAndAccounts is requireSameData, and requires equal users, roles, permissions and
// auth revisions.
func (c *testCluster) requireSameDataAndAccounts() {
	c.t.Helper()
	c.requireSameData()
	var first string
	for i, m := range c.running() {
		all := c.accounts(m)
		if i == 0 {
			first = all
		}
		require.Equalf(c.t, first, all, "%s and %s", c.running()[0].Name, m.Name)
	}
	c.eventually("one auth revision", func() error {
		revisions := map[float64]bool{}
		for _, m := range c.running() {
			revisions[c.metric(m, "etcd_debugging_auth_revision")] = true
		}
		if len(revisions) != 1 {
			return fmt.Errorf("auth revisions: %v", revisions)
		}
		return nil
	})
}

// accounts returns the users and roles of a member as one text.
func (c *testCluster) accounts(m *localcluster.Member) string {
	c.t.Helper()
	client := stub.NewAuthClient(c.conn(m))
	var b strings.Builder
	for _, name := range retryUnavailable(c, func(ctx context.Context) (*pb.AuthUserListResponse, error) {
		return client.UserList(ctx, &pb.AuthUserListRequest{})
	}).Users {
		u := retryUnavailable(c, func(ctx context.Context) (*pb.AuthUserGetResponse, error) {
			return client.UserGet(ctx, &pb.AuthUserGetRequest{Name: name})
		})
		fmt.Fprintf(&b, "user %s: %v\n", name, u.Roles)
	}
	for _, name := range retryUnavailable(c, func(ctx context.Context) (*pb.AuthRoleListResponse, error) {
		return client.RoleList(ctx, &pb.AuthRoleListRequest{})
	}).Roles {
		r := retryUnavailable(c, func(ctx context.Context) (*pb.AuthRoleGetResponse, error) {
			return client.RoleGet(ctx, &pb.AuthRoleGetRequest{Role: name})
		})
		for _, p := range r.Perm {
			fmt.Fprintf(&b, "role %s: %s [%q, %q)\n", name, p.PermType, p.Key, p.RangeEnd)
		}
	}
	return b.String()
}

// forbidden are calls that every member has to refuse to al.
var forbidden = []string{
	`KV/Range key: "x/1"`,
	`KV/Range key: "a/" range_end: "\000"`,
	`KV/Range key: "w/1"`,
	`KV/Put key: "r/1" value: "al"`,
	`KV/DeleteRange key: "x/1"`,
	`KV/DeleteRange key: "w/" range_end: "w0" prev_kv: true`,
	`KV/Txn success { request_put { key: "x/1" value: "al" } }`,
	`Lease/LeaseRevoke ID: 77`,
	`Auth/UserGrantRole user: "al" role: "root"`,
	`Auth/UserList`,
}

// checkPermissions requires that every running member accepts what al may do and refuses everything
// else.
func (c *testCluster) checkPermissions() {
	c.t.Helper()
	for _, m := range c.running() {
		al := c.signIn(m, "al")
		require.Equal(c.t, "OK", c.call(m, al, `KV/Put key: "a/1" value: "al"`), m.Name)
		require.Equal(c.t, "OK", c.call(m, al, `KV/Range key: "r/" range_end: "r0"`), m.Name)
		for _, call := range forbidden {
			require.Equal(c.t, "PermissionDenied", c.call(m, al, call), "%s at %s", call, m.Name)
		}
		require.Equal(c.t, "InvalidArgument", c.call(m, "", `KV/Range key: "a/1"`), "without a token, at %s", m.Name)
		require.Equal(c.t, "Unauthenticated", c.call(m, "aaaaaaaaaaaaaaaa.1", `KV/Range key: "a/1"`),
			"with a wrong token, at %s", m.Name)
	}
	c.requireSameDataAndAccounts()
}
