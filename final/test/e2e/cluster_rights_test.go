package e2e

import (
	"context"
	"flag"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/localcluster"
)

var rightsRounds = flag.Int("rights.rounds", 1, "how often a permission is revoked while a member is paused")

// The tests of ch08-client/v3rpc run whole histories of permission changes against a delayed member. In
// this file, the delayed member is a process that is paused while the others, of both kinds, continue.

// staleCalls are the calls that al sends to the delayed member just after losing the permission for
// their keys. Permissions in a nested transaction, such as the first call, are not checked when the
// entry is applied.
var staleCalls = []string{
	`KV/Txn success { request_txn { success { request_put { key: "late/1" value: "al" } } } }`,
	`Lease/LeaseRevoke ID: 80`,
	`KV/Put key: "late/1" value: "al"`,
	`KV/Range key: "late/1"`,
}

// checkRevokedRights revokes a permission of al while a member is paused. As soon as that is
// acknowledged, al tries to use the permission on this member.
func (c *testCluster) checkRevokedRights(rounds int) {
	c.t.Helper()
	c.callAsRoot(`Lease/LeaseGrant ID: 80 TTL: 10000`, `KV/Put key: "late/1" lease: 80`)
	for range rounds {
		late, asked := c.followerAndOther()
		root, al := c.signIn(asked, "root"), c.signIn(asked, "al")
		change := func(call string) { require.Equal(c.t, "OK", c.call(asked, root, call), call) }
		change(`Auth/RoleGrantPermission name: "r" perm { permType: READWRITE key: "late/" range_end: "late0" }`)
		require.Equal(c.t, "OK", c.call(late, al, `KV/Put key: "late/1" ignore_lease: true`), "a granted permission takes effect on every member immediately")

		require.NoError(c.t, late.Pause())
		change(`Auth/RoleRevokePermission role: "r" key: "late/" range_end: "late0"`)
		answers := make(chan string)
		for _, call := range staleCalls {
			go func() { answers <- c.retryCall(late, al, call) + " to " + call }()
		}
		// Let the calls arrive before the revocation does. Otherwise the test would be weaker.
		time.Sleep(pollInterval)
		require.NoError(c.t, late.Resume())
		for range staleCalls {
			require.Contains(c.t, <-answers, "PermissionDenied", "a revoked permission is invalid on every member")
		}

		// A watch is checked against the member's own state, which includes the revocation by now.
		require.Contains(c.t, c.watchCode(late, al, "late/1"), "PermissionDenied")
	}
}

// followerAndOther returns a follower of our kind, which will be paused, and another member.
func (c *testCluster) followerAndOther() (late, other *localcluster.Member) {
	leader := c.leader()
	for _, m := range c.Members() {
		if m != leader && c.kindOf(m) == oursKind {
			late = m
		}
	}
	for _, m := range c.Members() {
		if m != late {
			other = m
		}
	}
	return late, other
}

// retryCall repeats a call while the leader changes, and returns the answer.
func (c *testCluster) retryCall(m *localcluster.Member, token, call string) string {
	ctx, cancel := context.WithTimeout(withToken(context.Background(), token), callTimeout)
	defer cancel()
	for {
		answer, err := callGRPC(ctx, c.conn(m), call)
		if err != nil {
			return err.Error()
		}
		if !strings.HasPrefix(answer, "[Unavailable]") {
			return answer
		}
	}
}

// watchCode returns how a member answers a request to watch a key: "OK", or the reason of the
// refusal.
func (c *testCluster) watchCode(m *localcluster.Member, token, key string) string {
	ctx, cancel := context.WithTimeout(withToken(context.Background(), token), callTimeout)
	defer cancel()
	stream, err := stub.NewWatchClient(c.conn(m)).Watch(ctx)
	if err != nil {
		return err.Error()
	}
	_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
		CreateRequest: &pb.WatchCreateRequest{Key: []byte(key)}}})
	r, err := stream.Recv()
	switch {
	case err != nil:
		return err.Error()
	case r.Canceled:
		return r.CancelReason
	}
	return "OK"
}
