package admission

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
)

func started(t testing.TB) *member { return new(raftLog).start(t, 0) }

func TestAPermissionCanBeRevokedBeforeTheEntryIsApplied(t *testing.T) {
	m := started(t)
	m.makeAccounts()
	m.enableAuth()

	c := m.call("u", put("k", "1")).does(Identify)
	m.addUser("x") // a change of another user
	first := c.step.ID
	c.does(Propose, Identify)
	require.Equal(t, "<none>", m.value("k"), "invariant 2: the entry of an older revision changes nothing")
	require.NotEqual(t, first, c.step.ID, "invariant 5: each proposal has its own ID")
	require.NoError(t, c.does(Propose).ends())
	require.Equal(t, "1", m.value("k"))

	c = m.call("u", put("k", "2")).does(Identify)
	m.forbid("k")
	c.does(Propose, Identify, CatchUp, Identify)
	require.ErrorIs(t, c.ends(), auth.ErrPermissionDenied)
	require.Equal(t, "1", m.value("k"), "the permission was revoked before the entry was applied")
}

func TestAMemberThatLagsBehindCatchesUpBeforeItRefuses(t *testing.T) {
	_, lagging := oneLagsBehind(t)
	require.NoError(t, lagging.call("u", put("new", "1")).does(Identify, CatchUp, Identify, Propose).ends())

	proposed := len(lagging.log.entries)
	c := lagging.call("u", put("secret", "1")).does(Identify, CatchUp, Identify)
	require.ErrorIs(t, c.ends(), auth.ErrPermissionDenied)
	c = lagging.call("", put("k", "1")).does(Identify, CatchUp, Identify)
	require.ErrorIs(t, c.ends(), auth.ErrUserEmpty)
	require.Len(t, lagging.log.entries, proposed, "invariant 1: a refused request is not proposed")
}

// A signed token has the auth revision of the member that created it. Another member may have
// older accounts: the entry has the revision at which its permission was checked.
func TestATokenCanBeNewerThanALaggingMembersAuthStore(t *testing.T) {
	log := new(raftLog)
	m, lagging := log.start(t, 0), log.start(t, 0)
	m.makeAccounts()
	m.permit("secret")
	m.enableAuth()
	lagging.catchUp()
	m.forbid("secret")
	m.commit(put("secret", "1"))
	caller := auth.WithCredentials(t.Context(), auth.Credentials{Token: m.signIn("u")})

	secret := &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte("secret")}}}
	c := lagging.call("u", &pb.InternalRaftRequest{Txn: &pb.TxnRequest{Success: []*pb.RequestOp{
		{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("k")}}},
		{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Success: []*pb.RequestOp{secret}}}}, // apply does not check it
	}}})
	c.step = c.w.Identified(lagging.State.Accounts().Identify(caller, false))
	entry, _, err := pb.DecodeRaftEntry(c.step.Data)
	require.NoError(t, err)
	require.Equal(t, lagging.State.Accounts().Revision(), entry.Header.AuthRevision, "an entry has the revision at which it was checked")
	require.ErrorIs(t, c.does(Propose, Identify, CatchUp, Identify).ends(), auth.ErrPermissionDenied)
}

// The member may not know yet that authentication is on.
func TestAuthenticationIsEnabledDuringAWrite(t *testing.T) {
	for _, row := range []struct {
		user  string
		steps []Action
		want  error
	}{
		{"u", []Action{Propose, Identify, Propose}, nil},
		{"", []Action{Propose, Identify, CatchUp, Identify}, auth.ErrUserEmpty},
	} {
		t.Run("user "+row.user, func(t *testing.T) {
			m := started(t)
			m.makeAccounts()
			c := m.call(row.user, put("k", "1")).does(Identify)
			m.enableAuth()
			require.Equal(t, row.want, c.does(row.steps...).ends())
		})
	}
}

// The client would take "user not found" for the user that its request names.
func TestADeletedUserIsIdentifiedAgain(t *testing.T) {
	m := started(t)
	m.makeAccounts()
	m.addUser("x")
	m.commit(&pb.InternalRaftRequest{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: "u", Role: auth.Root}})
	m.enableAuth()
	c := m.call("u", &pb.InternalRaftRequest{AuthUserDelete: &pb.AuthUserDeleteRequest{Name: "x"}}).does(Identify)
	m.commit(&pb.InternalRaftRequest{AuthUserDelete: &pb.AuthUserDeleteRequest{Name: "u"}})
	c.does(Propose)
	require.Equal(t, Identify.String(), c.step.Do.String(), "the entry is refused because u was deleted, not x")
	c.step = c.w.Identified(nil, auth.ErrInvalidAuthToken)
	require.ErrorIs(t, c.ends(), auth.ErrInvalidAuthToken)
}

// Where accounts change faster than a password is checked, users sign in all the same. Only a
// change of their own password matters. An old token does not matter when a user signs in.
func TestAUserSignsInWhileTheAuthStoreChanges(t *testing.T) {
	m := started(t)
	m.makeAccounts()
	signIn := func() *pb.InternalRaftRequest {
		return &pb.InternalRaftRequest{Authenticate: &pb.InternalAuthenticateRequest{Name: "u", Password: "p"}}
	}
	require.ErrorIs(t, m.call("", signIn()).does(CatchUp, CheckPassword).ends(), auth.ErrAuthNotEnabled)
	m.enableAuth()

	c := m.call("", signIn()).does(CatchUp, CheckPassword)
	entry, _, err := pb.DecodeRaftEntry(c.step.Data)
	require.NoError(t, err)
	require.Empty(t, entry.Authenticate.Password, "the entry does not contain it")
	m.addUser("x")
	c.does(Propose)
	require.NoError(t, c.ends(), "a user signs in while accounts change: a password is checked again only if it has changed")

	c = m.call("", signIn()).does(CatchUp, CheckPassword)
	m.commit(&pb.InternalRaftRequest{AuthUserChangePassword: &pb.AuthUserChangePasswordRequest{Name: "u", Password: "new"}})
	require.ErrorIs(t, c.does(Propose, CatchUp, CheckPassword).ends(), auth.ErrAuthFailed, "the password was changed before the token was created")
}

