package rafthttp

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/logbound"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A streamReader opens one of the two streams from a peer, and reads messages from that stream. Whenever
// the stream breaks, the streamReader opens a new one.
//
// Invariants:
//
//  1. There is at most one connection at a time.
//  2. Attempts to connect are at least DialRetryInterval apart. The interval does not grow after
//     failures, because a peer that has restarted needs its streams immediately.
//  3. If the queue for an incoming message (recvc or propc) is full, the message is dropped. A slow raft
//     node therefore never keeps the stream from being read.
type streamReader struct {
	peerID ids.ID
	typ    streamType
	tr     *Transport
	picker *urlPicker
	status *peerStatus
	recvc  *mailbox
	propc  *mailbox

	dropLog dropLog
	refused logbound.Incident // limits the logging of messages that fail checkMessage

	mu     sync.Mutex
	paused bool

	ctx    context.Context
	cancel context.CancelFunc
	done   chan struct{}
}

const (
	errorBodyBytes = 4 << 10 // how much of an error response is read
	readerBytes    = 8 << 10 // the size of the read buffer, which larger messages bypass
)

func (t *Transport) startStreamReader(p *peer, typ streamType) *streamReader {
	r := &streamReader{
		peerID:  p.id,
		typ:     typ,
		tr:      t,
		picker:  p.picker,
		status:  p.status,
		recvc:   p.recvc,
		propc:   p.propc,
		done:    make(chan struct{}),
		dropLog: dropLog{lg: t.lg, receiver: "raft", peer: p.id},
	}
	r.ctx, r.cancel = context.WithCancel(p.ctx)
	go r.run()
	return r
}

// stop closes the stream, and waits for the reader's goroutine to exit.
func (cr *streamReader) stop() {
	cr.cancel()
	<-cr.done
}

// setPaused sets whether incoming messages are discarded instead of being queued.
func (cr *streamReader) setPaused(paused bool) {
	cr.mu.Lock()
	defer cr.mu.Unlock()
	cr.paused = paused
}

func (cr *streamReader) run() {
	defer close(cr.done)
	for cr.ctx.Err() == nil {
		start := time.Now()
		cr.once()
		cr.waitUntil(start.Add(cr.tr.DialRetryInterval))
	}
}

func (cr *streamReader) waitUntil(at time.Time) {
	select {
	case <-time.After(time.Until(at)):
	case <-cr.ctx.Done():
	}
}

// once opens a single stream and reads from it until the stream breaks.
func (cr *streamReader) once() {
	ctx, cancel := context.WithCancel(cr.ctx)
	defer cancel()

	body, err := cr.dial(ctx)
	if err != nil {
		if cr.ctx.Err() == nil {
			cr.status.deactivate(failureType{source: string(cr.typ), action: "dial"}, err)
		}
		return
	}

	cr.status.activate()
	cr.tr.lg.Info("opened a stream from a peer", "peer", cr.peerID, "stream", cr.typ)
	err = cr.decodeLoop(body)
	_ = body.Close()
	if cr.ctx.Err() == nil {
		cr.status.deactivate(failureType{source: string(cr.typ), action: "read"}, err)
		cr.tr.lg.Info("lost a stream from a peer", "peer", cr.peerID, "stream", cr.typ, "error", err)
	}
}

// dial requests the stream from the peer.
func (cr *streamReader) dial(ctx context.Context) (io.ReadCloser, error) {
	u, ok := cr.picker.pick()
	if !ok {
		return nil, fmt.Errorf("rafthttp: peer %s has no known URL", cr.peerID)
	}

	req, err := cr.tr.newRequest(ctx, http.MethodGet, u, cr.typ.endpoint()+"/"+cr.tr.ID.String(), nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set(toHeader, cr.peerID.String())

	resp, err := cr.tr.streamRt.RoundTrip(req)
	if err != nil {
		cr.picker.unreachable(u)
		return nil, err
	}
	if err := cr.check(resp, u); err != nil {
		_ = resp.Body.Close()
		return nil, err
	}
	return resp.Body, nil
}

// check returns an error unless resp, the response from u, is the start of a stream. After an error, the next
// attempt to open the stream will use the peer's next URL.
func (cr *streamReader) check(resp *http.Response, u url.URL) error {
	switch resp.StatusCode {
	case http.StatusOK:
		if err := checkStreamSupport(resp.Header); err != nil {
			cr.picker.unreachable(u)
			return err
		}
		return nil
	case http.StatusGone: // this member has been removed from the cluster
		cr.picker.unreachable(u)
		cr.tr.reportCriticalError(ErrMemberRemoved)
		return ErrMemberRemoved
	}

	cr.picker.unreachable(u)
	text, _ := io.ReadAll(io.LimitReader(resp.Body, errorBodyBytes))
	return cr.tr.refusalError(cr.peerID, resp, text)
}

// decodeLoop reads and queues messages until the stream ends, and returns the reason why it ended.
func (cr *streamReader) decodeLoop(body io.Reader) error {
	counted := &countingReader{r: body, count: receivedBytes.WithLabelValues(cr.peerID.String())}
	dec := cr.typ.decoder(bufio.NewReaderSize(counted, readerBytes), uint64(cr.tr.ID), uint64(cr.peerID))
	for {
		m, err := dec.decode()
		if err != nil {
			if !errors.Is(err, io.EOF) {
				receivedFailures.WithLabelValues(cr.peerID.String()).Inc()
			}
			return err
		}

		// A request may have failed while this stream was open. If no further request is made, only the
		// stream can show that the peer is reachable.
		if isLinkHeartbeatMessage(&m) {
			cr.status.activate()
		}
		cr.take(m)
	}
}

// take queues an incoming message for raft. It discards the stream's keepalive messages (see
// linkHeartbeat), and any message that checkMessage rejects.
func (cr *streamReader) take(m pb.Message) {
	cr.mu.Lock()
	paused := cr.paused
	cr.mu.Unlock()

	if paused || isLinkHeartbeatMessage(&m) {
		return
	}
	if err := cr.tr.checkMessage(&m); err != nil {
		if cr.refused.Occurred() {
			cr.tr.lg.Warn("refusing messages on a stream",
				"peer", cr.peerID, "stream", cr.typ, "type", m.Type, "error", err)
		}
		return
	}

	queue := cr.recvc
	if m.Type == pb.MsgProp {
		queue = cr.propc
	}
	if !queue.put(m) {
		cr.dropLog.dropped(&m)
		receivedFailures.WithLabelValues(cr.peerID.String()).Inc()
		return
	}
	cr.dropLog.delivered()
}
