package etcdserver

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch07-server/auth"
)

// nameTokens provides tokens that are user names, or "NAME@REVISION" for tokens with a revision.
type nameTokens struct {
	mu    sync.Mutex
	alive map[string]bool
}

func (n *nameTokens) Enable()              {}
func (n *nameTokens) Disable()             {}
func (n *nameTokens) NewSecret() string    { return "secret" }
func (n *nameTokens) Follow(auth.Progress) {}

func (n *nameTokens) Assign(e auth.Entry, username string, _ uint64) (string, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if e.Secret != "secret" || e.Index == 0 {
		return "", fmt.Errorf("an entry of index %d with secret %q", e.Index, e.Secret)
	}
	if n.alive == nil {
		n.alive = map[string]bool{}
	}
	n.alive[username] = true
	return username, nil
}

func (n *nameTokens) Info(_ context.Context, token string, revision uint64) (*auth.Info, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if name, digits, isSigned := strings.Cut(token, "@"); isSigned {
		bound, err := strconv.ParseUint(digits, 10, 64)
		return &auth.Info{Username: name, Revision: bound}, err == nil
	}
	return &auth.Info{Username: token, Revision: revision}, n.alive[token]
}

func (n *nameTokens) InvalidateUser(username string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.alive, username)
}

// withAuth configures nameTokens.
func withAuth(cfg ServerConfig) ServerConfig {
	cfg.TokenProvider, cfg.BcryptCost = &nameTokens{}, auth.MinBcryptCost
	return cfg
}

// as returns the context of a call with a user's token.
func as(t testing.TB, token string) context.Context {
	return auth.WithCredentials(t.Context(), auth.Credentials{Token: token})
}

// makeAccounts creates root, and user u, who may read and write k, l and m.
func makeAccounts(t testing.TB, s *EtcdServer) {
	t.Helper()
	ctx := t.Context()
	for _, name := range []string{"root", "u"} {
		_, err := s.UserAdd(ctx, &pb.AuthUserAddRequest{Name: name, Password: "of " + name, HashedPassword: "of 3.5"})
		require.NoError(t, err)
	}
	for user, role := range map[string]string{"root": "root", "u": "a"} {
		_, err := s.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: role})
		require.NoError(t, err)
		_, err = s.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: user, Role: role})
		require.NoError(t, err)
	}
	permit(t, s, ctx, "k", "n")
	_, err := s.AuthEnable(ctx, &pb.AuthEnableRequest{})
	require.NoError(t, err)
	for _, name := range []string{"root", "u"} {
		resp, err := s.Authenticate(ctx, &pb.AuthenticateRequest{Name: name, Password: "of " + name})
		require.NoError(t, err)
		require.Equal(t, name, resp.Token)
	}
}

func permit(t testing.TB, s *EtcdServer, ctx context.Context, key, end string) {
	t.Helper()
	_, err := s.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: "a", Perm: &authpb.Permission{
		PermType: authpb.Permission_READWRITE, Key: []byte(key), RangeEnd: []byte(end)}})
	require.NoError(t, err)
}

func putAs(t testing.TB, s *EtcdServer, user, key string) error {
	_, err := s.Put(as(t, user), &pb.PutRequest{Key: []byte(key), Value: []byte("v")})
	return err
}

func rangeAs(t testing.TB, s *EtcdServer, user, key string, serializable bool) error {
	_, err := s.Range(as(t, user), &pb.RangeRequest{Key: []byte(key), Serializable: serializable})
	return err
}

