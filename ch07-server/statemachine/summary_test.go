package statemachine

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/lease"
)

// A summary describes the state of every store. It leaves out anything that is local to one member, such as tokens
// and remaining TTLs, so members that have applied the same entries have equal summaries.
type summary struct {
	tree, authStore, keys   uint32
	revision, compacted     int64
	members, alarms, leases string
}

func (m *member) summary() summary {
	s := summary{tree: m.tree.Hash(), authStore: m.authStore.Hash(), members: fmt.Sprintln(m.cluster.Version())}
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
