package v2http

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/api/limit"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/membership"
)

// keysHandler serves /v2/keys.
type keysHandler struct {
	lg      *slog.Logger
	server  Server
	guard   Guard
	serving context.Context // canceling it ends all watches
	encoded encodedEvents
}

func (h *keysHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !AllowMethod(w, r, "HEAD", "GET", "PUT", "POST", "DELETE") {
		return
	}
	w.Header().Set(clusterIDHeader, h.server.ClusterID().String())

	if err := parseForm(w, r); err != nil {
		writeKeyError(w, v2store.NewError(v2store.EcodeInvalidForm, err.Error(), 0))
		return
	}
	start := time.Now()
	q, refusal := parseKeyRequest(r, start)
	if refusal != nil {
		writeKeyError(w, refusal)
		return
	}

	write := r.Method != http.MethodGet && r.Method != http.MethodHead
	if !h.guard.MayUseKey(r, q.key(), write, q.Recursive) {
		writeKeyError(w, v2store.NewError(v2store.EcodeUnauthorized, "Insufficient credentials", 0))
		return
	}

	if q.Wait && !q.Quorum {
		h.handleKeyWatch(w, r, q)
		return
	}

	countReceived(q.Method)
	e, err := h.do(r.Context(), q)
	if err != nil {
		refusal := asKeyError(err)
		countFailed(q.Method, refusal.StatusCode())
		writeKeyError(w, refusal)
		return
	}
	h.writeKeyEvent(w, q, e)
	countDone(q.Method, start)
}

// maxBody is the maximum size of a request body. It is net/http's limit for a form, which etcd 3.4
// also uses.
const maxBody = 10 << 20

// parseForm calls r.ParseForm, and then discards whatever is left of the body. That is necessary because
// net/http does not notice that a client has disconnected until the whole body has been read.
func parseForm(w http.ResponseWriter, r *http.Request) error {
	if err := r.ParseForm(); err != nil || r.ContentLength == 0 {
		return err
	}
	_, err := io.Copy(io.Discard, http.MaxBytesReader(w, r.Body, maxBody))
	return err
}

// do executes a read or a write.
func (h *keysHandler) do(ctx context.Context, q *keyRequest) (*v2store.Event, error) {
	if q.Method == http.MethodGet || q.Method == http.MethodHead {
		return h.server.GetV2(q.Path, q.Recursive) // the result is always sorted, so q.Sorted is irrelevant
	}
	if q.Method == http.MethodPut && apply.IsAttributesPath(q.Path) {
		return nil, v2store.NewError(v2store.EcodeKeyIsReserved, q.Path, 0)
	}
	return h.server.DoV2(ctx, &q.Request)
}

func (h *keysHandler) writeKeyEvent(w http.ResponseWriter, q *keyRequest, e *v2store.Event) {
	index, status := e.EtcdIndex, http.StatusOK
	if e.IsCreated() {
		status = http.StatusCreated
	}
	if q.noValueOnSuccess && leavesNode(e.Action) {
		e = &v2store.Event{Action: e.Action}
	}

	body := encodeEvent(e)
	h.setIndexHeaders(w, index)
	w.WriteHeader(status)
	_, _ = w.Write(body) // an error only means that the client has gone away
}

// leavesNode reports whether the given action is a write after which the node exists.
func leavesNode(action string) bool {
	switch action {
	case v2store.Set, v2store.Create, v2store.Update, v2store.CompareAndSwap:
		return true
	}
	return false
}

// setIndexHeaders sets the headers that tell the client how recent the response is.
func (h *keysHandler) setIndexHeaders(w http.ResponseWriter, etcdIndex uint64) {
	header := w.Header()
	header.Set("Content-Type", "application/json")
	header.Set("X-Etcd-Index", strconv.FormatUint(etcdIndex, 10))
	header.Set("X-Raft-Index", strconv.FormatUint(h.server.CommittedIndex(), 10))
	header.Set("X-Raft-Term", strconv.FormatUint(h.server.AppliedTerm(), 10))
}

