package mvcc

import "insideetcd/ch06-storage/interval"

// A watcherSet holds the watchers of one interval. It uses a slice rather than a map, because the
// watchers are iterated over for every event, and the order must be deterministic.
type watcherSet struct{ list []*watcher }

func (s *watcherSet) add(w *watcher) {
	w.slot = len(s.list)
	s.list = append(s.list, w)
}

// remove removes w in constant time, by moving the last watcher into w's slot.
func (s *watcherSet) remove(w *watcher) {
	last := len(s.list) - 1
	s.list[w.slot] = s.list[last]
	s.list[w.slot].slot = w.slot
	s.list[last] = nil
	s.list = s.list[:last]
}

// A watcherGroup indexes watchers by the keys that they watch. Watchers of a single key are in a map.
// Watchers of a range are in an interval tree, where all watchers of the same range share a node.
// Finding the watchers of a key therefore stays fast, no matter how many watchers other keys have.
type watcherGroup struct {
	keyWatchers map[string]*watcherSet
	ranges      interval.Tree[*watcherSet]
	size        int
}

func newWatcherGroup() *watcherGroup { return &watcherGroup{keyWatchers: map[string]*watcherSet{}} }

func (g *watcherGroup) add(w *watcher) {
	g.size++
	set := g.setOf(w.iv)
	if set == nil {
		set = new(watcherSet)
		if w.iv.IsPoint() {
			g.keyWatchers[string(w.iv.Begin())] = set
		} else {
			g.ranges.Set(w.iv, set)
		}
	}
	set.add(w)
}

func (g *watcherGroup) delete(w *watcher) {
	g.size--
	set := g.setOf(w.iv)
	set.remove(w)
	switch {
	case len(set.list) > 0:
	case w.iv.IsPoint():
		delete(g.keyWatchers, string(w.iv.Begin()))
	default:
		g.ranges.Delete(w.iv)
	}
}

// setOf returns the watchers whose interval is exactly iv, or nil if there are none.
func (g *watcherGroup) setOf(iv interval.Interval) *watcherSet {
	if iv.IsPoint() {
		return g.keyWatchers[string(iv.Begin())]
	}
	set, _ := g.ranges.Get(iv)
	return set
}

// appendSets appends every watcherSet whose interval contains key, and returns the extended slice.
func (g *watcherGroup) appendSets(sets []*watcherSet, key []byte) []*watcherSet {
	if set := g.keyWatchers[string(key)]; set != nil {
		sets = append(sets, set)
	}
	return g.ranges.AppendContaining(sets, key)
}

// all returns all watchers in the group, in no particular order.
func (g *watcherGroup) all() []*watcher {
	list := make([]*watcher, 0, g.size)
	for _, set := range g.keyWatchers {
		list = append(list, set.list...)
	}
	for _, set := range g.ranges.AppendAll(nil) {
		list = append(list, set.list...)
	}
	return list
}
