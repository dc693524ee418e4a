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

// These are the values of an [Event]'s Type field.
const (
	EventTypePut    = mvccpb.Event_PUT
	EventTypeDelete = mvccpb.Event_DELETE
)

// Event describes one change to one key. For a delete, Kv contains only the key and the revision of the
// deletion. PrevKv is set if the watch uses [WithPrevKV] and the previous value is still available.
type Event = mvccpb.Event

// WatchResponse is one message from a watch. The events of a revision are never split across responses.
type WatchResponse struct {
	Header *pb.ResponseHeader
	Events []*Event

	// CompactRevision is set if the watch was canceled because the events that it needed next have been
	// compacted. It is the oldest revision at which a new watch can start.
	CompactRevision int64

	// Canceled is set in the final response of a watch that failed or was canceled by the server.
	Canceled bool

	// Created is set in the initial response that [WithCreatedNotify] asks for.
	Created bool

	// CancelReason is the server's reason for canceling the watch, if it gave one.
	CancelReason string

	closeErr error
}

// Err returns the reason why the watch was canceled, or nil if it is still running.
func (r *WatchResponse) Err() error {
	switch {
	case r.closeErr != nil:
		return rpctypes.Error(r.closeErr)
	case r.CompactRevision != 0:
		return rpctypes.ErrCompacted
	case r.Canceled && r.CancelReason != "":
		return rpctypes.Error(errors.New(r.CancelReason))
	case r.Canceled:
		return rpctypes.ErrFutureRev
	}
	return nil
}

// IsProgressNotify reports whether the response is a progress notification. Such a response has no
// events, and only shows that the watch has reached the revision in its header.
func (r *WatchResponse) IsProgressNotify() bool {
	return len(r.Events) == 0 && !r.Canceled && !r.Created && r.CompactRevision == 0 && r.Header.GetRevision() != 0
}

// WatchChan delivers the responses of a watch. It is closed when the watch is over.
type WatchChan <-chan WatchResponse

// Watcher watches keys.
type Watcher interface {
	// Watch delivers the changes to a key or a range of keys, starting at the revision given to
	// [WithRev], or from now on by default. It blocks until the server has created the watch or ctx is
	// done, so no change that is made after Watch returns can be missed.
	//
	// The watch runs until ctx is done or an error occurs, which the final response reports through
	// [WatchResponse.Err]. If the connection breaks, the watch resumes on another member without losing
	// or repeating events. Responses that the caller has not read yet are kept in memory, without a
	// limit. If the Watcher has been closed, Watch returns a closed channel.
	//
	// Watches whose contexts carry the same gRPC metadata share a stream, until its auth token is out of date.
	Watch(ctx context.Context, key string, opts ...OpOption) WatchChan

	// RequestProgress asks the server to send a progress notification to every watch whose context
	// carries the same gRPC metadata as ctx. It does nothing if there is no such watch.
	RequestProgress(ctx context.Context) error

	// Close cancels all watches and waits for their goroutines to exit.
	Close() error
}

// WithRequireLeader returns a context whose calls and watches fail with rpctypes.ErrNoLeader, instead of
// waiting, if the member that serves them has no leader. A KeepAlive channel is closed in that case.
// Without WithRequireLeader, a watch on a member that is cut off from the cluster just stays silent.
func WithRequireLeader(ctx context.Context) context.Context {
	if requiresLeader(ctx) {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.MetadataRequireLeaderKey, rpctypes.MetadataHasLeader)
}

func requiresLeader(ctx context.Context) bool {
	md, _ := metadata.FromOutgoingContext(ctx)
	return slices.Contains(md[rpctypes.MetadataRequireLeaderKey], rpctypes.MetadataHasLeader)
}

// WithCallNumber returns a context whose calls and watches are traced. The client (through [Config.Hop])
// and this project's server report each step of such a call, labeled with the given number. See package
// [hop] for details.
func WithCallNumber(ctx context.Context, number uint64) context.Context {
	ctx = hop.With(ctx, number)
	return metadata.AppendToOutgoingContext(ctx, rpctypes.MetadataHopKey, strconv.FormatUint(number, 10))
}

