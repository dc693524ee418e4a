package backend

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestAReaderSeesChangesUnlockedBeforeItBegan(t *testing.T) {
	b := newTestBackend(t)
	b.put(BucketLease, "a", "1")
	b.batch.Lock()
	b.batch.UnsafePut(BucketLease, []byte("a"), []byte("2"))
	require.Equal(t, "2", string(b.batch.UnsafeGet(BucketLease, []byte("a"))), "the batch should see its own writes")
	before := b.ConcurrentReadTx()
	defer before.Unlock()
	b.batch.Unlock()
	after := b.ConcurrentReadTx()
	defer after.Unlock()
	if initialMmap(b.cfg) > 0 { // on Windows, a commit waits for readers
		b.ForceCommit() // does not wait for readers, and does not disturb them
	}
	b.put(BucketLease, "a", "3")
	require.Equal(t, map[string]string{"a": "1"}, all(t, before, BucketLease))
	require.Equal(t, map[string]string{"a": "2"}, all(t, after, BucketLease))
	require.Equal(t, map[string]string{"a": "3"}, b.now(t, BucketLease))
}

// A reader and the batch must both see the committed pairs merged with the uncommitted changes. In each case,
// an empty end asks for a single key, and a limit of 0 means no limit. The test also checks that UnsafeForEach
// returns the error of its callback.
func TestUnsafeRange(t *testing.T) {
	b := newTestBackend(t)
	for _, k := range []string{"a", "b", "c"} {
		b.put(BucketLease, k, "disk")
	}
	b.ForceCommit()
	b.put(BucketLease, "b", "buffer")
	b.put(BucketLease, "bb", "")
	b.del(BucketLease, "c")
	tx := b.ConcurrentReadTx()
	defer tx.Unlock()
	b.batch.Lock()
	defer b.batch.Unlock()
	for name, tx := range map[string]ReadTx{"reader": tx, "batch": b.batch} {
		t.Run(name, func(t *testing.T) {
			for _, c := range []struct {
				key, end string
				limit    int64
				want     string
			}{
				{"a", "", 0, "a=disk"},
				{"b", "", 0, "b=buffer"},
				{"bb", "", 0, "bb="},
				{"c", "", 0, ""},
				{"d", "", 0, ""},
				{"a", "z", 0, "a=disk b=buffer bb="},
				{"a", "z", 2, "a=disk b=buffer"},
				{"b", "bb", 0, "b=buffer"},
				{"bb", "z", 1, "bb="},
				{"c", "z", 0, ""},
			} {
				var end []byte
				if c.end != "" {
					end = []byte(c.end)
				}
				keys, vals := tx.UnsafeRange(BucketLease, []byte(c.key), end, c.limit)
				var got []string
				for i := range keys {
					got = append(got, fmt.Sprintf("%s=%s", keys[i], vals[i]))
				}
				require.Equal(t, c.want, strings.Join(got, " "), "%+v", c)
			}
			stop := errors.New("stop")
			require.ErrorIs(t, tx.UnsafeForEach(BucketLease, func(k, _ []byte) error {
				if string(k) == "b" {
					return stop
				}
				return nil
			}), stop)
		})
	}
}

// history holds a backend, a map of what it should contain, and the readers that are open on it.
type history struct {
	b       *backend
	cfg     Config
	state   map[string]string
	index   uint64
	seq     int
	readers []pinnedReader
}

type pinnedReader struct {
	tx    ReadTx
	state map[string]string
}

func (l *history) endReaders() {
	for _, r := range l.readers {
		r.tx.Unlock()
	}
	l.readers = nil
}

// endReadersBeforeCommit ends the readers for which a commit would wait.
func (l *history) endReadersBeforeCommit() {
	if initialMmap(l.cfg) <= 1 {
		l.endReaders()
	}
}

func (l *history) Pin(*rapid.T) {
	l.readers = append(l.readers, pinnedReader{l.b.ConcurrentReadTx(), maps.Clone(l.state)})
}

func (l *history) End(*rapid.T) { l.endReaders() }

