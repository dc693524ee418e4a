package clientv3

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"google.golang.org/grpc/metadata"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// The kinds of events.
const (
	EventTypePut    = mvccpb.Event_PUT
	EventTypeDelete = mvccpb.Event_DELETE
)

// Event is one change of one key. Kv of a delete has the key and the revision of the
// delete; PrevKv is set with WithPrevKV, when there was one and it is not compacted.
type Event mvccpb.Event

// IsCreate reports whether the key did not exist before.
func (e *Event) IsCreate() bool {
	return e.Type == EventTypePut && e.Kv.CreateRevision == e.Kv.ModRevision
}

// IsModify reports whether a put replaced a value.
func (e *Event) IsModify() bool {
	return e.Type == EventTypePut && e.Kv.CreateRevision != e.Kv.ModRevision
}

// WatchResponse is one report of a watch. Events of one revision always come together.
type WatchResponse struct {
	Header *pb.ResponseHeader
	Events []*Event

	// CompactRevision is set when the watch ended because the next events are compacted. A new watch
	// may start at this revision.
	CompactRevision int64
	// Canceled is set in the last report of a watch that the server or an error ended.
	Canceled bool
	// Created is set in the report that WithCreatedNotify requests.
	Created bool

	// CancelReason is the server's reason for ending the watch, if it gave one.
	CancelReason string

	closeErr error
}

// Err returns why the watch ended; nil while it continues.
func (r *WatchResponse) Err() error {
	switch {
	case r.closeErr != nil:
		return rpctypes.Error(r.closeErr)
	case r.CompactRevision != 0:
		return rpctypes.ErrCompacted
	case r.Canceled && r.CancelReason != "":
		return errors.New(r.CancelReason)
	case r.Canceled:
		return rpctypes.ErrFutureRev
	}
	return nil
}

// IsProgressNotify reports whether the report has only a revision: there are no events up to it.
func (r *WatchResponse) IsProgressNotify() bool {
	return len(r.Events) == 0 && !r.Canceled && !r.Created && r.CompactRevision == 0 && r.Header.GetRevision() != 0
}

// WatchChan delivers the reports of a watch. It is closed after the last.
type WatchChan <-chan WatchResponse

// Watcher watches keys.
type Watcher interface {
	// Watch reports the changes of a key or a range, starting at a revision (WithRev; 0 is from now
	// on). It returns when the server has created the watch, so that no later change is missed, or
	// when ctx ends. After a broken connection the watch continues on another member. It ends with
	// ctx, or after an error, which is in the last report. About 16 MiB of reports wait in memory for
	// a slow reader; beyond that the watch pauses until they are read.
	//
	// Watches whose contexts carry the same gRPC metadata share a stream.
	Watch(ctx context.Context, key string, opts ...OpOption) WatchChan
	// RequestProgress requests a report without events for all watches that share the stream of ctx,
	// if there are any.
	RequestProgress(ctx context.Context) error
	// Close ends all watches and waits for their goroutines.
	Close() error
}

// WithRequireLeader makes calls with the context fail with ErrNoLeader, instead of waiting, while
// their member knows no leader.
func WithRequireLeader(ctx context.Context) context.Context {
	md, ok := metadata.FromOutgoingContext(ctx)
	if !ok {
		md = metadata.MD{}
	}
	md = md.Copy()
	md.Set("hasleader", "true")
	return metadata.NewOutgoingContext(ctx, md)
}

// WithCallNumber gives the calls and watches of ctx a number. With it, Config.Hop and this project's
// servers report each step of the call (package hop).
func WithCallNumber(ctx context.Context, number uint64) context.Context {
	ctx = hop.With(ctx, number)
	return metadata.AppendToOutgoingContext(ctx, rpctypes.MetadataHopKey, strconv.FormatUint(number, 10))
}

// ErrWatcherClosed is returned by calls on a Watcher after Close.
var ErrWatcherClosed = errors.New("etcdclient: watcher is closed")

type watcher struct {
	client *Client
	remote stub.WatchClient

	mu      sync.Mutex
	streams map[string]*watchStream // by streamKeyFromCtx; a stream is removed with its last watch
	closed  bool
	running sync.WaitGroup

	backlogBytes int64 // watchBacklogBytes; smaller in tests
}

// NewWatcher returns a Watcher on a client's connection.
func NewWatcher(c *Client) Watcher { return NewWatchFromWatchClient(stub.NewWatchClient(c.conn), c) }

// NewWatchFromWatchClient returns a Watcher of c that opens its streams with remote.
func NewWatchFromWatchClient(remote stub.WatchClient, c *Client) Watcher {
	return &watcher{client: c, remote: remote, streams: map[string]*watchStream{}, backlogBytes: watchBacklogBytes}
}

func (w *watcher) Watch(ctx context.Context, key string, opts ...OpOption) WatchChan {
	c := newWatchCaller(ctx, OpWatch(key, opts...), w.backlogBytes)
	w.client.cfg.Hop.AtCall(ctx, hop.Watching, 0)
	stream := w.join(c)
	if stream == nil {
		closed := make(chan WatchResponse, 1)
		closed <- WatchResponse{
			Header:   &pb.ResponseHeader{},
			Events:   []*Event{},
			Canceled: true,
			closeErr: ErrWatcherClosed,
		}
		close(closed)
		return closed
	}
	return stream.watch(c)
}

// join returns the stream for a caller, a new one if necessary, and counts its watches. Its goroutines
// start here, under the lock, so that none starts after Close; it then returns nil.
func (w *watcher) join(c *watchCaller) *watchStream {
	key := streamKeyFromCtx(c.ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return nil
	}
	s := w.streams[key]
	if s == nil {
		s = newWatchStream(w, key, c.ctx)
		w.streams[key] = s
		w.running.Go(s.run)
	}
	s.watches++
	w.running.Go(func() { s.deliver(c) })
	return s
}

// leave is called at the end of a watch; the last one ends the stream.
func (w *watcher) leave(s *watchStream) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s.watches--
	if s.watches == 0 {
		delete(w.streams, s.key)
		s.cancel()
	}
}

func (w *watcher) RequestProgress(ctx context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return ErrWatcherClosed
	}
	if s := w.streams[streamKeyFromCtx(ctx)]; s != nil {
		s.inbox.push(streamInput{progress: true})
	}
	return nil
}

func (w *watcher) Close() error {
	w.mu.Lock()
	w.closed = true
	for _, s := range w.streams {
		s.cancel()
	}
	w.mu.Unlock()
	w.running.Wait()
	return nil
}

// streamKeyFromCtx is the metadata of ctx in one string; watches with equal strings share a stream.
func streamKeyFromCtx(ctx context.Context) string {
	md, _ := metadata.FromOutgoingContext(ctx)
	var b strings.Builder
	for _, k := range slices.Sorted(maps.Keys(md)) {
		fmt.Fprintf(&b, "%q=%q ", k, md[k])
	}
	return b.String()
}
