package rafthttp

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/transport"
)

const (
	headerTimeout  = ConnReadTimeout
	requestTimeout = 5 * time.Minute // for reading a request; extended while a snapshot is making progress
	headerBytes    = 64 << 10
)

// Server returns an HTTP server for a member's peer URLs, with timeouts that protect it from hostile
// clients and broken networks. The handler h should include the Transport's Handler. If lg is nil,
// slog.Default is used.
func Server(lg *slog.Logger, h http.Handler) *http.Server {
	if lg == nil {
		lg = slog.Default()
	}
	return &http.Server{
		Handler:           closeIfCanceled(h),
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       requestTimeout,
		IdleTimeout:       requestTimeout, // in practice, Listener's shorter read timeout applies first
		MaxHeaderBytes:    headerBytes,
		ErrorLog:          slog.NewLogLogger(lg.Handler(), slog.LevelDebug),
	}
}

// closeIfCanceled wraps h so that a connection is closed after a request whose context was canceled from
// the start. While a handler runs, net/http reads from the connection in order to notice a disconnect. If
// that read reaches ConnReadTimeout, net/http cancels the request and every later one on the connection,
// so a peer that kept retrying there would never succeed.
func closeIfCanceled(h http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Context().Err() != nil {
			w.Header().Set("Connection", "close")
		}
		h.ServeHTTP(w, r)
	}
}

// Listener wraps l so that every read and write on its connections is subject to ConnReadTimeout and
// ConnWriteTimeout.
func Listener(l net.Listener) net.Listener {
	return transport.TimeoutListener(l, ConnReadTimeout, ConnWriteTimeout)
}

// pipelineHandler handles POST /raft, whose body is a single message. Status 204 means only that raft
// has received the message, not that raft has acted on it.
type pipelineHandler struct {
	tr       *Transport
	held     *atomic.Int64 // the total size so far of all the bodies that are being read
	maxBytes int64         // the limit on that total, and therefore also on any single body
}

var (
	errReadingMessage    = errors.New("error reading raft message")
	errUnmarshalMessage  = errors.New("error unmarshalling raft message")
	errProcessingMessage = errors.New("error processing raft message")
)

// ServeHTTP reads a message and passes it to raft.
func (h *pipelineHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !h.tr.checkRequest(w, r, http.MethodPost) {
		return
	}
	h.tr.addRemoteFromRequest(r)

	b, err := h.read(r)
	if err != nil {
		h.tr.countFailed(r)
		h.tr.refuse(w, r, http.StatusBadRequest, errReadingMessage, err)
		return
	}
	var m pb.Message
	if err := m.UnmarshalAliased(b); err != nil {
		h.tr.countFailed(r)
		h.tr.refuse(w, r, http.StatusBadRequest, errUnmarshalMessage, err)
		return
	}

	h.tr.countReceived(r, len(b))
	if h.tr.processPosted(w, r, m) {
		w.WriteHeader(http.StatusNoContent)
	}
}

// read returns the request's body. It does not trust a large Content-Length, and allocates memory only
// as the bytes arrive.
func (h *pipelineHandler) read(r *http.Request) ([]byte, error) {
	body := &budgetReader{r: r.Body, budget: h.held, maxBytes: h.maxBytes}
	defer body.release()
	var b bytes.Buffer
	b.Grow(int(min(max(r.ContentLength, 0), firstReadSize)) + bytes.MinRead)
	_, err := b.ReadFrom(body)
	return b.Bytes(), err
}

// streamHandler handles GET /raft/stream/TYPE/ID, where ID identifies the member making the request. The
// response body is the stream to that member, so the handler does not return until the stream is closed.
type streamHandler struct {
	tr *Transport
}

// ServeHTTP checks the request, and then hands the connection to the streamWriter for the requesting peer.
func (h *streamHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet {
		// Set the version even on error responses, because the dialing member gives up without it.
		w.Header().Set(versionHeader, version.Compatible)
	}
	if !h.tr.checkRequest(w, r, http.MethodGet) {
		return
	}
	typ, p, ok := h.identify(w, r)
	if !ok {
		return
	}

	w.WriteHeader(http.StatusOK)
	control := http.NewResponseController(w)
	if err := control.Flush(); err != nil {
		h.tr.lg.Warn("cannot open a stream", "peer", p.id, "stream", typ, "error", err)
		return
	}

	closed := newCloser()
	p.attachOutgoingConn(&outgoingConn{
		t:       typ,
		Writer:  w,
		flusher: control,
		Closer:  closed,
		// Leave a moment for the end of the response to be written. If the response were cut off,
		// the peer's TLS layer would report a corrupt record.
		interrupt: func() { _ = control.SetWriteDeadline(time.Now().Add(100 * time.Millisecond)) },
	})
	<-closed.c
}

// identify returns the type of the requested stream and the peer that is asking for it. If it returns
// false, it has already written an error response.
func (h *streamHandler) identify(w http.ResponseWriter, r *http.Request) (typ streamType, p *peer, ok bool) {
	switch path.Dir(r.URL.Path) {
	case streamTypeMsgAppV2.endpoint():
		typ = streamTypeMsgAppV2
	case streamTypeMessage.endpoint():
		typ = streamTypeMessage
	default:
		h.tr.refuse(w, r, http.StatusNotFound, errInvalidPath, fmt.Errorf("%w %.64q", errInvalidPath, r.URL.Path))
		return typ, nil, false
	}

	from, err := ids.Parse(path.Base(r.URL.Path))
	if err != nil {
		h.tr.refuse(w, r, http.StatusNotFound, errInvalidFrom, errors.New(truncate(err.Error())))
		return typ, nil, false
	}
	if h.tr.Raft.IsIDRemoved(uint64(from)) {
		h.tr.refuse(w, r, http.StatusGone, errRemovedPeer, fmt.Errorf("%w %s", errRemovedPeer, from))
		return typ, nil, false
	}

	p = h.tr.peer(from)
	if p == nil {
		h.tr.addRemoteFromRequest(r) // it may be a new member that this one does not know yet
		h.tr.refuse(w, r, http.StatusNotFound, errPeerUnknown, fmt.Errorf("%w: %s", errPeerUnknown, from))
		return typ, nil, false
	}
	if to := r.Header.Get(toHeader); to != h.tr.ID.String() {
		reason := fmt.Errorf("%w: meant for %.64q, this is %s", errToMismatch, to, h.tr.ID)
		h.tr.refuse(w, r, http.StatusPreconditionFailed, errToMismatch, reason)
		return typ, nil, false
	}
	return typ, p, true
}