func (l *history) Write(t *rapid.T) {
	l.endReadersBeforeCommit()
	l.b.write(func(tx BatchTx) {
		for range rapid.IntRange(0, 5).Draw(t, "changes") {
			l.change(t, tx)
		}
		l.index += uint64(rapid.IntRange(0, 1).Draw(t, "entries"))
		tx.UnsafeSetConsistentIndex(l.index)
		require.Equal(t, l.state, all(t, tx, BucketKey), "the batch reads its own writes")
	})
}

// change appends a key that is greater than all others, or puts or deletes a random key.
func (l *history) change(t *rapid.T, tx BatchTx) {
	val := rapid.StringN(0, 3, -1).Draw(t, "value")
	key := fmt.Sprintf("%04d", rapid.IntRange(0, l.seq).Draw(t, "key"))
	switch rapid.IntRange(0, 2).Draw(t, "kind") {
	case 0:
		l.seq += 2
		key = fmt.Sprintf("%04d", l.seq)
		tx.UnsafeSeqPut(BucketKey, []byte(key), []byte(val))
		l.state[key] = val
	case 1:
		tx.UnsafePut(BucketKey, []byte(key), []byte(val))
		l.state[key] = val
	case 2:
		tx.UnsafeDelete(BucketKey, []byte(key))
		delete(l.state, key)
	}
}

func (l *history) Commit(*rapid.T) {
	l.endReadersBeforeCommit()
	l.b.ForceCommit()
}

func (l *history) Defrag(t *rapid.T) {
	if d := l.b.batch.defrag; d != nil && len(d.remaining) == 0 {
		l.endReaders() // the last step waits for them
	}
	l.endReadersBeforeCommit()
	_, err := l.b.DefragStep()
	require.NoError(t, err)
}

func (l *history) Restart(t *rapid.T) {
	l.endReaders()
	require.NoError(t, l.b.Close())
	l.b = openTest(t, l.cfg)
	require.Equal(t, l.index, l.b.ConsistentIndex())
}

func (l *history) Check(t *rapid.T) {
	require.Equal(t, l.state, l.b.now(t, BucketKey))
	for _, r := range l.readers {
		require.Equal(t, r.state, all(t, r.tx, BucketKey))
	}
	tx := l.b.ConcurrentReadTx()
	defer tx.Unlock()
	for i := range l.seq + 2 {
		key := fmt.Sprintf("%04d", i)
		want, ok := l.state[key]
		got := tx.UnsafeGet(BucketKey, []byte(key))
		require.Equal(t, ok, got != nil)
		require.Equal(t, want, string(got))
	}
}

// TestReadersSeeOneState runs random writes, commits, defragmentations and restarts while readers are
// open. Each reader must keep seeing the state in which it began.
func TestReadersSeeOneState(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		dir, err := os.MkdirTemp(t.TempDir(), "")
		require.NoError(rt, err)
		limit := rapid.IntRange(1, 20).Draw(rt, "limit")
		cfg := Config{Path: filepath.Join(dir, "db"), BatchLimit: limit, DefragChunk: 30}
		if rapid.Bool().Draw(rt, "small map") {
			cfg.MmapSize = 1 // every commit may move the map, so it waits for readers
		}
		l := &history{b: openTest(rt, cfg), cfg: cfg, state: map[string]string{}}
		defer func() {
			l.endReaders()
			require.NoError(rt, l.b.Close())
		}()
		l.b.write(func(tx BatchTx) { tx.UnsafeCreateBucket(BucketKey) })

		// An action that is listed twice is chosen twice as often. The unnamed one runs after every action.
		rt.Repeat(map[string]func(*rapid.T){
			"Write": l.Write, "Write more": l.Write, "Pin": l.Pin, "End": l.End,
			"Commit": l.Commit, "Defrag": l.Defrag, "Defrag more": l.Defrag, "Restart": l.Restart, "": l.Check,
		})
	})
}

