package statemachine

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/lease"
)

// A Hash holds one checksum for each store. Machines that have applied the same entries have equal
// hashes, regardless of restarts, snapshots and unfinished compactions. To make that so, a Hash leaves
// out anything that is local to one member, such as tokens, remaining TTLs, v2 statistics and the size
// of the database. Computing a Hash does not commit the database.
type Hash [len(stores)]uint32

// Hash returns the hash of the entire state as of the last applied entry.
func (m *Machine) Hash() (h Hash) {
	for i, s := range stores {
		h[i] = s.hash(m)
	}
	return h
}

// Differ returns the names of the stores whose checksums differ between h and other.
func (h Hash) Differ(other Hash) (names []string) {
	for i, s := range stores {
		if h[i] != other[i] {
			names = append(names, s.name)
		}
	}
	return names
}

// String lists the name of each store together with its checksum in hexadecimal.
func (h Hash) String() string {
	var text strings.Builder
	for i, s := range stores {
		fmt.Fprintf(&text, "%s %08x  ", s.name, h[i])
	}
	return strings.TrimSpace(text.String())
}

func hashTree(m *Machine) uint32      { return m.tree.Hash() }
func hashAuthStore(m *Machine) uint32 { return m.authStore.Hash() }

// hashMembers hashes the membership and the cluster version. It leaves out the members' names,
// because a name that has not been published yet is missing from snapshots. A member that started
// from the initial configuration would know the name, but one that started from a snapshot would not.
func hashMembers(m *Machine) uint32 {
	sum := crc32.NewIEEE()
	fmt.Fprintln(sum, m.cluster.Version())
	for _, who := range m.cluster.Members() {
		fmt.Fprintf(sum, "%s %q %t %q\n", who.ID, who.PeerURLs, who.IsLearner, who.ClientURLs)
	}
	return sum.Sum32()
}

func hashAlarms(m *Machine) uint32 {
	sum := crc32.NewIEEE()
	for _, a := range m.alarms.Get(pb.AlarmType_NONE) {
		fmt.Fprintln(sum, a.MemberID, a.Alarm)
	}
	return sum.Sum32()
}

func hashLeases(m *Machine) uint32 {
	leases := m.lessor.Leases()
	slices.SortFunc(leases, func(a, b *lease.Lease) int { return cmp.Compare(a.ID, b.ID) })
	sum := crc32.NewIEEE()
	for _, l := range leases {
		fmt.Fprintf(sum, "%d %d %q\n", l.ID, l.TTL, m.lessor.Keys(l.ID))
	}
	return sum.Sum32()
}

func hashKeys(m *Machine) uint32 {
	history, rev, compacted, err := m.kv.HashByRev(0)
	if err != nil { // the newest revision can always be read
		panic(fmt.Sprintf("statemachine: cannot hash the keys at revision %d: %v", rev, err))
	}
	sum := crc32.NewIEEE()
	fmt.Fprintln(sum, history, rev, compacted)
	return sum.Sum32()
}
