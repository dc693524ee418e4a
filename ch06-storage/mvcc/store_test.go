package mvcc

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"
)

func TestACompactionLogsTheSizeOfTheDatabase(t *testing.T) {
	m := newMember(t)
	var log bytes.Buffer
	m.lg = slog.New(slog.NewTextHandler(&log, nil))
	m.compact(m.put("a", "1"))
	require.Regexp(t, `current-db-size-bytes=\d+ current-db-size-in-use-bytes=\d+`, log.String())
}

// An empty store is at revision 1. Its compact revision is -1, which means that it has never been compacted.
func TestEmptyStore(t *testing.T) {
	m := newMember(t)
	require.EqualValues(t, 1, m.Rev())
	require.EqualValues(t, -1, m.FirstRev())
	res, err := m.Range(interval.All(), RangeOptions{})
	require.NoError(t, err)
	require.Equal(t, RangeResult{Rev: 1}, res)
	_, err = m.Range(interval.All(), RangeOptions{Rev: 2})
	require.ErrorIs(t, err, ErrFutureRev)
	hash, rev, compactRev, err := m.HashByRev(0)
	require.NoError(t, err)
	require.Equal(t, []any{uint32(1084519789), int64(1), int64(-1)}, []any{hash, rev, compactRev},
		"an empty store should hash only the bucket name, \"key\"")
}

// A transaction sees its own changes immediately. Others see them only after End, and a reader that began
// earlier never does. DeleteRange returns the number of deleted keys and the revision. m.get(key, 0) reads the
// current revision, and returns "-" for a missing key.
func TestOnlyTheTransactionSeesItsChanges(t *testing.T) {
	m := newMember(t)
	m.put("a", "1")
	before := m.Read()
	defer before.End()

	txn := m.Write()
	require.EqualValues(t, 2, txn.Rev(), "before its first change, a transaction is at the revision where it began")
	require.EqualValues(t, 3, txn.Put([]byte("b"), []byte("1"), 7)) // The key gets lease 7.
	require.EqualValues(t, 3, txn.Rev())
	n, rev := txn.DeleteRange(interval.Point([]byte("a")))
	require.Equal(t, []int64{1, 3}, []int64{n, rev})
	n, rev = txn.DeleteRange(interval.Point([]byte("absent")))
	require.Equal(t, []int64{0, 3}, []int64{n, rev})
	res, err := txn.Range(interval.All(), RangeOptions{})
	require.NoError(t, err)
	require.Len(t, res.KVs, 1)
	require.EqualValues(t, 7, res.KVs[0].Lease())
	require.Equal(t, "1", string(res.KVs[0].Value()))
	require.Equal(t, "1", m.get("a", 0), "outside nothing has happened yet")
	require.EqualValues(t, 2, m.Rev())
	txn.SetConsistentIndex(5)
	require.Zero(t, m.ConsistentIndex())
	txn.End()

	require.EqualValues(t, 3, m.Rev())
	require.EqualValues(t, 5, m.ConsistentIndex())
	require.Equal(t, "-", m.get("a", 0))
	require.Equal(t, "1", m.get("a", 2), "older revisions do not change")
	res, err = before.Range(interval.All(), RangeOptions{})
	require.NoError(t, err)
	require.EqualValues(t, 2, res.Rev)
	require.Equal(t, "a", string(res.KVs[0].Key()), "an earlier reader should not see the changes")
}

func TestTransactionWithoutChangesKeepsTheRevision(t *testing.T) {
	m := newMember(t)
	txn := m.Write()
	n, rev := txn.DeleteRange(interval.All())
	require.Equal(t, []int64{0, 1}, []int64{n, rev})
	txn.SetConsistentIndex(3)
	txn.End()
	require.EqualValues(t, 1, m.Rev())
	require.EqualValues(t, 3, m.ConsistentIndex(), "the entry is recorded anyway")
	m.SetConsistentIndex(4)
	m.Commit()
	m.afterCrash(func(again *member) { require.EqualValues(t, 4, again.ConsistentIndex()) })
}

