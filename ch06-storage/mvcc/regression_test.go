package mvcc

import (
	"fmt"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"

	"github.com/stretchr/testify/require"
)

// These tests are named after the regressions in final/test/REGRESSIONS.md.

// TestRegression_S1_IndexAndDataAreCommittedTogether crashes between any two steps of a member.
// On disk the consistent index says which entries were applied, and the data must be exactly
// their result.
func TestRegression_S1_IndexAndDataAreCommittedTogether(t *testing.T) {
	for limit := 1; limit <= 5; limit++ { // Each limit puts the commits in different places.
		t.Run(fmt.Sprintf("commit every %d changes", limit), func(t *testing.T) {
			bcfg := backend.Config{Path: filepath.Join(t.TempDir(), "db"), BatchLimit: limit}
			m := startMemberWith(t, bcfg, Config{CompactionBatchLimit: 2})
			defer m.stop()
			replayed := map[uint64][]string{0: {}} // entry → state after it
			for entry := uint64(1); entry <= 12; entry++ {
				m.applyEntry(entry, func() { m.requireImageIsOneOf(replayed) })
				replayed[entry] = m.state()
				m.requireImageIsOneOf(replayed)
				if entry%4 == 0 {
					m.compact(m.Rev() - 1)
					m.requireImageIsOneOf(replayed)
				}
				if entry%5 == 0 {
					require.NoError(t, m.b.Defrag())
					m.requireImageIsOneOf(replayed)
				}
			}
		})
	}
}

// applyEntry applies one Raft entry that makes several changes, and calls between after each change.
func (m *member) applyEntry(entry uint64, between func()) {
	txn := m.Write()
	defer txn.Abort()
	txn.SetConsistentIndex(entry)
	for i := range 3 {
		txn.Put([]byte{'a' + byte(entry+uint64(i))%5}, fmt.Append(nil, entry), 0)
		between()
	}
	txn.DeleteRange(interval.Point([]byte{'a' + byte(entry)%5}))
	between()
	txn.End()
}

// state returns everything that clients can read now, with all revisions.
func (m *member) state() []string {
	res, err := m.Range(interval.All(), RangeOptions{})
	require.NoError(m.t, err)
	list := []string{}
	for _, kv := range res.KVs {
		list = append(list, fmt.Sprintf("%x", []byte(kv)))
	}
	return append(list, fmt.Sprint("revision ", res.Rev))
}

// requireImageIsOneOf simulates a crash, and checks that the restarted store has the state that
// replayed lists for its consistent index.
func (m *member) requireImageIsOneOf(replayed map[uint64][]string) {
	m.afterCrash(func(again *member) {
		index := again.ConsistentIndex()
		want, ok := replayed[index]
		require.True(m.t, ok, "consistent index %d names an entry that was not applied whole", index)
		if index == 0 {
			require.Empty(m.t, again.onDisk())
			return
		}
		require.Equal(m.t, want, again.state(), "after the crash: state = replay of entries 1..%d", index)
	})
}

// The test simulates a crash after each chunk of a compaction, both before and after a commit. Each time, the
// restarted store must have the same revision and finish the compaction, which leaves only the deletion at
// revision 9.
func TestRegression_S6_RevisionNeverDecreasesAcrossARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := Config{CompactionBatchLimit: 1, CompactionSleepInterval: time.Hour}
		m := startMember(t, filepath.Join(t.TempDir(), "db"), cfg)
		defer m.stop()
		for range 4 {
			m.put("a", "x")
			m.del("a")
		}
		current := m.Rev()
		done, err := m.Compact(current)
		require.NoError(t, err)
		crash := func() {
			m.afterCrash(func(again *member) {
				require.Equal(t, current, again.Rev(), "current revision after the crash")
				require.Equal(t, current, again.FirstRev(), "the compaction is continued")
				<-again.compacted
				again.requireIndexMatchesDisk()
				require.Equal(t, []string{"9.0† a="}, again.onDisk())
			})
		}
		for chunks := 0; ; chunks++ {
			synctest.Wait() // the compaction pauses, or is done
			m.requireIndexMatchesDisk()
			crash()
			m.Commit()
			crash()
			select {
			case <-done:
				require.Equal(t, 8, chunks, "there should be one chunk for each record up to revision 9")
				return
			default:
			}
			time.Sleep(time.Hour)
		}
	})
}

// etcd 3.4.23 also removes a tombstone at the compact revision. If that tombstone was the newest record, only
// scheduledCompactRev shows what the current revision was. The test builds such a file by hand, and the store
// must start at that revision.
func TestRegression_S6_InterruptedCompactionOfOlderEtcd(t *testing.T) {
	m := newMember(t)
	m.put("a", "x")
	last := m.del("a")
	tx := m.b.BatchTx()
	tx.Lock()
	tx.UnsafePut(backend.BucketMeta, backend.MetaScheduledCompactRev, Revision{Main: last}.AppendTo(nil))
	for _, rev := range []Revision{{Main: 2}, {Main: last, Tombstone: true}} {
		tx.UnsafeDelete(backend.BucketKey, rev.AppendTo(nil))
	}
	tx.Unlock()
	m.Commit()
	m.afterCrash(func(again *member) {
		require.Equal(t, last, again.Rev())
		require.Equal(t, last+1, again.put("b", "x"), "a revision must not be used twice")
	})
}

// A compaction keeps a tombstone at the compact revision, because a watch from that revision must see
// the deletion.
func TestRegression_S7_TombstoneAtTheCompactRevisionStays(t *testing.T) {
	m := newMember(t)
	m.put("a", "x")
	m.compact(m.del("a"))
	require.Equal(t, []string{"3.0† a="}, m.onDisk())
	m.put("b", "x")
	m.compact(4)
	require.Equal(t, []string{"4.0 b=x"}, m.onDisk(), "an older tombstone is removed")
}

