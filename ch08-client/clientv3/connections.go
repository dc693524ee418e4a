package clientv3

import (
	"context"
	"errors"
	"io"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// connections opens the gRPC stream of a client's watches, or of its leases. When the stream breaks,
// it opens the next one, on another member if necessary. It reports all this to its owner, which knows
// what to send again.
//
//	C1  There is one stream at a time. It calls the owner's functions in this order: connected, any
//	    number of received, failed. If it could not be opened, only failed.
//	C2  A request is sent on the stream for which it was made, or not at all: each has its own
//	    sendQueue, the argument of connected.
//	C3  After a response, the next stream is opened at once. If that one has no response
//	    either, there is a pause before each further one, each longer than the last.
//	C4  When run returns, all its goroutines have ended. The end of its context is not reported as a failure.
type connections[Request, Response any] struct {
	client    *Client
	open      func(context.Context) (stream[Request, Response], error)
	connected func(sendQueue *queue[*Request])
	received  func(*Response) error // after an error the stream is closed
	failed    func(error)
}

// stream is the common part of two generated types.
type stream[Request, Response any] interface {
	Send(*Request) error
	Recv() (*Response, error)
}

// errStreamEnded is returned when the member ended the stream without an error; a new stream may work.
var errStreamEnded = status.Error(codes.Unavailable, "etcdclient: the member ended the stream")

// run returns when ctx ends.
func (c *connections[Request, Response]) run(ctx context.Context) {
	for failures := 0; ; failures++ { // since the last response
		if failures > 1 && !sleep(ctx, backoffFor(failures-2)) {
			return
		}
		heard, err := c.runStream(ctx)
		if c.client.renewToken(ctx, err) {
			err = errStreamEnded // the next one has the new token
		}
		if ctx.Err() != nil {
			return
		}
		if heard {
			failures = 0
		}
		c.failed(err)
	}
}

// runStream opens a stream and runs it to its end. heard reports whether there was a response.
func (c *connections[Request, Response]) runStream(ctx context.Context) (heard bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	var sender sync.WaitGroup
	defer sender.Wait()
	defer cancel()
	s, err := c.open(ctx)
	if err != nil {
		return false, err
	}
	sendQueue := newQueue[*Request]()
	sender.Go(func() {
		for r, ok := sendQueue.pop(ctx); ok; r, ok = sendQueue.pop(ctx) {
			if s.Send(r) != nil {
				return // Recv returns the error
			}
		}
	})
	c.connected(sendQueue)
	for {
		response, err := s.Recv()
		if errors.Is(err, io.EOF) {
			err = errStreamEnded
		}
		if err == nil {
			err = c.received(response)
		}
		if err != nil {
			return heard, err
		}
		heard = true
	}
}

// queue passes values from one goroutine to another without blocking the first. It has no limit of its
// own; for watches limit_watch.go has one.
type queue[T any] struct {
	mu    sync.Mutex
	items []T
	wake  chan struct{} // holds one token when there may be items
}

func newQueue[T any]() *queue[T] { return &queue[T]{wake: make(chan struct{}, 1)} }

func (q *queue[T]) push(items ...T) {
	if len(items) == 0 {
		return
	}
	q.mu.Lock()
	q.items = append(q.items, items...)
	q.mu.Unlock()
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// pop waits for an item; ok is false if the context ended first.
func (q *queue[T]) pop(ctx context.Context) (item T, ok bool) {
	for {
		q.mu.Lock()
		if len(q.items) > 0 {
			item = q.items[0]
			clear(q.items[:1]) // so that the underlying array does not keep the item alive
			q.items = q.items[1:]
			if len(q.items) == 0 {
				q.items = nil
			}
			q.mu.Unlock()
			return item, true
		}
		q.mu.Unlock()
		select {
		case <-q.wake:
		case <-ctx.Done():
			return item, false
		}
	}
}