// Once authentication is on, a request needs a valid token of a user who has permission for its keys. Signing in
// needs the right password, and only root may turn authentication off.
func TestRequestsNeedAUserWithPermission(t *testing.T) {
	s := started(t, withAuth(config(t.TempDir())))
	put(t, s, "k", "v")
	put(t, s, "secret", "v")
	status, err := s.AuthStatus(t.Context(), &pb.AuthStatusRequest{})
	require.NoError(t, err)
	require.False(t, status.Enabled)

	// This enables authentication, and signs in root and u. User u may use only the keys from k up to n. A token
	// here is simply the name of a signed-in user, so "stolen" is invalid.
	makeAccounts(t, s)

	_, err = s.Put(t.Context(), &pb.PutRequest{Key: []byte("k")})
	require.ErrorIs(t, err, auth.ErrUserEmpty)
	require.ErrorIs(t, putAs(t, s, "stolen", "k"), auth.ErrInvalidAuthToken)
	require.NoError(t, putAs(t, s, "u", "k"))
	require.ErrorIs(t, putAs(t, s, "u", "secret"), auth.ErrPermissionDenied)
	require.NoError(t, putAs(t, s, "root", "secret"))
	for _, serializable := range []bool{true, false} {
		require.NoError(t, rangeAs(t, s, "u", "k", serializable))
		require.ErrorIs(t, rangeAs(t, s, "u", "secret", serializable), auth.ErrPermissionDenied)
		_, err = s.Range(t.Context(), &pb.RangeRequest{Key: []byte("k"), Serializable: serializable})
		require.ErrorIs(t, err, auth.ErrUserEmpty)
		_, err = s.Txn(as(t, "u"), &pb.TxnRequest{Compare: []*pb.Compare{{Key: []byte("secret")}}})
		require.ErrorIs(t, err, auth.ErrPermissionDenied, "a txn that only reads is a read")
	}
	_, err = s.DeleteRange(as(t, "u"), &pb.DeleteRangeRequest{Key: []byte("k"), RangeEnd: []byte{0}})
	require.ErrorIs(t, err, auth.ErrPermissionDenied)

	// Root's password is "of root", so both of these are wrong.
	for _, password := range []string{"", "of u"} {
		_, err = s.Authenticate(t.Context(), &pb.AuthenticateRequest{Name: "root", Password: password})
		require.ErrorIs(t, err, auth.ErrAuthFailed)
	}
	_, err = s.AuthDisable(as(t, "u"), &pb.AuthDisableRequest{})
	require.ErrorIs(t, err, auth.ErrPermissionDenied)
	_, err = s.AuthDisable(as(t, "root"), &pb.AuthDisableRequest{})
	require.NoError(t, err)
	put(t, s, "secret", "not of u")
}

// Root may list all users and roles. User u may see only its own account and its role, "a", which covers the keys
// from k up to n. The second half takes away the permission, role, password and account of u in turn, and then
// checks the auth status.
func TestUsersAndRolesAreListed(t *testing.T) {
	s := started(t, withAuth(config(t.TempDir())))
	makeAccounts(t, s)
	users, err := s.UserList(as(t, "root"), &pb.AuthUserListRequest{})
	require.NoError(t, err)
	require.Equal(t, []string{"root", "u"}, users.Users)
	require.EqualValues(t, s.KV().Rev(), users.Header.Revision)
	_, err = s.UserList(as(t, "u"), &pb.AuthUserListRequest{})
	require.ErrorIs(t, err, auth.ErrPermissionDenied)
	roles, err := s.RoleList(as(t, "root"), &pb.AuthRoleListRequest{})
	require.NoError(t, err)
	require.Equal(t, []string{"a", "root"}, roles.Roles)
	user, err := s.UserGet(as(t, "u"), &pb.AuthUserGetRequest{Name: "u"})
	require.NoError(t, err)
	require.Equal(t, []string{"a"}, user.Roles)
	role, err := s.RoleGet(as(t, "u"), &pb.AuthRoleGetRequest{Role: "a"})
	require.NoError(t, err)
	require.Equal(t, "k", string(role.Perm[0].Key))
	_, err = s.RoleGet(as(t, "u"), &pb.AuthRoleGetRequest{Role: "root"})
	require.ErrorIs(t, err, auth.ErrPermissionDenied)
	_, err = s.UserGet(as(t, "root"), &pb.AuthUserGetRequest{Name: "x"})
	require.ErrorIs(t, err, auth.ErrUserNotFound)

	root := as(t, "root")
	_, err = s.RoleRevokePermission(root, &pb.AuthRoleRevokePermissionRequest{
		Role: "a", Key: []byte("k"), RangeEnd: []byte("n"),
	})
	require.NoError(t, err)
	require.ErrorIs(t, putAs(t, s, "u", "k"), auth.ErrPermissionDenied)
	_, err = s.UserRevokeRole(root, &pb.AuthUserRevokeRoleRequest{Name: "u", Role: "a"})
	require.NoError(t, err)
	_, err = s.RoleDelete(root, &pb.AuthRoleDeleteRequest{Role: "a"})
	require.NoError(t, err)
	_, err = s.UserChangePassword(root, &pb.AuthUserChangePasswordRequest{
		Name: "u", Password: "new", HashedPassword: "of 3.5", // HashedPassword is ignored if Password is set.
	})
	require.NoError(t, err)
	require.ErrorIs(t, putAs(t, s, "u", "k"), auth.ErrInvalidAuthToken)
	_, err = s.Authenticate(t.Context(), &pb.AuthenticateRequest{Name: "u", Password: "new"})
	require.NoError(t, err)
	_, err = s.UserDelete(root, &pb.AuthUserDeleteRequest{Name: "u"})
	require.NoError(t, err)
	status, err := s.AuthStatus(root, &pb.AuthStatusRequest{})
	require.NoError(t, err)
	require.True(t, status.Enabled)

	// The auth revision starts at 1. There were 7 changes in makeAccounts, and 5 in this test.
	require.EqualValues(t, 13, status.AuthRevision)
	_, err = s.RoleGrantPermission(root, &pb.AuthRoleGrantPermissionRequest{Name: "root"})
	require.ErrorIs(t, err, auth.ErrPermissionNotGiven)
}