// After a compaction at the revision that deleted a key, the first remaining record of that key is its
// tombstone. A restart must still rebuild the same index. The call get(key, 0) reads the current revision, and
// returns "-" for a missing key.
func TestRegression_S8_TombstoneFirstIsRestored(t *testing.T) {
	m := newMember(t)
	m.put("a", "x")
	m.compact(m.del("a"))
	m.put("b", "x")
	m.Commit()
	live := contents(m.kvindex)
	m.afterCrash(func(again *member) {
		require.Equal(t, live, contents(again.kvindex), "the rebuilt index should match the live one")
		require.Equal(t, "-", again.get("a", 0))
		again.put("a", "y")
		require.Equal(t, "y", again.get("a", 0))
		again.compact(again.Rev())
		require.Equal(t, []string{"4.0 b=x", "5.0 a=y"}, again.onDisk(), "a later compaction finds and drops it")
	})
}

// TestRegression_S9_CompactionNeverDropsALiveValue tries every short history of a key, including deletion and
// creation in one transaction, with a compaction at every revision. Reads at or after the compact revision
// must return the same results as without the compaction.
func TestRegression_S9_CompactionNeverDropsALiveValue(t *testing.T) {
	steps := []string{"nothing", "put", "del", "del+put", "put+del", "put+del+put"}
	var try func(history []string)
	try = func(history []string) {
		for c := int64(1); c <= int64(len(history))+1; c++ {
			before, after := indexOf(history), indexOf(history)
			compactIndex(after, c)
			for at := c; at <= int64(len(history))+1; at++ {
				want, _ := before.Revisions(interval.All(), at, 0)
				got, _ := after.Revisions(interval.All(), at, 0)
				require.Equal(t, show(want), show(got), "%v compacted at %d, read at %d", history, c, at)
			}
		}
		if len(history) < 4 {
			for _, step := range steps {
				try(append(history[:len(history):len(history)], step))
			}
		}
	}
	try(nil)
}

// indexOf returns the key index after these transactions, from revision 2 on.
func indexOf(history []string) *treeIndex {
	x, key := newTreeIndex(), []byte("k")
	for i, step := range history {
		rev := Revision{Main: int64(i) + 2}
		put := func() { x.put(key, rev, false); rev.Sub++ }
		del := func() {
			if ki := x.find(key); ki != nil && ki.isLive() {
				x.tombstone(key, Revision{rev.Main, rev.Sub, true})
				rev.Sub++
			}
		}
		switch step {
		case "put":
			put()
		case "del":
			del()
		case "del+put":
			del()
			put()
		case "put+del":
			put()
			del()
		case "put+del+put":
			put()
			del()
			put()
		}
	}
	return x
}

// One transaction deletes a key and puts it again. The new value must survive a compaction at that revision,
// and a crash.
func TestRegression_S9_DeleteAndRecreateInOneRevision(t *testing.T) {
	m := newMember(t)
	m.put("a", "old")
	rev := m.delThenPut("a", "new")
	m.compact(rev)
	require.Equal(t, "new", m.get("a", 0))
	m.Commit()
	m.afterCrash(func(again *member) { require.Equal(t, "new", again.get("a", 0)) })
}

// A transaction panics after k of its n steps. None of its changes may remain in memory or reach the disk, and
// the next transaction must get the revision that the failed one would have used.
func TestRegression_S11_PanicInATransactionLeavesNothing(t *testing.T) {
	const n = 4
	for k := range n {
		t.Run(fmt.Sprintf("operation %d of %d", k, n), func(t *testing.T) {
			m := newMember(t)
			m.put("a", "1")
			m.put("b", "1")
			m.Commit()
			state, index := m.state(), contents(m.kvindex)
			require.PanicsWithValue(t, "injected", func() {
				txn := m.Write()
				defer txn.Abort()
				txn.SetConsistentIndex(9)
				for op := range n {
					if op == k {
						panic("injected")
					}
					txn.Put([]byte{'a' + byte(op)}, []byte("2"), 0)
					txn.DeleteRange(interval.Point([]byte("a")))
				}
				txn.End()
			})
			m.Commit()
			require.Equal(t, state, m.state())
			require.Equal(t, index, contents(m.kvindex))
			m.afterCrash(func(again *member) {
				require.Zero(t, again.ConsistentIndex())
				require.Equal(t, state, again.state())
			})
			require.EqualValues(t, 4, m.put("c", "1"), "the next transaction takes the revision")
			require.Equal(t, []string{"2.0 a=1", "3.0 b=1", "4.0 c=1"}, m.onDisk())
		})
	}
}

// A transaction that is neither ended nor aborted keeps its lock, so none of its changes reach the
// disk.
func TestRegression_S11_AnAbandonedTransactionIsNeverCommitted(t *testing.T) {
	m := startMember(t, filepath.Join(t.TempDir(), "db"), Config{})
	m.put("a", "1")
	m.Commit()
	txn := m.Write()
	txn.Put([]byte("b"), []byte("1"), 0)
	committed := make(chan struct{})
	go func() { m.Commit(); close(committed) }()
	m.afterCrash(func(again *member) { require.Equal(t, []string{"2.0 a=1"}, again.onDisk()) })
	select {
	case <-committed:
		t.Fatal("a commit went through in the middle of a transaction")
	default:
	}
	require.Equal(t, "-", m.get("b", 0), "readers see nothing of it either")
	txn.Abort()
	<-committed
	m.stop()
}