// With a BatchLimit of 3, every third put triggers a commit. The list says how many keys survive a crash after
// 0, 1, 2 and more puts.
func TestCommitByCount(t *testing.T) {
	b := openTest(t, Config{Path: filepath.Join(t.TempDir(), "db"), BatchLimit: 3})
	b.write(func(tx BatchTx) { tx.UnsafeCreateBucket(BucketKey) })
	b.ForceCommit()
	for puts, onDisk := range []int{0, 0, 0, 3, 3, 3, 6} {
		b.afterCrash(t, func(again *backend) {
			require.Len(t, again.now(t, BucketKey), onDisk, "after %d puts", puts)
		})
		b.seqPut(BucketKey, fmt.Sprint(puts), "x")
	}
	require.NoError(t, b.Close())
}

func TestCommitByInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, err := newBackend(Config{Path: filepath.Join(t.TempDir(), "db"), UnsafeNoFsync: true, Logger: quiet})
		require.NoError(t, err)
		defer func() { require.NoError(t, b.Close()) }()
		b.write(func(tx BatchTx) { tx.UnsafeCreateBucket(BucketKey) })
		b.seqPut(BucketKey, "a", "1")
		b.write(func(tx BatchTx) { tx.UnsafeSetConsistentIndex(7) })

		synctest.Sleep(DefaultBatchInterval - 1)
		b.afterCrash(t, func(again *backend) {
			require.Zero(t, again.ConsistentIndex(),
				"nothing should be committed before the interval has passed")
		})
		synctest.Sleep(time.Nanosecond)
		b.afterCrash(t, func(again *backend) {
			require.EqualValues(t, 7, again.ConsistentIndex())
			require.Equal(t, map[string]string{"a": "1"}, again.now(t, BucketKey))
		})
	})
}

func TestConsistentIndexMustNotDecrease(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	b := openTest(t, Config{Path: path})
	setIndex := func(index uint64) { b.write(func(tx BatchTx) { tx.UnsafeSetConsistentIndex(index) }) }
	setIndex(9)
	falls := "backend: consistent index would fall from 9 to 8"
	require.PanicsWithValue(t, falls, func() { setIndex(8) })
	require.EqualValues(t, 9, b.ConsistentIndex())
	require.NoError(t, b.Close())
	image, err := os.ReadFile(path)
	require.NoError(t, err)

	b = openTest(t, Config{Path: path})
	require.PanicsWithValue(t, falls, func() { setIndex(8) }, "the consistent index must not fall over a restart either")
	setIndex(9)
	require.NoError(t, b.Close())
	requireUnchanged(t, path, image) // An unchanged index is not written again.
}

func TestSeqPutKeysMustIncrease(t *testing.T) {
	b := newTestBackend(t)
	b.seqPut(BucketKey, "b", "1")
	require.Panics(t, func() { b.seqPut(BucketKey, "a", "1") })
	require.Equal(t, map[string]string{"b": "1"}, b.now(t, BucketKey))
}

func TestARangeThatEndsBeforeItBeginsIsEmpty(t *testing.T) {
	b := newTestBackend(t)
	for _, k := range []string{"a", "b", "c"} {
		b.seqPut(BucketKey, k, "buffer")
	}
	for range 2 { // in the buffer, and on disk
		tx := b.ConcurrentReadTx()
		keys, _ := tx.UnsafeRange(BucketKey, []byte("c"), []byte("a"), 0)
		require.Empty(t, keys)
		tx.Unlock()
		b.ForceCommit()
	}
}

