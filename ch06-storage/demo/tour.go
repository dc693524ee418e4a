package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch06-storage/v2store"
)

// words are the values of the key at the revisions 2 to 5; "" is a deletion.
var words = []string{"red", "green", "", "blue"}

// Tour shows the storage in four scenes: the history of one key, a watcher that
// cannot keep up, a lease that expires, and the same changes in the v2 store.
func Tour(story lang.Story) error {
	s := openStorage(storageConfig{})
	defer s.remove()
	showGenerations(story, s)
	showSlowWatcher(story, s)
	showLease(story, s)
	showV2(story, s)
	story.Next(next...)
	return nil
}

func showGenerations(story lang.Story, s *storage) {
	story.Scene(generationsScene)
	for _, word := range words {
		s.apply("color", word, lease.NoLease)
	}
	story.Show("generations %v", s.Generations([]byte("color")))
	story.Explain(recordsMeaning)
	showRecordBytes(story, s)
	story.Explain(readsMeaning)
	for i, word := range words {
		rev := int64(i) + 2
		value := s.value("color", rev)
		story.Show("color at %d: %q", rev, value)
		check(value == word, "a read gets what was there at its revision")
	}
	story.Explain(compactionMeaning)
	done, err := s.Compact(4)
	must(err)
	<-done
	story.Show("generations %v", s.Generations([]byte("color")))
	showRecordBytes(story, s)
	_, err = s.Range(interval.Point([]byte("color")), mvcc.RangeOptions{Rev: 3})
	check(errors.Is(err, mvcc.ErrCompacted), "a read below the compact revision is refused")
	before := s.hash()
	s.Commit()
	s.restart()
	check(s.hash() == before && s.Rev() == 5, "a restart rebuilds the same index, and the same history")
}

func showSlowWatcher(story lang.Story, s *storage) {
	story.Scene(slowScene)
	stream := s.NewWatchStream()
	defer stream.Close()
	_, err := stream.Watch(interval.New([]byte("b"), []byte("c")), mvcc.WatchOptions{})
	must(err)
	events := make(chan mvcc.Event) // to the client: unbuffered
	go forward(stream, events)
	first := s.Rev() + 1
	for i := range 20 {
		s.apply(fmt.Sprintf("big%02d", i), large, lease.NoLease)
	}
	await(func() bool { return s.Watchers().Victims == 1 }) // it may become one only after the client took the first event
	story.Show("watchers: %+v", s.Watchers())
	story.Explain(slowMeaning)
	for rev := first; rev < first+20; rev++ {
		event := <-events
		check(event.KV().ModRevision() == rev, "every event comes once, in order")
	}
	await(func() bool { return s.Watchers().Synced == 1 })
	check(s.WatcherMoves().Unsynced > 0, "in between it was unsynced: read from history")
	story.Explain(caughtUpMeaning)
	story.Show("watchers: %+v", s.Watchers())
}

func showLease(story lang.Story, s *storage) {
	story.Scene(leaseScene)
	s.lessor.Promote(0)
	_, err := s.lessor.Grant(7, 2)
	must(err)
	s.apply("session/a", "here", 7)
	s.apply("session/b", "here too", 7)
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second) // in case it has expired
	defer cancel()
	renewed := time.Now()
	_, err = s.lessor.Renew(ctx, 7)
	must(err)
	expired := <-s.lessor.ExpiredLeasesC()
	check(time.Since(renewed) >= 2*time.Second, "a TTL is a minimum")
	story.Show("expired: lease %d, keys %q", expired[0].ID, s.lessor.Keys(7))
	story.Explain(leaseMeaning)
	must(s.lessor.Revoke(7))
	story.Show("revoked: keys %q, revision %d", s.lessor.Keys(7), s.Rev())
	check(s.value("session/a", 0) == "" && s.value("session/b", 0) == "", "the keys go with their lease")
}

func showV2(story lang.Story, s *storage) {
	story.Scene(treeScene)
	tree := v2store.New()
	for _, word := range words {
		if word == "" {
			_, err := tree.Delete("/color", false, false)
			must(err)
			continue
		}
		_, err := tree.Set("/color", false, word, v2store.TTLOptionSet{})
		must(err)
	}
	now, err := tree.Get("/color", false)
	must(err)
	story.Show("v2 now:     %s", asJSON(now.Node))
	watcher, err := tree.Watch("/color", false, true, 2)
	must(err)
	story.Show("v2 event 2: %s", asJSON((<-watcher.EventChan()).Node))
	story.Show("v3:         color at 4: %q, color at 5: %q", s.value("color", 4), s.value("color", 5))
	story.Explain(treeMeaning)
}

