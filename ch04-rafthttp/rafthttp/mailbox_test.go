package rafthttp

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A mailbox refuses a message that would exceed its byte limit, unless the mailbox is empty. This one has room
// for 10 messages, but for only 10,000 bytes. Each message counts as its data plus 256 bytes, so five messages
// with 1,500 bytes of data fit, and a sixth does not.
func TestTheQueueIsBoundedInBytes(t *testing.T) {
	box := newMailbox(10)
	box.maxBytes = 10_000
	large := pb.Message{Entries: entries(1, 1, 1, 20_000)}
	require.True(t, box.put(large), "a message larger than the limit is accepted if the mailbox is empty")
	require.False(t, box.put(pb.Message{}))
	var m pb.Message
	require.True(t, box.next(&m))
	for range 5 {
		require.True(t, box.put(pb.Message{Context: make([]byte, 1500)}))
	}
	require.False(t, box.put(pb.Message{Context: make([]byte, 1500)}),
		"there is a limit of bytes, not only of messages")
	for range 5 {
		require.True(t, box.next(&m))
	}
	require.Zero(t, box.bytes)
	require.False(t, box.next(&m))
}

// Each message is received once and in order, with several senders and receivers.
func TestAMailboxLosesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		box := newMailbox(1000)
		const putters, each = 4, 5000
		var putting, taking sync.WaitGroup
		var mu sync.Mutex
		received := map[uint64]uint64{} // number of messages, by sender
		done := make(chan struct{})
		for range 3 {
			taking.Go(func() {
				var m pb.Message
				for {
					select {
					case <-box.ready:
						mu.Lock() // so that the order can be checked
						if box.next(&m) {
							require.Equal(t, received[m.From], m.Index, "messages of one sender keep their order")
							received[m.From]++
						}
						mu.Unlock()
					case <-done:
						return
					}
				}
			})
		}
		for p := range uint64(putters) {
			putting.Go(func() {
				for i := uint64(0); i < each; {
					if box.put(pb.Message{From: p, Index: i}) {
						i++
					} else {
						time.Sleep(time.Millisecond)
					}
				}
			})
		}
		putting.Wait()
		synctest.Wait()
		close(done)
		taking.Wait()
		for p := range uint64(putters) {
			require.EqualValues(t, each, received[p], "nothing is lost")
		}
		require.Zero(t, box.bytes)
		require.Zero(t, box.waiting())
	})
}
