package main

import (
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch06-storage/demostore"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
)

var (
	backendWrites = lang.Text{
		EN: "Five log entries are applied. The backend commits after the third. A reader sees:",
		ZH: "套用五個日誌條目，backend在第三個之後提交。讀取的一方看到：",
	}
	backendCrash = lang.Text{
		EN: "The member crashes before the next commit. It applies the entries after its consistent index again:",
		ZH: "成員在下一次提交之前當機。重新啟動後，它重新套用consistent index之後的條目：",
	}
	backendCompact = lang.Text{
		EN: "A compaction at revision %d:",
		ZH: "在revision %d壓縮：",
	}
)

// entry is a put, or without a value a deletion.
type entry struct{ key, value string }

func playBackend(story lang.Story) error {
	s := demostore.Open(demostore.Config{Manual: true})
	defer s.Remove()
	log := []entry{{"city", "Taipei"}, {"name", "Ada"}, {"name", "Grace"}, {"name", ""}, {"name", "Edsger"}}

	story.Scene(backendWrites)
	applyLog(s, log[:3])
	s.Commit()
	applyLog(s, log)
	showRecords(story, s)
	showKeyIndex(story, s)
	story.Show("name at 4: %q, at 5: %q, now: %q", s.Value("name", 4), s.Value("name", 5), s.Value("name", 0))

	story.Scene(backendCrash)
	showState(story, s, "before")
	s.Restart()
	showState(story, s, "restarted")
	showKeyIndex(story, s)
	applyLog(s, log)
	showState(story, s, "replayed")

	for _, rev := range []int64{5, 6} {
		story.Scene(backendCompact, rev)
		if _, err := s.Compact(rev); err != nil {
			return err
		}
		_, err := s.Range(interval.All(), mvcc.RangeOptions{Rev: rev - 1})
		story.Show("read at %d: %v", rev-1, err)
		for s.CompactStep() {
		}
		showKeyIndex(story, s)
		story.Show("city now: %q", s.Value("city", 0))
	}
	return nil
}

// applyLog applies the entries that the backend does not have yet. The first of the log has index 1.
func applyLog(s *demostore.Storage, log []entry) {
	for _, e := range log[s.ConsistentIndex():] {
		s.Apply(e.key, e.value, lease.NoLease)
	}
}

func showRecords(story lang.Story, s *demostore.Storage) {
	s.Records(func(rev mvcc.Revision, _, record []byte) {
		if kv := mvccpb.RawKeyValue(record); rev.Tombstone {
			story.Show("record %-4v  %s", rev, kv.Key())
		} else {
			story.Show("record %-4v  %s=%s (created %d, version %d)", rev, kv.Key(), kv.Value(), kv.CreateRevision(), kv.Version())
		}
	})
}

func showKeyIndex(story lang.Story, s *demostore.Storage) {
	story.Show("key index: city %v, name %v", s.Generations([]byte("city")), s.Generations([]byte("name")))
}

func showState(story lang.Story, s *demostore.Storage, moment string) {
	story.Show("%-10s consistent index %d, revision %d, name=%s", moment+":", s.ConsistentIndex(), s.Rev(), s.Value("name", 0))
}
