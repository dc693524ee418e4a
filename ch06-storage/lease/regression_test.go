package lease

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"insideetcd/ch06-storage/backend"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// These tests are named after the regressions in final/test/REGRESSIONS.md.

// The leader is paused just after its server has received an offer to revoke a lease. Meanwhile,
// another leader may renew the lease. When the server resumes and learns of the election, the lessor
// must report that the offer is no longer valid.
func TestRegression_L1_AnOfferFromBeforeAPauseIsInvalid(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		m.grant(1, 10)
		synctest.Sleep(11 * time.Second)
		held := m.offered()
		require.Equal(t, []ID{1}, held)
		require.True(t, m.IsExpired(1), "now the server may propose to revoke it")

		m.Demote() // it learns that there was an election
		require.False(t, m.IsExpired(1), "after a demotion, only the new leader may expire the lease")
		m.Promote(time.Second) // and is elected again
		require.False(t, m.IsExpired(1), "the old offer is invalid")
		_, err := m.Renew(context.Background(), 1)
		require.NoError(t, err)
	})
}

// Clients renew a lease at about the time it expires, while the server revokes expired leases. If a
// renewal succeeds, the lease must live for its whole TTL from then on.
func TestRegression_L2_ASuccessfulRenewalKeepsTheLease(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		const ttl = 2
		var renewals atomic.Int64
		for id := ID(1); id <= 40; id++ {
			m.grant(id, ttl)
			var clients sync.WaitGroup
			for client := range 4 {
				clients.Go(func() {
					// The first renewal is right before, at, or after the expiry.
					time.Sleep(ttl*time.Second - 20*time.Millisecond + time.Duration(id)*time.Millisecond)
					time.Sleep(time.Duration(client) * time.Millisecond)
					ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
					defer cancel()
					_, err := m.Renew(ctx, id)
					if err != nil {
						assert.ErrorIs(t, err, ErrLeaseNotFound, "a renewal of an expired lease waits until it is revoked")
						assert.Nil(t, m.Lookup(id))
						return
					}
					renewals.Add(1)
					assert.Equal(t, ttl*time.Second, m.Lookup(id).Remaining,
						"a successful renewal should restore the whole TTL")
				})
			}
			go func() { // the server
				for _, l := range <-m.ExpiredLeasesC() {
					assert.True(t, m.IsExpired(l.ID))
					time.Sleep(5 * time.Millisecond) // the proposal takes its time
					assert.NoError(t, m.Revoke(l.ID))
				}
			}()
			clients.Wait()
			for deadline := time.Now().Add(time.Hour); m.Lookup(id) != nil; synctest.Sleep(time.Second) {
				require.True(t, time.Now().Before(deadline), "lease %d is never revoked", id)
			}
		}
		require.Greater(t, renewals.Load(), int64(20), "some renewals should arrive in time")
		require.Less(t, renewals.Load(), int64(140), "some renewals should arrive too late")
	})
}

// A renewal first has to clear a checkpoint, which takes a while. If the lease is revoked or the
// primary is demoted in the meantime, the renewal must fail.
func TestRegression_L2_ALeaseRevokedDuringARenewal(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		m.withCheckpoints()
		m.grant(1, 1000)
		synctest.Sleep(6 * time.Minute)
		m.SetCheckpointer(func(context.Context, *pbCheckpoints) error { return m.Revoke(1) })
		_, err := m.Renew(context.Background(), 1)
		require.ErrorIs(t, err, ErrLeaseNotFound)

		m.SetCheckpointer(nil)
		m.withCheckpoints()
		m.grant(2, 1000)
		synctest.Sleep(6 * time.Minute)
		m.SetCheckpointer(func(context.Context, *pbCheckpoints) error { m.Demote(); return nil })
		_, err = m.Renew(context.Background(), 2)
		require.ErrorIs(t, err, ErrNotPrimary)
	})
}

// cluster has three members that apply every entry immediately. There is no log, so a restarted member
// has only its lease records.
type cluster struct {
	t       *testing.T
	persist bool
	members [3]*core
	records [3]map[ID][]byte
	leader  int
	now     time.Time
	extend  time.Duration
}

