package v2store

import (
	"fmt"
	"sync"
	"time"
)

// CurrentVersion is the version of the saved JSON format. It has not changed since etcd 0.5.
const CurrentVersion = 2

// A Store is etcd's v2 data store, a tree of files and directories. Its methods are safe for concurrent
// use. When it rejects an operation, the error has type [*Error]. The events that it returns are shared
// with the history and with watchers, so a caller must not modify them.
type Store interface {
	// Index returns the index of the last write.
	Index() uint64

	// Get returns the node at nodePath. A directory includes its children or, if recursive is set,
	// all of its descendants.
	Get(nodePath string, recursive bool) (*Event, error)

	// Set creates a file at nodePath, or an empty directory if dir is set. It replaces any file that
	// is already there, and the new node gets a new CreatedIndex.
	Set(nodePath string, dir bool, value string, opts TTLOptionSet) (*Event, error)

	// Update changes the value and expiry time of a file, or the expiry time of a directory.
	Update(nodePath, newValue string, opts TTLOptionSet) (*Event, error)

	// Create is like Set, but fails if the node already exists. If unique is set, the node is created
	// inside the directory nodePath, and is named after the index of this write, padded to 20 digits.
	Create(nodePath string, dir bool, value string, unique bool, opts TTLOptionSet) (*Event, error)

	// CompareAndSwap updates a file only if its value is prevValue and it was last modified at
	// prevIndex. An empty prevValue or a zero prevIndex matches anything.
	CompareAndSwap(nodePath, prevValue string, prevIndex uint64, value string, opts TTLOptionSet) (*Event, error)

	// Delete removes a file. If dir is set it can also remove an empty directory, and if recursive is
	// set it can remove a directory with all of its contents.
	Delete(nodePath string, dir, recursive bool) (*Event, error)

	// CompareAndDelete removes a file under the same conditions as CompareAndSwap.
	CompareAndDelete(nodePath, prevValue string, prevIndex uint64) (*Event, error)

	// Watch returns a watcher for the events at nodePath, and also below it if recursive is set. The
	// watcher gets the first such event at or after sinceIndex, or all of them if stream is set. A
	// sinceIndex of 0 means the next write. If the history no longer goes back to sinceIndex, Watch
	// fails with EcodeEventIndexCleared.
	Watch(nodePath string, recursive, stream bool, sinceIndex uint64) (Watcher, error)

	// Save returns the whole store as JSON.
	Save() ([]byte, error)

	// Recovery replaces the store's contents with a saved state. If it fails, the store is unchanged.
	Recovery(state []byte) error

	// Clone returns a copy of the store without its watchers. The copy can be saved without blocking
	// writes to the original.
	Clone() Store

	// SaveNoCopy is like Save, but does not lock or copy the store. It is safe only on a clone that
	// nobody modifies.
	SaveNoCopy() ([]byte, error)

	// JsonStats returns the operation counts and the number of watchers, as JSON.
	JsonStats() []byte

	// DeleteExpiredKeys removes every node that expires at or before cutoff, earliest first. Each
	// removal advances the index by one. A directory is removed together with its contents.
	DeleteExpiredKeys(cutoff time.Time)

	// HasTTLKeys reports whether any node has an expiry time. If none does, the leader need not
	// propose the periodic SYNC entries that trigger DeleteExpiredKeys.
	HasTTLKeys() bool
}

// TTLOptionSet controls the expiry of a node that is being written.
type TTLOptionSet struct {
	// ExpireTime is when the node expires. Any time before the year 2000 means that it never expires.
	ExpireTime time.Time

	// Refresh renews the TTL. The value is kept, and watchers are not notified.
	Refresh bool
}

