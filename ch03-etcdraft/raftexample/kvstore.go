package raftexample

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// kvstore is the replicated state machine: the pairs and the members. It changes only by applying
// entries in the order of the log, so after the same entry it is the same on all members.
type kvstore struct {
	kvStore map[string]string
	members map[uint64]string // the address of each member
	removed map[uint64]bool   // IDs that must not be used again
}

func newKVStore() *kvstore {
	return &kvstore{kvStore: map[string]string{}, members: map[uint64]string{}, removed: map[uint64]bool{}}
}

// kv is the data of an entry: store Val under Key; if If is set, only if the current value is Old.
// ID is the ID of the request, by which the member that proposed it finds the waiting caller. Keys
// and values are bytes, because JSON would change strings that are not UTF-8.
type kv struct {
	ID  uint64 `json:"id"`
	Key []byte `json:"key"`
	Val []byte `json:"val"`
	If  bool   `json:"if,omitempty"`
	Old []byte `json:"old,omitempty"`
}

func (c kv) encode() []byte {
	b, err := json.Marshal(c)
	if err != nil {
		panic(fmt.Sprintf("raftexample: a request cannot be encoded: %v", err)) // it has numbers and bytes only
	}
	return b
}

func decodeKV(b []byte) (c kv, err error) {
	if err := json.Unmarshal(b, &c); err != nil {
		return kv{}, fmt.Errorf("raftexample: an entry is not a request: %w", err)
	}
	return c, nil
}

// apply executes c and returns the previous value. A key that was never written has the empty
// value.
func (s *kvstore) apply(c kv) Result {
	before, found := s.kvStore[string(c.Key)]
	if c.If && before != string(c.Old) {
		return Result{Value: before, Found: found, Refused: true}
	}
	s.kvStore[string(c.Key)] = string(c.Val)
	return Result{Value: before, Found: found}
}

func (s *kvstore) Lookup(key string) Result {
	value, found := s.kvStore[key]
	return Result{Value: value, Found: found}
}

// Result is the response to a request.
type Result struct {
	Value   string // a GET: the value; a PUT: the one before
	Found   bool   // there was a value
	Refused bool   // CompareAndSwap: Value is not what was expected, nothing was stored
}

// A snapshot is the whole kvstore after one entry, so the log before it can be removed. Raft sends
// it to a member that needs removed entries, and a member reads it when it starts.

// snapshotIsDue reports whether snapCount entries were applied since the last snapshot, or the
// members have changed. A new member needs a snapshot that includes it, because the beginning of
// the log may be removed.
func (n *raftNode) snapshotIsDue() bool {
	membersChanged := n.snapshotIndex > 0 && n.confIndex > n.snapshotIndex
	return membersChanged || n.appliedIndex-n.snapshotIndex >= n.snapCount
}

// maybeTriggerSnapshot makes a snapshot if one is due. The last catchUpEntries before it stay in
// memory, so that a member that is a little behind gets entries and not a snapshot.
func (n *raftNode) maybeTriggerSnapshot() error {
	if !n.snapshotIsDue() {
		return nil
	}
	snapshot, err := n.raftStorage.CreateSnapshot(n.appliedIndex, &n.confState, n.kvstore.getSnapshot())
	if err != nil {
		return fmt.Errorf("raftexample: make a snapshot at %d: %w", n.appliedIndex, err)
	}
	if err := n.log.SaveSnapshot(snapshot); err != nil {
		return fmt.Errorf("raftexample: save the snapshot at %d: %w", n.appliedIndex, err)
	}
	n.snapshotIndex = n.appliedIndex
	if first, _ := n.raftStorage.FirstIndex(); n.appliedIndex >= first+n.catchUpEntries {
		return n.raftStorage.Compact(n.appliedIndex - n.catchUpEntries)
	}
	return nil
}

// publishSnapshot replaces the kvstore by the one in a snapshot.
func (n *raftNode) publishSnapshot(snapshot pb.Snapshot) error {
	at := snapshot.Metadata
	if at.Index <= n.appliedIndex {
		return fmt.Errorf("raftexample: a snapshot at %d arrived, but %d is applied already", at.Index, n.appliedIndex)
	}
	if err := n.kvstore.recoverFromSnapshot(snapshot.Data); err != nil {
		return fmt.Errorf("%w (snapshot at index %d)", err, at.Index)
	}
	n.confState = at.ConfState
	n.snapshotIndex, n.appliedIndex = at.Index, at.Index
	n.transport.SetPeers(n.addresses())
	return nil
}

// contents is the data of a snapshot. Pairs and IDs are sorted, so that equal stores have equal
// snapshots.
type contents struct {
	Pairs   []pair            `json:"pairs"`
	Members map[uint64]string `json:"members"`
	Removed []uint64          `json:"removed,omitempty"`
}

type pair struct {
	Key []byte `json:"key"`
	Val []byte `json:"val"`
}

func (s *kvstore) getSnapshot() []byte {
	c := contents{Members: s.members, Removed: slices.Sorted(maps.Keys(s.removed))}
	for _, key := range slices.Sorted(maps.Keys(s.kvStore)) {
		c.Pairs = append(c.Pairs, pair{Key: []byte(key), Val: []byte(s.kvStore[key])})
	}
	b, err := json.Marshal(c)
	if err != nil {
		panic(fmt.Sprintf("raftexample: the store cannot be encoded: %v", err)) // it has numbers and bytes only
	}
	return b
}

func (s *kvstore) recoverFromSnapshot(data []byte) error {
	var c contents
	if err := json.Unmarshal(data, &c); err != nil {
		return fmt.Errorf("raftexample: a snapshot cannot be read: %w", err)
	}
	*s = *newKVStore()
	for _, p := range c.Pairs {
		s.kvStore[string(p.Key)] = string(p.Val)
	}
	maps.Copy(s.members, c.Members)
	for _, id := range c.Removed {
		s.removed[id] = true
	}
	return nil
}
