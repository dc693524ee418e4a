package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// A watcherSet holds all the watchers of a benchmark run, with one stream per connection. It counts how
// many watchers have received each revision, so that a client can wait until its put has reached every watcher.
type watcherSet struct {
	all int // how many deliveries each revision should have

	mu        sync.Mutex
	revisions map[int64]*delivery
}

// A delivery tracks the event of one revision on its way to the watchers.
type delivery struct {
	received atomic.Int64  // the number of watchers that have the event
	done     chan struct{} // closed when all of them have it
}

// putAndAwait puts a key and waits until all of its watchers have received the event. The event can be
// identified by its revision, because every put creates a new one.
func putAndAwait(ctx context.Context, c *client, _ int) error {
	response, err := c.kv.Put(ctx, &pb.PutRequest{Key: c.randomKey(), Value: c.value})
	if err != nil {
		return err
	}

	select {
	case <-c.watchers.delivery(response.Header.Revision).done:
	case <-ctx.Done():
	}
	return context.Cause(ctx)
}

// watch creates the watchers that l needs, spread evenly over its connections. They last until ctx is
// canceled. If a stream breaks, fail is called with the error.
func watch(ctx context.Context, fail context.CancelCauseFunc, l *load) (*watcherSet, error) {
	wanted := slices.Repeat([]*pb.WatchCreateRequest{{Key: prefix, RangeEnd: prefixEnd}}, l.options.watchers)
	if l.scenario.ownKeys {
		wanted = nil
		for i := range l.options.keySpaceSize {
			wanted = append(wanted, &pb.WatchCreateRequest{Key: key(i)})
		}
	}

	w := &watcherSet{all: l.scenario.counted(l.options), revisions: map[int64]*delivery{}}
	for i, conn := range l.conns {
		first := i * len(wanted) / len(l.conns)
		end := (i + 1) * len(wanted) / len(l.conns)
		stream, err := stub.NewWatchClient(conn).Watch(ctx)
		if err == nil {
			err = create(stream, wanted[first:end])
		}
		if err != nil {
			return nil, fmt.Errorf("opening watchers: %w", err)
		}
		go func() { fail(w.receive(stream)) }()
	}
	return w, nil
}

// create adds watchers to a stream, and waits until the server has confirmed each of them.
func create(stream stub.Watch_WatchClient, watchers []*pb.WatchCreateRequest) error {
	go func() {
		for _, r := range watchers {
			// If Send fails, the next Recv fails too, and returns the reason.
			_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: r}})
		}
	}()

	for range watchers {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		if !response.Created || response.Canceled {
			return fmt.Errorf("the server refused a watcher: %v", response)
		}
	}
	return nil
}

// receive counts the events that arrive on a stream, until the stream fails.
func (w *watcherSet) receive(stream stub.Watch_WatchClient) error {
	for {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		if response.Canceled {
			return fmt.Errorf("watcher %d was canceled: %v", response.WatchId, response)
		}

		for _, e := range response.Events {
			d := w.delivery(e.Kv.ModRevision)
			if int(d.received.Add(1)) == w.all {
				close(d.done)
			}
		}
	}
}

// delivery returns the record for a revision. It creates the record on demand, because the events may
// arrive before the response to the put does.
func (w *watcherSet) delivery(revision int64) *delivery {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.revisions[revision] == nil {
		w.revisions[revision] = &delivery{done: make(chan struct{})}
	}
	return w.revisions[revision]
}
