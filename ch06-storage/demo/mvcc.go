package demo

import (
	"fmt"
	"strings"
	"time"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
)

var (
	mvccWrites = lang.Text{
		EN: "Four log entries are applied. The first is a transaction with two puts:",
		ZH: "套用四個日誌條目，第一個是含有兩個put的交易：",
	}
	mvccCrash = lang.Text{
		EN: "The backend has committed two of four entries when the member crashes:",
		ZH: "四個條目中，backend只提交了兩個，成員就當機了：",
	}
	mvccCompact = lang.Text{EN: "A compaction at revision %d:", ZH: "在revision %d壓縮："}
)

// playMVCC shows how the stored records and the in-memory key index change during writes, reads, a
// crash and compactions.
func playMVCC(story lang.Story) error {
	s := openStorage(time.Now)
	defer s.remove()

	story.Drawing("keyindex", historyWords)
	story.Title(mvccWrites)
	txn := s.Write()
	txn.Put([]byte("color"), []byte("red"), 0)
	txn.Put([]byte("size"), []byte("S"), 0)
	txn.SetConsistentIndex(1)
	txn.End()
	story.Draw("write 2", historyOf(s, commit{}, 0), isTransaction)

	applySizes(s, 2)
	s.Commit()
	saved := s.reached()
	story.Draw("write 3", historyOf(s, saved, 0), isChange)
	applySizes(s, 3)
	story.Draw("write 4", historyOf(s, saved, 0), isDelete)
	applySizes(s, 4)
	story.Draw("write 5", historyOf(s, saved, 0), isNewLife)

	showRecords(story, s)
	showKeyIndex(story, s)

	var read []history
	for rev := int64(2); rev <= 5; rev++ {
		story.Show("all keys at %d: %s", rev, s.pairs(rev))
		frame := historyOf(s, saved, rev)
		read = append(read, frame)
		story.Draw(fmt.Sprint("read ", rev), frame, reads.With(rev, s.pairs(rev)))
	}

	showCrash(story, s, saved)
	showCompactions(story, s, read)
	check(s.pairs(0) == "color=red size=L", "neither a crash nor a compaction changes the present data")
	return nil
}

// showCrash restarts the store from its last commit, saved, and applies the lost entries again.
func showCrash(story lang.Story, s *storage, saved commit) {
	story.Title(mvccCrash)
	showState(story, s, "before")
	story.Draw("before crash", historyOf(s, saved, 0), isAhead)
	s.restart()
	fileOnly := historyOf(s, saved, 0)
	fileOnly.Keys = nil
	story.Draw("crashed", fileOnly, hasCrashed)

	showState(story, s, "restarted")
	showKeyIndex(story, s)
	story.Draw("restarted", historyOf(s, saved, 0), isRebuilt)
	applySizes(s, 4)
	story.Draw("replayed", historyOf(s, saved, 0), isReplayed)
	showState(story, s, "replayed")
	showKeyIndex(story, s)
	s.Commit()
	story.Draw("committed", historyOf(s, s.reached(), 0), isCommitted)
}

// showCompactions compacts the store at the revision of each of the given reads.
func showCompactions(story lang.Story, s *storage, read []history) {
	for _, before := range read {
		rev := before.Read
		s.compact(rev)
		state, sentence := compacted(s, before)
		story.Draw(fmt.Sprint("compact ", rev), state, sentence)
		if rev < 4 {
			continue // only the last two compactions are printed
		}

		story.Title(mvccCompact, rev)
		_, err := s.Range(interval.All(), mvcc.RangeOptions{Rev: rev - 1})
		story.Show("read at %d: %v", rev-1, err)
		showKeyIndex(story, s)
		story.Show("all keys now: %s", s.pairs(0))
		story.Show("watch from %d: %s", rev, eventsFrom(s, rev))
	}
}

// applySizes applies the demo's log entries for the key "size". It starts with the first entry that
// the store has not applied yet, and stops after the entry with index last.
func applySizes(s *storage, last uint64) {
	sizes := map[uint64]string{2: "M", 3: "", 4: "L"} // the value in each entry, where "" is a deletion
	for s.ConsistentIndex() < last {
		s.apply("size", sizes[s.ConsistentIndex()+1], lease.NoLease)
	}
}

// eventsFrom lists the events that a watch on all keys gets if it starts at rev.
func eventsFrom(s *storage, rev int64) string {
	stream := s.NewWatchStream()
	defer stream.Close()
	_, err := stream.Watch(interval.All(), mvcc.WatchOptions{StartRev: rev})
	must(err)
	for s.SyncWatchers() {
	}

	var events []string
	for _, r := range stream.Take() {
		for _, e := range r.Events {
			kind := "PUT"
			if e.IsDelete() {
				kind = "DELETE"
			}
			events = append(events, fmt.Sprintf("%s %s@%d", kind, e.KV().Key(), e.KV().ModRevision()))
		}
	}
	return strings.Join(events, ", ")
}

func showRecords(story lang.Story, s *storage) {
	s.records(func(rev mvcc.Revision, _, record []byte) {
		kv := mvccpb.RawKeyValue(record)
		if rev.Tombstone {
			story.Show("record %-4v  %s", rev, kv.Key())
		} else {
			story.Show("record %-4v  %s=%s (created %d, version %d)",
				rev, kv.Key(), kv.Value(), kv.CreateRevision(), kv.Version())
		}
	})
}

func showKeyIndex(story lang.Story, s *storage) {
	story.Show("key index: color %v, size %v", s.Generations([]byte("color")), s.Generations([]byte("size")))
}

func showState(story lang.Story, s *storage, moment string) {
	story.Show("%-10s consistent index %d, revision %d, size=%s",
		moment+":", s.ConsistentIndex(), s.Rev(), s.value("size", 0))
}
