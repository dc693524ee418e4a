package v2store

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

const (
	// maxDepth and maxPathBytes are the limits on a path that CheckSavable enforces. Every node is saved
	// with its full path, so the directories above a very deep 1 MB key would take gigabytes.
	maxDepth     = 1000
	maxPathBytes = 32 << 10

	// maxSavedDepth is the depth of the deepest tree that can be loaded from JSON. Go's decoder allows
	// 10,000 levels of nesting, and each level of the tree takes two.
	maxSavedDepth = 4998
)

// ErrTooDeep is returned when saving a store whose tree is too deep to be loaded again. That can happen
// only if writes were proposed without calling [CheckSavable].
var ErrTooDeep = errors.New("v2store: the tree is too deep: it could not be read back from JSON")

// CheckSavable returns an error for a write that would not survive saving and recovering the store.
// The path and value must be valid UTF-8, because JSON replaces invalid bytes, and a recovered
// member would then differ from the others. The path must also not be too deep or too long.
//
// The store cannot reject such writes itself, because it has to apply every entry exactly as etcd 3.4
// does. The server must therefore call CheckSavable before it proposes a write.
func CheckSavable(nodePath, value string) error {
	nodePath = clean(nodePath)
	var cause string
	switch {
	case !utf8.ValidString(nodePath):
		cause = "the key is not UTF-8"
	case !utf8.ValidString(value):
		cause = "the value is not UTF-8"
	case strings.Count(nodePath, "/") > maxDepth:
		cause = fmt.Sprintf("the key has more than %d levels", maxDepth)
	case len(nodePath) > maxPathBytes:
		cause = fmt.Sprintf("the key has more than %d bytes", maxPathBytes)
	default:
		return nil
	}
	return NewError(EcodeInvalidField, cause, 0)
}

// Save returns the store as JSON. The lock is held only while the store is copied.
func (s *store) Save() ([]byte, error) { return s.Clone().SaveNoCopy() }

// SaveNoCopy returns the store as JSON without taking the lock.
func (s *store) SaveNoCopy() ([]byte, error) {
	if n := s.Root.deeperThan(maxSavedDepth); n != nil {
		return nil, fmt.Errorf("%w: %.40q… is more than %d levels deep: delete it", ErrTooDeep, n.Path, maxSavedDepth)
	}
	b, err := json.Marshal(s)
	if err != nil {
		return nil, fmt.Errorf("v2store: encode the store at index %d: %w", s.CurrentIndex, err)
	}
	return b, nil
}

// Clone returns a copy of the tree, the history and the statistics.
func (s *store) Clone() Store {
	s.worldLock.RLock()
	defer s.worldLock.RUnlock()
	c := &store{
		Root:           s.Root.clone(nil),
		WatcherHub:     s.WatcherHub.clone(),
		CurrentIndex:   s.CurrentIndex,
		Stats:          s.Stats.clone(),
		CurrentVersion: s.CurrentVersion,
		clock:          s.clock,
		readonlySet:    s.readonlySet, // never changes after New
	}
	if s.ttlKeyHeap.Len() > 0 {
		c.ttlKeyHeap.fill(c.Root)
	}
	return c
}

// Recovery replaces the store's contents with a saved state, which must contain all the namespaces
// that were passed to New. Existing watchers are kept, and are sent the events that happened between
// the store's old state and the saved one.
func (s *store) Recovery(state []byte) error {
	var saved store
	if err := json.Unmarshal(state, &saved); err != nil {
		return fmt.Errorf("v2store: decode a saved store of %d bytes: %w", len(state), err)
	}

	s.worldLock.Lock()
	defer s.worldLock.Unlock()
	if err := saved.check(s.readonlySet); err != nil {
		return fmt.Errorf("v2store: saved store of %d bytes is not usable: %w", len(state), err)
	}

	saved.Root.setParents(nil)
	s.WatcherHub.replace(saved.WatcherHub.EventHistory, s.CurrentIndex)
	s.Root = saved.Root
	s.Stats = saved.Stats
	s.CurrentIndex = saved.CurrentIndex
	s.ttlKeyHeap.fill(s.Root)
	return nil
}

// check validates a store that was decoded from JSON, so that a damaged snapshot causes an error now
// rather than a panic later.
func (s *store) check(readonly map[string]bool) error {
	if s.Root == nil || s.WatcherHub == nil || s.WatcherHub.EventHistory == nil || s.Stats == nil {
		return errors.New("Root, WatcherHub, EventHistory or Stats is missing")
	}
	if s.CurrentVersion != CurrentVersion {
		return fmt.Errorf("it has version %d, but this program reads version %d", s.CurrentVersion, CurrentVersion)
	}
	if q := &s.WatcherHub.EventHistory.Queue; !q.valid() {
		return fmt.Errorf("its event queue is inconsistent: size %d, front %d, back %d, capacity %d, %d slots",
			q.Size, q.Front, q.Back, q.Capacity, len(q.Events))
	}
	if err := s.Root.check("/"); err != nil {
		return err
	}
	for namespace := range readonly {
		if n, err := s.internalGet(namespace); err != nil || !n.isDir() || !n.isPermanent() {
			return fmt.Errorf("namespace %s is missing, not a directory or not permanent", namespace)
		}
	}
	return nil
}
