package v3rpc

import (
	"context"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/v3electionpb"
	"insideetcd/ch01-intro/api/v3lockpb"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// unnamedCall is a call whose log entry has no user name, or has one that etcd 3.4 does not check.
type unnamedCall struct {
	name string
	// root says whether the call needs the root role. Otherwise any user may make it.
	root bool
	do   func(ctx context.Context, c *grpc.ClientConn) error
}

var unnamedCalls = []unnamedCall{
	{"add a user", true, func(ctx context.Context, c *grpc.ClientConn) error {
		_, err := stub.NewAuthClient(c).UserAdd(ctx, &pb.AuthUserAddRequest{Name: "x", Password: "x"})
		return err
	}},
	{"switch authentication off", true, func(ctx context.Context, c *grpc.ClientConn) error {
		_, err := stub.NewAuthClient(c).AuthDisable(ctx, &pb.AuthDisableRequest{})
		return err
	}},
	{"add a member", true, func(ctx context.Context, c *grpc.ClientConn) error {
		request := &pb.MemberAddRequest{PeerURLs: []string{"http://x:1"}, IsLearner: true}
		_, err := stub.NewClusterClient(c).MemberAdd(ctx, request)
		return err
	}},
	{"raise an alarm", true, func(ctx context.Context, c *grpc.ClientConn) error {
		request := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, Alarm: pb.AlarmType_NOSPACE}
		_, err := stub.NewMaintenanceClient(c).Alarm(ctx, request)
		return err
	}},
	{"take a snapshot", true, func(ctx context.Context, c *grpc.ClientConn) error {
		stream, err := stub.NewMaintenanceClient(c).Snapshot(ctx, &pb.SnapshotRequest{})
		if err == nil {
			_, err = stream.Recv()
		}
		return err
	}},
	{"compact the history", true, func(ctx context.Context, c *grpc.ClientConn) error {
		_, err := stub.NewKVClient(c).Compact(ctx, &pb.CompactionRequest{Revision: 1})
		return err
	}},
	{"grant a lease", false, func(ctx context.Context, c *grpc.ClientConn) error {
		_, err := stub.NewLeaseClient(c).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 100})
		return err
	}},
	{"wait for a lock", false, func(ctx context.Context, c *grpc.ClientConn) error {
		_, err := stub.NewLockClient(c).Lock(ctx, &v3lockpb.LockRequest{Name: []byte("x")})
		return err
	}},
}

func isRefusal(err error) bool {
	switch status.Code(err) {
	case codes.PermissionDenied, codes.Unauthenticated, codes.InvalidArgument:
		return true
	}
	return false
}

// A member must refuse every call in unnamedCalls once the caller's user is deleted. It must refuse those that
// need root as soon as the user has lost that role. The member has to check when it receives such a call, because
// etcd 3.4 does not check the caller when it applies the log entry.
func TestCallsWithoutAUserNameAreRefusedAfterARevocation(t *testing.T) {
	inLateCluster(t, func(t *testing.T, c *cluster) {
		a := newAccounts(t, c)
		late := c.conns[c.late]
		for _, d := range unnamedCalls {
			a.add("bo")
			if d.root {
				a.grant("bo", "root")
			}
			bo := with(t.Context(), a.signIn("bo"))
			if d.root {
				a.revoke("bo", "root")
				time.Sleep(time.Second) // the late member applies the change
				require.True(t, isRefusal(d.do(bo, late)), "a user without the root role must not %s", d.name)
			}
			a.delete("bo")
			time.Sleep(time.Second)
			require.True(t, isRefusal(d.do(bo, late)), "a deleted user must not %s", d.name)
		}
	})
}

// The late member is a follower that hears of every change 300 ms after the others. It must still use the
// caller's current roles to decide whether the caller may add a user or a member.
func TestALateMemberJudgesAdministratorsByTheirCurrentRoles(t *testing.T) {
	inLateCluster(t, func(t *testing.T, c *cluster) {
		a := newAccounts(t, c)
		a.add("bo")
		bo := with(t.Context(), a.signIn("bo"))
		late := c.conns[c.late]
		addUser, addMember := unnamedCalls[0], unnamedCalls[2]

		for _, d := range []unnamedCall{addUser, addMember} {
			time.Sleep(time.Second) // the late member knows that bo is an ordinary user
			a.grant("bo", "root")
			require.NoError(t, d.do(bo, late), "a user who has just become root may %s", d.name)

			a.revoke("bo", "root")
			require.True(t, isRefusal(d.do(bo, late)), "a user who has just lost the root role must not %s", d.name)
		}
	})
}

