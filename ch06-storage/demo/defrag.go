package demo

import (
	"cmp"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/backend"
)

var defragSteps = lang.Text{
	EN: "A defragmentation that copies two pairs in each step, while a writer continues:",
	ZH: "碎片整理每一步複製兩個鍵值，寫入同時繼續進行：",
}

// playDefrag runs a defragmentation step by step, to show how writes made between the steps reach the
// new file.
func playDefrag(story lang.Story) error {
	dir, err := os.MkdirTemp("", "ch06-storage")
	must(err)
	defer os.RemoveAll(dir)
	b := openWithTinyChunks(filepath.Join(dir, "db"))
	defer b.Close()

	write := func(change func(tx backend.BatchTx)) {
		tx := b.BatchTx()
		tx.Lock()
		defer tx.Unlock()
		change(tx)
	}
	put := func(key, value string) {
		write(func(tx backend.BatchTx) { tx.UnsafePut(backend.BucketLease, []byte(key), []byte(value)) })
	}
	step := func() {
		_, err := b.DefragStep()
		must(err)
	}
	show := func(name string) { story.Show("%-9s  reader: %-15s  copy: %s", name, leasesOf(b), leasesOfCopy(dir)) }

	story.Title(defragSteps)
	write(func(tx backend.BatchTx) { tx.UnsafeCreateBucket(backend.BucketLease) })
	for _, key := range []string{"a", "b", "c", "d"} {
		put(key, "1")
	}

	step() // creates the copy
	step()
	show("step")
	write(func(tx backend.BatchTx) { tx.UnsafeDelete(backend.BucketLease, []byte("a")) })
	show("delete a")
	step()
	show("step")
	put("b", "2")
	show("put b=2")

	before := leasesOf(b)
	step()
	show("switch")
	check(leasesOf(b) == before, "a defragmentation changes no pair")
	return nil
}

// openWithTinyChunks opens a backend whose defragmentation copies only four bytes per step, which is
// two of the demo's key-value pairs.
func openWithTinyChunks(path string) backend.Backend {
	b, err := backend.Open(backend.Config{
		Path:        path,
		DefragChunk: 4,
		Manual:      true,
		Logger:      slog.New(slog.DiscardHandler),
	})
	must(err)
	return b
}

func leasesOf(b backend.Backend) string {
	var pairs []string
	tx := b.ConcurrentReadTx()
	defer tx.Unlock()
	must(tx.UnsafeForEach(backend.BucketLease, func(k, v []byte) error {
		pairs = append(pairs, fmt.Sprintf("%s=%s", k, v))
		return nil
	}))
	return cmp.Or(strings.Join(pairs, " "), "-")
}

// leasesOfCopy lists the key-value pairs in the lease bucket of the file that a defragmentation is
// writing. That file is locked, so leasesOfCopy reads a duplicate of it.
func leasesOfCopy(dir string) string {
	copies, err := fs.Glob(os.DirFS(dir), "db.tmp.*")
	must(err)
	if len(copies) == 0 {
		return "-"
	}

	bytes, err := os.ReadFile(filepath.Join(dir, copies[0]))
	must(err)
	duplicate := filepath.Join(dir, "duplicate")
	must(os.WriteFile(duplicate, bytes, 0o600))
	b := openWithTinyChunks(duplicate)
	defer b.Close()
	return leasesOf(b)
}
