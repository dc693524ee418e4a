package main

import (
	"fmt"
	"strings"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch06-storage/demostore"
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
		ZH: "第二個watcher要求的歷史已經被壓縮：",
	}
)

func playWatch(story lang.Story) error {
	s := demostore.Open(demostore.Config{Manual: true})
	defer s.Remove()
	w := watching{story, s, s.NewWatchStream()}
	defer w.stream.Close()

	story.Scene(watchPast)
	w.put("a", 1)
	if err := w.watchFrom(2); err != nil {
		return err
	}
	w.sync()
	w.put("b", 1)
	w.put("z", 1)
	w.take()

	story.Scene(watchSlow)
	for range 5 {
		w.put("a", 1<<20)
	}
	w.take()
	w.sync()
	w.take()

	story.Scene(watchCompacted)
	if _, err := s.Compact(s.Rev()); err != nil {
		return err
	}
	if err := w.watchFrom(2); err != nil {
		return err
	}
	w.sync()
	w.take()
	return nil
}

// watching is a store with one stream. Each step prints how many watchers are in each state afterwards.
type watching struct {
	story  lang.Story
	store  *demostore.Storage
	stream mvcc.WatchStream
}

func (w watching) show(step string) {
	n := w.store.Watchers()
	w.story.Show("%-32s  synced %d  unsynced %d  victims %d", step, n.Synced, n.Unsynced, n.Victims)
}

func (w watching) put(key string, bytes int) {
	w.store.Apply(key, strings.Repeat("x", bytes), lease.NoLease)
	w.show(fmt.Sprintf("put %s@%d", key, w.store.Rev()))
}

func (w watching) watchFrom(rev int64) error {
	_, err := w.stream.Watch(interval.New([]byte("a"), []byte("c")), mvcc.WatchOptions{StartRev: rev})
	w.show(fmt.Sprint("watch [a,c) from ", rev))
	return err
}

// sync does what the goroutine of the sync loop does in a server.
func (w watching) sync() {
	for w.store.SyncStep() {
	}
	w.show("sync loop")
}

func (w watching) take() {
	step := "client takes"
	for _, r := range w.stream.Take() {
		for _, e := range r.Events {
			step += fmt.Sprintf(" %s@%d", e.KV().Key(), e.KV().ModRevision())
		}
		if r.CompactRevision != 0 {
			step += fmt.Sprint(" CompactRevision ", r.CompactRevision)
		}
	}
	w.show(step)
}