// TestMovingTheMemoryMap makes the file outgrow its memory map repeatedly while readers come and go.
// There must be no deadlock, and no reader may see part of a batch.
func TestMovingTheMemoryMap(t *testing.T) {
	b := openTest(t, Config{Path: filepath.Join(t.TempDir(), "db"), MmapSize: 1})
	b.write(func(tx BatchTx) { tx.UnsafeCreateBucket(BucketKey) })
	stop := make(chan struct{})
	var readers sync.WaitGroup
	for range 2 {
		readers.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				if n := len(b.now(t, BucketKey)); n%10 != 0 {
					t.Errorf("%d pairs: half a batch", n)
					return
				}
			}
		})
	}
	big := bytes.Repeat([]byte("x"), 10_000)
	for i := range 50 {
		b.write(func(tx BatchTx) {
			for j := range 10 {
				tx.UnsafeSeqPut(BucketKey, fmt.Appendf(nil, "%04d", 10*i+j), big)
			}
		})
		b.ForceCommit()
	}
	close(stop)
	readers.Wait()
	require.Greater(t, b.Size(), int64(5_000_000))
	require.NoError(t, b.Close())
}

// A commit must never grow the file by more than maxGrowth predicts. If the prediction were too low, the file
// could outgrow its memory map while readers are still open, and the commit would wait for them forever.
func TestMaxGrowthIsAnUpperBound(t *testing.T) {
	// maxGrowth adds this fixed margin, which the test subtracts because it would hide a wrong estimate.
	const slack = 64 << 20
	b := newTestBackend(t)
	for round, size := range []int{1, 100, 4000, 5000, 100_000} {
		b.batch.Lock()
		for i := range 300 {
			b.batch.UnsafeSeqPut(BucketKey, fmt.Appendf(nil, "%d.%04d", round, i), bytes.Repeat([]byte("x"), size))
		}
		for i := range 50 { // spread over old pages
			b.batch.UnsafePut(BucketKey, fmt.Appendf(nil, "0.%04d", i*6), bytes.Repeat([]byte("y"), size/2))
		}
		bound := maxGrowth(b.SizeInUse(), b.batch.bytes, b.batch.pending, b.db.Info().PageSize) - slack
		before := b.Size()
		b.batch.Unlock()
		b.ForceCommit()
		require.LessOrEqual(t, b.Size()-before, bound, "values of %d bytes", size)
	}
}

// bbolt calls the pages that a commit frees pending, until no reader can need them. They must not count as in use,
// because on a quiet member no later commit would correct the size.
func TestPagesAreNotInUseOnceACommitHasFreedThem(t *testing.T) {
	b := newTestBackend(t)
	for i := range 3000 {
		b.seqPut(BucketKey, fmt.Sprintf("%04d", i), strings.Repeat("x", 1000))
	}
	b.ForceCommit()
	require.InEpsilon(t, b.Size(), b.SizeInUse(), 0.05)

	for i := range 2900 {
		b.del(BucketKey, fmt.Sprintf("%04d", i))
	}
	b.ForceCommit()
	require.Less(t, b.SizeInUse(), b.Size()/10)
	b.afterCrash(t, func(again *backend) {
		require.Equal(t, again.SizeInUse(), b.SizeInUse(), "a restart finds the same pages in use")
	})
}

// While a reader is open, the pages that commits free cannot be reused, so every commit grows the file. Those pages
// do not count as in use, and maxGrowth must be an upper bound without them.
func TestMaxGrowthIsAnUpperBoundWhileAReaderHoldsFreedPages(t *testing.T) {
	b := newTestBackend(t)
	if initialMmap(b.cfg) == 0 {
		t.Skip("a commit waits for readers on this system")
	}
	for i := range 100 {
		b.seqPut(BucketKey, fmt.Sprintf("%03d.large", i), strings.Repeat("x", 100_000))
	}
	b.ForceCommit()
	inUse := b.SizeInUse()
	reader := b.ConcurrentReadTx()
	defer reader.Unlock()

	for round := range 5 {
		// A small value next to each large one makes the commit rewrite all pages.
		for i := range 100 {
			b.put(BucketKey, fmt.Sprintf("%03d.small", i), strconv.Itoa(round))
		}
		pageSize := b.db.Info().PageSize
		slack := maxGrowth(0, 0, 0, pageSize)
		bound := maxGrowth(b.SizeInUse(), b.batch.bytes, b.batch.pending, pageSize) - slack
		before := b.Size()
		b.ForceCommit()
		require.Greater(t, b.Size()-before, inUse/2)
		require.LessOrEqual(t, b.Size()-before, bound)
		require.InEpsilon(t, inUse, b.SizeInUse(), 0.2)
	}
}