var large = strings.Repeat("x", 512<<10)

func showRecordBytes(story lang.Story, s *storage) {
	s.records(func(rev mvcc.Revision, k, v []byte) { story.Show("  %-5v %x → %x", rev, k, v) })
}

// await waits until the goroutines have done something.
func await(done func() bool) {
	for deadline := time.Now().Add(5 * time.Second); !done(); time.Sleep(time.Millisecond) {
		check(time.Now().Before(deadline), "the watcher catches up")
	}
}

// forward sends a client one event after the other, like the goroutine of its stream.
func forward(stream mvcc.WatchStream, events chan<- mvcc.Event) {
	for range stream.Chan() {
		for _, response := range stream.Take() {
			for _, event := range response.Events {
				events <- event
			}
		}
	}
}

func asJSON(v any) string {
	b, err := json.Marshal(v)
	must(err)
	return string(b)
}

// What the demonstration explains, in the order in which it is printed.
var (
	generationsScene = lang.Text{
		EN: "1. A key is written twice, deleted, and written again. The key index has two generations:",
		ZH: "1. 一個鍵寫入兩次、刪除，再寫入一次。鍵索引中有兩個世代（generation），刪除結束了第一個：",
	}
	recordsMeaning = lang.Text{
		EN: "The database has one record for each change, ordered by revision. † marks a tombstone, the record of a deletion:",
		ZH: "資料庫為每次變更保存一筆記錄，依revision排序。†是墓碑，也就是刪除鍵時留下的記錄：",
	}
	readsMeaning = lang.Text{
		EN: "So every revision can still be read:",
		ZH: "所以每個revision的值都還能讀取：",
	}
	compactionMeaning = lang.Text{
		EN: "A compaction at revision 4 removes the records that no read at 4 or later can return. The tombstone stays, because a watch from revision 4 must report the deletion:",
		ZH: "在revision 4壓縮之後，只能讀取revision 4以後的資料，所以刪除已經用不到的記錄。墓碑會保留，因為從revision 4開始的watch必須收到這次刪除：",
	}
	slowScene = lang.Text{
		EN: "2. A client watches but does not read its events. Meanwhile 20 values of 512 KiB are written:",
		ZH: "2. 客戶端開啟watch，卻不讀取事件。同時寫入20個512 KiB的值：",
	}
	slowMeaning = lang.Text{
		EN: "No put had to wait. The watcher became a victim: it has events that could not be delivered.",
		ZH: "寫入沒有因此等待。這個watcher成為victim，也就是還有事件沒送出的watcher。",
	}
	caughtUpMeaning = lang.Text{
		EN: "Then the client reads. It gets all 20 events in order, and the watcher is synced again.",
		ZH: "接著客戶端開始讀取，依序收到全部20個事件，watcher又成為synced。",
	}
	leaseScene = lang.Text{
		EN: "3. Two keys belong to a lease of 2 seconds. The client renews it once and then stops:",
		ZH: "3. 兩個鍵附在一個2秒的租約上。客戶端續約一次，之後就停止了：",
	}
	leaseMeaning = lang.Text{
		EN: "The lease has expired, but its keys stay until the log entry that revokes it is applied. Then all of them are deleted in one transaction:",
		ZH: "租約已經到期，但是鍵還在。套用撤銷租約的日誌條目時，才會在同一筆交易中刪除所有的鍵：",
	}
	treeScene = lang.Text{
		EN: "4. The same four changes in the v2 store, which is a tree of files with one index for all of them:",
		ZH: "4. 在v2中做同樣的四次變更。v2的資料是一棵檔案樹，所有檔案共用一個索引：",
	}
	treeMeaning = lang.Text{
		EN: "v2 keeps the present value and the last 1000 events. v3 keeps every revision until it is compacted.",
		ZH: "v2只保留目前的值和最近1000個事件；v3保留每個revision，直到壓縮為止。",
	}
)

var next = []lang.Command{
	{Line: "go run ./ch06-storage list", What: lang.Text{EN: "a scene for each section of this chapter", ZH: "本章每一節各有一個場景"}},
	{Line: "go run ./ch07-server", What: lang.Text{EN: "a member that applies its log to this storage", ZH: "成員把日誌套用到這裡的資料庫"}},
	{Line: "go run ./labs start 6A ../index-lab", What: lang.Text{EN: "write a part of it yourself", ZH: "自己動手寫其中一部分"}},
}
