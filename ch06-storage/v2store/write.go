package v2store

import (
	"fmt"
	"time"
)

func (s *store) Set(nodePath string, dir bool, value string, opts TTLOptionSet) (e *Event, err error) {
	s.worldLock.Lock()
	defer s.worldLock.Unlock()
	defer func() {
		count(&s.Stats.SetSuccess, &s.Stats.SetFail, err)
		reportWrite(Set, err)
	}()

	nodePath = clean(nodePath)
	old, err := s.internalGet(nodePath)
	if err != nil && (opts.Refresh || !IsKeyNotFound(err)) {
		return nil, err
	}
	if opts.Refresh {
		value = old.Value
	}
	return s.internalCreate(Set, nodePath, dir, value, opts)
}

func (s *store) Create(nodePath string, dir bool, value string, unique bool, opts TTLOptionSet) (e *Event, err error) {
	s.worldLock.Lock()
	defer s.worldLock.Unlock()
	defer func() {
		count(&s.Stats.CreateSuccess, &s.Stats.CreateFail, err)
		reportWrite(Create, err)
	}()

	if unique {
		nodePath += fmt.Sprintf("/%020d", s.CurrentIndex+1)
	}
	opts.Refresh = false // a new node has nothing to refresh
	return s.internalCreate(Create, clean(nodePath), dir, value, opts)
}

func (s *store) Update(nodePath, newValue string, opts TTLOptionSet) (e *Event, err error) {
	s.worldLock.Lock()
	defer s.worldLock.Unlock()
	defer func() {
		count(&s.Stats.UpdateSuccess, &s.Stats.UpdateFail, err)
		reportWrite(Update, err)
	}()

	n, err := s.findWritable(clean(nodePath))
	if err != nil {
		return nil, err
	}
	if n.isDir() && newValue != "" {
		return nil, NewError(EcodeNotFile, n.Path, s.CurrentIndex)
	}
	return s.change(Update, n, newValue, opts), nil
}

func (s *store) CompareAndSwap(
	nodePath, prevValue string, prevIndex uint64, value string, opts TTLOptionSet,
) (e *Event, err error) {
	s.worldLock.Lock()
	defer s.worldLock.Unlock()
	defer func() {
		count(&s.Stats.CompareAndSwapSuccess, &s.Stats.CompareAndSwapFail, err)
		reportWrite(CompareAndSwap, err)
	}()

	n, err := s.findWritable(clean(nodePath))
	if err != nil {
		return nil, err
	}
	if err := s.compare(n, prevValue, prevIndex); err != nil {
		return nil, err
	}
	return s.change(CompareAndSwap, n, value, opts), nil
}

// compare returns an error unless n is a file with the given value and modified index. An empty
// prevValue or a zero prevIndex matches anything.
func (s *store) compare(n *node, prevValue string, prevIndex uint64) error {
	if n.isDir() {
		return NewError(EcodeNotFile, n.Path, s.CurrentIndex)
	}
	if cause := n.mismatch(prevValue, prevIndex); cause != "" {
		return NewError(EcodeTestFailed, cause, s.CurrentIndex)
	}
	return nil
}

// internalCreate implements both Set, which may replace a file, and Create, which may not. It
// checks the whole path before it creates any missing directories, so that a failure leaves the
// tree unchanged.
func (s *store) internalCreate(action, nodePath string, dir bool, value string, opts TTLOptionSet) (*Event, error) {
	if s.readonlySet[nodePath] {
		return nil, NewError(EcodeRootROnly, "/", s.CurrentIndex)
	}

	index := s.CurrentIndex + 1
	e := newEvent(action, nodePath, index, index)

	// If rest is empty, the node already exists, and descend has returned the node itself, not its parent.
	parent, rest := s.descend(nodePath)
	switch old := parent; {
	case rest != "" && !parent.isDir():
		return nil, NewError(EcodeNotDir, parent.Path, s.CurrentIndex)
	case rest != "":
		parent = s.makeDirs(parent, nodePath, rest)
	case action == Create:
		return nil, NewError(EcodeNodeExist, nodePath, s.CurrentIndex)
	case old.isDir():
		return nil, NewError(EcodeNotFile, nodePath, s.CurrentIndex)
	default:
		e.PrevNode = old.repr(itself, s.clock())
		s.ttlKeyHeap.set(old, Permanent) // the old node is leaving the tree (invariant 4)
		parent = old.Parent
	}

	var n *node
	if dir {
		n = newDir(nodePath, index, parent, Permanent)
		e.Node.Dir = true
	} else {
		n = newKV(nodePath, value, index, parent, Permanent)
		e.Node.Value = &value
	}
	parent.add(n)

	s.ttlKeyHeap.set(n, expireTime(opts))
	e.Node.Expiration, e.Node.TTL = n.expirationAndTTL(s.clock())
	e.Refresh = opts.Refresh
	return s.commit(e, nil), nil
}