// Once authentication is enabled, a client without a user can no longer use keys, or change users or members.
// That is true even on the late member, a follower that hears of every change 300 ms after the others.
func TestEnablingAuthenticationTakesEffectOnEveryMember(t *testing.T) {
	calls := map[string]func(context.Context, *grpc.ClientConn) error{}
	for _, d := range unnamedCalls[:3] { // the calls that change users and members
		calls[d.name] = d.do
	}
	for _, u := range uses[:8] { // the calls that use keys
		calls[u.name] = func(ctx context.Context, c *grpc.ClientConn) error { return u.do(ctx, c, 0) }
	}
	inLateCluster(t, func(t *testing.T, c *cluster) {
		root := with(t.Context(), newAccounts(t, c).root) // newAccounts enables authentication.
		answers := make(chan string)
		// Make the calls concurrently, so that they all arrive before the member learns of the change.
		for name, call := range calls {
			go func() {
				if err := call(t.Context(), c.conns[c.late]); !isRefusal(err) {
					answers <- fmt.Sprintf("%s: %v", name, err)
				} else {
					answers <- ""
				}
			}()
		}
		_, err := stub.NewKVClient(c.conns[c.late]).Put(root, &pb.PutRequest{Key: []byte("k")})
		require.NoError(t, err, "the late member also checks the token")
		for range calls {
			require.Empty(t, <-answers, "a revocation takes effect on every member")
		}
	})
}

// Status, the member list and the alarms need a user, and a compaction needs root (CVE-2026-33413).
// The first two are what an operator asks during an outage, so they must not wait for a majority.
func TestClusterStatusRequiresAUser(t *testing.T) {
	inLateCluster(t, func(t *testing.T, c *cluster) {
		a := newAccounts(t, c) // This enables authentication. a.keys is a connection to one member.
		a.add("al")
		al := with(t.Context(), a.signIn("al"))
		maintenance := stub.NewMaintenanceClient(a.keys)
		status := func(ctx context.Context) error {
			_, err := maintenance.Status(ctx, &pb.StatusRequest{})
			return err
		}
		members := func(ctx context.Context) error {
			_, err := stub.NewClusterClient(a.keys).MemberList(ctx, &pb.MemberListRequest{})
			return err
		}
		alarms := func(ctx context.Context) error {
			_, err := maintenance.Alarm(ctx, &pb.AlarmRequest{})
			return err
		}

		for _, call := range []func(context.Context) error{status, members, alarms} {
			require.ErrorIs(t, call(t.Context()), rpctypes.ErrGRPCUserEmpty)
			require.NoError(t, call(al))
		}
		_, err := stub.NewKVClient(a.keys).Compact(al, &pb.CompactionRequest{Revision: 1})
		require.ErrorIs(t, err, rpctypes.ErrGRPCPermissionDenied)

		// Stop the two members that the client is not connected to.
		c.members[c.late].Stop()
		c.members[(c.late+2)%3].Stop()
		stopped := time.Now()
		require.NoError(t, status(al))
		require.NoError(t, members(al))
		require.Zero(t, time.Since(stopped), "virtual time has passed, so a call waited for the other members")
	})
}

