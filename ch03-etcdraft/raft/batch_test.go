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

// acknowledge tells the leader that the member with the ID from has stored the log up to index.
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

// takeSent returns the number of entries in each message that was sent to node 2 since the last call.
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

// An idle leader sends each proposal immediately, in a message of its own. After a large batch, the leader
// counts as busy and holds proposals back. After several small batches (busyBatches), it is idle again.
func TestProposalsWaitOnlyWhileTheLeaderIsBusy(t *testing.T) {
	inBatcher(t, func(b *batcher) {
		b.propose(3, 1) // Make three proposals of one byte.
		// takeSent returns the number of entries in each new message to node 2.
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

// A busy leader holds new proposals back until its previous batch is committed, and then sends them in one
// message. Here two proposals are local, and a third is forwarded.
func TestABatchWaitsUntilTheLastOneIsCommitted(t *testing.T) {
	inBatcher(t, func(b *batcher) {
		b.makeBusy() // This batch ends at index 12.
		b.propose(2, 1)
		b.receive(pb.Message{Type: pb.MsgProp, Entries: []pb.Entry{{Data: []byte("forwarded")}}})
		require.Empty(b.t, b.takeSent())
		b.acknowledge(2, 12)
		// takeSent returns the number of entries in each new message to node 2.
		require.Equal(b.t, []int{3}, b.takeSent(), "node 3 is far behind, and is not waited for")
	})
}

// Even after its previous batch is committed, a busy leader holds new proposals back for a follower that lacks
// only that batch. Here the batch is entries 5 to 12, and node 3 has acknowledged index 4.
func TestABatchWaitsForAMemberThatKeepsUp(t *testing.T) {
	inBatcher(t, func(b *batcher) {
		b.makeBusy()
		b.acknowledge(3, 4)
		b.acknowledge(2, 12)
		b.propose(2, 1)
		require.Empty(b.t, b.takeSent())
		b.acknowledge(3, 12)
		// takeSent returns the number of entries in each new message to node 2.
		require.Equal(b.t, []int{2}, b.takeSent())
	})
}

// Even if no follower responds, a batch must be sent MaxBatchDelay after its first proposal. A second proposal
// must not restart that timer.
func TestABatchWaitsOnlyForItsDelay(t *testing.T) {
	inBatcher(t, func(b *batcher) {
		b.makeBusy()
		for range 2 {
			b.propose(1, 1) // Make one proposal of one byte.
			time.Sleep(testBatchDelay - time.Nanosecond)
			b.propose(1, 1)
			require.Empty(b.t, b.takeSent())
			time.Sleep(time.Nanosecond)
			// takeSent returns the number of entries in each new message to node 2.
			require.Equal(b.t, []int{2}, b.takeSent(), "invariant 2: the time counts from the first proposal")
		}
	})
}

// Nodes 2 and 3 become learners, which leaves the leader as the only voter. Although it is busy, it must send
// each of two proposals immediately, without waiting for a learner to acknowledge the previous batch. takeSent
// returns the number of entries in each new message to node 2.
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

		// Two proposals of 500 bytes reach MaxSizePerMsg, which is 1,000.
		b.propose(2, 500)
		require.NotEmpty(b.t, b.takeSent())
	})
}

// A proposal that is bound to a past term is dropped, but the two proposals that are waiting in the batch must
// not be dropped with it. The node passes them to raft first, and they are sent in one message.
func TestARefusedProposalDoesNotFailItsBatch(t *testing.T) {
	inBatcher(t, func(b *batcher) {
		b.makeBusy()
		b.propose(2, 1)
		require.ErrorIs(b.t, b.ProposeInTerm(b.t.Context(), 1, []byte("old")), ErrProposalDropped)
		// takeSent returns the number of entries in each new message to node 2.
		require.Equal(b.t, []int{2}, b.takeSent(), "invariant 1: the earlier ones go first")
	})
}

// Three proposals are waiting in a batch when a heartbeat from term 3 makes node 1 a follower of node 2. Node
// 1 must forward all three in one message. takeSent returns the number of entries in each new message to node
// 2.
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

// Batching does not change which proposals fit below MaxUncommittedEntriesSize. With a limit of 100 bytes,
// only the proposal of 200 bytes is dropped. The result must be the same whether 0 or 10 bytes are already
// uncommitted.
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

// A follower forwards the proposals of several clients in one message, and the leader must accept or drop each
// of them separately. Here 50 of the allowed 100 bytes are in use, so only the proposal of 60 bytes is dropped.
func TestEachForwardedProposalIsCheckedSeparately(t *testing.T) {
	inLimitedBatcher(t, 100, func(b *batcher) {
		b.propose(1, 50) // Make one proposal of 50 bytes.
		b.takeSent()

		entries := []pb.Entry{{Data: make([]byte, 60)}, {Data: []byte("fits")}}
		b.receive(pb.Message{Type: pb.MsgProp, Entries: entries})
		// takeSent returns the number of entries in each new message to node 2.
		require.Equal(b.t, []int{1}, b.takeSent())
	})
}