// change implements both Update and CompareAndSwap. It modifies n in place, so n keeps its
// CreatedIndex.
func (s *store) change(action string, n *node, value string, opts TTLOptionSet) *Event {
	if opts.Refresh {
		value = n.Value
	}

	e := newEvent(action, n.Path, s.CurrentIndex+1, n.CreatedIndex)
	e.PrevNode = n.repr(itself, s.clock())
	if n.isDir() {
		// A directory keeps its ModifiedIndex, because only its expiry time changes.
		e.Node.Dir = true
	} else {
		n.Value, n.ModifiedIndex = value, s.CurrentIndex+1
		e.Node.Value = &value
	}

	s.ttlKeyHeap.set(n, expireTime(opts))
	e.Node.Expiration, e.Node.TTL = n.expirationAndTTL(s.clock())
	e.Refresh = opts.Refresh
	return s.commit(e, nil)
}

func (s *store) Delete(nodePath string, dir, recursive bool) (e *Event, err error) {
	s.worldLock.Lock()
	defer s.worldLock.Unlock()
	defer func() {
		count(&s.Stats.DeleteSuccess, &s.Stats.DeleteFail, err)
		reportWrite(Delete, err)
	}()

	n, err := s.findWritable(clean(nodePath))
	if err != nil {
		return nil, err
	}
	switch {
	case n.isDir() && !dir && !recursive:
		return nil, NewError(EcodeNotFile, n.Path, s.CurrentIndex)
	case len(n.Children) > 0 && !recursive:
		return nil, NewError(EcodeDirNotEmpty, n.Path, s.CurrentIndex)
	}
	return s.remove(Delete, n), nil
}

// CompareAndDelete implements Store. It needs no special check for the read-only top-level
// directories, because [store.compare] rejects all directories.
func (s *store) CompareAndDelete(nodePath, prevValue string, prevIndex uint64) (e *Event, err error) {
	s.worldLock.Lock()
	defer s.worldLock.Unlock()
	defer func() {
		count(&s.Stats.CompareAndDeleteSuccess, &s.Stats.CompareAndDeleteFail, err)
		reportWrite(CompareAndDelete, err)
	}()

	n, err := s.internalGet(clean(nodePath))
	if err != nil {
		return nil, err
	}
	if err := s.compare(n, prevValue, prevIndex); err != nil {
		return nil, err
	}
	return s.remove(CompareAndDelete, n), nil
}

// DeleteExpiredKeys implements Store. It is called to apply a SYNC entry, in which the leader
// announces its current time. That time is the cutoff, so the cutoff is the same on all members.
func (s *store) DeleteExpiredKeys(cutoff time.Time) {
	s.worldLock.Lock()
	defer s.worldLock.Unlock()
	for n := s.ttlKeyHeap.top(); n != nil && !n.ExpireTime.After(cutoff); n = s.ttlKeyHeap.top() {
		s.remove(Expire, n)
		s.Stats.ExpireCount++
		expiresTotal.Inc()
	}
}

// remove removes n and all of its descendants. In the resulting event, the node has no value, and its
// ModifiedIndex is the index of the removal.
func (s *store) remove(action string, n *node) *Event {
	e := newEvent(action, n.Path, s.CurrentIndex+1, n.CreatedIndex)
	e.Node.Dir = n.isDir()
	e.PrevNode = n.repr(itself, s.clock())

	n.detach()
	if s.ttlKeyHeap.Len() > 0 {
		n.walk(func(m *node) { s.ttlKeyHeap.set(m, Permanent) }) // take them out of the heap (invariant 4)
	}
	return s.commit(e, n)
}
