package statemachine

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/v2store"
)

// A summary describes the state of every store. It leaves out anything that is local to one member, such as tokens
// and remaining TTLs, so members that have applied the same entries have equal summaries.
type summary struct {
	tree                              treeSummary
	keys                              uint32
	revision, compacted               int64
	members, alarms, leases, accounts string
}

func (m *member) summary() summary {
	s := summary{tree: summarizeTree(m.t, m.tree), accounts: m.accounts(), members: fmt.Sprintln(m.cluster.Version())}
	var err error
	s.keys, s.revision, s.compacted, err = m.kv.HashByRev(0)
	require.NoError(m.t, err)

	// The members' names are left out, because a name that has not been published yet is missing from snapshots.
	for _, who := range m.cluster.Members() {
		s.members += fmt.Sprintln(who.ID, who.PeerURLs, who.IsLearner, who.ClientURLs)
	}
	for _, a := range m.alarms.Get(pb.AlarmType_NONE) {
		s.alarms += fmt.Sprintln(a.MemberID, a.Alarm)
	}

	leases := m.lessor.Leases()
	slices.SortFunc(leases, func(a, b *lease.Lease) int { return cmp.Compare(a.ID, b.ID) })
	for _, l := range leases {
		s.leases += fmt.Sprintf("%d %d %q\n", l.ID, l.TTL, m.lessor.Keys(l.ID))
	}
	return s
}

// A treeSummary describes a v2 store, apart from its statistics and its watchers.
type treeSummary struct {
	nodes             string
	index, firstEvent uint64
}

func summarizeTree(t require.TestingT, tree v2store.Store) treeSummary {
	data, err := tree.Save()
	require.NoError(t, err)

	var saved struct {
		Root         json.RawMessage
		CurrentIndex uint64
		WatcherHub   struct{ EventHistory struct{ StartIndex uint64 } }
	}
	require.NoError(t, json.Unmarshal(data, &saved))
	return treeSummary{string(saved.Root), saved.CurrentIndex, saved.WatcherHub.EventHistory.StartIndex}
}

// accounts describes the users and roles that the auth store has in memory.
func (m *member) accounts() string {
	tx := m.Backend().ConcurrentReadTx()
	defer tx.Unlock()

	text := fmt.Sprintln(m.authStore.Status())
	for _, name := range m.authStore.Users() {
		roles, err := m.authStore.UserRoles(name)
		require.NoError(m.t, err)

		// The store does not reveal a password, but it can confirm the one in the database.
		var user authpb.User
		require.NoError(m.t, user.UnmarshalVT(tx.UnsafeGet(backend.BucketAuthUsers, []byte(name))))
		require.True(m.t, m.authStore.HasPassword(name, user.Password), "the password of %s", name)
		text += fmt.Sprintln(name, roles, user.Password, user.Options)
	}
	for _, name := range m.authStore.Roles() {
		permissions, err := m.authStore.RolePermissions(name)
		require.NoError(m.t, err)
		text += fmt.Sprintln(name, permissions)
	}
	return text
}
