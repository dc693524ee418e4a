package clientv3

import (
	"cmp"
	"context"
	"sync"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// ErrKeepAliveHalted is returned by KeepAlive after Close.
type ErrKeepAliveHalted struct{ Reason error }

// Error has the text of etcd's own client, followed by the reason.
func (e ErrKeepAliveHalted) Error() string {
	text := "etcdclient: leases keep alive halted"
	if e.Reason != nil {
		text += ": " + e.Reason.Error()
	}
	return text
}

// Unwrap lets errors.Is find the reason, such as context.Canceled.
func (e ErrKeepAliveHalted) Unwrap() error { return e.Reason }

// maxQueuedResponses is the number of responses that wait for a slow reader. Further ones are dropped.
const maxQueuedResponses = 16

// keeper renews all leases of a client on one stream. Its goroutines:
//
//	run          owns the table of renewals; handles the inbox and the deadlines
//	connections  opens one stream after the other, and passes the responses to the inbox
//
// They start with the first KeepAlive and end with close.
type keeper struct {
	client *Client
	remote stub.LeaseClient

	ctx     context.Context
	cancel  context.CancelFunc
	inbox   *queue[keeperInput]
	start   sync.Once
	running sync.WaitGroup
	mu      sync.Mutex // orders start against close
	closed  bool

	// Only for run:
	table     *renewals
	readers   map[LeaseID][]*leaseReader
	sendQueue *queue[*pb.LeaseKeepAliveRequest] // nil while there is no connection
}

type keeperInput struct {
	add       *leaseReader
	leave     *leaseReader
	connected *queue[*pb.LeaseKeepAliveRequest]
	response  *pb.LeaseKeepAliveResponse
	failed    error
}

// leaseReader is one call of KeepAlive. Only run sends on and closes out.
type leaseReader struct {
	ctx  context.Context // the caller's
	id   LeaseID
	out  chan *LeaseKeepAliveResponse
	stop func() bool // stops waiting for the end of ctx
}

func newKeeper(c *Client, remote stub.LeaseClient) *keeper {
	firstTimeout := cmp.Or(max(0, c.cfg.DialTimeout), 5*time.Second) + time.Second
	k := &keeper{
		client:  c,
		remote:  remote,
		inbox:   newQueue[keeperInput](),
		table:   newRenewals(firstTimeout),
		readers: map[LeaseID][]*leaseReader{},
	}
	k.ctx, k.cancel = context.WithCancel(c.ctx)
	return k
}

func (k *keeper) keepAlive(ctx context.Context, id LeaseID) (<-chan *LeaseKeepAliveResponse, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.closed || k.ctx.Err() != nil {
		return nil, ErrKeepAliveHalted{Reason: k.ctx.Err()}
	}
	k.start.Do(func() { k.running.Go(k.run) })
	r := &leaseReader{ctx: ctx, id: id, out: make(chan *LeaseKeepAliveResponse, maxQueuedResponses)}
	r.stop = context.AfterFunc(ctx, func() { k.inbox.push(keeperInput{leave: r}) })
	k.inbox.push(keeperInput{add: r})
	return r.out, nil
}

func (k *keeper) close() {
	k.mu.Lock()
	k.closed = true
	k.cancel()
	k.mu.Unlock()
	k.running.Wait()
}

func (k *keeper) run() {
	var connecting sync.WaitGroup
	defer connecting.Wait()
	defer k.endAll()
	connecting.Go(func() { k.connections().run(k.ctx) })
	for {
		in, ok := k.next()
		if ok {
			k.take(in) // also at the end: endAll closes what it brought
		}
		if k.ctx.Err() != nil {
			return
		}
		due, overdue := k.table.advance(time.Now())
		k.request(due)
		for _, id := range overdue {
			k.end(id)
		}
	}
}

// request sends renewals. Without a connection they stay unanswered, and the next one sends them.
func (k *keeper) request(ids []LeaseID) {
	if k.sendQueue == nil {
		return
	}
	for _, id := range ids {
		k.sendQueue.push(&pb.LeaseKeepAliveRequest{ID: int64(id)})
	}
}

func (k *keeper) connections() *connections[pb.LeaseKeepAliveRequest, pb.LeaseKeepAliveResponse] {
	return &connections[pb.LeaseKeepAliveRequest, pb.LeaseKeepAliveResponse]{
		client: k.client,
		open: func(ctx context.Context) (stream[pb.LeaseKeepAliveRequest, pb.LeaseKeepAliveResponse], error) {
			return k.remote.LeaseKeepAlive(ctx)
		},
		connected: func(sendQueue *queue[*pb.LeaseKeepAliveRequest]) { k.inbox.push(keeperInput{connected: sendQueue}) },
		received: func(response *pb.LeaseKeepAliveResponse) error {
			k.inbox.push(keeperInput{response: response})
			return nil
		},
		failed: func(err error) { k.inbox.push(keeperInput{failed: err}) },
	}
}

// next waits for an input or for the next deadline; then ok is false.
func (k *keeper) next() (keeperInput, bool) {
	ctx := k.ctx
	if at, ok := k.table.wakeAt(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, at)
		defer cancel()
	}
	return k.inbox.pop(ctx)
}

func (k *keeper) take(in keeperInput) {
	switch {
	case in.add != nil && in.add.ctx.Err() != nil: // its leave may have been handled before
		close(in.add.out)
	case in.add != nil:
		k.readers[in.add.id] = append(k.readers[in.add.id], in.add)
		k.table.add(in.add.id, time.Now())
	case in.leave != nil:
		k.leave(in.leave)
	case in.connected != nil:
		k.sendQueue = in.connected
		k.request(k.table.unanswered())
	case in.response != nil:
		k.answered(in.response)
	case in.failed != nil:
		k.sendQueue = nil
	}
}

func (k *keeper) answered(a *pb.LeaseKeepAliveResponse) {
	id := LeaseID(a.ID)
	k.table.answered(id, a.TTL, time.Now())
	if a.TTL <= 0 { // the lease has ended
		k.end(id)
		return
	}
	for _, r := range k.readers[id] {
		select {
		case r.out <- &LeaseKeepAliveResponse{ResponseHeader: a.Header, ID: id, TTL: a.TTL}:
		default: // a slow reader misses the response, but does not hold up the renewals
		}
	}
}

func (k *keeper) leave(r *leaseReader) {
	all := k.readers[r.id]
	for i, x := range all {
		if x == r {
			close(r.out)
			k.readers[r.id] = append(all[:i:i], all[i+1:]...)
		}
	}
	if len(k.readers[r.id]) == 0 {
		delete(k.readers, r.id)
		k.table.remove(r.id)
	}
}

// end closes the channels of a lease that has ended or was given up.
func (k *keeper) end(id LeaseID) {
	for _, r := range k.readers[id] {
		r.stop()
		close(r.out)
	}
	delete(k.readers, id)
}

func (k *keeper) endAll() {
	for id := range k.readers {
		k.end(id)
	}
	for { // calls of KeepAlive that run has not seen
		in, ok := k.inbox.pop(k.ctx)
		if !ok {
			return
		}
		if in.add != nil {
			in.add.stop()
			close(in.add.out)
		}
	}
}