// asKeyError converts err into the error that the client sees. For an error from the v2 tree, it
// removes the /1 prefix from the key. Any other error is reported as an internal error, which means
// that the request may or may not have taken effect.
func asKeyError(err error) *v2store.Error {
	refusal, ok := errors.AsType[*v2store.Error](err)
	if !ok {
		return v2store.NewError(v2store.EcodeRaftInternal, err.Error(), 0)
	}
	shown := *refusal
	shown.Cause = strings.TrimPrefix(refusal.Cause, membership.StoreKeysPrefix)
	return &shown
}

func writeKeyError(w http.ResponseWriter, e *v2store.Error) {
	w.Header().Set("X-Etcd-Index", strconv.FormatUint(e.Index, 10))
	writeBody(w, e.StatusCode(), append(encode(e), '\n'))
}

// handleKeyWatch serves a watch. It sends the headers immediately, and then the first event or, for
// a stream, every event. The watch ends early if the client disconnects, loses its permission or
// lets its event buffer fill up, or if the server stops. As in the v3 API, a watch that began
// before authentication was enabled is allowed to continue.
func (h *keysHandler) handleKeyWatch(w http.ResponseWriter, r *http.Request, q *keyRequest) {
	predatesAuth := !h.guard.Enabled()
	watcher, err := h.server.WatchV2(q.Path, q.Recursive, q.Stream, q.Since)
	if err != nil {
		writeKeyError(w, asKeyError(err))
		return
	}
	defer watcher.Remove()
	stopOnDisconnect := context.AfterFunc(r.Context(), watcher.Remove)
	defer stopOnDisconnect()
	stopOnShutdown := context.AfterFunc(h.serving, watcher.Remove)
	defer stopOnShutdown()

	// A watch can wait forever, so anonymous clients could tie up every connection with watches and
	// lock out authenticated users. An anonymous watch therefore leaves its connection counted as
	// idle, so that it may be closed. A v2 client that is disconnected simply polls again.
	if !h.guard.IsUser(r) {
		limit.Unprotect(r.Context())
	}

	h.setIndexHeaders(w, watcher.StartIndex())
	w.WriteHeader(http.StatusOK)
	conn := http.NewResponseController(w)
	if conn.Flush() != nil {
		return
	}

	for e := range watcher.EventChan() { // the channel is closed when the watcher is removed
		if !predatesAuth && !h.guard.MayUseKey(r, q.key(), false, q.Recursive) {
			return
		}
		if _, err := w.Write(h.encoded.of(e)); err != nil {
			return
		}
		if !q.Stream || conn.Flush() != nil {
			return
		}
	}

	// As in etcd, a server that stops breaks the response off, so that the client tries another member.
	if h.serving.Err() != nil {
		panic(http.ErrAbortHandler)
	}
}

// These metrics cover all requests for keys except watches, whose duration would be meaningless.
var (
	received = promauto.NewCounterVec(prometheus.CounterOpts{
		Namespace: "etcd", Subsystem: "http", Name: "received_total",
		Help: "v2 key requests received, by method. QGET is a quorum read.",
	}, []string{"method"})
	failed = promauto.NewCounterVec(prometheus.CounterOpts{
		Namespace: "etcd", Subsystem: "http", Name: "failed_total",
		Help: "v2 key requests that failed, by method and HTTP status.",
	}, []string{"method", "code"})
	successfulSeconds = promauto.NewHistogramVec(prometheus.HistogramOpts{
		Namespace: "etcd", Subsystem: "http", Name: "successful_duration_seconds",
		Help:    "Duration of successful v2 key requests, by method.",
		Buckets: prometheus.ExponentialBuckets(0.0005, 2, 13),
	}, []string{"method"})
)

func countReceived(method string) { received.WithLabelValues(method).Inc() }

func countFailed(method string, status int) {
	failed.WithLabelValues(method, strconv.Itoa(status)).Inc()
}

func countDone(method string, start time.Time) {
	successfulSeconds.WithLabelValues(method).Observe(time.Since(start).Seconds())
}
