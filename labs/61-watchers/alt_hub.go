//go:build ignore

// Another solution of lab 6.1. `go run ./labs verify` proves that it passes, too.
package v2store

func (h *watcherHub) notifyPath(nodePath string, e *Event) {
	if nodePath == e.Node.Key {
		h.notifyRemoved(nodePath, e)
	} else if there := h.watchers[nodePath]; there != nil && !isHidden(e.Node.Key, nodePath) {
		each(there, func(w *watcher) {
			if w.recursive && w.sinceIndex <= e.Index() {
				w.send(e)
			}
		})
	}
}