// A token that carries an auth revision is refused after any change to the auth store. If the token has no
// revision, the user is identified again and the request succeeds.
func TestARequestIsBoundToTheAuthRevision(t *testing.T) {
	s := started(t, withAuth(config(t.TempDir())))
	makeAccounts(t, s)
	bound := fmt.Sprintf("u@%d", s.AuthStore().Revision()) // a token for u that carries the current auth revision
	require.NoError(t, putAs(t, s, bound, "k"))
	require.NoError(t, rangeAs(t, s, bound, "k", false))
	permit(t, s, as(t, "root"), "x", "") // This lets u use the key x, and increments the auth revision.
	require.ErrorIs(t, putAs(t, s, bound, "k"), auth.ErrAuthOldRevision)
	require.ErrorIs(t, rangeAs(t, s, bound, "k", false), auth.ErrAuthOldRevision)
	require.ErrorIs(t, rangeAs(t, s, bound, "k", true), auth.ErrAuthOldRevision)
	require.NoError(t, putAs(t, s, "u", "x"))
}

// changeDuringSignIn changes the auth store before each Authenticate entry is applied.
type changeDuringSignIn struct {
	change func(n int) // n is the number of the entry, starting at 1
	n      int
}

func (b *changeDuringSignIn) before(r *pb.InternalRaftRequest) {
	if r.Authenticate != nil && b.change != nil {
		b.n++
		b.change(b.n)
	}
}

// Users must be able to sign in even if the auth store changes faster than a password can be checked. Only
// a change to the user's own password matters.
func TestUsersCanSignInWhileTheAuthStoreChanges(t *testing.T) {
	s, err := NewServer(withAuth(config(t.TempDir())))
	require.NoError(t, err)
	busy := new(changeDuringSignIn)
	beforeApply(s, busy.before)
	s.Start()
	t.Cleanup(s.Stop)
	<-s.ReadyNotify()
	makeAccounts(t, s)

	// The server calls busy.change just before it applies a sign-in, and busy.n counts those attempts.
	const enough = 10 // stop changing after this many attempts, so that a failing test ends
	busy.change = func(n int) {
		if n < enough {
			require.NoError(t, s.AuthStore().UserAdd(auth.At{}, &pb.AuthUserAddRequest{Name: fmt.Sprint("x", n)}))
		}
	}
	_, err = s.Authenticate(t.Context(), &pb.AuthenticateRequest{Name: "u", Password: "of u"})
	require.NoError(t, err)
	require.Equal(t, 1, busy.n, "a password must be checked again only if it has changed")
	busy.change = func(int) {
		change := &pb.AuthUserChangePasswordRequest{Name: "u", Password: "new"}
		require.NoError(t, s.AuthStore().UserChangePassword(auth.At{}, change))
	}
	_, err = s.Authenticate(t.Context(), &pb.AuthenticateRequest{Name: "u", Password: "of u"})
	require.ErrorIs(t, err, auth.ErrAuthFailed, "the password was changed before the token was created")
}

// changeBeforePut changes the auth store after a put has been checked, but before it is applied.
type changeBeforePut struct{ change func() }

func (o *changeBeforePut) before(r *pb.InternalRaftRequest) {
	if r.Put != nil && o.change != nil {
		change := o.change
		o.change = nil
		change()
	}
}

