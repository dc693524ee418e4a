package etcdserver

import (
	"context"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch07-server/apply"
)

// putOf returns a function that puts the key k through s.
func putOf(s *EtcdServer, ctx context.Context) func() error {
	return func() error {
		_, err := s.Put(ctx, &pb.PutRequest{Key: []byte("k")})
		return err
	}
}

// requestID returns the request ID of a proposal.
func requestID(t *testing.T, data []byte) uint64 {
	t.Helper()
	r, _, err := pb.DecodeRaftEntry(data)
	require.NoError(t, err)
	return r.GetHeader().GetID()
}

// waitingCallers counts the registered callers.
func waitingCallers(s *EtcdServer) int {
	s.callers.mu.Lock()
	defer s.callers.mu.Unlock()
	return len(s.callers.waiting)
}

// A proposal can end without a result. In that case the caller gets an error that gives the reason, and nothing
// stays in memory: neither the request ID nor a late result, which the next caller could mistake for its own.
func TestACanceledCallLeavesNothingBehind(t *testing.T) {
	for _, tc := range []struct {
		name string
		end  func(s *EtcdServer, cancel func())
		want error
	}{
		{"the caller cancels", func(_ *EtcdServer, cancel func()) { cancel() }, ErrCanceled},
		{"it times out", func(s *EtcdServer, _ func()) { time.Sleep(2 * s.Cfg.ReqTimeout()) }, ErrTimeout},
		{"the server stops", func(s *EtcdServer, _ func()) { s.halt() }, ErrStopped},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, node := silent(t)
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				call := startCall(putOf(s, ctx))
				id := requestID(t, <-node.proposed)
				call.waits(t, "nothing was applied")
				require.Equal(t, 1, waitingCallers(s))
				tc.end(s, cancel)
				require.ErrorIs(t, call.returned(t, tc.name), tc.want)
				require.Zero(t, waitingCallers(s))
				s.callers.trigger(id, apply.Result{Resp: "too late"}) // there is no caller any more
			})
		})
	}
	t.Run("raft refuses", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s, node := silent(t)
			node.refuse = raft.ErrProposalDropped
			require.ErrorIs(t, putOf(s, t.Context())(), raft.ErrProposalDropped)
			require.Zero(t, waitingCallers(s))
		})
	})
	t.Run("the caller has canceled before", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s, node := silent(t)
			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			require.ErrorIs(t, putOf(s, ctx)(), ErrCanceled)
			require.Empty(t, node.proposed, "nothing is proposed after the caller has canceled")
			require.Zero(t, waitingCallers(s))
		})
	})
}

// If this member becomes the leader within two election timeouts (2 s) after a request began, the request was
// probably lost with the old leader, and the error says so. A request times out after 7 s, unless the caller's
// deadline is earlier.
func TestTimeoutErrorsNameTheReason(t *testing.T) {
	for _, tc := range []struct {
		name     string
		elected  time.Duration // when this member becomes the leader; negative for before the call, 0 for never
		deadline time.Duration // the caller's timeout; 0 for none
		want     error
	}{
		{"no change of leaders", 0, 0, ErrTimeout},
		{"the caller's own deadline", 0, time.Second, ErrTimeout},
		{"a new leader soon after", time.Second, 0, ErrTimeoutDueToLeaderFail},
		{"a new leader before the caller's deadline", time.Second, 3 * time.Second, ErrTimeoutDueToLeaderFail},
		{"a new leader before the call", -time.Second, 0, ErrTimeout},
		{"a new leader long before the caller's deadline", -6 * time.Second, time.Second, ErrTimeout},
		{"the old leader was alive at the call", 3 * time.Second, 0, ErrTimeout},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, _ := silent(t)
				require.Equal(t, 7*time.Second, s.Cfg.ReqTimeout())
				time.Sleep(time.Minute)
				if tc.elected < 0 {
					reportLeader(s, uint64(s.ID()))
					time.Sleep(-tc.elected)
				}
				ctx, limit := t.Context(), s.Cfg.ReqTimeout()
				if tc.deadline != 0 {
					var cancel context.CancelFunc
					ctx, cancel = context.WithTimeout(ctx, tc.deadline)
					defer cancel()
					limit = tc.deadline
				}
				begin := time.Now()
				call := startCall(putOf(s, ctx))
				if tc.elected > 0 {
					time.Sleep(tc.elected)
					reportLeader(s, uint64(s.ID()))
				}
				require.Equal(t, tc.want, <-call)
				require.WithinRange(t, time.Now(), begin.Add(limit), begin.Add(limit+limit/8))
			})
		})
	}
}