func (cl *cluster) apply(entry func(c *core) *lease, isWritten bool) {
	for i, c := range cl.members {
		if l := entry(c); isWritten {
			cl.records[i][l.id] = l.record()
		}
	}
}

// restart restarts a member with its records.
func (cl *cluster) restart(i int) {
	c := newCore(2)
	c.setCheckpointInterval(DefaultCheckpointInterval, cl.now)
	for id, record := range cl.records[i] {
		require.NoError(cl.t, c.readRecord(recordKey(id), record))
	}
	cl.members[i] = c
}

// changeLeader restarts all members, and makes the next one the leader.
func (cl *cluster) changeLeader() {
	for i := range cl.members {
		cl.restart(i)
	}
	cl.leader = (cl.leader + 1) % len(cl.members)
	cl.members[cl.leader].promote(cl.now, cl.extend)
}

// live grants a lease, never renews it, changes the leader at intervals, and returns how long the
// lease lives and the number of changes.
func (cl *cluster) live(ttl int64, every time.Duration) (life time.Duration, changes int) {
	for i := range cl.members {
		cl.records[i] = map[ID][]byte{}
		cl.restart(i)
	}
	cl.now = start
	cl.changeLeader()
	cl.apply(func(c *core) *lease {
		l, err := c.grant(1, ttl, cl.now)
		require.NoError(cl.t, err)
		return l
	}, true)
	nextChange := cl.now.Add(every)
	for cl.now.Before(after(1000 * time.Hour)) {
		cl.now = cl.now.Add(tickInterval)
		c := cl.members[cl.leader]
		if len(c.expired(cl.now, 1)) == 1 {
			return cl.now.Sub(start), changes
		}
		for _, cp := range c.dueCheckpoints(cl.now, checkpointsPerRequest) {
			cl.apply(func(c *core) *lease {
				l, err := c.setRemaining(cp.id, cp.remaining, cl.now)
				require.NoError(cl.t, err)
				return l
			}, cl.persist)
		}
		if !cl.now.Before(nextChange) {
			cl.changeLeader()
			changes++
			nextChange = cl.now.Add(every)
		}
	}
	return cl.now.Sub(start), changes
}

// A lease that is not renewed must live for at least its TTL, and for at most TTL + n·ε after n leader
// changes. ε is the most that one change can add: the time since the last checkpoint, the extension,
// one tick and a second for rounding.
//
// cl.live grants a lease and changes the leader at the given interval until the lease expires, or for
// at most 1,000 hours. Each change restarts all members, so a checkpoint that is not persisted is lost.
func TestRegression_L3_LeaderChangesDoNotKeepALeaseAlive(t *testing.T) {
	const ttl = 3600
	extend := time.Second
	epsilon := DefaultCheckpointInterval + extend + tickInterval + time.Second
	for _, every := range []time.Duration{
		time.Minute, 6 * time.Minute, 10 * time.Minute, 50 * time.Minute, 10 * time.Hour,
	} {
		t.Run(fmt.Sprint("a change every ", every), func(t *testing.T) {
			if every <= DefaultCheckpointInterval {
				t.Log("no leader stays until a checkpoint: n increases with time, and so does the limit")
			}
			cl := &cluster{t: t, persist: true, extend: extend}
			life, changes := cl.live(ttl, every)
			require.GreaterOrEqual(t, life, ttl*time.Second, "a TTL is a minimum")
			limit := ttl*time.Second + time.Duration(changes)*epsilon + tickInterval
			require.LessOrEqual(t, life, limit, "after %d changes", changes)
		})
	}
	t.Run("without persisted checkpoints, leader changes keep it alive", func(t *testing.T) {
		cl := &cluster{t: t, persist: false, extend: extend}
		life, changes := cl.live(ttl, 10*time.Minute)
		require.Greater(t, life, 100*ttl*time.Second, "the lease should still be alive after %d changes", changes)
	})
}