// A caller may append to a returned record or overwrite it, without affecting the other records or the store.
// This holds both before and after the records are committed.
func TestResultsBelongToTheCaller(t *testing.T) {
	m := newMember(t)
	m.put("a", "1")
	m.put("b", "2")
	for _, committed := range []bool{false, true} {
		if committed {
			m.Commit()
		}
		res, err := m.Range(interval.All(), RangeOptions{})
		require.NoError(t, err)
		second := bytes.Clone(res.KVs[1])
		_ = append(res.KVs[0], "overrun"...) // must not reach its neighbor
		require.Equal(t, second, []byte(res.KVs[1]))
		clear(res.KVs[0])
		require.Equal(t, "1", m.get("a", 0))
	}
}

// Limit caps the number of returned keys, unless it is 0. Count is always the number of keys in the whole
// range.
func TestLimitAndCount(t *testing.T) {
	m := newMember(t)
	for i := range 2*chunkKeys + 1 { // enough keys for several chunks
		m.put(fmt.Sprintf("k%04d", i), "x")
	}
	for _, limit := range []int64{0, 1, chunkKeys, chunkKeys + 1, 5000} {
		res, err := m.Range(interval.New([]byte("k"), []byte("l")), RangeOptions{Limit: limit})
		require.NoError(t, err)
		want := int64(2*chunkKeys + 1)
		require.Equal(t, want, res.Count)
		if limit > 0 {
			want = min(want, limit)
		}
		require.Len(t, res.KVs, int(want))
		for i, kv := range res.KVs {
			require.Equal(t, fmt.Sprintf("k%04d", i), string(kv.Key()))
		}
	}
}

// The two puts have the revisions 2 and 3. Compact refuses a future revision, and one that is already
// compacted. After the compaction at 3, reads and hashes work at 3 but not at 2.
func TestCompactResults(t *testing.T) {
	m := newMember(t)
	m.put("a", "1")
	m.put("a", "2")
	done, err := m.Compact(4)
	require.ErrorIs(t, err, ErrFutureRev)
	require.Nil(t, done)
	m.compact(3)
	done, err = m.Compact(3)
	require.ErrorIs(t, err, ErrCompacted)

	// Even with ErrCompacted, Compact returns a channel, which is closed once the earlier compaction has
	// finished.
	<-done
	_, err = m.Range(interval.All(), RangeOptions{Rev: 2})
	require.ErrorIs(t, err, ErrCompacted)
	require.Equal(t, "2", m.get("a", 3), "the compact revision itself can be read")
	_, _, _, err = m.HashByRev(3)
	require.NoError(t, err, "the compact revision itself can be hashed")
	_, _, _, err = m.HashByRev(2)
	require.ErrorIs(t, err, ErrCompacted)
	_, _, _, err = m.HashByRev(9)
	require.ErrorIs(t, err, ErrFutureRev)
}

// A reader that began before a compaction can still read the old revisions, but a later reader cannot.
// Only the goroutine that removes the records waits for the earlier reader.
func TestCompactionWaitsForOlderReaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startMember(t, filepath.Join(t.TempDir(), "db"), Config{})
		defer m.stop()
		m.put("a", "1")
		m.put("a", "2")
		older := m.Read()
		done, err := m.Compact(3)
		require.NoError(t, err)
		_, err = m.Range(interval.All(), RangeOptions{Rev: 2})
		require.ErrorIs(t, err, ErrCompacted)
		synctest.Wait()
		select {
		case <-done:
			t.Fatal("the compaction finished while an older reader was still open")
		default:
		}
		res, err := older.Range(interval.All(), RangeOptions{Rev: 2})
		require.NoError(t, err)
		require.Equal(t, "1", string(res.KVs[0].Value()))
		older.End()
		<-done
		require.Equal(t, []string{"3.0 a=2"}, m.onDisk())
	})
}

func TestCompactionInChunksWithPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startMember(t, filepath.Join(t.TempDir(), "db"), Config{
			CompactionBatchLimit: 10, CompactionSleepInterval: DefaultCompactionSleepInterval,
		})
		defer m.stop()
		for range 35 {
			m.put("a", "x")
		}
		begin := time.Now()
		m.compact(m.Rev())
		require.Equal(t, 3*DefaultCompactionSleepInterval, time.Since(begin),
			"35 records in chunks of 10 should need three pauses")
	})
}

