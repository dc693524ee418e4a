package lease

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch06-storage/backend"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// inBubble runs a test on a primary in virtual time.
func inBubble(t *testing.T, cfg Config, test func(t *testing.T, m *member)) {
	synctest.Test(t, func(t *testing.T) {
		m := newMember(t, cfg)
		defer m.stop()
		m.Promote(0)
		test(t, m)
	})
}

// A lease lives for its TTL after the last renewal, and is then offered to the server for revocation. Revoking
// it deletes its keys and its record.
func TestGrantRenewExpireRevoke(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		granted, err := m.Grant(7, 10)
		require.NoError(t, err)
		require.Equal(t, &Lease{ID: 7, TTL: 10, Remaining: 10 * time.Second}, granted)
		m.attach(7, "c", "a", "b")
		require.Equal(t, []string{"a", "b", "c"}, m.Keys(7))
		require.Equal(t, ID(7), m.Lessor.(*lessor).core.items[LeaseItem{"b"}].id)

		// The record is a protobuf message in hexadecimal, with the ID 7 and the TTL 10.
		require.Equal(t, map[ID]string{7: "0807100a"}, m.records())

		synctest.Sleep(9 * time.Second)
		ttl, err := m.Renew(context.Background(), 7)
		require.NoError(t, err)
		require.EqualValues(t, 10, ttl)
		synctest.Sleep(9 * time.Second)
		require.Equal(t, time.Second, m.Lookup(7).Remaining)
		require.Empty(t, m.offered())
		require.False(t, m.IsExpired(7))

		synctest.Sleep(2 * time.Second)
		require.Equal(t, []ID{7}, m.offered())
		require.True(t, m.IsExpired(7))
		require.NoError(t, m.Revoke(7))
		require.Equal(t, []string{"a", "b", "c"}, m.deleted, "in ascending order, independent of the order of puts")
		require.Empty(t, m.records())
		require.Nil(t, m.Lookup(7))
		require.Nil(t, m.Keys(7))
		require.Empty(t, m.Lessor.(*lessor).core.items)
		require.ErrorIs(t, m.Revoke(7), ErrLeaseNotFound)
	})
}

// Calls that name a lease that does not exist fail with ErrLeaseNotFound and change nothing. The second half
// shows that a key belongs to at most one lease, and that Assign detaches the key even if its new lease is
// missing.
func TestUnknownLeases(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		m.grant(1, 10)
		m.attach(1, "k")
		_, err := m.Renew(context.Background(), 2)
		require.ErrorIs(t, err, ErrLeaseNotFound)
		require.ErrorIs(t, m.Checkpoint(2, 5), ErrLeaseNotFound)
		m.SetRangeDeleter(func() TxnDelete { panic("a transaction for a lease that does not exist") })
		require.ErrorIs(t, m.Revoke(2), ErrLeaseNotFound)
		require.Equal(t, []string{"k"}, m.Keys(1), "a refused call changes nothing")

		m.grant(2, 10)
		m.attach(2, "k")
		require.Empty(t, m.Keys(1), "a key belongs to one lease only")
		require.ErrorIs(t, m.Assign([]byte("k"), 3), ErrLeaseNotFound)
		require.Empty(t, m.Keys(2), "a key that is assigned to a missing lease should belong to no lease")
	})
}

// The primary lists leases by expiry, and then by ID. Leases 7, 8 and 9 all get the minimum TTL. After a
// demotion no lease has an expiry, so the order is by ID alone.
func TestLeasesAreListedInTheOrderOfTheirExpiry(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		for id, ttl := range map[ID]int64{7: 0, 8: 1, 9: 2, 10: MaxTTL, -3: 100, 11: 50} {
			m.grant(id, ttl)
		}
		require.Equal(t, []ID{7, 8, 9, 11, -3, 10}, ids(m.Leases())) // as 3.4.23 lists them
		m.Demote()
		require.Equal(t, []ID{-3, 7, 8, 9, 10, 11}, ids(m.Leases()))
	})
}

// When 2,600 leases expire together, at most 1,000 per second are offered for revocation. Nothing revokes them
// at first, and an offer is repeated after three seconds, so the offers start over in the fourth second.
func TestExpiredLeasesAreRateLimited(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		for id := range ID(2600) {
			m.grant(id+1, 2)
		}
		synctest.Sleep(2*time.Second - tickInterval/2)
		for second, want := range []int{1000, 1000, 600, 1000} {
			require.Equal(t, want, len(m.offeredWithin(time.Second)),
				"second %d (the last second repeats earlier offers)", second)
		}
		for id := range ID(2600) {
			require.NoError(t, m.Revoke(id+1))
		}
		require.Empty(t, m.offeredWithin(time.Minute))
	})
}

