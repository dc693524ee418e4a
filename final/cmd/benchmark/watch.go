package main

import (
	"context"
	"fmt"
	"slices"
	"sync"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// A watcherSet holds all the watchers of a benchmark run, with one stream per connection. It counts how
// many watchers have received each revision, so that a client can wait until its put has reached every watcher.
type watcherSet struct {
	end func() // closes the streams and waits for the goroutines that read them
	all int    // how many deliveries each revision should have

	mu      sync.Mutex
	missing map[int64]int           // the number of deliveries still outstanding, by revision
	waiting map[int64]chan struct{} // closed when the revision's last delivery has arrived
}

// putAndAwait puts a key and waits until all of its watchers have received the event. The event can be
// identified by its revision, because every put creates a new one.
func putAndAwait(ctx context.Context, c *client, _ int) error {
	response, err := c.kv.Put(ctx, &pb.PutRequest{Key: c.randomKey(), Value: c.value})
	if err != nil {
		return err
	}
	return c.watchers.await(ctx, response.Header.Revision)
}

// await waits until every watcher has received the event with the given revision.
func (w *watcherSet) await(ctx context.Context, revision int64) error {
	select {
	case <-w.done(revision):
		w.forget(revision)
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// watch creates the watchers that l needs, spread evenly over its connections. If a stream breaks while
// the watchers are still in use, fail is called with the error.
func watch(ctx context.Context, fail context.CancelCauseFunc, l *load) (*watcherSet, error) {
	wanted := slices.Repeat([]*pb.WatchCreateRequest{{Key: prefix, RangeEnd: prefixEnd}}, l.options.watchers)
	if l.scenario.ownKeys {
		wanted = nil
		for i := range l.options.keySpaceSize {
			wanted = append(wanted, &pb.WatchCreateRequest{Key: key(i)})
		}
	}

	ctx, cancel := context.WithCancel(ctx)
	var receiving sync.WaitGroup
	w := &watcherSet{
		all:     l.scenario.counted(l.options),
		missing: map[int64]int{},
		waiting: map[int64]chan struct{}{},
	}
	w.end = func() {
		cancel()
		receiving.Wait()
	}

	for i, conn := range l.conns {
		first := i * len(wanted) / len(l.conns)
		end := (i + 1) * len(wanted) / len(l.conns)
		stream, err := stub.NewWatchClient(conn).Watch(ctx)
		if err == nil {
			err = create(stream, wanted[first:end])
		}
		if err != nil {
			w.end()
			return nil, fmt.Errorf("opening watchers: %w", err)
		}
		receiving.Go(func() {
			err := w.receive(stream)
			if ctx.Err() == nil {
				fail(fmt.Errorf("watch: %w", err))
			}
		})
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

		w.mu.Lock()
		for _, e := range response.Events {
			w.countDelivery(e.Kv.ModRevision)
		}
		w.mu.Unlock()
	}
}

// countDelivery records that one more watcher has received a revision. The caller must hold mu.
func (w *watcherSet) countDelivery(revision int64) {
	left, isKnown := w.missing[revision]
	if !isKnown {
		left = w.all
	}
	w.missing[revision] = left - 1
	if left == 1 {
		close(w.wait(revision))
	}
}

// wait returns a channel that is closed once all watchers have received a revision. It creates the
// channel on demand, because the events may arrive before the response to the put does. The caller
// must hold mu.
func (w *watcherSet) wait(revision int64) chan struct{} {
	if w.waiting[revision] == nil {
		w.waiting[revision] = make(chan struct{})
	}
	return w.waiting[revision]
}

func (w *watcherSet) done(revision int64) <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.wait(revision)
}

func (w *watcherSet) forget(revision int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.missing, revision)
	delete(w.waiting, revision)
}
