package watchers

import (
	"fmt"
	"testing"
	"time"

	"insideetcd/ch06-storage/v2store"
	"insideetcd/labs/explain"
)

// store is a v2 store that tells each change with its index.
type store struct {
	*explain.Story
	v2store.Store
}

func newStore(t testing.TB) *store { return &store{explain.Begin(t), v2store.New()} }

func (s *store) told(e *v2store.Event, err error) {
	s.T.Helper()
	if err != nil {
		s.T.Fatal(err)
	}
	s.Tell("%d: %s %s", e.Index(), e.Action, e.Node.Key)
}

func (s *store) set(paths ...string) {
	for _, p := range paths {
		s.told(s.Set(p, false, "v", v2store.TTLOptionSet{}))
	}
}

func (s *store) remove(path string) { s.told(s.Delete(path, true, true)) }

// expire makes two events: the node gets an expiry, and expires.
func (s *store) expire(path string) {
	at := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	s.told(s.Update(path, "", v2store.TTLOptionSet{ExpireTime: at}))
	s.DeleteExpiredKeys(at)
	s.Tell("%d: %s %s", s.Index(), v2store.Expire, path)
}

type kind string

const (
	single    kind = "watcher of one event"
	stream    kind = "stream"
	recursive kind = "recursive stream"
)

type watcher struct {
	v2store.Watcher
	name string
}

func (s *store) watch(k kind, path string, since uint64) watcher {
	name := explain.Sprintf("%s at %s from index %d", explain.Phrase(string(k)), path, since)
	s.Tell("a %s begins", name)
	w, err := s.Watch(path, k == recursive, k != single, since)
	if err != nil {
		s.T.Fatal(err)
	}
	return watcher{w, name}
}

// take returns the indexes of the waiting events, and then "closed" if the watcher has ended.
func (w watcher) take() (got []string) {
	for {
		select {
		case e, open := <-w.EventChan():
			if !open {
				return append(got, "closed")
			}
			got = append(got, fmt.Sprint(e.Index()))
		default:
			return got
		}
	}
}

func (s *store) expect(rule string, w watcher, want ...any) {
	s.T.Helper()
	explain.Expect(s, rule, explain.Sprintf("the %s", w.name), want, w.take())
}
