package demo

import (
	"os"
	"path/filepath"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
)

var (
	backendBatch = lang.Text{
		EN: "Three puts and two commits. What a new reader sees, and what a crash would leave:",
		ZH: "三次put，兩次提交。新開始的讀取看到什麼，當機後又會剩下什麼：",
	}
	backendDefrag = lang.Text{
		EN: "An interrupted defragmentation has left a copy of the file. Later, a new one runs:",
		ZH: "一次碎片整理被中斷，留下了檔案的副本。之後又做了一次碎片整理：",
	}
)

// backendLeftover is the name of a copy that an interrupted defragmentation might have left behind.
const backendLeftover = "db.tmp.123"

// playBackend shows that readers see a write before the write is committed to the file. It then shows
// that a defragmentation ignores a copy of the file left over from an interrupted defragmentation.
func playBackend(story lang.Story) error {
	s := openStorage(time.Now)
	defer s.remove()
	picture := newBatchPicture(story, s)

	// step calls do, and then prints what a reader sees and what would survive a crash.
	step := func(name string, sentence lang.Text, do func()) {
		do()
		crashed := s.openCopy("db")
		defer crashed.remove()
		read, err := s.Range(interval.All(), mvcc.RangeOptions{})
		must(err)
		story.Show("%-16s  reader: %-12s  file: %s", name, pairsOf(read), crashed.pairs(0))
		picture.draw(name, read, sentence)
	}

	story.Title(backendBatch)
	s.Commit() // put the empty buckets on disk
	step("put a=1", batchFirstPut, func() { s.apply("a", "1", lease.NoLease) })
	step("put b=2", batchSecondPut, func() { s.apply("b", "2", lease.NoLease) })
	step("commit", batchCommits, s.Commit)

	old := s.Read()
	step("put c=3", batchMerges, func() { s.apply("c", "3", lease.NoLease) })
	seen, err := old.Range(interval.All(), mvcc.RangeOptions{})
	must(err)
	story.Detail().Show("a reader that began before this put: %s", pairsOf(seen))
	picture.draw("older reader", seen, batchOlder)
	old.End()
	step("commit", batchCaughtUp, s.Commit)

	story.Title(backendDefrag)
	s.copyFile("db", filepath.Join(s.dir, backendLeftover))
	step("delete a", batchDeletes, func() { s.apply("a", "", lease.NoLease) })
	step("put b=4, compact", batchCompacts, func() {
		s.apply("b", "4", lease.NoLease)
		s.compact(s.Rev())
	})
	step("defragment", batchDefrags, func() { must(s.backend.Defrag()) })
	step("restart", batchRestarts, s.restart)
	check(s.value("a", 0) == "", "a deleted key stays deleted")
	return nil
}

// openCopy opens a second storage on a copy of the named file, to see what would survive a crash.
// The caller must call remove on the result.
func (s *storage) openCopy(name string) *storage {
	dir, err := os.MkdirTemp(s.dir, "crashed")
	must(err)
	crashed := &storage{dir: dir, now: s.now}
	s.copyFile(name, filepath.Join(crashed.dir, "db"))
	crashed.start()
	return crashed
}

// copyFile copies the named file in the storage's directory to the given destination path.
func (s *storage) copyFile(name, to string) {
	bytes, err := os.ReadFile(filepath.Join(s.dir, name))
	must(err)
	must(os.MkdirAll(filepath.Dir(to), 0o700))
	must(os.WriteFile(to, bytes, 0o600))
}