// A service with 100,000 clients loses its network, so all their leases expire at the same moment. The leader
// proposes a thousand revocations per second, and other leases keep working meanwhile. In the end all keys
// must be deleted, even though some proposals are lost. One proposal in ten is lost, so about 111,000 are
// needed, which takes 111 s.
func TestAHundredThousandLeasesExpireGradually(t *testing.T) {
	testenv.Long(t)
	const n = 100_000
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		for id := range ID(n) {
			m.grant(id+1, 60)
			m.attach(id+1, fmt.Sprint("client", id+1))
		}
		m.grant(n+1, 60) // the one client that is still connected
		m.attach(n+1, "alive")
		began := time.Now().Add(60 * time.Second)
		inSecond := map[int]int{} // offers, by second since the leases ended
		attempts, left := 0, n
		for left > 0 {
			require.Less(t, time.Since(began), 130*time.Second,
				"%d leases are left, but 111 s plus 3 s for each retry should be enough", left)
			require.NoError(t, m.renew(n+1))
			select {
			case expired := <-m.ExpiredLeasesC():
				inSecond[int(time.Since(began)/time.Second)] += len(expired)
				for _, l := range expired {
					attempts++
					if attempts%10 != 0 { // every tenth is lost
						require.NoError(t, m.Revoke(l.ID))
						left--
					}
				}
			case <-time.After(time.Second):
			}
		}
		for second, offers := range inSecond {
			require.LessOrEqual(t, offers, int(revokeRate), "in second %d", second)
		}
		require.Greater(t, time.Since(began), 110*time.Second)
		require.Len(t, m.deleted, n)
		require.Equal(t, []string{"alive"}, m.Keys(n+1))
		require.Len(t, m.records(), 1)
	})
}

// An expired lease cannot be renewed, because the server may be about to delete its keys. Two renewals of such
// a lease therefore wait, and each case ends their wait in a different way. They succeed, and return the TTL
// of 2 s, only if a promotion revives the lease.
func TestARenewalOfAnExpiredLeaseWaitsForTheRevoke(t *testing.T) {
	for _, row := range []struct {
		name      string
		interrupt func(m *member, cancel context.CancelFunc)
		wantErr   error
		wantTTL   int64
	}{
		{"revoked", func(m *member, _ context.CancelFunc) { _ = m.Revoke(1) }, ErrLeaseNotFound, 0},
		{"demoted", func(m *member, _ context.CancelFunc) { m.Demote() }, ErrNotPrimary, 0},
		{"revived by a promotion", func(m *member, _ context.CancelFunc) { m.Promote(0) }, nil, 2},
		{"stopped", func(m *member, _ context.CancelFunc) { m.Stop() }, ErrNotPrimary, 0},
		{"recovered from a snapshot", func(m *member, _ context.CancelFunc) {
			_ = m.Recover(m.b, nil)
		}, ErrNotPrimary, 0},
		{"the client has disconnected", func(_ *member, cancel context.CancelFunc) { cancel() }, context.Canceled, 0},
	} {
		t.Run(row.name, func(t *testing.T) {
			inBubble(t, Config{}, func(t *testing.T, m *member) {
				m.grant(1, 2)
				synctest.Sleep(2 * time.Second)
				ctx, cancel := context.WithCancel(context.Background())
				defer cancel()
				type answer struct {
					ttl int64
					err error
				}
				answers := make(chan answer, 2)
				for range cap(answers) {
					go func() {
						ttl, err := m.Renew(ctx, 1)
						answers <- answer{ttl, err}
					}()
				}
				synctest.Sleep(time.Minute)
				require.Empty(t, answers, "the renewals should wait until the lease is revoked")
				row.interrupt(m, cancel)
				for range cap(answers) {
					got := <-answers
					require.ErrorIs(t, got.err, row.wantErr)
					require.Equal(t, row.wantTTL, got.ttl)
				}
			})
		})
	}
}