// MmapSizeFor must reserve enough address space that a commit within the quota never moves the memory map,
// because moving it means waiting for readers. The test pretends that the file has reached the quota, or 2 GiB
// if that is more, and asks about a commit of 100 changes that total 1 MiB. A quota of 0 or less means that
// there is no quota.
func TestAddressSpaceSufficesForTheQuota(t *testing.T) {
	if runtime.GOOS == "windows" || strconv.IntSize == 32 {
		t.Skip("no address space is reserved on this system")
	}
	for _, quota := range []int64{-1, 0, 10 << 20, 2 << 30, 8 << 30, 100 << 30} {
		b := openTest(t, Config{Path: filepath.Join(t.TempDir(), "db"), MmapSize: MmapSizeFor(quota)})
		full := max(quota, 2<<30)
		b.size.Store(full)
		b.sizeInUse.Store(full)
		require.False(t, b.mapMayMove(1<<20, 100), "no commit waits for readers below a quota of %d bytes", quota)
	}
}

func TestOpenRefusesALockedFile(t *testing.T) {
	b := newTestBackend(t)
	_, err := Open(Config{Path: b.cfg.Path, LockTimeout: time.Millisecond, Logger: quiet})
	require.ErrorIs(t, err, ErrInUse)
	require.ErrorContains(t, err, b.cfg.Path+" is locked; stop the other process")
}

// The test tries an unknown freelist type, a file that is not a database, truncated files, an empty file, a
// missing directory and a malformed consistent index. After that last failure, Open must release its lock on
// the file.
func TestOpenRefusesBadFilesAndOptions(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "db")
	_, err := Open(Config{Path: path, FreelistType: "tree"})
	require.ErrorContains(t, err, `unknown freelist type "tree"`)
	require.NoError(t, os.WriteFile(path, bytes.Repeat([]byte("no database"), 10_000), 0o600))
	_, err = Open(Config{Path: path})
	require.ErrorContains(t, err, "cannot open "+path)
	for _, size := range []int64{4096, 5000, 8191} { // bbolt itself reports only "file size too small".
		cut := filepath.Join(dir, fmt.Sprint(size))
		b := openTest(t, Config{Path: cut})
		b.write(func(tx BatchTx) { tx.UnsafeCreateBucket(BucketKey) })
		require.NoError(t, b.Close())
		require.NoError(t, os.Truncate(cut, size))
		_, err = Open(Config{Path: cut, Logger: quiet})
		require.ErrorIs(t, err, ErrDamaged, "a file that was cut to %d bytes", size)
	}
	empty := filepath.Join(dir, "empty")
	require.NoError(t, os.WriteFile(empty, nil, 0o600))
	_, err = OpenFile(empty, 0)
	require.ErrorContains(t, err, "the file is empty, so nothing was ever stored in it")
	_, err = Open(Config{Path: filepath.Join(dir, "absent", "db")})
	require.ErrorIs(t, err, os.ErrNotExist)

	b := openTest(t, Config{Path: filepath.Join(dir, "index")})
	b.write(func(tx BatchTx) {
		tx.UnsafeCreateBucket(BucketMeta)
		tx.UnsafePut(BucketMeta, MetaConsistentIndex, []byte("short"))
	})
	require.NoError(t, b.Close())
	_, err = Open(b.cfg)
	require.ErrorContains(t, err, "consistent index")
	_, err = Open(b.cfg)
	require.NotErrorIs(t, err, ErrInUse, "the lock is released")
}

