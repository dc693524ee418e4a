package auth

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/backend"
)

// eager is a backend that commits every time its batch is unlocked, and then calls afterCommit.
type eager struct {
	backend.Backend
	afterCommit func()
}

type eagerTx struct {
	backend.BatchTx
	afterCommit func()
}

func (e eager) BatchTx() backend.BatchTx { return eagerTx{e.Backend.BatchTx(), e.afterCommit} }

func (e eagerTx) Unlock() {
	e.BatchTx.Unlock()
	e.Commit()
	e.afterCommit()
}

// Regression S16: the test simulates a power failure after every possible commit. The file must reflect
// exactly the entries up to its consistent index, so that applying the rest of the log gives every member
// the same users, roles and auth revision.
func TestRegression_S16_PowerFailureDuringAuthChanges(t *testing.T) {
	log := append(withRoot(), roleAdd("a"), grant("a", reading, "k", "l"), userAdd("u", "p"), enable,
		grantRole("u", "a"), grantRole("u", "a"), userAdd("u", "again"), passwd("u", "q"),
		&pb.InternalAuthenticateRequest{Name: "u"}, revoke("a", "k", "l"), roleDelete("a"), disable, userDelete("u"))
	reference := newMember(t)
	after := []map[string]string{reference.onDisk()} // after[n] is the state after the first n entries
	for _, r := range log {
		_ = reference.apply(r)
		after = append(after, reference.onDisk())
	}
	m := newMember(t)
	var images [][]byte

	// This backend commits after every write. Each image is a copy of the file just after one commit.
	m.be = eager{m.be, func() { images = append(images, m.image()) }}
	for _, r := range log {
		_ = m.apply(r)
	}

	// Three entries change nothing: the repeated grant, the second userAdd of u, and the sign-in.
	require.Len(t, images, len(log)-3, "each entry that changes something is written")
	for n, image := range images {
		again := startOn(t, image)
		require.NotZero(t, again.index, "commit %d carries no index", n+1)
		require.Equal(t, after[again.index], again.onDisk(),
			"power off after commit %d: entries 1..%d", n+1, again.index)
		for _, r := range log[again.index:] {
			_ = again.apply(r)
		}
		require.Equal(t, after[len(log)], again.onDisk(), "the rest applied again after commit %d", n+1)
	}
}

// Regression S17: the permissions must be recomputed after a snapshot has replaced the database. In etcd,
// the member kept using the old ones.
func TestRegression_S17_PermissionsComeWithTheSnapshot(t *testing.T) {
	leader, follower := newMember(t), newMember(t)
	first := append(withRoot(), roleAdd("a"), grant("a", anything, "k", ""), userAdd("u", "p"), userAdd("v", "p"),
		grantRole("u", "a"), enable)
	leader.must(first...)
	follower.must(first...)
	require.NoError(t, follower.writes("u", "k"))
	require.ErrorIs(t, follower.writes("v", "k"), ErrPermissionDenied)

	leader.must(revokeRole("u", "a"), grantRole("v", "a"), grant("a", anything, "m", ""))
	follower.be = leader.be // as if the follower had received the leader's snapshot
	require.NoError(t, follower.Restore())
	for _, m := range []*member{leader, follower} {
		require.EqualValues(t, leader.Revision(), m.Revision())
		require.ErrorIs(t, m.writes("u", "k"), ErrPermissionDenied)
		require.NoError(t, m.writes("v", "k"))
		require.NoError(t, m.writes("v", "m"))
	}

	// A snapshot can also turn authentication off. This one is from a new member, whose auth revision is 1.
	off := newMember(t)
	follower.be = off.be
	require.NoError(t, follower.Restore())
	require.False(t, follower.Enabled())
	require.False(t, follower.tokens.enabled, "tokens must be disabled along with authentication")
	require.EqualValues(t, 1, follower.Revision())
}
