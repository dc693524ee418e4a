package raftexample

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A Transport sends messages to the other members. It is allowed to lose, delay and reorder messages, because
// raft resends whatever is needed. A Transport must not deliver a message twice, because a forwarded proposal
// would then become two entries.
type Transport interface {
	// Start makes the Transport deliver incoming messages to r. Start is called once, before Send, but
	// possibly after SetPeers.
	Start(r Raft)

	// SetPeers sets the addresses of the other members. Messages to any other ID are dropped.
	SetPeers(addresses map[uint64]string)

	// Send queues messages without blocking, and does not retain the slice. The Transport calls
	// ReportUnreachable if a delivery fails, and ReportSnapshot for every MsgSnap. It must make those
	// calls from another goroutine, because they wait for the goroutine that is calling Send.
	Send(messages []pb.Message)

	// Stop shuts the Transport down, and waits until it has stopped sending.
	Stop()
}

// Raft is the interface through which a Transport talks to the local member. Its methods are safe for
// concurrent use.
type Raft interface {
	Process(ctx context.Context, m pb.Message) error
	ReportUnreachable(id uint64)
	ReportSnapshot(id uint64, status raft.SnapshotStatus)
}

const (
	raftPath        = "/raft"
	queueLength     = 1024 // how many messages may wait for a slow member before more are dropped
	postTimeout     = 2 * time.Second
	snapshotTimeout = 60 * time.Second
	maxMessageBytes = 1 << 30
)

// HTTPTransport is a simple Transport that posts each message to the path /raft at the recipient's address.
// The transport that etcd really uses is the subject of chapter 4.
//
//	Send ──▶ peer.queue ──▶ one goroutine per member ──▶ POST ──▶ Handler ──▶ Raft.Process
//	    └──▶ a MsgSnap gets its own goroutine, so that heartbeats do not wait behind it
//
// Each POST waits for the response to the previous one, so [Config.Tick] must be well above the round-trip
// time. Otherwise heartbeats fill the queue, and requests time out behind them.
type HTTPTransport struct {
	lg     *slog.Logger
	client *http.Client
	ctx    context.Context // canceled by Stop
	cancel context.CancelFunc
	ready  chan struct{} // closed by Start
	raft   Raft          // set before ready is closed
	tasks  sync.WaitGroup

	mu      sync.Mutex
	stopped bool
	peers   map[uint64]*httpPeer
}

type httpPeer struct {
	id      uint64
	address string
	queue   chan pb.Message
	ctx     context.Context
	cancel  context.CancelFunc
}

var _ Transport = (*HTTPTransport)(nil)

// NewHTTPTransport returns a transport that makes its requests through rt, or through a new http.Transport if
// rt is nil. If lg is nil, slog.Default is used.
func NewHTTPTransport(lg *slog.Logger, rt http.RoundTripper) *HTTPTransport {
	if lg == nil {
		lg = slog.Default()
	}
	if rt == nil {
		rt = &http.Transport{MaxIdleConnsPerHost: 4, IdleConnTimeout: time.Minute}
	}

	ctx, cancel := context.WithCancel(context.Background())
	return &HTTPTransport{
		lg:     lg,
		client: &http.Client{Transport: rt},
		ctx:    ctx,
		cancel: cancel,
		ready:  make(chan struct{}),
		peers:  map[uint64]*httpPeer{},
	}
}

// Start implements Transport.
func (t *HTTPTransport) Start(r Raft) {
	t.raft = r
	close(t.ready)
}

// SetPeers implements Transport. It keeps one goroutine running for each member.
func (t *HTTPTransport) SetPeers(addresses map[uint64]string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stopped {
		return
	}

	for id, p := range t.peers {
		if addresses[id] != p.address {
			p.cancel()
			delete(t.peers, id)
		}
	}
	for id, address := range addresses {
		if t.peers[id] == nil {
			p := &httpPeer{id: id, address: address, queue: make(chan pb.Message, queueLength)}
			p.ctx, p.cancel = context.WithCancel(t.ctx)
			t.peers[id] = p
			t.tasks.Go(func() { t.deliver(p) })
		}
	}
}

// Send implements Transport. It silently drops a message if the recipient's queue is full.
func (t *HTTPTransport) Send(messages []pb.Message) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range messages {
		p := t.peers[m.To]
		switch {
		case t.stopped:
		case p == nil && m.Type == pb.MsgSnap:
			t.tasks.Go(func() { t.report(m, errors.New("no such member")) })
		case p == nil:
		case m.Type == pb.MsgSnap:
			t.tasks.Go(func() { t.report(m, t.post(p, m, snapshotTimeout)) })
		default:
			select {
			case p.queue <- m:
			default:
			}
		}
	}
}

// deliver waits for Start, and then sends the messages in p's queue, one at a time.
func (t *HTTPTransport) deliver(p *httpPeer) {
	select {
	case <-t.ready:
	case <-p.ctx.Done():
		return
	}
	for {
		select {
		case m := <-p.queue:
			t.report(m, t.post(p, m, postTimeout))
		case <-p.ctx.Done():
			return
		}
	}
}

// report tells raft the outcome of sending m. If err is not nil, raft is told that the recipient is
// unreachable. If m is a snapshot, raft is also told whether the snapshot was sent.
func (t *HTTPTransport) report(m pb.Message, err error) {
	if err != nil {
		t.lg.Debug("a message was not delivered", "to", m.To, "type", m.Type, "error", err)
		t.raft.ReportUnreachable(m.To)
	}
	if m.Type == pb.MsgSnap {
		status := raft.SnapshotFinish
		if err != nil {
			status = raft.SnapshotFailure
		}
		t.raft.ReportSnapshot(m.To, status)
	}
}

func (t *HTTPTransport) post(p *httpPeer, m pb.Message, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(p.ctx, timeout)
	defer cancel()
	b := m.AppendTo(make([]byte, 0, m.Size()))
	// With a bytes.Reader as the body, net/http can retry the request. A POST is not idempotent, so
	// net/http retries only if it knows that the server has not seen the request (RFC 9110 §9.2.2).
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, p.address+raftPath, bytes.NewReader(b))
	if err != nil {
		return err
	}

	resp, err := t.client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, 1024)) // reading the body lets the connection be reused
	if resp.StatusCode != http.StatusNoContent {
		return fmt.Errorf("%s: %s", resp.Status, bytes.TrimSpace(text))
	}
	return nil
}

// Handler returns the HTTP handler that receives messages from the other members.
func (t *HTTPTransport) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+raftPath, func(w http.ResponseWriter, r *http.Request) {
		b, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxMessageBytes))
		var m pb.Message
		if err == nil {
			err = m.Unmarshal(b)
		}
		if err != nil {
			http.Error(w, fmt.Sprintf("not a raft message: %v", err), http.StatusBadRequest)
			return
		}

		select {
		case <-t.ready:
		default:
			http.Error(w, "this member is still starting", http.StatusServiceUnavailable)
			return
		}
		if err := t.raft.Process(r.Context(), m); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	})
	return mux
}

// Stop implements Transport. It cancels any requests in progress.
func (t *HTTPTransport) Stop() {
	t.mu.Lock()
	t.stopped = true
	t.mu.Unlock()
	t.cancel()
	t.tasks.Wait()
	t.client.CloseIdleConnections()
}
