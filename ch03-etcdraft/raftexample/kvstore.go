package raftexample

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// kvstore is the replicated state machine, which holds the key-value pairs and the membership. A kvstore
// changes only when entries are applied, so all members that have applied the same entries have the same
// state.
type kvstore struct {
	kvStore map[string]string
	members map[uint64]string // the address of each member
	removed map[uint64]bool   // the IDs of removed members, which must never be reused
}

func newKVStore() *kvstore {
	return &kvstore{kvStore: map[string]string{}, members: map[uint64]string{}, removed: map[uint64]bool{}}
}

// kv is the command in a log entry, which stores Val under Key. Keys and values are byte slices, because
// encoding/json would corrupt strings that are not valid UTF-8.
type kv struct {
	ID  uint64 `json:"id"` // lets the proposing member find the waiting caller
	Key []byte `json:"key"`
	Val []byte `json:"val"`
	If  bool   `json:"if,omitempty"` // whether to store Val only if the current value equals Old
	Old []byte `json:"old,omitempty"`
}

func (c kv) encode() []byte {
	b, err := json.Marshal(c)
	if err != nil {
		panic(fmt.Sprintf("raftexample: a request cannot be encoded: %v", err)) // impossible for these types
	}
	return b
}

func decodeKV(b []byte) (c kv, err error) {
	if err := json.Unmarshal(b, &c); err != nil {
		return kv{}, fmt.Errorf("raftexample: an entry is not a request: %w", err)
	}
	return c, nil
}

// apply stores c.Val under c.Key, and returns the previous value. If c.If is set, it stores the value only if
// the previous value equals c.Old. A missing key counts as the empty string in that comparison.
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
	Value   string // the value that a GET found, or that the key had before a PUT
	Found   bool   // whether the key existed
	Refused bool   // whether a CompareAndSwap stored nothing because Value did not match
}

// A snapshot is a copy of the whole kvstore as of one entry, which makes the log up to that entry
// unnecessary. A member loads its snapshot when it starts, and raft sends the leader's snapshot to any
// member that needs entries that have been compacted.

// snapshotIsDue reports whether it is time for a new snapshot. A snapshot is due once snapCount entries have
// been applied since the last one. A snapshot is also due if the membership has changed since the last one,
// because a new member that has to catch up from a snapshot needs to be listed in that snapshot.
func (n *raftNode) snapshotIsDue() bool {
	membersChanged := n.snapshotIndex > 0 && n.confIndex > n.snapshotIndex
	return membersChanged || n.appliedIndex-n.snapshotIndex >= n.snapCount
}

// maybeTriggerSnapshot takes a snapshot and compacts the log if a snapshot is due. It keeps the last
// catchUpEntries entries in memory, so that a member that is only slightly behind does not need a snapshot.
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

// publishSnapshot replaces the contents of the kvstore with those of a snapshot.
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

// contents is the format of a snapshot's data. The slices are sorted, so that equal stores produce identical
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
		panic(fmt.Sprintf("raftexample: the store cannot be encoded: %v", err)) // impossible for these types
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