// An expired lease is waiting in ExpiredLeasesC when the member is demoted, and must disappear from there.
// After the next promotion, the lease is offered only once its TTL of 2 s and the extension of 1 s have
// passed.
func TestADemotionWithdrawsUntakenOffers(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		m.grant(1, 2)
		synctest.Sleep(3 * time.Second) // the offer is not taken
		m.Demote()
		require.Empty(t, m.offered())
		require.Empty(t, m.offeredWithin(time.Minute))
		m.Promote(time.Second)
		require.Empty(t, m.offeredWithin(3*time.Second-time.Millisecond))
		require.Equal(t, []ID{1}, m.offeredWithin(time.Second))
	})
}

func TestARestartKeepsLeasesButNotExpiries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMember(t, Config{})
		m.Promote(0)
		m.grant(1, 10)
		m.grant(2, 20)
		require.NoError(t, m.Revoke(2))
		m.attach(1, "k")
		synctest.Sleep(9 * time.Second)
		m = m.restart()
		defer func() { m.stop() }()
		require.Equal(t, []ID{1}, ids(m.Leases()))
		require.Empty(t, m.Keys(1), "keys are attached by the store, not restored by the lessor")
		require.Equal(t, Forever, m.Lookup(1).Remaining)
		m.Promote(0)
		require.Equal(t, 10*time.Second, m.Lookup(1).Remaining)
		require.Equal(t, int64(10), m.Lookup(1).TTL)
	})
}

// Recover switches the lessor to another backend, as happens when a snapshot is installed. The lessor then has
// only that backend's leases, keeps taking checkpoints, and no longer writes to the old backend.
func TestRecoverReadsAnotherBackend(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		other := newMember(t, Config{})
		defer other.stop()
		other.grant(5, 1000)
		m.withCheckpoints()
		m.grant(1, 10)
		m.attach(1, "k")
		require.NoError(t, m.Recover(other.b, func() TxnDelete { return other.write() }))
		require.Equal(t, []ID{5}, ids(m.Leases()))
		require.Empty(t, m.Lessor.(*lessor).core.items)
		m.Promote(0)

		// After five minutes, a checkpoint records that lease 5 has 700 of its 1,000 s left.
		synctest.Sleep(6 * time.Minute)
		require.EqualValues(t, 700, m.Lookup(5).RemainingTTL, "checkpoints continue")
		m.attach(5, "x")
		require.NoError(t, m.Revoke(5))
		require.Equal(t, []string{"x"}, other.deleted, "recover reads another backend: its store deletes the keys")
		require.Empty(t, other.records())
		require.Len(t, m.records(), 1, "the old file is not changed")
	})
}

func TestAnAbortedRevokeLeavesTheLeaseAsItWas(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		m.grant(1, 10)
		m.attach(1, "a", "b")
		m.fail = func() { panic("the store breaks") }
		require.PanicsWithValue(t, "the store breaks", func() { _ = m.Revoke(1) })
		m.fail = nil
		require.Equal(t, []string{"a", "b"}, m.Keys(1))
		require.Len(t, m.records(), 1)
		require.NoError(t, m.Revoke(1), "the aborted revocation should have released its locks")
	})
}

// Revoke must remove the lease even if there is no key-value store from which to delete keys.
func TestALessorWithoutAStore(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		m.SetRangeDeleter(nil)
		m.grant(1, 10)
		require.NoError(t, m.Revoke(1))
		require.Empty(t, m.records())
	})
}

// The lessor calls OnWrite whenever it writes a lease's record. The server uses that call to save the
// consistent index, which is the index of the entry being applied. A refused grant writes no record, and so
// saves no index.
func TestTheServerSetsTheConsistentIndexWithTheRecord(t *testing.T) {
	index := uint64(0)
	cfg := Config{CheckpointPersist: true, OnWrite: func(tx backend.BatchTx) { tx.UnsafeSetConsistentIndex(index) }}
	inBubble(t, cfg, func(t *testing.T, m *member) {
		index = 5
		m.grant(1, 10)
		require.EqualValues(t, 5, m.b.ConsistentIndex())
		index = 6
		require.NoError(t, m.Checkpoint(1, 3))
		require.EqualValues(t, 6, m.b.ConsistentIndex())
		index = 7
		_, err := m.Grant(1, 10)
		require.ErrorIs(t, err, ErrLeaseExists)
		require.EqualValues(t, 6, m.b.ConsistentIndex(), "nothing was written")
	})
}

