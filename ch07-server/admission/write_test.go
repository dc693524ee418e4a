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

// If the auth store changes after a put has been checked but before it is applied, the entry is rejected and the
// put is checked again. After an unrelated change, the put is proposed again and succeeds. After its permission
// was revoked, it fails. The callback passed to m.write makes the change, and the failure messages cite the
// invariants of Control.Write.
func TestAPermissionCanBeRevokedBeforeTheEntryIsApplied(t *testing.T) {
	m := started(t)
	m.makeAccounts()
	m.enableAuth()

	o := m.write(m.as("u"), put("k", "1"), func() { m.addUser("x") })
	require.NoError(t, o.err)
	require.Len(t, o.proposed, 2, "invariant 2: an entry with an older auth revision is rejected")
	require.NotEqual(t, o.proposed[0].Header.ID, o.proposed[1].Header.ID, "invariant 5: each proposal has its own ID")
	require.EqualValues(t, 2, m.State.KV().Rev(), "the put was executed once") // An empty store is at revision 1.

	o = m.write(m.as("u"), put("k", "2"), func() { m.forbid("k") })
	require.ErrorIs(t, o.err, auth.ErrPermissionDenied)
	require.Equal(t, "1", m.value("k"), "the permission was revoked before the entry was applied")
}

// The only write of this transaction is in a branch that the proposal leaves out, because that branch reads an old
// revision. What remains is a nested read, which is not checked at apply. The entry must be rejected all the same.
func TestAPreparedTransactionIsBoundToTheAuthRevision(t *testing.T) {
	m := started(t)
	m.makeAccounts()
	m.enableAuth()
	read := func(revision int64) *pb.RequestOp {
		r := &pb.RangeRequest{Key: []byte("k"), Revision: revision}
		return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: r}}
	}
	nested := &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Success: []*pb.RequestOp{read(0)}}}}
	write := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put("k", "1").Put}}
	txn := &pb.TxnRequest{Success: []*pb.RequestOp{read(1), nested}, Failure: []*pb.RequestOp{read(1), write}}

	require.NoError(t, m.write(m.as("u"), &pb.InternalRaftRequest{Txn: txn}).err)
	require.Equal(t, "<none>", m.value("k"))

	o := m.write(m.as("u"), &pb.InternalRaftRequest{Txn: txn}, func() { m.forbid("k") })
	require.ErrorIs(t, o.err, auth.ErrPermissionDenied)
}

// The lagging member has not yet applied the entry that permits user u to write the key "new". It must catch up
// instead of refusing the first put, and has no need to catch up for the second.
func TestAMemberThatLagsBehindCatchesUpBeforeItRefuses(t *testing.T) {
	m, lagging := oneLagsBehind(t)
	require.NoError(t, lagging.write(m.as("u"), put("new", "1")).err)
	require.NoError(t, lagging.write(m.as("u"), put("new", "2")).err)
	require.Equal(t, 1, lagging.catchUps, "a permitted request does not wait for the leader")

	// Neither u nor an anonymous client may write "secret", so these puts must not reach the log.
	for user, want := range map[string]error{"u": auth.ErrPermissionDenied, "": auth.ErrUserEmpty} {
		o := lagging.write(m.as(user), put("secret", "1"))
		require.ErrorIs(t, o.err, want)
		require.Empty(t, o.proposed, "invariant 1: a refused request is not proposed")
	}
}

// A signed token carries the auth revision of the member that created it, which can be newer than the auth store
// of the member that receives it. The entry must carry the revision at which the permission was actually checked.
// Here the lagging member still believes that u may read "secret". Its old revision gets the entry rejected, and
// the second check then denies the request.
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
	checkedAt := lagging.State.Accounts().Revision()
	o := lagging.write(caller, &pb.InternalRaftRequest{Txn: &pb.TxnRequest{Success: []*pb.RequestOp{
		{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("k")}}},
		// Nested transactions are not checked when the entry is applied.
		{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Success: []*pb.RequestOp{secret}}}},
	}}})
	require.Equal(t, checkedAt, o.proposed[0].Header.AuthRevision, "an entry has the revision at which it was checked")
	require.ErrorIs(t, o.err, auth.ErrPermissionDenied)
}