// Permissions are still checked during a NOSPACE alarm, and clearing a CORRUPT alarm leaves NOSPACE in force.
// etcd 3.4 gets both of these wrong.
func TestAnAlarmDoesNotAffectOtherChecks(t *testing.T) {
	inCluster(t, 0, 0, func(t *testing.T, c *cluster) {
		a := newAccounts(t, c)
		a.add("al") // This user has no permissions.
		al := with(t.Context(), a.signIn("al"))
		kv := stub.NewKVClient(a.keys)
		alarm := func(action pb.AlarmRequest_AlarmAction, kind pb.AlarmType) {
			_, err := stub.NewMaintenanceClient(a.keys).Alarm(a.ctx(), &pb.AlarmRequest{Action: action, Alarm: kind})
			require.NoError(t, err)
		}

		alarm(pb.AlarmRequest_ACTIVATE, pb.AlarmType_NOSPACE)
		_, err := kv.DeleteRange(al, &pb.DeleteRangeRequest{Key: []byte("k")})
		require.ErrorIs(t, err, rpctypes.ErrGRPCPermissionDenied)

		alarm(pb.AlarmRequest_ACTIVATE, pb.AlarmType_CORRUPT)
		alarm(pb.AlarmRequest_DEACTIVATE, pb.AlarmType_CORRUPT)
		_, err = kv.Put(a.ctx(), &pb.PutRequest{Key: []byte("k")})
		require.ErrorIs(t, err, rpctypes.ErrGRPCNoSpace)
	})
}

// Only the leader can tell that the learner is not ready. That error therefore shows that the follower forwarded
// the promotion, and that the leader accepted the caller.
func TestAFollowerForwardsAPromotionWhileAuthenticationIsEnabled(t *testing.T) {
	inCluster(t, 0, 0, func(t *testing.T, c *cluster) { // Nothing is delayed, so c.late is just a follower.
		root := newAccounts(t, c).ctx()
		follower := stub.NewClusterClient(c.conns[c.late])
		added, err := follower.MemberAdd(root, &pb.MemberAddRequest{PeerURLs: []string{"http://x:1"}, IsLearner: true})
		require.NoError(t, err)

		_, err = follower.MemberPromote(root, &pb.MemberPromoteRequest{ID: added.Member.ID})
		require.ErrorIs(t, err, rpctypes.ErrGRPCLearnerNotReady)
	})
}

// The late member is a follower that hears of every change 300 ms after the others. Its list must still have
// the three original members and the learner that was just added.
func TestALinearizableMemberListIncludesTheLatestChange(t *testing.T) {
	inLateCluster(t, func(t *testing.T, c *cluster) {
		learner := &pb.MemberAddRequest{PeerURLs: []string{"http://x:1"}, IsLearner: true}
		_, err := stub.NewClusterClient(c.leader()).MemberAdd(t.Context(), learner)
		require.NoError(t, err)

		list, err := stub.NewClusterClient(c.conns[c.late]).MemberList(t.Context(),
			&pb.MemberListRequest{Linearizable: true})
		require.NoError(t, err)
		require.Len(t, list.Members, 4)
	})
}

// A client may still send an old token when it signs in, or after authentication was switched off.
func TestAnOldTokenIsIgnoredWhereNoneIsNeeded(t *testing.T) {
	inLateCluster(t, func(t *testing.T, c *cluster) {
		a := newAccounts(t, c) // This enables authentication. a.keys is a connection to one member.
		old := with(t.Context(), "expired.1")
		_, err := a.users.Authenticate(old, &pb.AuthenticateRequest{Name: "root", Password: "root"})
		require.NoError(t, err)

		_, err = a.users.AuthDisable(a.ctx(), &pb.AuthDisableRequest{})
		require.NoError(t, err)
		_, err = stub.NewKVClient(a.keys).Put(old, &pb.PutRequest{Key: []byte("a")})
		require.NoError(t, err)
	})
}