// After five minutes, the primary proposes a checkpoint for each lease that still has time left, and a renewal
// clears that checkpoint. Here the lease of 1,000 s gets a checkpoint of 700 s, and the lease of 300 s gets
// none. The lease's record, shown in hexadecimal, ends with the checkpoint (18bc05) only if CheckpointPersist is
// set.
func TestCheckpointsAreProposedAndCleared(t *testing.T) {
	for _, persist := range []bool{false, true} {
		inBubble(t, Config{CheckpointPersist: persist}, func(t *testing.T, m *member) {
			m.withCheckpoints()
			m.grant(1, 1000)
			m.grant(2, 300)
			synctest.Sleep(5*time.Minute + tickInterval)
			require.Equal(t, []*pb.LeaseCheckpointRequest{
				{Checkpoints: []*pb.LeaseCheckpoint{{ID: 1, Remaining_TTL: 700}}},
			}, m.checkpoints)
			require.EqualValues(t, 700, m.Lookup(1).RemainingTTL)
			require.Equal(t, map[bool]string{false: "080110e807", true: "080110e80718bc05"}[persist], m.records()[1])

			ttl, err := m.Renew(context.Background(), 1)
			require.NoError(t, err)
			require.EqualValues(t, 1000, ttl)
			require.Len(t, m.checkpoints, 2)
			require.Equal(t, []*pb.LeaseCheckpoint{{ID: 1}}, m.checkpoints[1].Checkpoints, "cleared BEFORE the renewal")
			require.Equal(t, "080110e807", m.records()[1])
			require.Equal(t, 1000*time.Second, m.Lookup(1).Remaining)
		})
	}
}

// A member that has loaded its leases from disk does not know which checkpoints the other members have. The first
// renewal of a long lease must therefore clear its checkpoint. A short lease never has one, so its renewals stay
// out of the log.
func TestRegression_L10_TheFirstRenewalAfterARestartClearsTheCheckpoint(t *testing.T) {
	for _, persist := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			m := newMember(t, Config{})
			m.grant(1, 301)
			m.grant(2, 300)
			require.NoError(t, m.Checkpoint(1, 1))

			m.cfg.CheckpointPersist = persist
			m = m.restart()
			defer m.stop()
			m.withCheckpoints()
			m.Promote(0)
			for _, id := range []ID{1, 2, 1} {
				_, err := m.Renew(t.Context(), id)
				require.NoError(t, err)
			}
			require.Equal(t, []*pb.LeaseCheckpointRequest{{Checkpoints: []*pb.LeaseCheckpoint{{ID: 1}}}}, m.checkpoints,
				"L10: only the first renewal of the long lease clears a checkpoint")
		})
	}
}

// After a restart, the first attempt to clear the placeholders is lost. Then all 2,500 leases are renewed
// concurrently, which must take only three requests, sent at the same time.
func TestOneRenewalClearsAllPlaceholders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const leases = 2500
		m := newMember(t, Config{})
		for id := range ID(leases) {
			m.grant(id+1, 600)
		}
		m = m.restart()
		defer m.stop()
		m.SetCheckpointer(func(context.Context, *pb.LeaseCheckpointRequest) error { return errors.New("dropped") })
		m.Promote(0)
		_, err := m.Renew(t.Context(), 1)
		require.ErrorContains(t, err, "dropped")

		var requests atomic.Int64
		m.SetCheckpointer(func(_ context.Context, r *pb.LeaseCheckpointRequest) error {
			requests.Add(1)
			time.Sleep(time.Second)
			for _, c := range r.Checkpoints {
				assert.NoError(t, m.Checkpoint(ID(c.ID), c.Remaining_TTL))
			}
			return nil
		})

		began := time.Now()
		var renewals sync.WaitGroup
		for id := range ID(leases) {
			renewals.Go(func() {
				_, err := m.Renew(t.Context(), id+1)
				assert.NoError(t, err)
			})
		}
		renewals.Wait()
		require.EqualValues(t, 3, requests.Load())
		require.Equal(t, time.Second, time.Since(began))
	})
}

// A member that does not persist checkpoints can still find one on disk, for example in a snapshot from a member
// that does. Clearing that checkpoint leaves the record as it is, so the member must not trust it after a restart.
func TestRegression_L10_AnOutdatedCheckpointOnDiskIsIgnored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMember(t, Config{CheckpointPersist: true})
		m.grant(1, 345)
		require.NoError(t, m.Checkpoint(1, 45))
		m.cfg.CheckpointPersist = false
		m = m.restart()
		require.NoError(t, m.Checkpoint(1, 0)) // the leader renews the lease

		m = m.restart()
		defer m.stop()
		m.withCheckpoints()
		m.Promote(0)
		require.Equal(t, 345*time.Second, m.Lookup(1).Remaining)
	})
}

