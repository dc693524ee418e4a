package rafthttp

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A SnapshotStore saves the databases that arrive with snapshots. Chapter 5's Snapshotter implements it.
type SnapshotStore interface {
	// SaveDBFrom reads r until EOF, and durably saves the data as the database of the snapshot at
	// index. It returns the number of bytes saved. If reading fails, it saves nothing.
	SaveDBFrom(r io.Reader, index uint64) (int64, error)
}

// A SnapshotMessage is a MsgSnap together with the backend database. The database has to be sent as well,
// because the snapshot in the message contains only the data of etcd's v2 API, and not the v3 keys.
type SnapshotMessage struct {
	pb.Message
	Database      io.ReadCloser
	DatabaseBytes int64 // the exact size of Database

	once sync.Once
	err  error
	done chan struct{}
}

// NewSnapshotMessage returns a message whose database is read from db and is exactly size bytes long.
// The Transport closes db when it has finished with the message.
func NewSnapshotMessage(m pb.Message, db io.ReadCloser, size int64) *SnapshotMessage {
	return &SnapshotMessage{Message: m, Database: db, DatabaseBytes: size, done: make(chan struct{})}
}

// Done returns a channel that is closed when the snapshot has been sent or has failed.
func (m *SnapshotMessage) Done() <-chan struct{} { return m.done }

// Err returns the reason why sending failed, or nil if the snapshot was sent. Err must not be called until
// the Done channel is closed.
func (m *SnapshotMessage) Err() error { return m.err }

// errNotSent means that no attempt was made to send a snapshot.
var errNotSent = errors.New("rafthttp: the peer is paused or has been removed")

// CloseWithError ends the attempt to send m. It closes the database and the Done channel, and makes Err
// return err. A nil err means that m was sent. Only the first call has any effect.
func (m *SnapshotMessage) CloseWithError(err error) {
	m.once.Do(func() {
		if closeErr := m.Database.Close(); err == nil && closeErr != nil {
			err = closeErr
		}
		m.err = err
		close(m.done)
	})
}

// A sizedReader reads from r, and fails unless r yields exactly size bytes. The sender has to check this,
// because the receiver has no way to tell that a database is incomplete.
type sizedReader struct {
	r    io.Reader
	left int64
	size int64
}

func newSizedReader(r io.Reader, size int64) *sizedReader {
	return &sizedReader{r: r, left: size, size: size}
}

func (e *sizedReader) Read(b []byte) (int, error) {
	n, err := e.r.Read(b)
	e.left -= int64(n)
	switch {
	case e.left < 0:
		return 0, fmt.Errorf("rafthttp: the database has more than the announced %d bytes", e.size)
	case err == io.EOF && e.left > 0:
		return 0, fmt.Errorf("rafthttp: the database ends %d bytes before the announced %d: %w",
			e.left, e.size, io.ErrUnexpectedEOF)
	}
	return n, err
}

const (
	// snapshotStall is how long a snapshot's receiver may go without reading before the sender gives up.
	snapshotStall = 30 * time.Second

	// snapshotResponseTimeout is how long the sender of a snapshot waits for a response after the last
	// byte. The timeout is long because the receiver has to sync the database and pass the message to
	// raft before responding.
	snapshotResponseTimeout = 5 * time.Minute

	// snapshotBodyTimeout limits the time spent reading the body of the response to a snapshot request.
	snapshotBodyTimeout = 5 * time.Second
)

// A snapshotSender posts snapshots to /raft/snapshot. The request body consists of the message followed
// by the database, which is streamed rather than held in memory. The outcome of each snapshot is reported
// exactly once, both to raft and through the message's Done channel.
type snapshotSender struct {
	to     ids.ID
	tr     *Transport
	picker *urlPicker
	status *peerStatus
	ctx    context.Context // canceled when the peer is stopped
}

func newSnapshotSender(
	ctx context.Context, t *Transport, to ids.ID, picker *urlPicker, status *peerStatus,
) *snapshotSender {
	return &snapshotSender{to: to, tr: t, picker: picker, status: status, ctx: ctx}
}

// send sends a snapshot and tells raft whether it succeeded. It blocks until the attempt is over.
func (s *snapshotSender) send(m *SnapshotMessage) {
	to := s.to.String()
	start := time.Now()
	inflight := snapshotSendInflights.WithLabelValues(to)
	inflight.Inc()
	defer inflight.Dec()
	s.tr.lg.Info("sending a snapshot", "peer", s.to, "index", m.Snapshot.Metadata.Index, "bytes", m.DatabaseBytes)

	sent, err := s.post(m)
	m.CloseWithError(err)
	if err != nil {
		s.tr.lg.Warn("a snapshot was not sent", "peer", s.to, "index", m.Snapshot.Metadata.Index, "error", err)
		if s.ctx.Err() == nil {
			s.status.deactivate(failureType{source: "snapshot", action: "post"}, err)
		}
		sentFailures.WithLabelValues(to).Inc()
		snapshotSendFailures.WithLabelValues(to).Inc()
		// Report the peer as unreachable first. ReportSnapshot then makes raft probe the peer again.
		s.tr.Raft.ReportUnreachable(m.To)
		s.tr.Raft.ReportSnapshot(m.To, raft.SnapshotFailure)
		return
	}

	s.status.activate()
	s.tr.Raft.ReportSnapshot(m.To, raft.SnapshotFinish)
	sentBytes.WithLabelValues(to).Add(float64(sent))
	snapshotSendSuccess.WithLabelValues(to).Inc()
	snapshotSendSeconds.WithLabelValues(to).Observe(time.Since(start).Seconds())
	s.tr.lg.Info("sent a snapshot",
		"peer", s.to, "index", m.Snapshot.Metadata.Index, "bytes", m.DatabaseBytes, "took", time.Since(start))
}

// post sends m and its database to the peer in a single POST request. It returns the size of the request
// body in bytes.
func (s *snapshotSender) post(m *SnapshotMessage) (sent int64, err error) {
	u, ok := s.picker.pick()
	if !ok {
		return 0, fmt.Errorf("rafthttp: peer %s has no known URL", s.to)
	}

	var head bytes.Buffer
	enc := newMessageEncoder(&head)
	if err := enc.encode(&m.Message); err != nil {
		return 0, err
	}
	if err := enc.flush(); err != nil {
		return 0, err
	}

	ctx, cancel := context.WithCancelCause(s.ctx)
	defer cancel(nil)
	database := newSizedReader(m.Database, m.DatabaseBytes)
	body := &watchedReader{r: io.MultiReader(&head, database), progress: make(chan struct{}, 1)}
	go body.watch(ctx, cancel)

	req, err := s.tr.newRequest(ctx, http.MethodPost, u, RaftSnapshotPrefix, io.NopCloser(body))
	if err != nil {
		return 0, err
	}
	req.Header.Set("Content-Type", "application/octet-stream")
	resp, err := s.tr.pipelineRt.RoundTrip(req)
	if err != nil {
		s.picker.unreachable(u)
		if cause := context.Cause(ctx); cause != nil {
			err = fmt.Errorf("%w: %w", cause, err)
		}
		return 0, err
	}

	reading := time.AfterFunc(snapshotBodyTimeout, func() { cancel(context.DeadlineExceeded) })
	defer reading.Stop()
	if err := s.tr.checkPostResponse(resp, s.to); err != nil {
		s.picker.unreachable(u)
		return 0, err
	}
	return body.read.Load(), nil
}