// TestRegression_L4_ConcurrentCalls is for the race detector. After the calls, the leases in memory
// must match those on disk, and the invariants must hold.
func TestRegression_L4_ConcurrentCalls(t *testing.T) {
	m := newMember(t, Config{CheckpointInterval: time.Nanosecond, CheckpointPersist: true})
	m.withCheckpointsUnrecorded()
	m.Promote(0)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var renewals, others sync.WaitGroup
	times := func(group *sync.WaitGroup, fn func(i int)) {
		group.Go(func() {
			for i := range 300 {
				fn(i)
			}
		})
	}
	repeat := func(fn func(i int)) { times(&others, fn) }
	id := func(i int) ID { return ID(i%7 + 1) }
	for range 2 {
		repeat(func(i int) { _, _ = m.Grant(id(i), int64(i%2)*100) }) // TTL 0 too
		times(&renewals, func(i int) { _, _ = m.Renew(ctx, id(i)) })
		repeat(func(i int) { _ = m.Revoke(id(i)) })
		repeat(func(i int) { _ = m.Checkpoint(id(i), int64(i)) })
		repeat(func(i int) { m.lockedAssign(fmt.Sprint(i%5), id(i*3)) })
		repeat(func(i int) { m.lockedAssign(fmt.Sprint(i%5), NoLease) })
		repeat(func(i int) {
			if l := m.Lookup(id(i)); l != nil {
				l.Remaining = 0 // The result is a copy, so changing it must not be a race.
			}
			m.Keys(id(i))
			m.Leases()
			m.IsExpired(id(i))
		})
	}
	repeat(func(i int) {
		if i%50 == 0 {
			m.Demote()
		}
		m.Promote(0)
	})
	endsWithin(t, 30*time.Second, "some call never returns: a deadlock?", others.Wait)
	cancel() // End the renewals of expired leases, which no server is going to revoke.
	endsWithin(t, 30*time.Second, "a renewal continues although its context is done", renewals.Wait)
	defer m.stop()
	le := m.Lessor.(*lessor)
	le.mu.Lock()
	require.NoError(t, le.core.check(time.Now()))
	le.mu.Unlock()
	records := m.records()
	require.Len(t, records, len(m.Leases()))
	for _, l := range m.Leases() {
		require.Contains(t, records, l.ID)
	}
}

// endsWithin runs fn and fails the test if it does not return within limit, measured in real time.
func endsWithin(t *testing.T, limit time.Duration, why string, fn func()) {
	t.Helper()
	ended := make(chan struct{})
	go func() {
		fn()
		close(ended)
	}()
	select {
	case <-ended:
	case <-time.After(limit):
		require.Fail(t, why)
	}
}

// A lease granted with a TTL of 0 gets the minimum TTL, and keeps it when it is renewed.
func TestRegression_L4_ATTLOfZero(t *testing.T) {
	inBubble(t, Config{MinTTL: 2}, func(t *testing.T, m *member) {
		m.grant(1, 0)
		synctest.Sleep(2*time.Second - 1)
		ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
		defer cancel()
		ttl, err := m.Renew(ctx, 1)
		require.NoError(t, err, "the lease exists")
		require.EqualValues(t, 2, ttl)
		synctest.Sleep(2*time.Second - 1)
		require.False(t, m.IsExpired(1))
		require.Positive(t, m.Lookup(1).Remaining)
		synctest.Sleep(1)
		require.True(t, m.IsExpired(1))

		// The record is a protobuf message in hexadecimal, with the ID 1 and the TTL 2.
		require.Equal(t, "08011002", m.records()[1])
	})
}

// However the server's revocations fail, the keys of every expired lease must eventually be deleted.
func TestRegression_L5_AFailedRevokeIsTriedAgain(t *testing.T) {
	const n = 1500
	for _, row := range []struct {
		name  string
		fails func(attempt int) bool
		sleep time.Duration // how long the server waits before it takes an offer
	}{
		{"all goes well", func(int) bool { return false }, 0},
		{"every second proposal is lost", func(attempt int) bool { return attempt%2 == 0 }, 0},
		{"no quorum for a while", func(attempt int) bool { return attempt < 3*n }, 0},
		{"the server is slow to take offers", func(int) bool { return false }, 10 * time.Second},
	} {
		t.Run(row.name, func(t *testing.T) {
			inBubble(t, Config{}, func(t *testing.T, m *member) {
				for id := range ID(n) {
					m.grant(id+1, 2+int64(id)%3)
					m.attach(id+1, fmt.Sprint("key", id))
				}
				attempts := 0
				for deadline := time.After(5 * time.Minute); len(m.Leases()) > 0; {
					time.Sleep(row.sleep)
					var expired []*Lease
					select {
					case expired = <-m.ExpiredLeasesC():
					case <-deadline:
						require.Fail(t, "the keys are never deleted", "%d leases have expired and are not offered any more", len(m.Leases()))
					}
					for _, l := range expired {
						attempts++
						if !row.fails(attempts) && m.Lookup(l.ID) != nil {
							require.NoError(t, m.Revoke(l.ID))
						}
					}
				}
				require.Len(t, m.deleted, n)
				require.Empty(t, m.records())
			})
		})
	}
}

