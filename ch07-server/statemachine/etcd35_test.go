package statemachine

import (
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch07-server/auth"
)

// These entries were proposed by etcd 3.5.37, with --bcrypt-cost 4, in a cluster with two of our members.
const (
	// etcdctl user add root:first
	addRootBy35 = "a2060b0883a2fdc9bdd8a8f3c601e2445a0a04726f6f741a002250" +
		"4a444a684a4441304a444a6a63575672556d30345a5774684d6d645452454a7064555654614539764d30524859" +
		"6d525863335977566e4e496330566c643034326357525865445a44574642614e57524c"

	// etcdctl user passwd root, with the password "second"
	changeRootBy35 = "a2060b0884a2fdc9bdd8a8f3c601fa44580a04726f6f741a50" +
		"4a444a684a4441304a476c306331683257484e4b65485a434d585653616a4e4f57555a304c79354957546852526d" +
		"4e4557546c69516e526155465a574e47784c4d555a315a6a6c6a5654524651586c6c"
)

// applyData applies the next entry, and returns the error that its caller would get.
func (m *member) applyData(data []byte, err error) error {
	m.t.Helper()
	require.NoError(m.t, err)
	return m.apply(raftpb.Entry{Term: 1, Index: m.Applied().Index + 1, Data: data}).Result.Err
}

func (m *member) applyRequest(r *pb.InternalRaftRequest) error { return m.applyData(r.MarshalVT()) }

// An etcd 3.5 member puts the hash of a password in the entry, instead of the password. After such an entry has
// been applied, that password must be accepted, and no other. The two recorded entries add root with the password
// "first", and then change it to "second".
func TestPasswordsThatWereSetThroughEtcd35(t *testing.T) {
	m := newMember(t)
	byRoot := func() *pb.RequestHeader {
		_, revision := m.Accounts().Status()
		return &pb.RequestHeader{Username: auth.Root, AuthRevision: revision}
	}
	requireOnlyPassword := func(want string) {
		t.Helper()
		require.NoError(t, m.applyRequest(&pb.InternalRaftRequest{AuthEnable: &pb.AuthEnableRequest{}}))
		for _, password := range []string{"", "first", "second"} {
			_, err := m.Accounts().CheckPassword(auth.Root, password)
			require.Equal(t, password == want, err == nil, "signing in with %q: %v", password, err)
		}
		disable := &pb.InternalRaftRequest{Header: byRoot(), AuthDisable: &pb.AuthDisableRequest{}}
		require.NoError(t, m.applyRequest(disable))
	}

	require.NoError(t, m.applyData(hex.DecodeString(addRootBy35)))
	grant := &pb.AuthUserGrantRoleRequest{User: auth.Root, Role: auth.Root}
	require.NoError(t, m.applyRequest(&pb.InternalRaftRequest{AuthUserGrantRole: grant}))
	requireOnlyPassword("first")

	require.NoError(t, m.applyData(hex.DecodeString(changeRootBy35)))
	requireOnlyPassword("second")
}

// A client of etcd 3.5 may send a hash of its own. A malformed hash is an error, unless the user was created
// without a password. We must decide as etcd 3.5 does, because the auth revisions of the members would differ
// otherwise.
func TestAMalformedHashIsRejectedAsInEtcd35(t *testing.T) {
	m := newMember(t)
	for name, noPassword := range map[string]bool{"with": false, "without": true} {
		add := &pb.AuthUserAddRequest{Name: name, Options: &authpb.UserAddOptions{NoPassword: noPassword}}
		require.NoError(t, m.applyRequest(&pb.InternalRaftRequest{AuthUserAdd: add}))

		change := &pb.AuthUserChangePasswordRequest{Name: name, HashedPassword: "!!"}
		err := m.applyRequest(&pb.InternalRaftRequest{AuthUserChangePassword: change})
		require.Equal(t, noPassword, err == nil, "a user %s a password: %v", name, err)
	}
}