// The auth store changes after a put has been checked, but before it is applied. If the change is unrelated, the
// put must succeed and be executed only once. If its user has lost the permission, the put must fail.
func TestAPermissionCanBeRevokedBetweenCheckAndApply(t *testing.T) {
	for _, row := range []struct {
		name string
		want error
	}{{"another user is added", nil}, {"the user loses the role", auth.ErrPermissionDenied}} {
		t.Run(row.name, func(t *testing.T) {
			want := row.want
			s, err := NewServer(withAuth(config(t.TempDir())))
			require.NoError(t, err)
			hold := new(changeBeforePut)
			beforeApply(s, hold.before)
			s.Start()
			t.Cleanup(s.Stop)
			<-s.ReadyNotify()
			makeAccounts(t, s)

			// The server calls hold.change just before it applies the put, and then sets the field to nil.
			hold.change = func() {
				if want == nil {
					require.NoError(t, s.AuthStore().UserAdd(auth.At{}, &pb.AuthUserAddRequest{Name: "x"}))
				} else {
					revoke := &pb.AuthUserRevokeRoleRequest{Name: "u", Role: "a"}
					require.NoError(t, s.AuthStore().UserRevokeRole(auth.At{}, revoke))
				}
			}
			rev := s.KV().Rev()
			require.Equal(t, want, putAs(t, s, "u", "k"))
			require.Nil(t, hold.change, "the put was never proposed")
			if want == nil {
				rev++
			}
			require.Equal(t, rev, s.KV().Rev(), "applied at most once")
		})
	}
}

// Authentication is enabled after a put has been accepted, but before it is applied. The put must then succeed
// only for u, who has the root role, and fail both for an anonymous caller and for v, who has no role.
func TestAuthenticationIsEnabledBetweenCheckAndApply(t *testing.T) {
	for _, row := range []struct {
		user string
		want error
	}{{"u", nil}, {"", auth.ErrUserEmpty}, {"v", auth.ErrPermissionDenied}} {
		t.Run("user "+row.user, func(t *testing.T) {
			cfg := withAuth(config(t.TempDir()))
			cfg.TokenProvider = &nameTokens{alive: map[string]bool{"u": true, "v": true}}
			s, err := NewServer(cfg)
			require.NoError(t, err)
			hold := new(changeBeforePut)
			beforeApply(s, hold.before)
			s.Start()
			t.Cleanup(s.Stop)
			<-s.ReadyNotify()
			for _, name := range []string{"root", "u", "v"} {
				require.NoError(t, s.AuthStore().UserAdd(auth.At{}, &pb.AuthUserAddRequest{Name: name}))
			}
			require.NoError(t,
				s.AuthStore().UserGrantRole(auth.At{}, &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"}))
			require.NoError(t,
				s.AuthStore().UserGrantRole(auth.At{}, &pb.AuthUserGrantRoleRequest{User: "u", Role: "root"}))

			// The server calls hold.change just before it applies the put, and then sets the field to nil.
			hold.change = func() { require.NoError(t, s.AuthStore().Enable(auth.At{})) }
			require.Equal(t, row.want, putAs(t, s, row.user, "k"))
			require.Nil(t, hold.change, "the put was never proposed")
		})
	}
}

// Regression A4: the keys of a lease are shown only to users who may read them. Listing leases, and renewing,
// revoking or using one, also need permission for their keys. User u has it for lease 7, but not for lease 8.
func TestRegression_A4_LeasesShowKeysToUsersWhoMayReadThem(t *testing.T) {
	s := started(t, withAuth(config(t.TempDir())))
	grant(t, s, 7, 1000)
	grant(t, s, 8, 1000)
	putWithLease(t, s, "k", 7)
	putWithLease(t, s, "secret", 8)
	makeAccounts(t, s)
	ttl := func(ctx context.Context, id int64, keys bool) error {
		_, err := s.LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: id, Keys: keys})
		return err
	}
	require.NoError(t, ttl(as(t, "u"), 7, true))
	require.ErrorIs(t, ttl(as(t, "u"), 8, true), auth.ErrPermissionDenied)
	require.ErrorIs(t, ttl(t.Context(), 7, true), auth.ErrUserEmpty)
	require.NoError(t, ttl(as(t, "u"), 8, false), "the remaining TTL needs no permission, as in 3.4")
	require.NoError(t, ttl(as(t, "root"), 8, true))
	list := func(ctx context.Context) error {
		_, err := s.LeaseLeases(ctx, &pb.LeaseLeasesRequest{})
		return err
	}
	require.NoError(t, list(as(t, "root")))
	require.ErrorIs(t, list(as(t, "u")), auth.ErrPermissionDenied)
	require.ErrorIs(t, list(t.Context()), auth.ErrUserEmpty)

	_, err := s.LeaseRevoke(as(t, "u"), &pb.LeaseRevokeRequest{ID: 8})
	require.ErrorIs(t, err, auth.ErrPermissionDenied)
	_, err = s.LeaseRenew(as(t, "u"), 8)
	require.ErrorIs(t, err, auth.ErrPermissionDenied, "renewing a lease needs permission to write its keys")
	_, err = s.LeaseRenew(t.Context(), 8)
	require.ErrorIs(t, err, auth.ErrUserEmpty)
	_, err = s.LeaseRenew(as(t, "u"), 7)
	require.NoError(t, err)
	_, err = s.Put(as(t, "u"), &pb.PutRequest{Key: []byte("k"), Lease: 8})
	require.ErrorIs(t, err, auth.ErrPermissionDenied)
	_, err = s.LeaseRevoke(as(t, "root"), &pb.LeaseRevokeRequest{ID: 8})
	require.NoError(t, err)
	require.NoError(t, list(as(t, "u"))) // Only lease 7 is left.
}