// The member crashes after each entry in turn, and then replays the log from each earlier point.
// Applying entries that the backend already contains must not change the final result.
func TestRegression_L6_EntriesAreAppliedAgain(t *testing.T) {
	grant := func(id ID, ttl int64) func(m *member) error {
		return func(m *member) error { _, err := m.Grant(id, ttl); return err }
	}
	revoke := func(id ID) func(m *member) error {
		return func(m *member) error { return m.Revoke(id) }
	}
	checkpoint := func(id ID, remaining int64) func(m *member) error {
		return func(m *member) error { return m.Checkpoint(id, remaining) }
	}
	entries := []func(m *member) error{
		grant(1, 10), grant(2, 20), grant(1, 99), revoke(1), revoke(1), grant(1, 30), checkpoint(1, 7),
		revoke(2), checkpoint(2, 5), grant(3, 0), revoke(3), grant(3, MaxTTL+1),
		grant(2, 40), checkpoint(1, 0), checkpoint(2, 3),
	}
	synctest.Test(t, func(t *testing.T) {
		expected := newMember(t, Config{CheckpointPersist: true})
		defer expected.stop()
		for _, entry := range entries {
			mayFail(t, entry(expected))
		}
		for committed := range len(entries) + 1 {
			for replayFrom := range committed + 1 {
				m := newMember(t, Config{CheckpointPersist: true})
				for _, entry := range entries[:committed] {
					mayFail(t, entry(m))
				}
				m.b.ForceCommit()
				again := startMember(t, crashImage(t, m.path), m.cfg)
				m.stop()
				for _, entry := range entries[replayFrom:] {
					mayFail(t, entry(again))
				}
				require.Equal(t, expected.records(), again.records(), "committed %d entries, applied again from entry %d on", committed, replayFrom)
				require.Equal(t, expected.Leases(), again.Leases())
				again.stop()
			}
		}
	})
}

// mayFail accepts the errors that an entry may return to a client.
func mayFail(t *testing.T, err error) {
	if err != nil && !errors.Is(err, ErrLeaseExists) && !errors.Is(err, ErrLeaseNotFound) &&
		!errors.Is(err, ErrLeaseTTLTooLarge) {
		require.NoError(t, err)
	}
}

// crashImage copies the file as a crash at this moment would leave it.
func crashImage(t *testing.T, path string) string {
	from, err := os.Open(path)
	require.NoError(t, err)
	defer from.Close()
	image := filepath.Join(t.TempDir(), "db")
	to, err := os.Create(image)
	require.NoError(t, err)
	_, err = io.Copy(to, from)
	require.NoError(t, errors.Join(err, to.Close()))
	return image
}

// OnWrite puts the consistent index in the same commit as the lease's record, so no grant or checkpoint
// is applied twice.
func TestRegression_L6_TheIndexIsCommittedWithTheRecord(t *testing.T) {
	index := uint64(0)
	cfg := Config{CheckpointPersist: true, OnWrite: func(tx backend.BatchTx) { tx.UnsafeSetConsistentIndex(index) }}
	synctest.Test(t, func(t *testing.T) {
		m := newMember(t, cfg)
		defer m.stop()
		for index = 1; index <= 10; index++ {
			m.grant(ID(index), 10)
			if index%2 == 0 {
				m.b.ForceCommit()
			}
			image := startMember(t, crashImage(t, m.path), Config{})

			// Each entry grants one lease, so the number of leases must equal the consistent index.
			require.Len(t, image.Leases(), int(image.b.ConsistentIndex()), "after entry %d", index)
			image.stop()
		}
	})
}
