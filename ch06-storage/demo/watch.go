package demo

import (
	"fmt"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
)

var (
	watchPast = lang.Text{
		EN: "A client watches the keys [a,c) from a revision in the past:",
		ZH: "客戶端從過去的revision開始watch區間[a,c)：",
	}
	watchSlow = lang.Text{
		EN: "The client stops reading while values of 1 MiB are written:",
		ZH: "客戶端暫停讀取，這段時間寫入的值每個有1 MiB：",
	}
	watchCompacted = lang.Text{
		EN: "A second watcher asks for history that was compacted:",
		ZH: "第二個watcher請求的歷史已經被壓縮：",
	}
	watchFull = lang.Text{
		EN: "The same request, while a large event fills the stream:",
		ZH: "同樣的請求，但是stream已經被一個很大的事件佔滿：",
	}
	watchSnapshot = lang.Text{
		EN: "A follower with a watcher falls behind, and gets the leader's snapshot:",
		ZH: "有watcher的Follower落後了，收到Leader的快照：",
	}
)

var watchKeys = interval.New([]byte("a"), []byte("c"))

// playWatch follows watchers as they move between three states: synced (up to date), unsynced
// (catching up), and victim (waiting for a slow client to make room).
func playWatch(story lang.Story) error {
	s := openStorage(time.Now)
	defer s.remove()
	w := watching{story: story, store: s, stream: s.NewWatchStream()}
	defer w.stream.Close()

	story.Drawing("watchers", watchWords)
	story.Title(watchPast)
	w.put("a", 1)
	if err := w.watchFrom(2); err != nil {
		return err
	}
	w.sync()
	w.put("b", 1)
	w.put("z", 1)
	w.take()

	story.Title(watchSlow)
	for range 5 {
		w.put("a", 1<<20)
	}
	w.take()
	w.sync()
	w.take()

	story.Title(watchCompacted)
	if _, err := s.Compact(s.Rev()); err != nil {
		return err
	}
	w.draw("compact")
	if err := w.watchFrom(2); err != nil {
		return err
	}
	w.sync()
	w.take()

	story.Title(watchFull)
	w.put("a", 4<<20)
	must(w.watchFrom(2))
	for range 2 {
		w.sync()
		w.take()
	}

	story.Title(watchSnapshot)
	showSnapshot(story)
	return nil
}

// showSnapshot shows that a watcher continues without gaps or repeats when its store is replaced.
func showSnapshot(story lang.Story) {
	leader, follower := openStorage(time.Now), openStorage(time.Now)
	defer leader.remove()
	defer follower.remove()
	for range 4 {
		leader.apply("a", "x", lease.NoLease)
	}

	w := watching{story: story, store: follower, stream: follower.NewWatchStream()}
	w.follower = true
	defer w.stream.Close()
	must(w.watchFrom(2))
	w.put("a", 1)
	w.put("a", 1)
	w.take()

	must(follower.Restore(leader.backend))
	w.show(fmt.Sprint("snapshot of revision ", follower.Rev()))
	w.draw("snapshot")
	w.sync()
	w.take()
}

// The watching type runs the steps of the watch demo on a store with a single stream. After each
// step, it prints how many watchers are in each state.
type watching struct {
	story  lang.Story
	store  *storage
	stream mvcc.WatchStream
	watchPicture
}

func (w *watching) show(step string) {
	n := w.store.Watchers()
	w.story.Show("%-26s  synced %d  unsynced %d  victims %d", step, n.Synced, n.Unsynced, n.Victims)
}

func (w *watching) put(key string, bytes int) {
	w.store.apply(key, strings.Repeat("x", bytes), lease.NoLease)
	step := fmt.Sprintf("put %s@%d", key, w.store.Rev())
	w.show(step)
	w.draw(step)
}

func (w *watching) watchFrom(rev int64) error {
	_, err := w.stream.Watch(watchKeys, mvcc.WatchOptions{StartRev: rev})
	w.show(fmt.Sprint("watch [a,c) from ", rev))
	w.draw("watch")
	return err
}

// sync lets all watchers that are behind catch up, as a background goroutine would in a server.
func (w *watching) sync() {
	for w.store.SyncWatchers() {
	}
	w.show("sync loop")
	w.draw("sync")
}

func (w *watching) take() {
	step := "client takes"
	for _, r := range w.stream.Take() {
		w.taken = append(w.taken, r)
		for _, e := range r.Events {
			step += fmt.Sprintf(" %s@%d", e.KV().Key(), e.KV().ModRevision())
		}
		if r.CompactRevision != 0 {
			step += fmt.Sprint(" CompactRevision ", r.CompactRevision)
		}
	}
	w.show(step)
	w.draw("take")
}