// A snapshot can be opened as a database. It contains every write made before it was taken, including those
// that were not committed yet, and no later write.
func TestSnapshotIsTheWholeFile(t *testing.T) {
	b := newTestBackend(t)
	b.put(BucketKey, "a", "1")
	b.write(func(tx BatchTx) { tx.UnsafeSetConsistentIndex(3) })
	snap := b.Snapshot()
	b.put(BucketKey, "b", "later")
	b.ForceCommit()
	var copied bytes.Buffer
	n, err := snap.WriteTo(&copied)
	require.NoError(t, err)
	require.Equal(t, snap.Size(), n)
	require.EqualValues(t, copied.Len(), n)
	require.NoError(t, snap.Close())

	path := filepath.Join(t.TempDir(), "db")
	require.NoError(t, os.WriteFile(path, copied.Bytes(), 0o600))
	again := openTest(t, Config{Path: path})
	require.Equal(t, map[string]string{"a": "1"}, again.now(t, BucketKey))
	require.EqualValues(t, 3, again.ConsistentIndex())
	require.NoError(t, again.Close())
}

// The hash covers every pair, including the consistent index, unless the callback asks to ignore that pair. A
// defragmentation does not change the hash.
func TestHash(t *testing.T) {
	b := newTestBackend(t)
	b.put(BucketLease, "a", "1")
	first, err := b.Hash(nil)
	require.NoError(t, err)
	b.write(func(tx BatchTx) { tx.UnsafeSetConsistentIndex(3) })
	second, err := b.Hash(nil)
	require.NoError(t, err)
	require.NotEqual(t, first, second)
	ignored, err := b.Hash(func(bucket, key []byte) bool {
		return string(bucket) == "meta" && bytes.Equal(key, MetaConsistentIndex)
	})
	require.NoError(t, err)
	require.Equal(t, first, ignored)
	require.NoError(t, b.Defrag())
	again, err := b.Hash(nil)
	require.NoError(t, err)
	require.Equal(t, second, again, "defragmentation changes no pair")
}

func TestCloseKeepsEverything(t *testing.T) {
	b := newTestBackend(t)
	b.put(BucketAlarm, "a", "")
	require.NoError(t, b.Close())
	require.NoError(t, b.Close(), "closing twice should succeed")
	again := openTest(t, b.cfg)
	require.Equal(t, map[string]string{"a": ""}, again.now(t, BucketAlarm))
	require.NoError(t, again.Close())
}

// This test is mainly for the race detector. Each write adds a key and gives five other keys the same value,
// so a reader that finds different values has seen only part of a write.
func TestConcurrentReadersAndWriter(t *testing.T) {
	b, err := newBackend(Config{
		Path: filepath.Join(t.TempDir(), "db"), BatchLimit: 50,
		BatchInterval: time.Millisecond, UnsafeNoFsync: true, Logger: quiet,
	})
	require.NoError(t, err)
	b.write(func(tx BatchTx) { tx.UnsafeCreateBucket(BucketKey); tx.UnsafeCreateBucket(BucketLease) })
	stop := make(chan struct{})
	var readers sync.WaitGroup
	for range 3 {
		readers.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				tx := b.ConcurrentReadTx()
				vals := slices.Sorted(maps.Values(all(t, tx, BucketLease)))
				if len(vals) > 0 && (vals[0] != vals[len(vals)-1] || len(all(t, tx, BucketKey)) == 0) {
					t.Errorf("half a batch: %v", vals)
					tx.Unlock()
					return
				}
				tx.Unlock()
			}
		})
	}
	for i := range 500 {
		b.write(func(tx BatchTx) {
			tx.UnsafeSeqPut(BucketKey, fmt.Appendf(nil, "%06d", i), []byte("x"))
			for k := byte('a'); k < 'f'; k++ {
				tx.UnsafePut(BucketLease, []byte{k}, fmt.Append(nil, i))
			}
		})
		if i%100 == 99 {
			require.NoError(t, b.Defrag())
		}
	}
	close(stop)
	readers.Wait()
	require.NoError(t, b.Close())
}

// If the path is a directory, Open says so in a one-line error.
func TestOpenRefusesADirectory(t *testing.T) {
	_, err := Open(Config{Path: t.TempDir(), Logger: slog.New(slog.DiscardHandler)})
	require.ErrorContains(t, err, "is a directory")
	require.Less(t, strings.Count(err.Error(), "\n"), 1)
}