// The compaction has to remove the two older records, but pauses for an hour after the first. Close must stop
// it, and the next start must finish it.
func TestCloseStopsACompaction(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	m := startMember(t, path, Config{CompactionBatchLimit: 1, CompactionSleepInterval: time.Hour})
	m.put("a", "1")
	m.put("a", "2")
	m.put("a", "3")
	done, err := m.Compact(4)
	require.NoError(t, err)
	m.stop()
	select {
	case <-done:
		t.Fatal("the compaction must not be marked as finished")
	default:
	}
	again := startMember(t, path, Config{})
	defer again.stop()
	<-again.compacted
	require.Equal(t, []string{"4.0 a=3"}, again.onDisk(), "the next start continues it")
}

// OnCommit gets the same changes as the disk, in the same order. Aborted and empty transactions add nothing.
func TestOnCommitGetsChangesInOrder(t *testing.T) {
	var reported []string
	var m *member
	m = startMember(t, filepath.Join(t.TempDir(), "db"), Config{OnCommit: func(rev int64, changes []Change) {
		require.Equal(t, rev, m.Rev(), "the revision should already be visible to readers")
		for _, c := range changes {
			reported = append(reported, fmt.Sprintf("%v %s=%s", c.Rev, c.Record.Key(), c.Record.Value()))
		}
	}})
	defer m.stop()
	m.put("a", "1")
	txn := m.Write()
	txn.Put([]byte("dropped"), nil, 0)
	txn.Abort()
	m.Write().End()
	m.delThenPut("a", "2")
	require.Equal(t, []string{"2.0 a=1", "3.0† a=", "3.1 a=2"}, reported)
	require.Equal(t, reported, m.onDisk())
}

// NewStore refuses a file with damaged records and leaves it unchanged.
func TestDamagedFileIsRefused(t *testing.T) {
	at := func(rev Revision, record []byte) func(tx *bolt.Tx) error {
		return func(tx *bolt.Tx) error { return tx.Bucket([]byte("key")).Put(rev.AppendTo(nil), record) }
	}
	put := func(rev Revision) []byte {
		return encodePut(rev, 1, 1, []byte("k"), []byte("value"), 7)
	}
	nine := Revision{Main: 9}
	for name, c := range map[string]struct {
		damage func(tx *bolt.Tx) error
		want   string
	}{
		"a key that is not a revision":  {func(tx *bolt.Tx) error { return tx.Bucket([]byte("key")).Put([]byte("x"), nil) }, "78 is not a revision"},
		"a record of another revision":  {at(nine, put(Revision{Main: 8})), "record 9.0: create revision 1, mod revision 8, version 1"},
		"a record that is not protobuf": {at(nine, []byte{0xff, 0xff}), "record 9.0 is not a key-value: ffff"},
		"a record that is cut":          {at(nine, put(nine)[:12]), "record 9.0 is not a key-value"},
		"a record without a key":        {at(nine, put(nine)[3:]), "record 9.0 is not a key-value"},
		"a tombstone without a key":     {at(Revision{Main: 9, Tombstone: true}, nil), "record 9.0† is not a key-value"},
		"an impossible revision": {at(Revision{Tombstone: true}, []byte("\x0a\x01k")),
			"record 0.0†: revisions begin at 1"},
		"a put that is also a deletion": {func(tx *bolt.Tx) error {
			if err := at(nine, put(nine))(tx); err != nil {
				return err
			}
			return at(Revision{Main: 9, Tombstone: true}, []byte("\x0a\x01k"))(tx)
		}, "is both a put and a deletion"},
		"an invalid compact revision": {func(tx *bolt.Tx) error {
			return tx.Bucket([]byte("meta")).Put(backend.MetaFinishedCompactRev, []byte("9"))
		}, "meta/finishedCompactRev"},
		"no bucket key":  {func(tx *bolt.Tx) error { return tx.DeleteBucket([]byte("key")) }, "not the bucket key"},
		"no bucket meta": {func(tx *bolt.Tx) error { return tx.DeleteBucket([]byte("meta")) }, "not the bucket meta"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMember(t)
			m.put("a", "1")
			m.Commit()
			path := m.diskImage()
			db, err := bolt.Open(path, 0o600, nil)
			require.NoError(t, err)
			require.NoError(t, db.Update(c.damage))
			require.NoError(t, db.Close())
			before, err := os.ReadFile(path)
			require.NoError(t, err)

			b, err := backend.Open(backend.Config{Path: path, Logger: quiet})
			require.NoError(t, err)
			_, err = NewStore(quiet, b, Config{})
			require.ErrorIs(t, err, backend.ErrDamaged)
			require.ErrorContains(t, err, "mvcc: cannot restore the store: ")
			require.ErrorContains(t, err, c.want)
			require.NoError(t, b.Close())
			after, err := os.ReadFile(path)
			require.NoError(t, err)
			require.True(t, bytes.Equal(before, after), "nothing was written")
		})
	}
}

