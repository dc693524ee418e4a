package model

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/api/authpb"
	"insideetcd/ch01-intro/api/mvccpb"
)

// Store is the key space, the leases and the auth store. [New] makes one.
//
// Invariants
//  1. history only grows, except by Forget. An event in it, and the key-value of the event, never
//     change, so stores can share them.
//  2. The first change has revision 2. Changes of one request have the same revision, which
//     is one more than the revision before.
//  3. Every live key that names a lease names one that exists.
type Store struct {
	// MinTTL is the shortest TTL in seconds that a lease is granted: 1.5 election timeouts
	// of the server, rounded up. New sets it for etcd's default of one second.
	MinTTL int64
	AuthStore

	history   []*mvccpb.Event // all changes, in order
	sum       uint64          // hash of history
	compacted int64           // revision of the newest compaction; -1: there was none
	leases    map[int64]lease
	now       time.Duration // since the store was made
}

// New returns an empty store. Its revision is 1.
func New() *Store {
	return &Store{
		MinTTL: 2, compacted: -1, leases: map[int64]lease{},
		AuthStore: AuthStore{users: map[string]user{}, roles: map[string][]*authpb.Permission{}},
	}
}

// Rev is the revision of the newest change. While a transaction is executed it is one more
// from its first change on.
func (s *Store) Rev() int64 {
	if len(s.history) == 0 {
		return 1
	}
	return s.history[len(s.history)-1].Kv.ModRevision
}

// Compacted is the revision of the newest compaction, -1 if there was none.
func (s *Store) Compacted() int64 { return s.compacted }

// Clone returns an independent copy.
func (s *Store) Clone() *Store {
	c := *s
	c.history = slices.Clip(s.history) // forces the next append to copy the array
	c.leases = maps.Clone(s.leases)
	c.AuthStore = s.AuthStore.clone()
	return &c
}

// Forget drops the changes that the present does not need. Afterwards reads of the past and watches are wrong, but a
// request takes no longer after a million changes than after ten. A checker of long histories needs that.
func (s *Store) Forget() {
	all := s.history
	s.history = nil
	superseded := map[string]bool{}
	for i, e := range slices.Backward(all) {
		isCurrent := e.Type == mvccpb.Event_PUT && !superseded[string(e.Kv.Key)]
		if isCurrent || i == len(all)-1 { // Rev depends on the last change
			s.history = append(s.history, e)
		}
		superseded[string(e.Kv.Key)] = true
	}
	slices.Reverse(s.history)
}

// Remembered returns the changes that some response can still depend on: those from the compact revision on, and
// before it the newest version of each key that exists.
func (s *Store) Remembered() (changes []*mvccpb.Event) {
	before := s.find([]byte{0}, []byte{0}, s.compacted-1)
	for _, e := range s.history {
		if e.Kv.ModRevision >= s.compacted || slices.Contains(before, e.Kv) {
			changes = append(changes, e)
		}
	}
	return changes
}

// Restore returns a store with the results of Remembered and Compacted. The caller grants the leases again.
func Restore(changes []*mvccpb.Event, compacted int64) *Store {
	s := New()
	s.compacted = compacted
	for _, e := range changes {
		s.add(e)
	}
	return s
}

// Hash is equal for stores that give the same responses to all requests, and different for others,
// except for collisions.
func (s *Store) Hash() uint64 {
	words := []uint64{s.sum, uint64(s.compacted), uint64(s.now), uint64(s.MinTTL), s.AuthStore.hash()}
	for _, id := range slices.Sorted(maps.Keys(s.leases)) {
		words = append(words, uint64(id), uint64(s.leases[id].ttl), uint64(s.leases[id].expires))
	}
	return digest(words, nil)
}

func digest(words []uint64, rest []byte) uint64 {
	h := fnv.New64a()
	for _, w := range words {
		h.Write(binary.BigEndian.AppendUint64(nil, w))
	}
	h.Write(rest)
	return h.Sum64()
}

// add appends a change. This is the only place where the key space changes.
func (s *Store) add(e *mvccpb.Event) {
	s.history = append(s.history, e)
	kv := e.Kv
	words := []uint64{
		s.sum, uint64(e.Type), uint64(kv.ModRevision), uint64(kv.CreateRevision),
		uint64(kv.Version), uint64(kv.Lease), uint64(len(kv.Key)),
	}
	s.sum = digest(words, slices.Concat(kv.Key, kv.Value))
}

// find returns the existing keys of an interval at a revision, with their values, in the order of
// the keys. It reads the list backwards from that revision: the newest change of a key decides
// whether it exists.
func (s *Store) find(key, rangeEnd []byte, rev int64) (found []*mvccpb.KeyValue) {
	var newest []*mvccpb.Event // by key
	for _, e := range slices.Backward(s.history) {
		if e.Kv.ModRevision > rev || !contains(key, rangeEnd, e.Kv.Key) {
			continue
		}
		i, isKnown := slices.BinarySearchFunc(newest, e.Kv.Key, func(e *mvccpb.Event, key []byte) int {
			return bytes.Compare(e.Kv.Key, key)
		})
		if !isKnown {
			newest = slices.Insert(newest, i, e)
		}
	}
	for _, e := range newest {
		if e.Type == mvccpb.Event_PUT {
			found = append(found, e.Kv)
		}
	}
	return found
}

// get returns a key at a revision; nil if it does not exist there.
func (s *Store) get(key []byte, rev int64) *mvccpb.KeyValue {
	if found := s.find(key, nil, rev); len(found) > 0 {
		return found[0]
	}
	return nil
}

// contains reports whether k is in the interval of key and rangeEnd. The whole API has the same
// rule: without a range end it is the single key; a zero byte means all keys from key on; otherwise
// the range end is the first key after the interval. If the end is not after the key, the interval
// is empty.
func contains(key, rangeEnd, k []byte) bool {
	switch {
	case len(rangeEnd) == 0:
		return bytes.Equal(k, key)
	case isOpen(rangeEnd):
		return bytes.Compare(k, key) >= 0
	}
	return bytes.Compare(k, key) >= 0 && bytes.Compare(k, rangeEnd) < 0
}

func isOpen(rangeEnd []byte) bool { return len(rangeEnd) == 1 && rangeEnd[0] == 0 }

// Timeline returns the history, one change a line: revision and sub revision, what was done, and
// for a put the three numbers that the key has from then on.
func (s *Store) Timeline() string {
	var b strings.Builder
	sub := 0
	for i, e := range s.history {
		if i > 0 && s.history[i-1].Kv.ModRevision == e.Kv.ModRevision {
			sub++
		} else {
			sub = 0
		}
		fmt.Fprintf(&b, "%d.%d  ", e.Kv.ModRevision, sub)
		if e.Type == mvccpb.Event_DELETE {
			fmt.Fprintf(&b, "delete %s\n", e.Kv.Key)
			continue
		}
		fmt.Fprintf(&b, "put    %s = %-6s create %d, mod %d, version %d", e.Kv.Key, e.Kv.Value, e.Kv.CreateRevision, e.Kv.ModRevision, e.Kv.Version)
		if e.Kv.Lease != 0 {
			fmt.Fprintf(&b, ", lease %d", e.Kv.Lease)
		}
		b.WriteByte('\n')
	}
	return b.String()
}