// The apply loop may be 5000 entries behind; after that new requests are
// refused.
func TestProposalsAreRefusedWhenApplyLagsBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, node := silent(t)
		s.r.updateCommittedIndex(s.AppliedIndex() + 5000)
		ctx, cancel := context.WithCancel(t.Context())
		call := startCall(putOf(s, ctx))
		call.waits(t, "it was proposed")
		require.Len(t, node.proposed, 1)
		cancel()
		require.ErrorIs(t, call.returned(t, "it was canceled"), ErrCanceled)

		s.r.updateCommittedIndex(s.AppliedIndex() + 5001)
		require.ErrorIs(t, putOf(s, t.Context())(), ErrTooManyRequests)
		require.Len(t, node.proposed, 1, "a refused request must not be proposed")
	})
}

// commits returns a function that reports whether the database has been committed since the call to
// commits. It finds out by checking whether the file has changed.
func commits(t *testing.T, s *EtcdServer) (since func() bool) {
	file := func() string {
		data, err := os.ReadFile(s.Cfg.BackendPath())
		require.NoError(t, err)
		return string(data)
	}
	s.KV().SetConsistentIndex(1) // something to commit
	before := file()
	return func() bool { return file() != before }
}

// compacting starts a call to Compact, and responds as if the entry had been applied but the old revisions
// were still on disk. The test closes gone to signal that they have been removed.
func compacting(
	t *testing.T, physical bool, ctx context.Context,
) (s *EtcdServer, call runningCall, gone chan struct{}, committed func() bool) {
	s, node := silent(t)
	gone, committed = make(chan struct{}), commits(t, s)
	call = startCall(func() error {
		resp, err := s.Compact(ctx, &pb.CompactionRequest{Revision: 2, Physical: physical})
		if err == nil && resp.Header.Revision != 9 {
			t.Errorf("got response %v, want revision 9", resp)
		}
		return err
	})
	s.callers.trigger(requestID(t, <-node.proposed), apply.Result{
		Resp:  &pb.CompactionResponse{Header: &pb.ResponseHeader{Revision: 9}},
		Physc: gone,
	})
	return s, call, gone, committed
}

// A physical compaction returns only when the old revisions have been removed and the database has been committed.
// An ordinary compaction, which is the second case, waits for neither.
func TestAPhysicalCompactionWaitsForTheDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, call, gone, committed := compacting(t, true, t.Context())
		call.waits(t, "the revisions are still there")
		require.False(t, committed(), "committed before the revisions were gone")
		close(gone) // Signal that the old revisions have been removed.
		require.NoError(t, call.returned(t, "the revisions are gone"))
		require.True(t, committed())
	})
	synctest.Test(t, func(t *testing.T) {
		_, call, _, committed := compacting(t, false, t.Context())
		require.NoError(t, call.returned(t, "the compaction is not physical"))
		require.False(t, committed())
	})
}

// A physical compaction waits for the old revisions to be removed, which never happens here. The call must return
// without committing the database when its caller cancels it, and also when the server stops.
func TestAPhysicalCompactionCanBeCanceled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		_, call, _, committed := compacting(t, true, ctx)
		call.waits(t, "the revisions are still there")
		cancel()
		require.ErrorIs(t, call.returned(t, "the caller has canceled"), context.Canceled)
		require.False(t, committed())
	})
	synctest.Test(t, func(t *testing.T) {
		s, call, _, committed := compacting(t, true, t.Context())
		call.waits(t, "the revisions are still there")
		s.halt()
		require.ErrorIs(t, call.returned(t, "the server stops"), ErrStopped)
		require.False(t, committed())
	})
}

// The request ID connects a result with its caller. If an ID were used again
// after a restart, the caller could get the result of an older entry.
func TestRequestIDsAreNotUsedAgainAfterARestart(t *testing.T) {
	cfg := quietConfig(t)
	m := newManualServer(t, cfg)
	m.commit(m.join())
	var last uint64
	// A member derives its first ID from the clock, at 256 IDs per millisecond. The restart takes longer than a
	// millisecond, so the first ID after it is higher than these ten.
	for range 10 {
		last = m.callers.ids.Next()
	}
	m.Stop()
	again := newManualServer(t, cfg)
	require.Greater(t, again.callers.ids.Next(), last, "request IDs must not be reused after a restart")
}