// A closeNotifier is an io.Closer whose Close method closes the channel c.
type closeNotifier struct {
	once sync.Once
	c    chan struct{}
}

func newCloser() *closeNotifier { return &closeNotifier{c: make(chan struct{})} }

func (c *closeNotifier) Close() error {
	c.once.Do(func() { close(c.c) })
	return nil
}

// snapshotHandler handles POST /raft/snapshot. The body consists of a length-prefixed message followed
// by the database.
//
// Invariants:
//
//  1. The database is on disk before raft receives the message, because the server loads the database as
//     soon as raft accepts the snapshot.
//  2. At any time, the handler is receiving at most one snapshot from each sender and at most maxReceiving
//     in total, so that partial files do not pile up. Any others are rejected, and their senders retry
//     later.
type snapshotHandler struct {
	tr *Transport

	mu        sync.Mutex
	receiving map[string]bool // the senders whose snapshots are being received
}

const maxReceiving = 4

func newSnapshotHandler(t *Transport) *snapshotHandler {
	return &snapshotHandler{tr: t, receiving: map[string]bool{}}
}

// begin reserves a slot for a snapshot from the given sender, and reports whether a slot was available. If
// it returns true, the caller must release the slot by calling h.end.
func (h *snapshotHandler) begin(from string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.receiving[from] || len(h.receiving) >= maxReceiving {
		return false
	}
	h.receiving[from] = true
	return true
}

func (h *snapshotHandler) end(from string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.receiving, from)
}

var (
	errWrongType    = errors.New("wrong raft message type")
	errNoStore      = errors.New("this member stores no databases")
	errSnapshotBusy = errors.New("another snapshot is being received")
)

// ServeHTTP saves the database, then passes the message to raft.
func (h *snapshotHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	start := time.Now()
	if !h.tr.checkRequest(w, r, http.MethodPost) {
		return
	}
	h.tr.addRemoteFromRequest(r)

	from := h.tr.fromLabel(r)
	if !h.begin(from) {
		h.tr.refuse(w, r, http.StatusServiceUnavailable, errSnapshotBusy, errSnapshotBusy)
		return
	}
	defer h.end(from)
	inflight := snapshotRecvInflights.WithLabelValues(from)
	inflight.Inc()
	defer inflight.Dec()

	if !h.receive(w, r, from) {
		snapshotRecvFailures.WithLabelValues(from).Inc()
		return
	}
	w.WriteHeader(http.StatusNoContent)
	snapshotRecvSuccess.WithLabelValues(from).Inc()
	snapshotReceiveSeconds.WithLabelValues(from).Observe(time.Since(start).Seconds())
}

// receive saves the snapshot's database and passes its message to raft. If it returns false, it has
// already written an error response.
func (h *snapshotHandler) receive(w http.ResponseWriter, r *http.Request, from string) bool {
	body := &minRateReader{r: r.Body, control: http.NewResponseController(w)}
	m, err := newMessageDecoder(body).decode()
	if err != nil {
		h.tr.countFailed(r)
		reason := fmt.Errorf("failed to decode raft message (%w)", unexpected(err))
		h.tr.refuse(w, r, http.StatusBadRequest, reason, reason)
		return false
	}
	if m.Type != pb.MsgSnap {
		h.tr.refuse(w, r, http.StatusBadRequest, errWrongType, fmt.Errorf("%w: %s", errWrongType, m.Type))
		return false
	}
	// Check the message first, to avoid downloading a large database only to reject it.
	if !h.tr.allowMessage(w, r, &m) {
		return false
	}

	index := m.Snapshot.Metadata.Index
	h.tr.lg.Info("receiving a snapshot", "from", ids.ID(m.From), "index", index)
	n, err := h.save(body, index)
	if err != nil {
		reason := fmt.Errorf("failed to save KV snapshot (%w)", err)
		h.tr.countFailed(r)
		h.tr.refuse(w, r, http.StatusInternalServerError, reason, reason)
		return false
	}
	receivedBytes.WithLabelValues(from).Add(float64(n + int64(m.Size())))
	h.tr.lg.Info("received a snapshot", "from", ids.ID(m.From), "index", index, "bytes", n)

	// The request's context may already be canceled. Nothing is read while the database is being
	// synced, and after ConnReadTimeout without a read, net/http assumes that the sender is gone.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), snapshotResponseTimeout)
	defer cancel()
	if err := h.tr.process(ctx, m); err != nil {
		reason := fmt.Errorf("failed to process raft message (%w)", err)
		h.tr.refuse(w, r, http.StatusInternalServerError, reason, reason)
		return false
	}
	return true
}

func (h *snapshotHandler) save(body io.Reader, index uint64) (int64, error) {
	if h.tr.Snapshotter == nil {
		return 0, errNoStore
	}
	return h.tr.Snapshotter.SaveDBFrom(body, index)
}