// This test checks three things in a cluster. A change made through one member takes effect on all of them. A lease
// expires even though no user is signed in to revoke it. A member that was cut off has the current permissions
// after it installs a snapshot (regression S17). At first, u may use the keys from k up to n. During the partition,
// u loses those and gains x.
func TestRegression_S17_AFollowerUsesThePermissionsInItsSnapshot(t *testing.T) {
	inClusterOf(t, 3, withAuth, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		makeAccounts(t, followers[0])
		time.Sleep(time.Second)
		for _, s := range members {
			require.NoError(t, putAs(t, s, "u", "k"), "all members know a token")
			require.ErrorIs(t, putAs(t, s, "u", "x"), auth.ErrPermissionDenied)
		}
		_, err := leader.LeaseGrant(as(t, "u"), &pb.LeaseGrantRequest{ID: 9, TTL: 5})
		require.NoError(t, err)
		_, err = leader.Put(as(t, "u"), &pb.PutRequest{Key: []byte("m"), Lease: 9})
		require.NoError(t, err)

		lagging := followers[1]
		c.cut(lagging)
		time.Sleep(20 * time.Second)
		require.Nil(t, leader.machine.Lessor().Lookup(9),
			"the lease must be gone: it expired, and the revoke was permitted")
		behind := lagging.AppliedIndex()
		root := as(t, "root")
		permit(t, leader, root, "x", "")
		_, err = leader.RoleRevokePermission(root, &pb.AuthRoleRevokePermissionRequest{
			Role: "a", Key: []byte("k"), RangeEnd: []byte("n"),
		})
		require.NoError(t, err)

		// Write enough entries that the lagging member will need a snapshot.
		for range 40 {
			require.NoError(t, putAs(t, leader, "u", "x"))
		}

		// The last argument makes the read serializable, so that the member serves it without a leader.
		require.NoError(t, rangeAs(t, lagging, "u", "k", true),
			"the member that is cut off still has the old permissions")
		c.heal(lagging)
		time.Sleep(10 * time.Second)
		first, err := lagging.r.raftStorage.FirstIndex()
		require.NoError(t, err)
		require.Greater(t, first, behind+1, "the member must have installed a snapshot")
		for _, s := range members {
			require.Equal(t, leader.AuthStore().Revision(), s.AuthStore().Revision())
			require.ErrorIs(t, rangeAs(t, s, "u", "k", true), auth.ErrPermissionDenied)
			require.ErrorIs(t, putAs(t, s, "u", "k"), auth.ErrPermissionDenied)
			require.NoError(t, rangeAs(t, s, "u", "x", true))
			require.NoError(t, putAs(t, s, "u", "x"))
		}
		time.Sleep(time.Second)
		requireSameHash(t, members...)
	})
}

// A member that lags behind may not know a permission that was just granted, so it must catch up before it refuses.
// Each round grants u a new key through one follower, and immediately writes that key through the other.
func TestAFollowerCatchesUpBeforeItRefuses(t *testing.T) {
	inClusterOf(t, 3, withAuth, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		_, followers := leaderOf(members)
		makeAccounts(t, followers[0])
		time.Sleep(time.Second) // let the tokens reach all members, because the fake provider does not wait
		for i := range 20 {
			key := fmt.Sprint("x", i)
			permit(t, followers[0], as(t, "root"), key, "")
			require.NoError(t, putAs(t, followers[1], "u", key))
		}
	})
}