// A watch, a stream of renewals and an observer of an election are open when their user loses a
// permission. Each must stop, while a watcher of other keys continues.
func TestStreamsEndWhenTheirPermissionIsRevoked(t *testing.T) {
	inLateCluster(t, func(t *testing.T, c *cluster) {
		a := newAccounts(t, c)
		a.add("al")
		// Let the role r read and write the prefixes s0/ and s1/. The second argument is the range end.
		a.permit("s0/", "s00")
		a.permit("s1/", "s10")
		a.grant("al", "r")
		ctx, late := with(t.Context(), a.signIn("al")), c.conns[c.late]
		a.put("s0/leased", 7) // The key is attached to lease 7, so renewing that lease needs permission.
		a.put("s0/leader/1", 0)
		time.Sleep(time.Second) // the late member has applied all this

		watch, err := stub.NewWatchClient(late).Watch(ctx)
		require.NoError(t, err)
		next := func() string {
			r, err := watch.Recv()
			require.NoError(t, err)
			r.Header.Revision = 0
			return format(r)
		}
		for i, key := range []string{"s0/", "s1/"} {
			request := create(&pb.WatchCreateRequest{Key: []byte(key), RangeEnd: []byte(key[:2] + "0")})
			require.NoError(t, watch.Send(request))
			require.Contains(t, next(), "created", i)
		}
		renewals, err := stub.NewLeaseClient(late).LeaseKeepAlive(ctx)
		require.NoError(t, err)
		renew := func() error {
			require.NoError(t, renewals.Send(&pb.LeaseKeepAliveRequest{ID: 7}))
			_, err := renewals.Recv()
			return err
		}
		require.NoError(t, renew())
		observed, err := stub.NewElectionClient(late).Observe(ctx, &v3electionpb.LeaderRequest{
			Name: []byte("s0/leader"),
		})
		require.NoError(t, err)
		_, err = observed.Recv()
		require.NoError(t, err)
		a.put("s0/a", 0)
		require.Contains(t, next(), "PUT s0/a")

		a.forbid("s0/", "s00")
		time.Sleep(time.Second) // the late member applies the change
		require.True(t, isRefusal(renew()), "a stream of renewals must end when its permission is revoked")
		a.put("s0/leader/1", 0)
		a.put("s0/a", 0)
		a.put("s1/a", 0)
		require.Equal(t, "id=0 rev=0 canceled reason: rpc error: code = PermissionDenied desc = etcdserver: permission denied", next(),
			"a watcher must be canceled when its permission is revoked")
		require.Contains(t, next(), "id=1 rev=0 PUT s1/a", "the other watchers of the stream continue")
		_, err = observed.Recv()
		require.Error(t, err, "observing an election must end when its permission is revoked")
		require.NotErrorIs(t, err, io.EOF)
	})
}

// To observe an election, the server reads the leader, sends it, and then watches its key. A client that stops
// reading can hold the server in between for as long as it likes, and must not escape a revocation that way. How
// many large responses it takes depends on gRPC's buffers, so the test tries several numbers of leaders.
func TestAStalledObserverGetsNothingAfterARevocation(t *testing.T) {
	for leaders := 1; leaders <= 5; leaders++ {
		inCluster(t, 0, 0, func(t *testing.T, c *cluster) {
			a := newAccounts(t, c)
			a.add("al")
			a.permit("e/", "e0")
			a.grant("al", "r")
			al, cancel := context.WithTimeout(with(t.Context(), a.signIn("al")), time.Minute)
			defer cancel()
			observed, err := stub.NewElectionClient(a.keys).Observe(al, &v3electionpb.LeaderRequest{Name: []byte("e")})
			require.NoError(t, err)

			kv := stub.NewKVClient(a.keys)
			put := func(leader int, value []byte) {
				_, err := kv.Put(a.ctx(), &pb.PutRequest{Key: fmt.Append(nil, "e/", leader), Value: value})
				require.NoError(t, err)
			}
			for leader := 1; leader <= leaders; leader++ {
				put(leader, make([]byte, 300_000))
				_, err := kv.DeleteRange(a.ctx(), &pb.DeleteRangeRequest{Key: fmt.Append(nil, "e/", leader-1)})
				require.NoError(t, err)
				time.Sleep(time.Second) // the server sends the new leader, unless it is stalled
			}
			a.revoke("al", "r")
			put(leaders, []byte("secret"))

			for err == nil {
				var r *v3electionpb.LeaderResponse
				r, err = observed.Recv()
				require.NotEqual(t, "secret", string(r.GetKv().GetValue()), "after %d leaders", leaders)
			}
			require.ErrorContains(t, err, "permission denied")
		})
	}
}