var errWatcherClosed = errors.New("etcdclient: watcher is closed")

type watcher struct {
	client *Client
	remote stub.WatchClient

	mu      sync.Mutex
	streams map[string][]*watchStream // those that have watches, oldest first, indexed by streamKeyFromCtx
	closed  bool
	running sync.WaitGroup
}

// NewWatcher returns a [Watcher] that uses c's connection.
func NewWatcher(c *Client) Watcher { return NewWatchFromWatchClient(stub.NewWatchClient(c.conn), c) }

// NewWatchFromWatchClient returns a [Watcher] that belongs to c, but opens its streams through remote.
func NewWatchFromWatchClient(remote stub.WatchClient, c *Client) Watcher {
	return &watcher{client: c, remote: remote, streams: map[string][]*watchStream{}}
}

func (w *watcher) Watch(ctx context.Context, key string, opts ...OpOption) WatchChan {
	c := newWatchCaller(ctx, OpWatch(key, opts...))
	w.client.cfg.Hop.AtCall(ctx, hop.Watching, 0)
	w.join(c)
	<-c.ready
	return c.out
}

// join assigns a watch to a stream, creating the stream if necessary. If the watcher is closed, join ends
// the watch instead. It starts goroutines while holding the lock, so that Close is sure to wait for all
// of them.
func (w *watcher) join(c *watchCaller) {
	key := streamKeyFromCtx(c.ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		c.end()
		return
	}

	s := w.streamFor(key)
	if s == nil {
		s = newWatchStream(w, key, c.ctx)
		w.streams[key] = append(w.streams[key], s)
		w.running.Go(s.run)
	}

	s.watches++
	s.inbox.push(streamInput{add: c})
	w.running.Go(func() {
		defer w.leave(s)
		if moves := s.deliver(c); moves {
			w.join(c)
		} else {
			c.end()
		}
	})
}

// maxStreams limits the streams for one kind of metadata. Each outdated token can leave a stream behind. If
// those used up the limit that a server or a proxy sets for a connection, all of the client's calls would hang.
const maxStreams = 16

// streamFor returns the stream on which to create a watch, or nil if a new stream should be opened. It returns
// a stale stream only if there is no room for another. The caller must hold w.mu.
func (w *watcher) streamFor(key string) *watchStream {
	for i, s := range w.streams[key] {
		if !s.stale.Load() || i == maxStreams-1 {
			return s
		}
	}
	return nil
}

// retire marks s as stale, and reports whether another stream could take a watch that s has refused.
func (w *watcher) retire(s *watchStream) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	s.stale.Store(true)
	return w.streamFor(s.key) != s
}

// leave is called when a watch has left s. It shuts s down if no watches remain on it.
func (w *watcher) leave(s *watchStream) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s.watches--
	if s.watches > 0 {
		return
	}

	s.cancel()
	w.streams[s.key] = slices.DeleteFunc(w.streams[s.key], func(other *watchStream) bool { return other == s })
	if len(w.streams[s.key]) == 0 {
		delete(w.streams, s.key)
	}
}

func (w *watcher) RequestProgress(ctx context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return errWatcherClosed
	}
	for _, s := range w.streams[streamKeyFromCtx(ctx)] {
		s.inbox.push(streamInput{progress: true})
	}
	return nil
}

func (w *watcher) Close() error {
	w.mu.Lock()
	w.closed = true
	for _, streams := range w.streams {
		for _, s := range streams {
			s.cancel()
		}
	}
	w.mu.Unlock()
	w.running.Wait()
	return nil
}

// streamKeyFromCtx formats the outgoing metadata of ctx as a string. Watches whose contexts yield the
// same string can share a stream.
func streamKeyFromCtx(ctx context.Context) string {
	md, _ := metadata.FromOutgoingContext(ctx)
	var b strings.Builder
	for _, k := range slices.Sorted(maps.Keys(md)) {
		fmt.Fprintf(&b, "%q=%q ", k, md[k])
	}
	return b.String()
}