// After a crash, replaying the log must reproduce the auth store byte for byte.
func TestRegression_S16_AuthChangesAreReplayedAfterACrash(t *testing.T) {
	cfg := withAuth(quietConfig(t))
	m := newManualServer(t, cfg)
	m.commit(m.join())
	entry := func(r *pb.InternalRaftRequest) {
		r.Header = &pb.RequestHeader{ID: m.last + 1000, Username: "root", AuthRevision: m.AuthStore().Revision()}
		m.commit(entryV3(t, r))
	}
	entry(&pb.InternalRaftRequest{AuthUserAdd: &pb.AuthUserAddRequest{Name: "root", Password: "r"}})
	entry(&pb.InternalRaftRequest{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"}})
	m.KV().Commit() // the entries so far reach the database, and the rest only the log
	entry(&pb.InternalRaftRequest{AuthEnable: &pb.AuthEnableRequest{}})
	entry(&pb.InternalRaftRequest{AuthUserAdd: &pb.AuthUserAddRequest{Name: "u", Password: "p"}})
	entry(&pb.InternalRaftRequest{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: "u", Role: "root"}})
	entry(&pb.InternalRaftRequest{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: "u", Role: "root"}})
	entry(&pb.InternalRaftRequest{AuthRoleAdd: &pb.AuthRoleAddRequest{Name: "a"}})
	entry(&pb.InternalRaftRequest{Put: &pb.PutRequest{Key: []byte("k")}})

	image := crashImage(t, cfg)
	image.TokenProvider = &nameTokens{}
	again := newManualServer(t, image)
	require.False(t, again.AuthStore().Enabled())
	first, err := again.r.raftStorage.FirstIndex()
	require.NoError(t, err)
	entries, err := again.r.raftStorage.Entries(first, m.last+1, 1<<30)
	require.NoError(t, err)
	again.apply(entries...)
	require.True(t, again.AuthStore().Enabled())

	// The auth revision starts at 1, and counts two users, two distinct grants and one role.
	require.EqualValues(t, 6, again.AuthStore().Revision())
	require.Equal(t, m.KV().Rev(), again.KV().Rev())
	want, err := m.Backend().Hash(nil)
	require.NoError(t, err)
	got, err := again.Backend().Hash(nil)
	require.NoError(t, err)
	require.Equal(t, want, got)
	require.Equal(t, m.last, again.Backend().ConsistentIndex())
}

// An entry that changes a password invalidates the user's tokens, and so must a snapshot that covers that entry.
func TestASnapshotWithANewPasswordInvalidatesTokens(t *testing.T) {
	simple := func(cfg ServerConfig) ServerConfig {
		p, err := auth.NewTokenProvider("simple", 5*time.Minute)
		require.NoError(t, err)
		cfg.TokenProvider, cfg.BcryptCost = p, auth.MinBcryptCost
		return cfg
	}
	inClusterOf(t, 3, simple, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		ctx := t.Context()
		for _, name := range []string{"root", "u"} {
			_, err := leader.UserAdd(ctx, &pb.AuthUserAddRequest{Name: name, Password: "p"})
			require.NoError(t, err)
			_, err = leader.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: name, Role: "root"})
			require.NoError(t, err)
		}
		_, err := leader.AuthEnable(ctx, &pb.AuthEnableRequest{})
		require.NoError(t, err)
		sign := func(name, password string) string {
			r, err := leader.Authenticate(ctx, &pb.AuthenticateRequest{Name: name, Password: password})
			require.NoError(t, err)
			return r.Token
		}
		root, stolen := sign("root", "p"), sign("u", "p")
		lagging := followers[1]
		time.Sleep(time.Second) // all members know the tokens now
		require.NoError(t, putAs(t, lagging, stolen, "k"))
		c.cut(lagging)
		time.Sleep(20 * time.Second)
		_, err = leader.UserChangePassword(as(t, root), &pb.AuthUserChangePasswordRequest{Name: "u", Password: "new"})
		require.NoError(t, err)

		// Write enough entries that the lagging member will need a snapshot.
		for range 40 {
			require.NoError(t, putAs(t, leader, root, "x"))
		}
		c.heal(lagging)
		time.Sleep(10 * time.Second)
		require.ErrorIs(t, putAs(t, leader, stolen, "k"), auth.ErrInvalidAuthToken)
		require.ErrorIs(t, putAs(t, lagging, stolen, "k"), auth.ErrInvalidAuthToken, "the member that got a snapshot")
	})
}
