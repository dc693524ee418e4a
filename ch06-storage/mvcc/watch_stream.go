package mvcc

import (
	"fmt"
	"maps"
	"slices"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch06-storage/interval"
)

// watchStream implements WatchStream. Everything except the outbox is guarded by the mu of its
// store.
type watchStream struct {
	s   *WatchableStore
	box *outbox

	held              bool // the hub has locked box
	watchers          map[WatchID]*watcher
	nextID            WatchID
	victims           []*watcher
	slow              int  // watchers that are not synced
	progressRequested bool // RequestProgressAll was called and has no response yet
	progressPending   bool // its response may not have been taken yet
	closed            bool
}

// NewWatchStream implements Watchable. The caller closes the stream.
func (s *WatchableStore) NewWatchStream() WatchStream {
	watchStreamTotal.Add(1)
	return &watchStream{s: s, box: newOutbox(s.streamBytes), watchers: map[WatchID]*watcher{}}
}

func (st *watchStream) Watch(iv interval.Interval, o WatchOptions) (WatchID, error) {
	switch {
	case iv.IsEmpty():
		return InvalidWatchID, ErrEmptyWatcherRange
	case o.StartRev < 0:
		return InvalidWatchID, fmt.Errorf("watch from revision %d: %w", o.StartRev, ErrCompacted)
	}
	w := &watcher{stream: st, iv: cloneInterval(iv), prevKV: o.PrevKV, noPut: o.NoPut, noDelete: o.NoDelete}
	st.s.mu.Lock()
	defer st.s.mu.Unlock()
	if st.closed {
		return InvalidWatchID, ErrWatchStreamClosed
	}
	id, err := st.chooseID(o.ID)
	if err != nil {
		return InvalidWatchID, err
	}
	w.id = id
	st.s.hub.add(w, o.StartRev)
	st.s.wakeSyncLoop()
	st.withdrawProgress()
	return id, nil
}

// withdrawProgress removes a progress response for all watchers that the receiver has not taken
// yet, because it does not cover the new watcher. It is sent again when it covers that one too.
func (st *watchStream) withdrawProgress() {
	if !st.progressPending {
		return
	}
	st.progressPending = false
	if st.box.drop(InvalidWatchID) > 0 {
		st.progressRequested = true
		st.s.hub.progressAll(st)
	}
}

func (st *watchStream) chooseID(wanted WatchID) (WatchID, error) {
	if wanted == InvalidWatchID { // means all watchers of the stream
		return InvalidWatchID, ErrWatcherDuplicateID
	}
	if wanted != AutoWatchID {
		if _, taken := st.watchers[wanted]; taken {
			return InvalidWatchID, ErrWatcherDuplicateID
		}
		return wanted, nil
	}
	for st.watchers[st.nextID] != nil {
		st.nextID++
	}
	st.nextID++
	return st.nextID - 1, nil
}

func (st *watchStream) Cancel(id WatchID) error {
	st.s.mu.Lock()
	defer st.s.mu.Unlock()
	w := st.watchers[id]
	if w == nil {
		return ErrWatcherNotExist
	}
	st.s.hub.cancelWatcher(w)
	st.box.drop(id)
	st.s.hub.progressAll(st)
	return nil
}

func (st *watchStream) Chan() <-chan struct{} { return st.box.ready }

// Take locks the store only if necessary, and AFTER it has released the outbox: a goroutine that
// holds the store's lock may be waiting for the outbox.
func (st *watchStream) Take() []WatchResponse {
	responses, needsFollowUp := st.box.take()
	for i := range responses {
		st.s.cfg.Hop.At(hop.Taken, hop.IDs{Revision: responses[i].Revision})
	}
	if needsFollowUp {
		st.taken(responses)
	}
	return responses
}

// taken removes the watchers whose end was among the responses. The ID of one of them may belong
// to another watcher by now.
func (st *watchStream) taken(responses []WatchResponse) {
	st.s.mu.Lock()
	defer st.s.mu.Unlock()
	for _, r := range responses {
		if w := st.watchers[r.WatchID]; r.CompactRevision != 0 && w != nil && w.state == gone {
			st.s.hub.cancelWatcher(w)
		}
	}
	st.s.hub.resumeVictims(st)
	st.s.wakeSyncLoop()
}

func (st *watchStream) RequestProgress(id WatchID) {
	st.s.mu.Lock()
	defer st.s.mu.Unlock()
	if w := st.watchers[id]; w != nil {
		st.s.hub.progress(w)
	}
}

func (st *watchStream) RequestProgressAll() {
	st.s.mu.Lock()
	defer st.s.mu.Unlock()
	st.progressRequested = true
	st.s.hub.progressAll(st)
}

func (st *watchStream) Rev() int64 {
	st.s.mu.Lock()
	defer st.s.mu.Unlock()
	return st.s.hub.rev
}

func (st *watchStream) Close() {
	st.s.mu.Lock()
	defer st.s.mu.Unlock()
	if st.closed {
		return
	}
	st.closed = true
	for _, w := range st.watchers {
		st.s.hub.cancelWatcher(w)
	}
	st.box.close()
	watchStreamTotal.Add(-1)
}

// StreamState is a copy of what a stream holds.
type StreamState struct {
	Watchers     []WatcherState  // by ID
	Waiting      []WatchResponse // not taken yet
	Bytes, Limit int             // of the waiting responses
}

// WatcherState says where a watcher is.
type WatcherState struct {
	ID    WatchID
	State string // "synced", "unsynced", "victim", or "gone" until its end is taken
	Next  int64  // the first revision that it has not been sent
}

// Describe returns the state of a stream of this store, and changes nothing.
func (s *WatchableStore) Describe(stream WatchStream) StreamState {
	st := stream.(*watchStream)
	s.mu.Lock()
	defer s.mu.Unlock()
	st.box.mu.Lock()
	defer st.box.mu.Unlock()
	state := StreamState{Waiting: slices.Clone(st.box.waiting), Bytes: st.box.bytes, Limit: st.box.limit}
	names := [...]string{gone: "gone", synced: "synced", unsynced: "unsynced", victim: "victim"}
	for _, id := range slices.Sorted(maps.Keys(st.watchers)) {
		w := st.watchers[id]
		next := w.minRev
		if w.state == synced { // invariant 1 of watcher
			next = max(next, s.hub.rev+1)
		}
		state.Watchers = append(state.Watchers, WatcherState{ID: id, State: names[w.state], Next: next})
	}
	return state
}
