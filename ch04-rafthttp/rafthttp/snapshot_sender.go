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

// SnapshotStore saves the database of a snapshot. The Snapshotter of chapter 5 implements it.
type SnapshotStore interface {
	// SaveDBFrom reads r to its end, and saves the data as the database of the snapshot at index.
	// It is durable when SaveDBFrom returns; after an error of r nothing is saved. It returns the
	// number of bytes.
	SaveDBFrom(r io.Reader, index uint64) (int64, error)
}

// SnapshotMessage is a MsgSnap with its database: raft's snapshot has only the v2 store, the keys
// of v3 are in the database.
type SnapshotMessage struct {
	pb.Message
	Database      io.ReadCloser
	DatabaseBytes int64 // the exact size of Database

	once sync.Once
	err  error
	done chan struct{}
}

// NewSnapshotMessage returns a message with the database db of size bytes. It closes db after
// sending.
func NewSnapshotMessage(m pb.Message, db io.ReadCloser, size int64) *SnapshotMessage {
	return &SnapshotMessage{Message: m, Database: db, DatabaseBytes: size, done: make(chan struct{})}
}

// Done is closed when the snapshot was sent, or will not be.
func (m *SnapshotMessage) Done() <-chan struct{} { return m.done }

// Err returns why the snapshot was not sent, or nil. It must not be called BEFORE Done is closed.
func (m *SnapshotMessage) Err() error { return m.err }

// errNotSent is the error of a snapshot that was not sent at all.
var errNotSent = errors.New("rafthttp: the peer is paused or has been removed")

// CloseWithError closes the database and the Done channel.
func (m *SnapshotMessage) CloseWithError(err error) {
	m.once.Do(func() {
		if closeErr := m.Database.Close(); err == nil && closeErr != nil {
			err = closeErr
		}
		m.err = err
		close(m.done)
	})
}

// sizedReader reads r, and fails unless it has exactly size bytes: the receiver cannot know
// otherwise whether the database is complete.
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
		return 0, fmt.Errorf("rafthttp: the database ends %d bytes before the announced %d: %w", e.left, e.size, io.ErrUnexpectedEOF)
	}
	return n, err
}

const (
	// Sending fails if the receiver reads nothing for this time.
	snapshotStall = 30 * time.Second
	// After the last byte the receiver syncs the database and passes the message to raft.
	snapshotResponseTimeout = 5 * time.Minute
	// The time to read the response, which is short.
	snapshotBodyTimeout = 5 * time.Second
)

// snapshotSender sends a snapshot and its database: POST /raft/snapshot. The body has the message,
// then the database, which is not kept in memory.
//
//	The outcome is reported exactly once: to raft, and to the callers that wait for the message.
type snapshotSender struct {
	to     ids.ID
	tr     *Transport
	picker *urlPicker
	status *peerStatus
	ctx    context.Context // ends with the peer
}

func newSnapshotSender(
	ctx context.Context, t *Transport, to ids.ID, picker *urlPicker, status *peerStatus,
) *snapshotSender {
	return &snapshotSender{to: to, tr: t, picker: picker, status: status, ctx: ctx}
}

// send returns when the snapshot has arrived or failed.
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
		// ReportUnreachable comes first: ReportSnapshot then makes raft probe the member again.
		s.tr.Raft.ReportUnreachable(m.To)
		s.tr.Raft.ReportSnapshot(m.To, raft.SnapshotFailure)
		return
	}
	s.status.activate()
	s.tr.Raft.ReportSnapshot(m.To, raft.SnapshotFinish)
	sentBytes.WithLabelValues(to).Add(float64(sent))
	snapshotSendSuccess.WithLabelValues(to).Inc()
	snapshotSendSeconds.WithLabelValues(to).Observe(time.Since(start).Seconds())
	s.tr.lg.Info("sent a snapshot", "peer", s.to, "index", m.Snapshot.Metadata.Index, "bytes", m.DatabaseBytes, "took", time.Since(start))
}

// post makes the request and returns how many bytes it was.
func (s *snapshotSender) post(m *SnapshotMessage) (sent int64, err error) {
	u, ok := s.picker.pick()
	if !ok {
		return 0, fmt.Errorf("rafthttp: no URL of peer %s is known", s.to)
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
