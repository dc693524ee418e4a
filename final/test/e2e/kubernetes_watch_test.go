package e2e

import (
	"context"
	"fmt"
	"sync"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/mvcc/mvcctest"
	"insideetcd/ch08-client/v3rpc/stub"
)

// recorder records what one gRPC watch stream has received, so that mvcctest can check the seven watch
// guarantees. It stores digests instead of values.
type recorder struct {
	stream stub.Watch_WatchClient

	mu        sync.Mutex
	watches   map[int64]*mvcctest.Watch
	responses []mvcctest.Response
	events    int
	created   int
	progress  int64         // the revision of the latest progress notification
	ended     map[int64]int // watches that a compaction has ended
	err       error
	changed   chan struct{} // closed, and replaced, at every change
}

// openWatches opens a new stream and creates watches on it, with the IDs 1, 2, and so on.
func openWatches(ctx context.Context, watch stub.WatchClient, requests ...*pb.WatchCreateRequest) (*recorder, error) {
	stream, err := watch.Watch(ctx)
	if err != nil {
		return nil, fmt.Errorf("open a watch stream: %w", err)
	}
	r := &recorder{
		stream:  stream,
		watches: map[int64]*mvcctest.Watch{},
		ended:   map[int64]int{},
		changed: make(chan struct{}),
	}
	for i, request := range requests {
		request.WatchId = int64(i + 1)
		r.watches[request.WatchId] = &mvcctest.Watch{
			ID: request.WatchId, Key: request.Key, RangeEnd: request.RangeEnd,
			StartRev: request.StartRevision, PrevKV: request.PrevKv,
		}
		create := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request}}
		if err := stream.Send(create); err != nil {
			return nil, fmt.Errorf("create watch %d: %w", request.WatchId, err)
		}
	}
	return r, nil
}

// receiveOne takes one message from the stream.
func (r *recorder) receiveOne() error {
	answer, err := r.stream.Recv()
	r.mu.Lock()
	defer r.mu.Unlock()
	if err == nil {
		err = r.take(answer)
	}
	r.err = err
	close(r.changed)
	r.changed = make(chan struct{})
	return err
}

// receiveAll receives messages until the stream ends.
func (r *recorder) receiveAll() {
	for r.receiveOne() == nil {
	}
}

func (r *recorder) take(answer *pb.WatchResponse) error {
	switch {
	case answer.Created && answer.Canceled:
		return fmt.Errorf("watch refused: %v", answer)
	case answer.Created:
		r.created++
		if w := r.watches[answer.WatchId]; w.StartRev == 0 {
			w.StartRev = answer.Header.Revision + 1
		}
		return nil
	case answer.Canceled && answer.CompactRevision == 0:
		return fmt.Errorf("watch canceled: %v", answer)
	case answer.CompactRevision != 0:
		r.ended[answer.WatchId]++
	case len(answer.Events) == 0:
		r.progress = max(r.progress, answer.Header.Revision)
	}
	for _, e := range answer.Events {
		e.Kv.Value = digest(e.Kv.Value)
		if e.PrevKv != nil {
			e.PrevKv.Value = digest(e.PrevKv.Value)
		}
	}
	r.events += len(answer.Events)
	r.responses = append(r.responses, mvcctest.Response{WatchID: answer.WatchId, Revision: answer.Header.Revision,
		CompactRevision: answer.CompactRevision, Events: answer.Events})
	return nil
}

// await waits until holds returns true. receiveAll must be running.
func (r *recorder) await(ctx context.Context, what string, holds func() bool) error {
	for {
		r.mu.Lock()
		done, err, changed, events := holds(), r.err, r.changed, r.events
		r.mu.Unlock()
		if done {
			return nil
		}
		if err != nil {
			return fmt.Errorf("waiting for %s: %w", what, err)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("waiting for %s: %w; %d events so far", what, context.Cause(ctx), events)
		}
	}
}

// awaitProgress requests progress until the stream has reached rev: then all events up to rev must
// have arrived.
func (r *recorder) awaitProgress(ctx context.Context, rev int64) error {
	for {
		r.mu.Lock()
		before := r.progress
		r.mu.Unlock()
		if before >= rev {
			return nil
		}
		request := &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}
		err := r.stream.Send(&pb.WatchRequest{RequestUnion: request})
		if err != nil {
			return fmt.Errorf("ask for progress: %w", err)
		}
		if err := r.await(ctx, "progress", func() bool { return r.progress > before }); err != nil {
			return err
		}
	}
}

// violations checks all watches of the stream, which must have received everything up to through.
// It returns at most ten violations.
func (r *recorder) violations(
	history []*mvccpb.Event, compacted, through int64,
) (found []mvcctest.Violation, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	h, err := mvcctest.HistoryOf(history)
	if err != nil {
		return nil, err
	}
	h.Compacted(compacted)
	for _, w := range r.watches {
		w.Through = through
		found = append(found, mvcctest.Check(h, *w, r.responses)...)
	}
	return found[:min(len(found), 10)], nil
}