// The member that receives a write may not know yet that authentication has been enabled. The put is then checked
// again: it succeeds for user u, who may write k, and fails for an anonymous client.
func TestAuthenticationIsEnabledDuringAWrite(t *testing.T) {
	for user, want := range map[string]error{"u": nil, "": auth.ErrUserEmpty} {
		m := started(t)
		m.makeAccounts()
		require.Equal(t, want, m.write(m.as(user), put("k", "1"), m.enableAuth).err, "user %q", user)
	}
}

// User u deletes x, but is itself deleted before the entry is applied. The error must not be "user not found",
// because the client would think that it refers to x. Instead, the member checks the token of u again, and refuses
// it because it is older than the auth store.
func TestADeletedUserIsIdentifiedAgain(t *testing.T) {
	m := started(t)
	m.makeAccounts()
	m.addUser("x")
	m.commit(&pb.InternalRaftRequest{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: "u", Role: auth.Root}})
	m.enableAuth()
	deletion := func(user string) *pb.InternalRaftRequest {
		return &pb.InternalRaftRequest{AuthUserDelete: &pb.AuthUserDeleteRequest{Name: user}}
	}

	caller := auth.WithCredentials(t.Context(), auth.Credentials{Token: m.signIn("u")})
	o := m.write(caller, deletion("x"), func() { m.commit(deletion("u")) })
	require.Len(t, o.proposed, 1)
	require.ErrorIs(t, o.err, auth.ErrAuthOldRevision, "the token is refused because u was deleted, not x")
}

// Users must be able to sign in even if the auth store changes faster than a password can be checked. Only a
// change to the user's own password makes the attempt fail.
func TestAUserSignsInWhileTheAuthStoreChanges(t *testing.T) {
	m := started(t)
	m.makeAccounts()
	signIn := func(propose ProposeFunc) (apply.Result, error) {
		checkPassword := func() ([]byte, error) { return m.State.Accounts().CheckPassword("u", "p") }
		return m.SignIn(t.Context(), "u", checkPassword, propose)
	}
	require.ErrorIs(t, m.run(signIn).err, auth.ErrAuthNotEnabled)
	m.enableAuth()

	o := m.run(signIn, func() { m.addUser("x") })
	require.NoError(t, o.err)
	require.Len(t, o.proposed, 1, "a password is checked again only if it has changed")
	require.Empty(t, o.proposed[0].Authenticate.Password)

	o = m.run(signIn, func() {
		m.commit(&pb.InternalRaftRequest{
			AuthUserChangePassword: &pb.AuthUserChangePasswordRequest{Name: "u", Password: "new"},
		})
	})
	require.ErrorIs(t, o.err, auth.ErrAuthFailed, "the password was changed before the token was created")
}

// If a transaction that changes keys also reads an old revision, the member does that read before it proposes
// the transaction. A compaction that comes between the proposal and its execution then does no harm. S10 is a
// row in final/test/REGRESSIONS.md.
func TestRegression_S10_OldRevisionsAreReadBeforeTheProposal(t *testing.T) {
	m := started(t)
	for _, value := range []string{"old", "new"} { // revisions 2 and 3
		m.commit(put("k", value))
	}
	past := &pb.RequestOp{
		Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte("k"), Revision: 2}},
	}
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

	o := m.write(m.as(""), txn(), func() { m.commit(put("k2", "v")) }, compact)
	require.False(t, apply.ReadsAtRevision(o.proposed[0].Txn), "invariant 4: no entry reads an old revision")
	require.NoError(t, o.err, "the revision had not been compacted yet when it was read")
	require.Equal(t, "old", string(o.response.(*pb.TxnResponse).Responses[0].GetResponseRange().Kvs[0].Value))

	// If k changes before the entry is applied, the comparison selects the failure branch, whose read has not
	// been done. The entry then writes nothing, and the transaction is proposed again.
	past.GetRequestRange().Revision = m.State.KV().Rev()
	o = m.write(m.as(""), txn(), func() { m.commit(put("k", "changed")) })
	require.NoError(t, o.err)
	require.Len(t, o.proposed, 2, "the first entry took the other branch")

	// The put of "changed" added one revision, and the second entry added the other.
	require.Equal(t, past.GetRequestRange().Revision+2, m.State.KV().Rev(), "only the second entry wrote")

	// The failure branch wrote "other" with an empty value. A missing key would give "<none>".
	require.Equal(t, "", m.value("other"))

	// If the revision has already been compacted, the transaction fails without being proposed.
	compact()
	o = m.write(m.as(""), txn())
	require.ErrorIs(t, o.err, mvcc.ErrCompacted)
	require.Empty(t, o.proposed)
}

