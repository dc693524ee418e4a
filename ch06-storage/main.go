// Command ch06-storage shows the storage in four scenes: the history of one key, a watcher that
// cannot keep up, a lease that expires, and the same changes in the v2 store.
//
//	go run ./ch06-storage
//	go run ./ch06-storage -lang zh
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"time"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch06-storage/demostore"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch06-storage/v2store"
)

// words are the values of the key at the revisions 2 to 5; "" is a deletion.
var words = []string{"Ada", "Grace", "", "Edsger"}

var story = lang.Story{Out: os.Stdout}

func main() {
	language := lang.Flag(flag.CommandLine)
	flag.Parse()
	story.In = *language
	s := &storage{demostore.Open(demostore.Config{})}
	defer s.Remove()
	showGenerations(s)
	showSlowWatcher(s)
	showLease(s)
	showV2(s)
	story.Next(next...)
}

func showGenerations(s *storage) {
	story.Scene(generationsScene)
	for _, word := range words {
		s.Apply("name", word, lease.NoLease)
	}
	story.Show("generations %v", s.Generations([]byte("name")))
	story.Explain(recordsMeaning)
	s.showRecords()
	story.Explain(readsMeaning)
	for i, word := range words {
		check(s.read("name", int64(i)+2) == word, "a read gets what was there at its revision")
	}
	story.Explain(compactionMeaning)
	done, err := s.Compact(4)
	must(err)
	<-done
	story.Show("generations %v", s.Generations([]byte("name")))
	s.showRecords()
	_, err = s.Range(interval.Point([]byte("name")), mvcc.RangeOptions{Rev: 3})
	check(errors.Is(err, mvcc.ErrCompacted), "a read below the compact revision is refused")
	before := s.hash()
	s.Commit()
	s.Restart()
	check(s.hash() == before && s.Rev() == 5, "a restart rebuilds the same index, and the same history")
}

func showSlowWatcher(s *storage) {
	story.Scene(slowScene)
	stream := s.NewWatchStream()
	defer stream.Close()
	_, err := stream.Watch(interval.New([]byte("b"), []byte("c")), mvcc.WatchOptions{})
	must(err)
	events := make(chan mvcc.Event) // to the client: unbuffered
	go forward(stream, events)
	first := s.Rev() + 1
	for i := range 20 {
		s.Apply(fmt.Sprintf("big%02d", i), large, lease.NoLease)
	}
	s.await(func() bool { return s.Watchers().Victims == 1 }) // it may become one only after the client took the first event
	story.Show("watchers: %+v", s.Watchers())
	story.Explain(slowMeaning)
	for rev := first; rev < first+20; rev++ {
		event := <-events
		check(event.KV().ModRevision() == rev, "every event comes once, in order")
	}
	s.await(func() bool { return s.Watchers().Synced == 1 })
	check(s.WatcherMoves().Unsynced > 0, "in between it was unsynced: read from history")
	story.Explain(caughtUpMeaning)
	story.Show("watchers: %+v", s.Watchers())
}

func showLease(s *storage) {
	story.Scene(leaseScene)
	s.Lessor.Promote(0)
	_, err := s.Lessor.Grant(7, 2)
	must(err)
	s.Apply("session/a", "here", 7)
	s.Apply("session/b", "here too", 7)
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second) // in case it has expired
	defer cancel()
	renewed := time.Now()
	_, err = s.Lessor.Renew(ctx, 7)
	must(err)
	expired := <-s.Lessor.ExpiredLeasesC()
	check(time.Since(renewed) >= 2*time.Second, "a TTL is a minimum")
	story.Show("expired: lease %d, keys %q", expired[0].ID, s.Lessor.Keys(7))
	story.Explain(leaseMeaning)
	must(s.Lessor.Revoke(7))
	story.Show("revoked: keys %q, revision %d", s.Lessor.Keys(7), s.Rev())
	check(s.read("session/a", 0) == "" && s.read("session/b", 0) == "", "the keys go with their lease")
}

func showV2(s *storage) {
	story.Scene(treeScene)
	tree := v2store.New()
	for _, word := range words {
		if word == "" {
			_, err := tree.Delete("/name", false, false)
			must(err)
			continue
		}
		_, err := tree.Set("/name", false, word, v2store.TTLOptionSet{})
		must(err)
	}
	now, err := tree.Get("/name", false)
	must(err)
	story.Show("v2 now:     %s", asJSON(now.Node))
	watcher, err := tree.Watch("/name", false, true, 2)
	must(err)
	story.Show("v2 event 2: %s", asJSON((<-watcher.EventChan()).Node))
	story.Show("v3:         name at 4: %q, name at 5: %q", s.Value("name", 4), s.Value("name", 5))
	story.Explain(treeMeaning)
}
