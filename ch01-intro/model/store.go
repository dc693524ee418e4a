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

// A Store holds the keys, the leases and the authentication data. Use [New] to create one. It is not
// safe for concurrent use.
//
// Invariants:
//  1. history is append-only, except when Forget is called. The events in history and their key-values
//     are never modified, so clones of the store can share them.
//  2. The first change has revision 2. All changes made by one request have the same revision, which
//     is one higher than the previous revision.
//  3. If an existing key is attached to a lease, that lease exists.
type Store struct {
	// MinTTL is the shortest TTL that a lease can have, in seconds. A real server uses 1.5
	// election timeouts, rounded up. New assumes etcd's default election timeout of one second.
	MinTTL int64
	AuthStore

	history   []*mvccpb.Event // all changes, in order
	sum       uint64          // hash of history
	compacted int64           // revision of the latest compaction, or -1 if there has been none
	leases    map[int64]lease
	now       time.Duration // time since the store was created
}

// New returns an empty store. Its revision is 1.
func New() *Store {
	return &Store{
		MinTTL:    2,
		compacted: -1,
		leases:    map[int64]lease{},
		AuthStore: AuthStore{users: map[string]user{}, roles: map[string][]*authpb.Permission{}},
	}
}

// Rev returns the revision of the latest change. During a transaction, the revision increases as soon
// as the transaction makes its first change.
func (s *Store) Rev() int64 {
	if len(s.history) == 0 {
		return 1
	}
	return s.history[len(s.history)-1].Kv.ModRevision
}

// Compacted returns the revision of the latest compaction, or -1 if there has been none.
func (s *Store) Compacted() int64 { return s.compacted }

// Clone returns an independent copy of s.
func (s *Store) Clone() *Store {
	c := *s
	c.history = slices.Clip(s.history) // forces the next append to copy the array
	c.leases = maps.Clone(s.leases)
	c.AuthStore = s.AuthStore.clone()
	return &c
}

// Forget discards the changes that no longer affect the current state. This keeps requests from
// slowing down as the history grows, which matters when checking very long histories. Afterward,
// however, watches and reads at past revisions give wrong results.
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

// Remembered returns the changes that a future response could depend on. These are all the changes
// from the compacted revision onward, plus the latest version of each key that existed just before
// that revision.
func (s *Store) Remembered() (changes []*mvccpb.Event) {
	before := s.find([]byte{0}, []byte{0}, s.compacted-1)
	for _, e := range s.history {
		if e.Kv.ModRevision >= s.compacted || slices.Contains(before, e.Kv) {
			changes = append(changes, e)
		}
	}
	return changes
}

// Restore rebuilds a store from the results of [Store.Remembered] and [Store.Compacted]. The caller
// must grant the leases again.
func Restore(changes []*mvccpb.Event, compacted int64) *Store {
	s := New()
	s.compacted = compacted
	for _, e := range changes {
		s.add(e)
	}
	return s
}

// Hash returns a hash of the store's entire state. Barring collisions, stores with the same hash give
// the same response to every request.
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

// add appends e to the history. This is the only place where the key space changes.
func (s *Store) add(e *mvccpb.Event) {
	s.history = append(s.history, e)
	kv := e.Kv
	words := []uint64{
		s.sum, uint64(e.Type), uint64(kv.ModRevision), uint64(kv.CreateRevision),
		uint64(kv.Version), uint64(kv.Lease), uint64(len(kv.Key)),
	}
	s.sum = digest(words, slices.Concat(kv.Key, kv.Value))
}

// find returns the key-values in an interval as of revision rev, sorted by key. It scans the history
// backward, because only the latest change to each key determines whether that key exists.
func (s *Store) find(key, rangeEnd []byte, rev int64) (found []*mvccpb.KeyValue) {
	var newest []*mvccpb.Event // the latest change to each key, sorted by key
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

// get returns a key-value as of revision rev, or nil if the key did not exist then.
func (s *Store) get(key []byte, rev int64) *mvccpb.KeyValue {
	if found := s.find(key, nil, rev); len(found) > 0 {
		return found[0]
	}
	return nil
}

// contains reports whether k is in the interval given by key and rangeEnd. The whole API specifies
// intervals in the same way. An empty rangeEnd selects only key itself, and a single zero byte
// selects all keys from key onward. Any other rangeEnd selects [key, rangeEnd), which is empty unless
// rangeEnd sorts after key.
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

// Timeline formats the history with one change per line, as in the package comment.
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
		fmt.Fprintf(&b, "put    %s = %-6s create %d, mod %d, version %d",
			e.Kv.Key, e.Kv.Value, e.Kv.CreateRevision, e.Kv.ModRevision, e.Kv.Version)
		if e.Kv.Lease != 0 {
			fmt.Fprintf(&b, ", lease %d", e.Kv.Lease)
		}
		b.WriteByte('\n')
	}
	return b.String()
}
