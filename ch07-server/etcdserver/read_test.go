package etcdserver

import (
	"context"
	"encoding/binary"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raft"
)

// silentNode is a Raft node that never responds by itself. The test receives the server's read requests and
// proposals, and responds to them.
type silentNode struct {
	raft.Node
	asked    chan []byte // ReadIndex
	proposed chan []byte // Propose
	onAsk    func()
	refuse   error // what Propose returns
}

func (n *silentNode) ReadIndex(_ context.Context, rctx []byte) error {
	if n.onAsk != nil {
		n.onAsk()
	}
	n.asked <- rctx
	return nil
}

func (n *silentNode) Propose(_ context.Context, data []byte) error {
	if n.refuse != nil {
		return n.refuse
	}
	n.proposed <- data
	return nil
}

// silent returns a member with a silentNode. The only one of its goroutines that runs is the read loop.
// Tests use it in a synctest bubble, where time passes only when all goroutines are blocked.
func silent(t *testing.T) (*EtcdServer, *silentNode) {
	m := newManualServer(t, quietConfig(t))
	m.commit(m.join())
	node := &silentNode{Node: m.r.Node, asked: make(chan []byte, 100), proposed: make(chan []byte, 100)}
	m.r.Node = node
	m.goAttach(m.readers.linearizableReadLoop)
	return m.EtcdServer, node
}

// runningCall represents a call that is running in another goroutine. The channel receives the call's error.
type runningCall chan error

func startCall(f func() error) runningCall {
	c := make(runningCall, 1)
	go func() { c <- f() }()
	return c
}

// waits checks that the call has not returned by the time that all goroutines are blocked.
func (c runningCall) waits(t *testing.T, why string) {
	t.Helper()
	synctest.Wait()
	select {
	case err := <-c:
		t.Fatalf("the call returned %v, although %s", err, why)
	default:
	}
}

// returned checks that the call has returned, and returns its error.
func (c runningCall) returned(t *testing.T, why string) error {
	t.Helper()
	synctest.Wait()
	select {
	case err := <-c:
		return err
	default:
		t.Fatalf("the call is still waiting, although %s", why)
		return nil
	}
}

// confirm responds to the ReadIndex request with the given context.
func confirm(s *EtcdServer, requestCtx []byte, index uint64) {
	s.r.offerReadState(raft.ReadState{RequestCtx: requestCtx, Index: index})
}

func readOf(s *EtcdServer, t *testing.T) func() error {
	return func() error { return s.LinearizableReadNotify(t.Context()) }
}

// reportLeader reports a new leader as the raft loop does; None means that the leader is lost.
func reportLeader(s *EtcdServer, lead uint64) {
	s.r.report(raft.Ready{SoftState: &raft.SoftState{Lead: lead}}, s)
}

// Regression R1: a read must ignore a response to a ReadIndex request that was sent for earlier reads, because more
// writes may have been acknowledged since then. The requests that are sent for one batch of reads are called a
// round.
func TestRegression_R1_OnlyAResponseToThisRoundCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, node := silent(t)
		read := startCall(readOf(s, t))
		first := <-node.asked
		time.Sleep(readRetryInterval)
		second := <-node.asked
		require.NotEqual(t, first, second, "each attempt has its own ID")
		reportLeader(s, 7)
		require.ErrorIs(t, read.returned(t, "the leader changed"), ErrLeaderChanged)

		read = startCall(readOf(s, t))
		third := <-node.asked
		// The first two IDs belong to the earlier round. The others were never sent.
		staleIDs := [][]byte{
			first, second, nil, []byte("another's"), make([]byte, 8), binary.BigEndian.AppendUint64(nil, 1),
		}
		for _, stale := range staleIDs {
			confirm(s, stale, s.AppliedIndex())
			read.waits(t, "only a request of another round was answered")
		}
		confirm(s, third, s.AppliedIndex())
		require.NoError(t, read.returned(t, "its request was answered"))
	})
}

// A response to a ReadIndex request must complete the read, even if the request has been repeated in the meantime.
// The request and its repetitions are called a round.
func TestALateResponseToTheSameRoundCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, node := silent(t)
		read := startCall(readOf(s, t))
		first := <-node.asked
		time.Sleep(readRetryInterval)
		<-node.asked
		confirm(s, first, s.AppliedIndex())
		require.NoError(t, read.returned(t, "an attempt of its round was answered"))
	})
}

// Regression R2: if another member (7 here) becomes the leader while a read waits for its ReadIndex response, the
// read fails, because the old leader may never respond. If the leader is merely lost, the read keeps waiting until
// a new one is known.
func TestRegression_R2_ALeaderChangeEndsTheRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, node := silent(t)
		node.onAsk = func() { reportLeader(s, 7) }
		read := startCall(readOf(s, t))
		require.ErrorIs(t, read.returned(t, "the leader changed"), ErrLeaderChanged)
		require.Len(t, node.asked, 1)

		node.onAsk = func() { reportLeader(s, raft.None) } // the leader is lost, no other is known
		read = startCall(readOf(s, t))
		read.waits(t, "there is no other leader yet")
		reportLeader(s, 7)
		require.ErrorIs(t, read.returned(t, "another leader is known"), ErrLeaderChanged)
	})
}

// A change of leader fails only the reads that are in progress. A read that begins afterward must succeed.
func TestALeaderChangeEndsOneRoundOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, node := silent(t)
		for range 3 {
			reportLeader(s, 7)
			read := startCall(readOf(s, t))
			confirm(s, <-node.asked, s.AppliedIndex())
			require.NoError(t, read.returned(t, "the change came before the request"))
		}
	})
}

func TestAReadWaitsUntilItsIndexIsApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, node := silent(t)
		read := startCall(readOf(s, t))
		confirm(s, <-node.asked, s.AppliedIndex()+2)
		read.waits(t, "its index is not applied")
		s.applied.advance(s.AppliedIndex()+1, s.AppliedTerm())
		read.waits(t, "one entry is still missing")
		s.applied.advance(s.AppliedIndex()+1, s.AppliedTerm())
		require.NoError(t, read.returned(t, "its index is applied"))
	})
}

// A read must not share a ReadIndex request that was sent before the read began, because the response could miss a
// write that was acknowledged in between. The two late reads therefore share the next request.
func TestAReaderDoesNotJoinARoundThatHasBegun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, node := silent(t)
		early := startCall(readOf(s, t))
		first := <-node.asked
		late, later := startCall(readOf(s, t)), startCall(readOf(s, t))
		synctest.Wait()
		confirm(s, first, s.AppliedIndex())
		require.NoError(t, early.returned(t, "its request was answered"))
		late.waits(t, "its request was not answered")
		confirm(s, <-node.asked, s.AppliedIndex())
		require.NoError(t, late.returned(t, "its request was answered"))
		require.NoError(t, later.returned(t, "two readers share one request"))
		require.Empty(t, node.asked)
	})
}

// A read that gets no response ends when it times out, when its caller cancels it, or when the server stops.
func TestAReadWithoutAResponseTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := silent(t)
		begin := time.Now()
		require.ErrorIs(t, s.LinearizableReadNotify(t.Context()), ErrTimeout)
		require.WithinRange(t, time.Now(), begin.Add(s.Cfg.ReqTimeout()), begin.Add(2*s.Cfg.ReqTimeout()))

		ctx, cancel := context.WithCancel(t.Context())
		read := startCall(func() error { return s.LinearizableReadNotify(ctx) })
		read.waits(t, "there was no answer")
		cancel()
		require.ErrorIs(t, read.returned(t, "the reader has canceled"), context.Canceled)

		read = startCall(readOf(s, t))
		read.waits(t, "there was no answer")
		s.Stop()
		require.ErrorIs(t, read.returned(t, "the server has stopped"), ErrStopped)
	})
}

// If two read states are waiting, the newer one is kept. It is valid for earlier requests too, whereas the
// older one may be stale.
func TestTheNewestReadStateIsKept(t *testing.T) {
	r := &raftNode{readStateC: make(chan raft.ReadState, 1)}
	for index := range uint64(3) {
		r.offerReadState(raft.ReadState{Index: index})
	}
	require.EqualValues(t, 2, (<-r.readStateC).Index)
	require.Empty(t, r.readStateC)

	m := newManualServer(t, quietConfig(t))
	ready := raft.Ready{ReadStates: []raft.ReadState{{Index: 7}, {Index: 8}}}
	require.NoError(t, m.r.handleNow(ready, &recordingHandler{}))
	require.EqualValues(t, 8, (<-m.r.readStateC).Index, "the last read state in a Ready must be kept")

	abandoned := raft.ReadState{Index: 10, RequestCtx: []byte(confirmationPrefix + "12345678")}
	m.r.report(raft.Ready{ReadStates: []raft.ReadState{{Index: 9}, abandoned}}, m)
	require.EqualValues(t, 9, (<-m.r.readStateC).Index, "a confirmation must not displace the read loop's response")
}

// A linearizable read waits until the leader has confirmed its read index, and a serializable read does not. A
// transaction is serializable only if it has at least one range and all of its ranges are serializable. The
// argument of Members says whether that read is linearizable.
func TestWhichReadsWaitForTheLeader(t *testing.T) {
	get := func(serializable bool) *pb.RequestOp {
		return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{
			RequestRange: &pb.RangeRequest{Key: []byte("k"), Serializable: serializable},
		}}
	}
	for _, tc := range []struct {
		name  string
		waits bool
		read  func(*EtcdServer, context.Context) error
	}{
		{"range", true, func(s *EtcdServer, ctx context.Context) error {
			_, err := s.Range(ctx, &pb.RangeRequest{Key: []byte("k")})
			return err
		}},
		{"serializable range", false, func(s *EtcdServer, ctx context.Context) error {
			_, err := s.Range(ctx, &pb.RangeRequest{Key: []byte("k"), Serializable: true})
			return err
		}},
		{"transaction", true, func(s *EtcdServer, ctx context.Context) error {
			_, err := s.Txn(ctx, &pb.TxnRequest{
				Success: []*pb.RequestOp{get(true)}, Failure: []*pb.RequestOp{get(false)},
			})
			return err
		}},
		{"transaction of compares", true, func(s *EtcdServer, ctx context.Context) error {
			_, err := s.Txn(ctx, &pb.TxnRequest{Compare: []*pb.Compare{{Key: []byte("k")}}})
			return err
		}},
		{"serializable transaction", false, func(s *EtcdServer, ctx context.Context) error {
			_, err := s.Txn(ctx, &pb.TxnRequest{Success: []*pb.RequestOp{get(true)}})
			return err
		}},
		{"members", true, func(s *EtcdServer, ctx context.Context) error {
			_, err := s.Members(ctx, true)
			return err
		}},
		{"members as this member knows them", false, func(s *EtcdServer, ctx context.Context) error {
			_, err := s.Members(ctx, false)
			return err
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, node := silent(t)
				read := startCall(func() error { return tc.read(s, t.Context()) })
				if tc.waits {
					read.waits(t, "the leader was not asked")
					confirm(s, <-node.asked, s.AppliedIndex())
				}
				require.NoError(t, read.returned(t, "nothing is missing"))
				require.Empty(t, node.asked)
			})
		})
	}
}
