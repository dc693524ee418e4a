package raft

import (
	"cmp"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

const testBatchDelay = 2 * time.Millisecond

// batcher is node 1 of three, and is the leader in term 2. Its followers respond only when the test says
// so.
type batcher struct {
	*server
	t    *testing.T
	mu   sync.Mutex // guards sent, because the batch timer can fire while the test sleeps
	sent []int      // the number of entries in each append or forwarded proposal for node 2
}

func inBatcher(t *testing.T, f func(b *batcher)) { inLimitedBatcher(t, noLimit, f) }

func inLimitedBatcher(t *testing.T, maxUncommitted uint64, f func(b *batcher)) {
	synctest.Test(t, func(t *testing.T) {
		storage := NewMemoryStorage()
		c := testConfig(storage)
		c.MaxBatchDelay, c.MaxSizePerMsg = testBatchDelay, 1000
		c.MaxUncommittedEntriesSize = maxUncommitted
		b := &batcher{t: t}
		b.server = &server{
			Node:    StartNode(c, []Peer{{ID: 1}, {ID: 2}, {ID: 3}}),
			storage: storage,
			ended:   make(chan struct{}),
		}
		b.onReady = func(rd Ready) {
			b.mu.Lock()
			defer b.mu.Unlock()
			for _, m := range rd.Messages {
				if m.To == 2 && len(m.Entries) > 0 {
					b.sent = append(b.sent, len(m.Entries))
				}
			}
		}
		go b.loop()
		defer b.stop()
		synctest.Wait()
		require.NoError(t, b.Campaign(t.Context()))
		b.receive(pb.Message{Type: pb.MsgVoteResp, Term: 2})
		b.acknowledge(2, 4) // three members and the leader's empty entry
		b.takeSent()
		f(b)
	})
}

func (b *batcher) receive(m pb.Message) {
	synctest.Wait()
	m.From, m.To = cmp.Or(m.From, 2), 1
	require.NoError(b.t, b.Step(b.t.Context(), m))
	synctest.Wait()
}

func (b *batcher) acknowledge(from, index uint64) {
	b.receive(pb.Message{Type: pb.MsgAppResp, From: from, Term: 2, Index: index})
}

// propose starts n proposals of the given size. It waits for the node to receive each one before it
// starts the next.
func (b *batcher) propose(n, bytes int) {
	for range n {
		go b.Propose(b.t.Context(), make([]byte, bytes))
		synctest.Wait()
	}
}

func (b *batcher) takeSent() (sent []int) {
	synctest.Wait()
	b.mu.Lock()
	defer b.mu.Unlock()
	sent, b.sent = b.sent, nil
	return sent
}

// makeBusy appends one large batch, which makes the leader count as busy. In a new batcher, the batch is
// entries 5 to 12.
func (b *batcher) makeBusy() {
	b.receive(pb.Message{Type: pb.MsgProp, Entries: make([]pb.Entry, busyEntries)})
	require.Equal(b.t, []int{busyEntries}, b.takeSent())
}

func TestProposalsWaitOnlyWhileTheLeaderIsBusy(t *testing.T) {
	inBatcher(t, func(b *batcher) {
		b.propose(3, 1)
		require.Equal(b.t, []int{1, 1, 1}, b.takeSent())
		b.makeBusy()
		for range busyBatches {
			b.propose(1, 1)
			require.Empty(b.t, b.takeSent())
			time.Sleep(testBatchDelay)
			require.Equal(b.t, []int{1}, b.takeSent())
		}
		b.propose(2, 1)
		require.Equal(b.t, []int{1, 1}, b.takeSent(), "the load is over")
	})
}

func TestABatchWaitsUntilTheLastOneIsCommitted(t *testing.T) {
	inBatcher(t, func(b *batcher) {
		b.makeBusy()
		b.propose(2, 1)
		b.receive(pb.Message{Type: pb.MsgProp, Entries: []pb.Entry{{Data: []byte("forwarded")}}})
		require.Empty(b.t, b.takeSent())
		b.acknowledge(2, 12)
		require.Equal(b.t, []int{3}, b.takeSent(), "node 3 is far behind, and is not waited for")
	})
}

func TestABatchWaitsForAMemberThatKeepsUp(t *testing.T) {
	inBatcher(t, func(b *batcher) {
		b.makeBusy()
		b.acknowledge(3, 4)
		b.acknowledge(2, 12)
		b.propose(2, 1)
		require.Empty(b.t, b.takeSent())
		b.acknowledge(3, 12)
		require.Equal(b.t, []int{2}, b.takeSent())
	})
}

func TestABatchWaitsOnlyForItsDelay(t *testing.T) {
	inBatcher(t, func(b *batcher) {
		b.makeBusy()
		for range 2 {
			b.propose(1, 1)
			time.Sleep(testBatchDelay - time.Nanosecond)
			b.propose(1, 1)
			require.Empty(b.t, b.takeSent())
			time.Sleep(time.Nanosecond)
			require.Equal(b.t, []int{2}, b.takeSent(), "invariant 2: the time counts from the first proposal")
		}
	})
}

func TestASingleVoterDoesNotWait(t *testing.T) {
	inBatcher(t, func(b *batcher) {
		for _, id := range []uint64{2, 3} {
			b.ApplyConfChange(pb.ConfChange{Type: pb.ConfChangeAddLearnerNode, NodeID: id})
		}
		b.makeBusy()
		b.propose(2, 1)
		require.Equal(b.t, []int{1, 1}, b.takeSent(), "learner 2 has not acknowledged the last batch")
	})
}

func TestAFullBatchDoesNotWait(t *testing.T) {
	inBatcher(t, func(b *batcher) {
		b.makeBusy()
		b.propose(2, 500)
		require.NotEmpty(b.t, b.takeSent())
	})
}

func TestARefusedProposalDoesNotFailItsBatch(t *testing.T) {
	inBatcher(t, func(b *batcher) {
		b.makeBusy()
		b.propose(2, 1)
		require.ErrorIs(b.t, b.ProposeInTerm(b.t.Context(), 1, []byte("old")), ErrProposalDropped)
		require.Equal(b.t, []int{2}, b.takeSent(), "invariant 1: the earlier ones go first")
	})
}

func TestAFollowerForwardsABatchInOneMessage(t *testing.T) {
	inBatcher(t, func(b *batcher) {
		b.makeBusy()
		b.propose(3, 1)
		b.receive(pb.Message{Type: pb.MsgHeartbeat, Term: 3})
		require.Equal(b.t, []int{3}, b.takeSent())
	})
}

func TestEveryProposalInADroppedBatchGetsTheError(t *testing.T) {
	inBatcher(t, func(b *batcher) {
		b.makeBusy()
		outcomes := make(chan error, 2)
		for range 2 {
			go func() { outcomes <- b.Propose(b.t.Context(), []byte("a")) }()
		}
		b.receive(pb.Message{Type: pb.MsgVote, Term: 3, Context: []byte(campaignTransfer)}) // no leader is known now
		require.ErrorIs(b.t, <-outcomes, ErrProposalDropped)
		require.ErrorIs(b.t, <-outcomes, ErrProposalDropped)
	})
}

// Batching does not change which proposals fit below MaxUncommittedEntriesSize.
func TestEachProposalOfABatchIsCheckedSeparately(t *testing.T) {
	for _, uncommitted := range []int{0, 10} {
		inLimitedBatcher(t, 100, func(b *batcher) {
			b.propose(1, uncommitted)
			b.takeSent()
			b.makeBusy()

			results := make([]error, 3)
			var proposers sync.WaitGroup
			for i, size := range []int{1, 200, 2} {
				proposers.Go(func() { results[i] = b.Propose(b.t.Context(), make([]byte, size)) })
				synctest.Wait()
			}
			proposers.Wait()
			require.Equal(b.t, []error{nil, ErrProposalDropped, nil}, results, "%d bytes uncommitted", uncommitted)
		})
	}
}

// A follower forwards the proposals of several clients in one message.
func TestEachForwardedProposalIsCheckedSeparately(t *testing.T) {
	inLimitedBatcher(t, 100, func(b *batcher) {
		b.propose(1, 50)
		b.takeSent()

		entries := []pb.Entry{{Data: make([]byte, 60)}, {Data: []byte("fits")}}
		b.receive(pb.Message{Type: pb.MsgProp, Entries: entries})
		require.Equal(b.t, []int{1}, b.takeSent())
	})
}
