package v2store

import (
	"container/list"
	"sync"
)

// A watcherHub publishes events by adding them to the history and sending them to watchers
// (book §6.1.3).
//
// Watchers are grouped by path. An event goes to the watchers of its own path and of each directory
// above it, so for an event at /a/b/c the hub looks up /, /a, /a/b and /a/b/c. The cost therefore
// depends on the depth of the path, and not on the number of unrelated watchers. When a directory is
// removed, the hub also looks up the path of every node that was in it.
//
// The history is guarded by the store's worldLock. The watchers have their own mutex, because
// clients can remove them at any time. If both locks are needed, worldLock is acquired first.
type watcherHub struct {
	EventHistory *EventHistory

	mutex    sync.Mutex
	watchers map[string]*list.List // the *watcher values for each path, oldest first
	count    int                   // total number of watchers
}

func newWatchHub(capacity int) *watcherHub { return hubOf(newEventHistory(capacity)) }

func hubOf(history *EventHistory) *watcherHub {
	return &watcherHub{EventHistory: history, watchers: make(map[string]*list.List)}
}

// watch returns a watcher for the events at or after index. If the history has matching events, the
// watcher immediately gets the first of them, or all of them if stream is set. The EtcdIndex of those
// events is set to storeIndex, the store's current index.
func (h *watcherHub) watch(nodePath string, recursive, stream bool, index, storeIndex uint64) (*watcher, error) {
	past, err := h.EventHistory.scan(nodePath, recursive, index, stream)
	if err != nil {
		err.Index = storeIndex
		return nil, err
	}

	w := &watcher{
		eventChan:  make(chan *Event, watchBuffer+len(past)),
		path:       nodePath,
		recursive:  recursive,
		stream:     stream,
		sinceIndex: index,
		startIndex: storeIndex,
		hub:        h,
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

// notify publishes a new event. The removed argument is the node that the event removed from the
// tree, or nil.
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

// notifyPath sends e to the interested watchers of nodePath, which is either the event's own path
// or a directory above it.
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

// notifyRemoved sends e, the removal of a directory, to the watchers of a path inside that directory.
func (h *watcherHub) notifyRemoved(nodePath string, e *Event) {
	if watchers := h.watchers[nodePath]; watchers != nil {
		each(watchers, func(w *watcher) {
			if e.Index() >= w.sinceIndex {
				w.send(e)
			}
		})
	}
}

// each calls visit for every watcher in the list. It is safe for visit to remove that watcher.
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

// remove takes w out of the hub and closes its channel, unless that has already been done.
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

// replace switches to the history from a snapshot. The index argument is the store's index before the
// snapshot was loaded, and watchers are sent the events that have happened since. If the new history
// does not go back far enough for a watcher, the watcher is removed, so that it does not keep waiting
// for an event that has already happened.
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

// clone returns a hub with a copy of the history and no watchers.
func (h *watcherHub) clone() *watcherHub { return hubOf(h.EventHistory.clone()) }