// Regression S10: reads at old revisions are done before the proposal.
func TestRegression_S10_OldRevisionsAreReadBeforeTheProposal(t *testing.T) {
	m := started(t)
	for _, value := range []string{"old", "new"} { // revisions 2 and 3
		m.commit(put("k", value))
	}
	past := &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte("k"), Revision: 2}}}
	write := func(key string) *pb.RequestOp {
		return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(key)}}}
	}
	unchanged := &pb.Compare{Key: []byte("k"), Target: pb.Compare_VERSION, TargetUnion: &pb.Compare_Version{Version: 2}}
	txn := func() *pb.InternalRaftRequest {
		return &pb.InternalRaftRequest{Txn: &pb.TxnRequest{Compare: []*pb.Compare{unchanged},
			Success: []*pb.RequestOp{past, write("one")}, Failure: []*pb.RequestOp{past, write("other")}}}
	}
	compact := func() {
		m.commit(&pb.InternalRaftRequest{Compaction: &pb.CompactionRequest{Revision: m.State.KV().Rev()}})
	}

	c := m.call("", txn()).does(CatchUp, Identify)
	entry, _, err := pb.DecodeRaftEntry(c.step.Data)
	require.NoError(t, err)
	require.False(t, apply.ReadsAtRevision(entry.Txn), "invariant 4: no entry reads an old revision")
	m.commit(put("k2", "v"))
	compact()
	require.NoError(t, c.does(Propose).ends(), "it was readable when it was read")
	require.Equal(t, "old", string(c.step.Result.Resp.(*apply.TxnResponse).Responses[0].Range.Kvs[0].Value()))

	past.GetRequestRange().Revision = m.State.KV().Rev()
	c = m.call("", txn()).does(CatchUp, Identify)
	m.commit(put("k", "changed")) // so the other branch is taken
	c.does(Propose)
	require.Equal(t, "<none>", m.value("other"), "a branch with old revisions is not executed partly")
	require.NoError(t, c.does(CatchUp, Identify, Propose).ends())
	require.Equal(t, "", m.value("other"))

	compact()
	require.ErrorIs(t, m.call("", txn()).does(CatchUp, Identify).ends(), mvcc.ErrCompacted, "refused before the proposal")
}

func TestAFullDatabaseRaisesTheAlarmOnce(t *testing.T) {
	m := new(raftLog).start(t, 1)
	require.ErrorIs(t, m.call("", put("k", "1")).does(Identify, Propose).ends(), apply.ErrNoSpace)
	require.True(t, m.State.Alarms().Active(pb.AlarmType_NOSPACE))
	require.Equal(t, "<none>", m.value("k"), "the alarm was proposed instead of the request")
	require.ErrorIs(t, m.call("", put("k", "1")).does(Identify).ends(), apply.ErrNoSpace)
	deletion := &pb.InternalRaftRequest{DeleteRange: &pb.DeleteRangeRequest{Key: []byte("k")}}
	require.NoError(t, m.call("", deletion).does(Identify, Propose).ends(), "Q2: deletions free space")
}

// A member of etcd 3.4 would panic at such an entry, or store fields that it does not know.
func TestEtcd34CanApplyEveryEntry(t *testing.T) {
	m := started(t)
	long := strings.Repeat("n", 1<<16)
	for _, r := range []*pb.InternalRaftRequest{
		{AuthUserAdd: &pb.AuthUserAddRequest{Name: long}},
		{AuthRoleAdd: &pb.AuthRoleAddRequest{Name: long}},
		{AuthRoleGrantPermission: &pb.AuthRoleGrantPermissionRequest{Name: "writer"}},
		{Alarm: &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE}},
	} {
		require.Error(t, m.call("", r).ends())
	}
	for _, r := range []*pb.InternalRaftRequest{
		{AuthUserAdd: &pb.AuthUserAddRequest{Name: "u", Password: "p", HashedPassword: "of 3.5"}},
		{AuthUserChangePassword: &pb.AuthUserChangePasswordRequest{Name: "u", Password: "p", HashedPassword: "of 3.5"}},
	} {
		require.NotContains(t, string(m.call("", r).does(Identify).step.Data), "of 3.5")
	}
	c := m.call("", &pb.InternalRaftRequest{LeaseGrant: &pb.LeaseGrantRequest{TTL: 10}}).does(Identify, Propose)
	require.NoError(t, c.ends())
	require.Positive(t, c.step.Result.Resp.(*pb.LeaseGrantResponse).ID, "the member chooses an ID")
}

func TestOversizedAndExcessRequestsAreNotProposed(t *testing.T) {
	m := started(t)
	require.ErrorIs(t, m.call("", put("k", strings.Repeat("v", 1000))).does(Identify).ends(), ErrRequestTooLarge)
	m.backlog = 5000
	require.NoError(t, m.call("", put("k", "1")).does(Identify, Propose).ends())
	m.backlog = 5001
	require.ErrorIs(t, m.call("", put("k", "2")).does(Identify).ends(), ErrTooManyRequests)
	require.Len(t, m.log.entries, 1)
}
