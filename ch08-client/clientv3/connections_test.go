package clientv3

import (
	"context"
	"errors"
	"io"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"github.com/stretchr/testify/require"
)

// fakeStream echoes each request, until an error is sent on broken.
type fakeStream struct {
	ctx    context.Context
	echo   chan *int
	broken chan error
}

func (s *fakeStream) Send(n *int) error { s.echo <- n; return nil }

func (s *fakeStream) Recv() (*int, error) {
	select {
	case n := <-s.echo:
		return n, nil
	case err := <-s.broken:
		return nil, err
	case <-s.ctx.Done():
		return nil, s.ctx.Err()
	}
}

// The client opens a new stream whenever one breaks or cannot be opened. It retries immediately after one failure,
// and pauses after two in a row (invariant C3 in connections.go).
//
// Attempts 1, 2 and 4 are refused. Attempts 3 and 5 get a response, which resets the count, and then break, which
// counts as a failure. So the client pauses before attempts 3 and 5.
func TestAStreamThatEndsIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refused := errors.New("refused")
		streams := []*fakeStream{nil, nil, {}, nil, {}}
		var told []string
		var pauses []bool // whether there was a pause before each attempt
		last := time.Now()
		ctx, cancel := context.WithCancel(t.Context())
		c := &connections[int, int]{
			client: &Client{token: &token{}},
			open: func(ctx context.Context) (stream[int, int], error) {
				pauses, last = append(pauses, time.Since(last) > 0), time.Now()
				s := streams[len(pauses)-1]
				if s == nil {
					return nil, refused
				}
				s.ctx, s.echo, s.broken = ctx, make(chan *int, 1), make(chan error, 1)
				return s, nil
			},
			connected: func(sendQueue *queue[*int]) {
				told = append(told, "connected")
				sendQueue.push(new(int))
			},
			received: func(*int) error {
				told = append(told, "answered")
				streams[len(pauses)-1].broken <- io.EOF
				if len(pauses) == len(streams) {
					cancel()
				}
				return nil
			},
			failed: func(err error) { told = append(told, "failed: "+err.Error()) },
		}
		var running sync.WaitGroup
		running.Go(func() { c.run(ctx) })
		running.Wait()
		require.Equal(t, []string{
			"failed: refused", "failed: refused", "connected", "answered", "failed: " + errStreamEnded.Error(),
			"failed: refused", "connected", "answered"}, told, "C1, C4: canceling the context does not count as a failure")
		require.Equal(t, []bool{false, false, true, false, true}, pauses, "C3: only repeated failures are followed by a pause")
	})
}

// A queue drops its references to popped items, so that a watch that has caught up does not keep old
// responses in memory.
func TestAQueueReleasesTakenItems(t *testing.T) {
	q := newQueue[*[1 << 20]byte]()
	var taken []weak.Pointer[[1 << 20]byte]
	for range 3 {
		item := new([1 << 20]byte)
		taken = append(taken, weak.Make(item))
		q.push(item)
	}
	for i := range taken {
		_, ok := q.pop(t.Context())
		require.True(t, ok)
		runtime.GC()
		require.Nil(t, taken[i].Value(), "item %d was popped, so it should have been collected", i)
	}
	require.Zero(t, cap(q.items), "an empty queue has no array")
}