// Keys and values may contain any byte. They must be readable from memory, from disk and after a
// compaction.
func TestKeysAndValuesOfEveryByte(t *testing.T) {
	m := newMember(t)
	want := map[string]string{}
	for i := range 256 {
		keys := []string{string([]byte{byte(i)}), string([]byte{0, byte(i)}), string([]byte{byte(i), 0xff})}
		for _, key := range keys {
			m.put(key, "old")
			want[key] = string([]byte{byte(255 - i), 0, byte(i)})
			m.put(key, want[key])
		}
	}
	check := func(m *member) {
		res, err := m.Range(interval.All(), RangeOptions{})
		require.NoError(t, err)
		require.EqualValues(t, len(want), res.Count)
		for i, kv := range res.KVs {
			require.Equal(t, want[string(kv.Key())], string(kv.Value()), "%q", kv.Key())
			require.True(t, i == 0 || bytes.Compare(res.KVs[i-1].Key(), kv.Key()) < 0, "in the order of bytes")
		}
	}
	check(m)
	m.Commit()
	m.afterCrash(check)
	m.compact(m.Rev())
	m.Commit()
	m.afterCrash(check)
}

// TestConcurrentReadersAndWriter is for the race detector: each transaction writes one value to
// all keys, so a reader that gets two values has seen half a transaction.
func TestConcurrentReadersAndWriter(t *testing.T) {
	b, err := backend.Open(backend.Config{
		Path: filepath.Join(t.TempDir(), "db"), BatchLimit: 50,
		BatchInterval: time.Millisecond, UnsafeNoFsync: true, Logger: quiet,
	})
	require.NoError(t, err)
	s, err := NewStore(quiet, b, Config{CompactionBatchLimit: 10, CompactionSleepInterval: time.Microsecond})
	require.NoError(t, err)
	stop := make(chan struct{})
	var running sync.WaitGroup
	for range 3 {
		running.Go(func() { readUntil(t, s, stop) })
	}
	running.Go(func() { hashUntil(t, s, stop) })
	for i := range 400 {
		txn := s.Write()
		for key := byte('a'); key < 'k'; key++ {
			txn.Put([]byte{key}, fmt.Append(nil, i), 0)
		}
		if i%7 == 0 {
			txn.Abort()
			continue
		}
		txn.End()
		if i%20 == 11 {
			_, err := s.Compact(s.Rev() - 3)
			require.NoError(t, err)
		}
		if i%100 == 99 {
			require.NoError(t, b.Defrag())
		}
	}
	close(stop)
	running.Wait()
	require.NoError(t, s.Close())
	require.NoError(t, b.Close())
}

func readUntil(t *testing.T, s *Store, stop chan struct{}) {
	last := int64(0)
	for {
		select {
		case <-stop:
			return
		default:
		}
		txn := s.Read()
		res, err := txn.Range(interval.All(), RangeOptions{})
		txn.End()
		if err != nil || res.Rev < last || (res.Rev > 1 && len(res.KVs) != 10) {
			t.Errorf("read after revision %d: %v, %d keys at %d", last, err, len(res.KVs), res.Rev)
			return
		}
		last = res.Rev
		for _, kv := range res.KVs {
			if kv.ModRevision() != res.Rev || !bytes.Equal(kv.Value(), res.KVs[0].Value()) {
				t.Errorf("half a transaction at %d: %s of %d next to %s",
					res.Rev, kv.Value(), kv.ModRevision(), res.KVs[0].Value())
				return
			}
		}
	}
}

// hashUntil hashes the store until stop is closed. The same revision and compact revision must always
// give the same hash.
func hashUntil(t *testing.T, s *Store, stop chan struct{}) {
	seen := map[[2]int64]uint32{}
	for {
		select {
		case <-stop:
			return
		default:
		}
		hash, rev, compactRev, err := s.HashByRev(0)
		state := [2]int64{rev, compactRev}
		if before, ok := seen[state]; err != nil || (ok && before != hash) {
			t.Errorf("hash at (revision, compact revision) %v: %d, before %d, %v", state, hash, before, err)
			return
		}
		seen[state] = hash
	}
}