// Provisioning tools set passwords again on every run, and some clients never reopen a watch that was canceled.
// As in etcd, a new password therefore ends no watch, renewal, observer or wait for a lock.
func TestStreamsSurviveANewPassword(t *testing.T) {
	inCluster(t, 0, 0, func(t *testing.T, c *cluster) {
		a := newAccounts(t, c)
		a.add("al")
		a.permit("s/", "s0")
		a.grant("al", "r")
		a.put("s/leased", 7)
		a.put("s/job/1", 0) // This key holds the lock s/job, and leads the election of that name.
		al := with(t.Context(), a.signIn("al"))

		watch, err := stub.NewWatchClient(a.keys).Watch(al)
		require.NoError(t, err)
		next := func() *pb.WatchResponse {
			r, err := watch.Recv()
			require.NoError(t, err)
			return r
		}
		request := create(&pb.WatchCreateRequest{Key: []byte("s/a")})
		require.NoError(t, watch.Send(request))
		require.False(t, next().Canceled)

		renewals, err := stub.NewLeaseClient(a.keys).LeaseKeepAlive(al)
		require.NoError(t, err)
		observed, err := stub.NewElectionClient(a.keys).Observe(al, &v3electionpb.LeaderRequest{Name: []byte("s/job")})
		require.NoError(t, err)
		_, err = observed.Recv()
		require.NoError(t, err)
		locked := make(chan error, 1)
		go func() {
			_, err := stub.NewLockClient(a.keys).Lock(al, &v3lockpb.LockRequest{Name: []byte("s/job"), Lease: 7})
			locked <- err
		}()
		time.Sleep(time.Second) // the call is waiting for the lock

		_, err = a.users.UserChangePassword(a.ctx(), &pb.AuthUserChangePasswordRequest{Name: "al", Password: "new"})
		require.NoError(t, err)
		a.put("s/a", 0)
		require.Contains(t, format(next()), "PUT s/a", "the watcher continues")
		require.NoError(t, watch.Send(request))
		require.Equal(t, rpctypes.ErrGRPCInvalidAuthToken.Error(), next().CancelReason, "a new watcher needs a new token")

		require.NoError(t, renewals.Send(&pb.LeaseKeepAliveRequest{ID: 7}))
		_, err = renewals.Recv()
		require.NoError(t, err, "renewals continue")

		_, err = stub.NewLockClient(a.keys).Unlock(a.ctx(), &v3lockpb.UnlockRequest{Key: []byte("s/job/1")})
		require.NoError(t, err)
		require.NoError(t, <-locked, "the waiter gets the lock")
		_, err = observed.Recv()
		require.NoError(t, err, "the observer sees the next leader")
	})
}

// The lease has no keys, so renewing it takes no permission. The caller still has to be a user who exists.
func TestStreamsEndWhenTheirUserIsDeleted(t *testing.T) {
	inCluster(t, 0, 0, func(t *testing.T, c *cluster) {
		grantLeases(t, c.leader(), 7)
		a := newAccounts(t, c)
		a.add("al")
		a.grant("al", "root")
		al := with(t.Context(), a.signIn("al"))

		watch, err := stub.NewWatchClient(a.keys).Watch(al)
		require.NoError(t, err)
		require.NoError(t, watch.Send(create(&pb.WatchCreateRequest{Key: []byte("a")})))
		_, err = watch.Recv()
		require.NoError(t, err)
		renewals, err := stub.NewLeaseClient(a.keys).LeaseKeepAlive(al)
		require.NoError(t, err)
		renew := func() error {
			require.NoError(t, renewals.Send(&pb.LeaseKeepAliveRequest{ID: 7}))
			_, err := renewals.Recv()
			return err
		}
		require.NoError(t, renew())

		a.delete("al")
		require.True(t, isRefusal(renew()), "a deleted user must not renew a lease")
		a.put("a", 0)
		r, err := watch.Recv()
		require.NoError(t, err)
		require.True(t, r.Canceled, "a deleted user must not get events")
		require.Empty(t, r.Events)
	})
}