// The quota is one byte, so no put fits. Deletions must still be accepted, because they are the way to free space
// (row Q2 in final/test/REGRESSIONS.md).
func TestAFullDatabaseRaisesTheAlarmOnce(t *testing.T) {
	m := new(raftLog).start(t, 1)
	for range 2 {
		require.ErrorIs(t, m.write(m.as(""), put("k", "1")).err, apply.ErrNoSpace)
	}
	require.True(t, m.State.Alarms().Active(pb.AlarmType_NOSPACE))
	require.Len(t, m.log.entries, 1, "only the alarm was proposed")

	deletion := &pb.InternalRaftRequest{DeleteRange: &pb.DeleteRangeRequest{Key: []byte("k")}}
	require.NoError(t, m.write(m.as(""), deletion).err, "Q2: deletions free space")
}

// An etcd 3.4 member would panic when it applied the first group of requests, so they must not be proposed. Two
// have a name that is too long to store, one grants a nil permission, and one activates an alarm without a member
// or a type. The second group has the field HashedPassword, which etcd 3.4 does not know and which must be
// removed.
func TestEtcd34CanApplyEveryEntry(t *testing.T) {
	m := started(t)
	long := strings.Repeat("n", 1<<16)
	for _, r := range []*pb.InternalRaftRequest{
		{AuthUserAdd: &pb.AuthUserAddRequest{Name: long}},
		{AuthRoleAdd: &pb.AuthRoleAddRequest{Name: long}},
		{AuthRoleGrantPermission: &pb.AuthRoleGrantPermissionRequest{Name: "writer"}},
		{Alarm: &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE}},
	} {
		o := m.write(m.as(""), r)
		require.Error(t, o.err)
		require.Empty(t, o.proposed)
	}
	for _, r := range []*pb.InternalRaftRequest{
		{AuthUserAdd: &pb.AuthUserAddRequest{Name: "u", Password: "p", HashedPassword: "of 3.5"}},
		{AuthUserChangePassword: &pb.AuthUserChangePasswordRequest{Name: "u", Password: "p", HashedPassword: "of 3.5"}},
	} {
		require.NotContains(t, m.write(m.as(""), r).proposed[0].String(), "of 3.5")
	}

	// A lease without an ID must get one before the proposal, so that all members use the same ID.
	o := m.write(m.as(""), &pb.InternalRaftRequest{LeaseGrant: &pb.LeaseGrantRequest{TTL: 10}})
	require.NoError(t, o.err)
	require.Positive(t, o.response.(*pb.LeaseGrantResponse).ID, "the member chooses an ID")
}

// Dropping the hash from these requests would let anyone sign in with the empty password.
func TestAHashWithoutAPasswordIsRefused(t *testing.T) {
	m := started(t)
	m.addUser("u")
	for _, r := range []*pb.InternalRaftRequest{
		{AuthUserAdd: &pb.AuthUserAddRequest{Name: "v", HashedPassword: "of 3.5"}},
		{AuthUserChangePassword: &pb.AuthUserChangePasswordRequest{Name: "u", HashedPassword: "of 3.5"}},
	} {
		o := m.write(m.as(""), r)
		require.ErrorContains(t, o.err, "hashedPassword")
		require.Empty(t, o.proposed)
	}
}

// This member accepts requests of up to 1,000 bytes, and only while at most 5,000 committed entries are waiting
// to be applied.
func TestOversizedAndExcessRequestsAreNotProposed(t *testing.T) {
	m := started(t)
	require.ErrorIs(t, m.write(m.as(""), put("k", strings.Repeat("v", 1000))).err, ErrRequestTooLarge)
	m.backlog = 5000
	require.NoError(t, m.write(m.as(""), put("k", "1")).err)
	m.backlog = 5001
	require.ErrorIs(t, m.write(m.as(""), put("k", "2")).err, ErrTooManyRequests)
	require.Len(t, m.log.entries, 1)
}
