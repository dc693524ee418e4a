package demo

import (
	"errors"
	"os"

	bolt "go.etcd.io/bbolt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

var (
	backingUp = lang.Text{
		EN: "1. A backup is made. Three more puts follow, and a watcher sees them:",
		ZH: "1. 先做一份備份。之後又有三個put，watcher都看到了：",
	}
	restoring = lang.Text{
		EN: "2. The backup is restored with the old flags. The watcher resumes, and four more puts follow:",
		ZH: "2. 用原來的參數從備份還原。watcher接著監聽，之後又有四個put：",
	}
	bumping = lang.Text{
		EN: "3. The same with a new cluster token and --bump-revision 1000 --mark-compacted:",
		ZH: "3. 再做一次，但換一個叢集token，並加上--bump-revision 1000 --mark-compacted：",
	}
)

// restore runs the demo that shows how a watcher can silently miss events after a backup is restored,
// and how bumping the revision prevents that.
func restore(story lang.Story, m *member) error {
	film := restoreFilm(story, m)
	tell := func(when string) {
		story.Show("%-9s member=%s  cluster=%s  revision=%d", when, m.ID(), m.ClusterID(), m.KV().Rev())
		film.next("")
	}

	story.Title(backingUp)
	play.Must(m.start())
	m.putAll("tea", "76", "78")
	tell("backup")
	saved := m.KV().Rev()
	m.stop()
	backup, err := os.ReadFile(m.cfg.BackendPath())
	play.Must(err)

	play.Must(m.start())
	m.putAll("tea", "80", "82", "84")
	tell("later")
	next := m.KV().Rev() + 1

	resume := func(raiseTo int64) mvcc.WatchResponse {
		m.restoreFrom(backup, raiseTo)
		tell("restored")
		stream := m.NewWatchStream()
		defer stream.Close()
		_, err := stream.Watch(interval.Point([]byte("tea")), mvcc.WatchOptions{StartRev: next})
		play.Must(err)
		m.putAll("tea", "85", "86", "87", "88")
		<-stream.Chan()
		response := stream.Take()[0]

		film.notes["watch"] = facts{"from": next, "events": len(response.Events), "canceled": response.CompactRevision}
		film.next("")
		return response
	}

	story.Title(restoring)
	got := resume(0)
	story.Show("watch from revision %d: no error; %d of 4 puts arrive", next, len(got.Events))
	play.Check(len(got.Events) == 1, "the watcher misses three puts")

	story.Title(bumping)
	m.cfg.InitialClusterToken = "new"
	got = resume(saved + 1000)
	story.Show("watch from revision %d: canceled, compacted at %d", next, got.CompactRevision)
	play.Check(got.CompactRevision > next, "the watcher learns that history is missing")
	return nil
}

// putAll writes each of the values to key in turn.
func (m *member) putAll(key string, values ...string) {
	for _, value := range values {
		play.Must(m.put(key, value))
	}
}

// restoreFrom restarts the member as a new cluster, using backup as its database. Unless raiseTo is
// 0, it bumps the revision to raiseTo and marks the history as compacted. This is a simplified
// version of final/cmd/etcdctl/restore.go, which is part of a program and so cannot be imported.
func (m *member) restoreFrom(backup []byte, raiseTo int64) {
	m.stop()
	play.Must(os.RemoveAll(m.cfg.WALDir()))
	play.Must(os.WriteFile(m.cfg.BackendPath(), backup, 0o600))

	db, err := bolt.Open(m.cfg.BackendPath(), 0o600, &bolt.Options{NoSync: true})
	play.Must(err)
	err = db.Update(func(tx *bolt.Tx) error {
		meta := tx.Bucket(backend.BucketMeta.Name())
		if err := meta.Delete(backend.MetaConsistentIndex); err != nil || raiseTo == 0 {
			return err
		}
		raised := mvcc.Revision{Main: raiseTo}.AppendTo(nil)
		if err := tx.Bucket(backend.BucketKey.Name()).Put(raised, nil); err != nil {
			return err
		}
		return meta.Put(backend.MetaScheduledCompactRev, raised)
	})
	play.Must(errors.Join(err, db.Close()))
	play.Must(m.start())
}