// Streams that were opened before authentication was enabled must keep delivering events. Operators enable it
// while their clients are running. A client signs in when its next call is rejected, but nothing would make it
// restart a watch.
func TestStreamsFromBeforeAuthenticationContinue(t *testing.T) {
	inLateCluster(t, func(t *testing.T, c *cluster) {
		conn := c.conns[c.late]
		_, err := stub.NewKVClient(conn).Put(t.Context(), &pb.PutRequest{Key: []byte("e/1")})
		require.NoError(t, err)
		observed, err := stub.NewElectionClient(conn).Observe(t.Context(),
			&v3electionpb.LeaderRequest{Name: []byte("e")})
		require.NoError(t, err)
		_, err = observed.Recv()
		require.NoError(t, err)

		watch, err := stub.NewWatchClient(conn).Watch(t.Context())
		require.NoError(t, err)
		next := func() string {
			r, err := watch.Recv()
			require.NoError(t, err)
			return format(r)
		}
		request := create(&pb.WatchCreateRequest{Key: []byte("e/1")})
		require.NoError(t, watch.Send(request))
		require.Contains(t, next(), "created")

		a := newAccounts(t, c) // This enables authentication.
		a.put("e/1", 0)
		require.Contains(t, next(), "PUT e/1")
		_, err = observed.Recv()
		require.NoError(t, err)

		require.NoError(t, watch.Send(request))
		require.Contains(t, next(), "user name is empty", "a new watcher on the old stream needs a user")
	})
}

// accounts lets root change users and roles through the follower that is not late.
type accounts struct {
	t     *testing.T
	users stub.AuthClient
	keys  *grpc.ClientConn
	root  string
}

// newAccounts enables authentication, and returns as soon as this is acknowledged.
func newAccounts(t *testing.T, c *cluster) *accounts {
	a := &accounts{t: t, keys: c.conns[(c.late+1)%3]}
	a.users = stub.NewAuthClient(a.keys)
	a.add("root")
	a.grant("root", "root")
	_, err := a.users.RoleAdd(t.Context(), &pb.AuthRoleAddRequest{Name: "r"})
	require.NoError(t, err)
	time.Sleep(time.Second) // the late member has applied all this
	_, err = a.users.AuthEnable(t.Context(), &pb.AuthEnableRequest{})
	require.NoError(t, err)
	a.root = a.signIn("root")
	return a
}

func (a *accounts) ctx() context.Context { return with(a.t.Context(), a.root) }

func (a *accounts) signIn(name string) string {
	r, err := a.users.Authenticate(a.t.Context(), &pb.AuthenticateRequest{Name: name, Password: name})
	require.NoError(a.t, err)
	return r.Token
}

func (a *accounts) add(name string) {
	_, err := a.users.UserAdd(a.ctx(), &pb.AuthUserAddRequest{Name: name, Password: name})
	require.NoError(a.t, err)
}

func (a *accounts) delete(name string) {
	_, err := a.users.UserDelete(a.ctx(), &pb.AuthUserDeleteRequest{Name: name})
	require.NoError(a.t, err)
}

func (a *accounts) grant(name, role string) {
	_, err := a.users.UserGrantRole(a.ctx(), &pb.AuthUserGrantRoleRequest{User: name, Role: role})
	require.NoError(a.t, err)
}

func (a *accounts) revoke(name, role string) {
	_, err := a.users.UserRevokeRole(a.ctx(), &pb.AuthUserRevokeRoleRequest{Name: name, Role: role})
	require.NoError(a.t, err)
}

func (a *accounts) permit(from, to string) {
	perm := &authpb.Permission{PermType: authpb.Permission_READWRITE, Key: []byte(from), RangeEnd: []byte(to)}
	_, err := a.users.RoleGrantPermission(a.ctx(), &pb.AuthRoleGrantPermissionRequest{Name: "r", Perm: perm})
	require.NoError(a.t, err)
}

func (a *accounts) forbid(from, to string) {
	_, err := a.users.RoleRevokePermission(a.ctx(), &pb.AuthRoleRevokePermissionRequest{
		Role: "r", Key: []byte(from), RangeEnd: []byte(to),
	})
	require.NoError(a.t, err)
}

// put writes a key. If lease is not 0, put grants that lease and attaches the key to it.
func (a *accounts) put(key string, lease int64) {
	if lease != 0 {
		_, err := stub.NewLeaseClient(a.keys).LeaseGrant(a.ctx(), &pb.LeaseGrantRequest{ID: lease, TTL: 1000})
		require.NoError(a.t, err)
	}
	_, err := stub.NewKVClient(a.keys).Put(a.ctx(), &pb.PutRequest{Key: []byte(key), Lease: lease})
	require.NoError(a.t, err)
}