// store implements Store (book §6.1.4). Its exported fields, in this order, make up the saved JSON.
//
// Invariants, which hold whenever no write is in progress:
//  1. CurrentIndex advances by exactly one for each successful write and each expired node, and at no
//     other time.
//  2. The newest event in the history, if there is one, happened at CurrentIndex.
//  3. The namespaces (the top-level directories passed to New) exist and are directories.
//  4. ttlKeyHeap contains exactly those nodes in the tree that have an expiry time.
type store struct {
	Root           *node
	WatcherHub     *watcherHub
	CurrentIndex   uint64
	Stats          *Stats
	CurrentVersion int

	ttlKeyHeap  ttlKeyHeap
	worldLock   sync.RWMutex // guards the whole store
	clock       func() time.Time
	readonlySet map[string]bool // paths of the root and the namespaces
}

// New returns a store that is empty except for the given namespaces, such as "/0" and "/1". These are
// top-level directories that cannot be replaced or removed.
func New(namespaces ...string) Store { return newStore(time.Now, namespaces...) }

// NewWithClock is like [New], but uses clock instead of time.Now to compute the TTLs in responses.
func NewWithClock(clock func() time.Time, namespaces ...string) Store {
	return newStore(clock, namespaces...)
}

func newStore(clock func() time.Time, namespaces ...string) *store {
	s := &store{
		Root:           newDir("/", 0, nil, Permanent),
		WatcherHub:     newWatchHub(historyCapacity),
		Stats:          &Stats{},
		CurrentVersion: CurrentVersion,
		clock:          clock,
		readonlySet:    map[string]bool{"/": true},
	}
	for _, namespace := range namespaces {
		s.Root.add(newDir(namespace, 0, s.Root, Permanent))
		s.readonlySet[namespace] = true
	}
	return s
}

func (s *store) Index() uint64 {
	s.worldLock.RLock()
	defer s.worldLock.RUnlock()
	return s.CurrentIndex
}

func (s *store) Get(nodePath string, recursive bool) (e *Event, err error) {
	s.worldLock.RLock()
	defer s.worldLock.RUnlock()
	defer func() {
		count(&s.Stats.GetSuccess, &s.Stats.GetFail, err)
		reportRead(recursive, err)
	}()

	n, err := s.internalGet(clean(nodePath))
	if err != nil {
		return nil, err
	}
	depth := oneLevel
	if recursive {
		depth = everything
	}
	e = &Event{Action: Get, Node: n.repr(depth, s.clock()), EtcdIndex: s.CurrentIndex}
	return e, nil
}

func (s *store) Watch(nodePath string, recursive, stream bool, sinceIndex uint64) (Watcher, error) {
	s.worldLock.RLock()
	defer s.worldLock.RUnlock()
	watchRequestsTotal.Inc()
	if sinceIndex == 0 {
		sinceIndex = s.CurrentIndex + 1
	}
	w, err := s.WatcherHub.watch(clean(nodePath), recursive, stream, sinceIndex, s.CurrentIndex)
	if err != nil {
		return nil, err
	}
	return w, nil
}

func (s *store) HasTTLKeys() bool {
	s.worldLock.RLock()
	defer s.worldLock.RUnlock()
	return s.ttlKeyHeap.Len() > 0
}

// JsonStats returns the operation counts and the number of watchers as JSON.
func (s *store) JsonStats() []byte {
	s.worldLock.RLock()
	defer s.worldLock.RUnlock()
	stats := s.Stats.clone()
	stats.Watchers = uint64(s.WatcherHub.watcherCount())
	return stats.json()
}

// commit completes a write by advancing the index and publishing e to the history and the watchers
// (invariants 1 and 2 of [store]). The removed argument is the node that the write removed from the
// tree, or nil.
func (s *store) commit(e *Event, removed *node) *Event {
	s.CurrentIndex++
	if e.Index() != s.CurrentIndex {
		panic(fmt.Sprintf("v2store: invariant 2: event %s %s has index %d, the store is at %d",
			e.Action, e.Node.Key, e.Index(), s.CurrentIndex))
	}
	e.EtcdIndex = s.CurrentIndex
	s.WatcherHub.notify(e, removed)
	return e
}