// After a change of leader, this lease has 310 seconds left, which is more than the checkpoint interval. It must get
// no checkpoint all the same, because a member that has restarted would not clear it.
func TestRegression_L10_AShortLeaseNeverGetsACheckpoint(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		m.withCheckpoints()
		m.grant(1, 300)
		m.Promote(10 * time.Second)
		synctest.Sleep(305 * time.Second)
		require.Empty(t, m.checkpoints)
	})
}

// A renewal must fail if it cannot clear the lease's checkpoint. Otherwise the next primary would
// expire the lease too early.
func TestARenewalFailsIfItsCheckpointCannotBeCleared(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		m.withCheckpoints()
		m.grant(1, 1000)
		synctest.Sleep(6 * time.Minute)
		broken := errors.New("no quorum")
		m.SetCheckpointer(func(context.Context, *pb.LeaseCheckpointRequest) error { return broken })
		_, err := m.Renew(context.Background(), 1)
		require.ErrorIs(t, err, broken)

		// The lease was not renewed, so it has 1,000 s minus six minutes left.
		require.Equal(t, 640*time.Second, m.Lookup(1).Remaining)
	})
}

// The checkpoints of 2,500 leases are all due after five minutes. One request carries at most 1,000 of them.
func TestCheckpointsAreSentInBatches(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		m.withCheckpoints()
		for id := range ID(2500) {
			m.grant(id+1, 1000)
		}
		synctest.Sleep(5*time.Minute + tickInterval)
		sizes := []int{}
		for _, r := range m.checkpoints {
			sizes = append(sizes, len(r.Checkpoints))
		}
		require.Equal(t, []int{1000, 1000, 500}, sizes)
	})
}

// A checkpoint waits while there is no quorum. Demote must not wait for it, because the goroutine
// that calls Demote may be the one that would apply the checkpoint.
func TestADemotionCancelsAPendingCheckpoint(t *testing.T) {
	var logged strings.Builder
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "db")
		b, err := backend.Open(backend.Config{Path: path, BatchInterval: time.Hour, UnsafeNoFsync: true, Logger: quiet})
		require.NoError(t, err)
		defer func() { require.NoError(t, b.Close()) }()
		le, err := NewLessor(slog.New(slog.NewTextHandler(&logged, nil)), b, Config{})
		require.NoError(t, err)
		defer le.Stop()
		hanging := 0
		le.SetCheckpointer(func(ctx context.Context, _ *pb.LeaseCheckpointRequest) error {
			hanging++
			<-ctx.Done()
			hanging--
			return ctx.Err()
		})
		le.Promote(0)
		_, err = le.Grant(1, 1000)
		require.NoError(t, err)
		synctest.Sleep(6 * time.Minute)
		require.Equal(t, 1, hanging)
		le.Demote()
		synctest.Wait()
		require.Zero(t, hanging)
		le.Stop()
		require.Contains(t, logged.String(), "failed to commit lease checkpoints")
	})
}

// Stop may be called twice. A stopped lessor cannot become the primary again, but it still applies grants and
// revocations.
func TestStop(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		m.grant(1, 10)
		m.Stop()
		m.Stop()
		m.Promote(0)
		_, err := m.Renew(context.Background(), 1)
		require.ErrorIs(t, err, ErrNotPrimary)
		m.grant(2, 10) // an entry that is applied during the shutdown
		require.NoError(t, m.Revoke(1))
		require.Len(t, m.records(), 1)
	})
}

func value(t *testing.T, c prometheus.Counter) float64 {
	var m dto.Metric
	require.NoError(t, c.Write(&m))
	return m.GetCounter().GetValue()
}

// The metrics count only the grants, renewals and revocations that succeed. The test makes each kind of call
// twice, and the second call fails.
func TestMetrics(t *testing.T) {
	inBubble(t, Config{}, func(t *testing.T, m *member) {
		granted, revoked, renewed := value(t, grantedTotal), value(t, revokedTotal), value(t, renewedTotal)
		m.grant(1, 10)
		_, _ = m.Grant(1, 10)
		_, _ = m.Renew(context.Background(), 1)
		_, _ = m.Renew(context.Background(), 2)
		_ = m.Revoke(1)
		_ = m.Revoke(1)
		require.Equal(t, granted+1, value(t, grantedTotal))
		require.Equal(t, renewed+1, value(t, renewedTotal))
		require.Equal(t, revoked+1, value(t, revokedTotal))
	})
}
