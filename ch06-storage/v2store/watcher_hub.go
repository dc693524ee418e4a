package v2store

import (
	"container/list"
	"sync"
)

// watcherHub publishes events (book §6.1.3): every event is added to the history and sent to the
// watchers.
//
// Watchers are grouped by their path. An event is sent to those of its own path and of each
// directory above: for /a/b/c these are /, /a, /a/b and /a/b/c. So the cost of an event depends
// on its depth, not on the number of other watchers. Only if a directory is removed, watchers
// below it get the event too: each removed path is looked up.
//
// The history is guarded by the store's worldLock. The mutex guards the watchers, which clients
// remove at any time. It is taken while worldLock is held, never the other way round.
type watcherHub struct {
	EventHistory *EventHistory

	mutex    sync.Mutex
	watchers map[string]*list.List // of *watcher, in the order in which they were added
	count    int
}

func newWatchHub(capacity int) *watcherHub { return hubOf(newEventHistory(capacity)) }

func hubOf(history *EventHistory) *watcherHub {
	return &watcherHub{EventHistory: history, watchers: make(map[string]*list.List)}
}

// watch adds a watcher for events from index on; storeIndex is the store's current index. Past
// events come from the history: the first one that matters, or for a stream all of them. They
// have the current index of the store.
func (h *watcherHub) watch(nodePath string, recursive, stream bool, index, storeIndex uint64) (*watcher, error) {
	past, err := h.EventHistory.scan(nodePath, recursive, index, stream)
	if err != nil {
		err.Index = storeIndex
		return nil, err
	}
	w := &watcher{
		eventChan: make(chan *Event, watchBuffer+len(past)), path: nodePath, recursive: recursive, stream: stream,
		sinceIndex: index, startIndex: storeIndex, hub: h,
	}
	for _, e := range past {
		shown := *e
		shown.EtcdIndex = storeIndex
		w.eventChan <- &shown // the channel is large enough
	}
	if len(past) > 0 && !stream {
		close(w.eventChan)
		return w, nil
	}
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.add(w)
	return w, nil
}

// notify publishes a new event. removed is the node that was removed from the tree, if any.
func (h *watcherHub) notify(e *Event, removed *node) {
	h.EventHistory.addEvent(e)
	if e.Refresh {
		return
	}
	h.mutex.Lock()
	defer h.mutex.Unlock()
	if h.count == 0 {
		return
	}
	key := e.Node.Key
	h.notifyPath("/", e)
	for i := 1; i < len(key); i++ {
		if key[i] == '/' {
			h.notifyPath(key[:i], e)
		}
	}
	h.notifyPath(key, e)
	if removed != nil {
		for _, child := range removed.Children {
			child.walk(func(n *node) { h.notifyRemoved(n.Path, e) })
		}
	}
}

// notifyPath sends an event to the watchers of nodePath, which is the event's path or a directory
// above it.
func (h *watcherHub) notifyPath(nodePath string, e *Event) {
	watchers := h.watchers[nodePath]
	if watchers == nil {
		return
	}
	isOwnPath := nodePath == e.Node.Key
	visible := !isHidden(e.Node.Key, nodePath)
	each(watchers, func(w *watcher) {
		if (isOwnPath || w.recursive && visible) && e.Index() >= w.sinceIndex {
			w.send(e)
		}
	})
}

// notifyRemoved sends the removal of a directory to the watchers of a path in it.
func (h *watcherHub) notifyRemoved(nodePath string, e *Event) {
	if watchers := h.watchers[nodePath]; watchers != nil {
		each(watchers, func(w *watcher) {
			if e.Index() >= w.sinceIndex {
				w.send(e)
			}
		})
	}
}

// each visits the watchers of a path; the visit may remove them.
func each(watchers *list.List, visit func(*watcher)) {
	for el := watchers.Front(); el != nil; {
		next := el.Next()
		visit(el.Value.(*watcher))
		el = next
	}
}

func (h *watcherHub) add(w *watcher) {
	watchers := h.watchers[w.path]
	if watchers == nil {
		watchers = list.New()
		h.watchers[w.path] = watchers
	}
	w.element = watchers.PushBack(w)
	h.count++
	watching.Inc()
}

// remove ends a watcher; a second call does nothing.
func (h *watcherHub) remove(w *watcher) {
	if w.element == nil {
		return
	}
	watchers := h.watchers[w.path]
	watchers.Remove(w.element)
	if watchers.Len() == 0 {
		delete(h.watchers, w.path)
	}
	w.element = nil
	close(w.eventChan)
	h.count--
	watching.Dec()
}

// watcherCount returns the number of watchers.
func (h *watcherHub) watcherCount() int {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	return h.count
}

// replace replaces a history that ended at index, after the store was recovered from a newer
// snapshot. Watchers get the events that were skipped. A watcher whose events may be missing
// ends, so that it does not wait for events that have already happened.
func (h *watcherHub) replace(history *EventHistory, index uint64) {
	h.EventHistory = history
	h.mutex.Lock()
	defer h.mutex.Unlock()
	for _, watchers := range h.watchers {
		each(watchers, func(w *watcher) {
			skipped, err := history.scan(w.path, w.recursive, max(w.sinceIndex, index+1), true)
			if err != nil {
				h.remove(w)
			}
			for _, e := range skipped {
				hidden := isBelow(e.Node.Key, w.path) && isHidden(e.Node.Key, w.path)
				if w.element != nil && !hidden {
					w.send(e)
				}
			}
		})
	}
}

// clone copies the history, without watchers.
func (h *watcherHub) clone() *watcherHub { return hubOf(h.EventHistory.clone()) }
