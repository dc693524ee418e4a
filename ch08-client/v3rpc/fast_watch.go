package v3rpc

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/mvcc"
)

const (
	fieldWatchID = 2
	// fieldWatchEvents is the number of WatchResponse.events. It is the highest one, so the events are
	// the last part of the encoding.
	fieldWatchEvents = 11
)

// watchResponse is a WatchResponse whose events are encoded already, once for all their watchers. Only
// the frame without the events differs between watchers:
//
//	0a 0f ‹header› 10 07        frame: header, watch_id 7
//	5a 0d ‹event› 5a 0d ‹event› the same bytes for every watcher
//
// The header is the same for all watchers of a stream at one revision, so it is encoded once for them.
type watchResponse struct {
	frame  pb.WatchResponse
	events []mvcc.Event

	header []byte // encoded, of the responses with this revision and term:
	rev    int64
	term   uint64
}

// Size returns the number of bytes that AppendTo appends.
func (a *watchResponse) Size() int {
	n := a.frameSize()
	for _, e := range a.events {
		n += eventSize(e)
	}
	return n
}

// AppendTo appends the encoding as etcdserverpb.WatchResponse.
func (a *watchResponse) AppendTo(b []byte) []byte {
	b = a.appendFrame(b)
	for _, e := range a.events {
		b = protowire.AppendTag(b, fieldWatchEvents, protowire.BytesType)
		b = protowire.AppendBytes(b, e)
	}
	return b
}

// isPlain reports whether the frame has only a header and an ID, as in nearly all responses.
func (a *watchResponse) isPlain() bool {
	f := &a.frame
	return !f.Created && !f.Canceled && !f.Fragment && f.CompactRevision == 0 && f.CancelReason == ""
}

func (a *watchResponse) frameSize() int {
	if !a.isPlain() {
		return a.frame.SizeVT()
	}
	n := len(a.encodedHeader())
	if id := a.frame.WatchId; id != 0 {
		n += 1 + protowire.SizeVarint(uint64(id))
	}
	return n
}

func (a *watchResponse) appendFrame(b []byte) []byte {
	if !a.isPlain() {
		return a.appendWholeFrame(b)
	}
	b = append(b, a.encodedHeader()...)
	if id := a.frame.WatchId; id != 0 {
		b = protowire.AppendTag(b, fieldWatchID, protowire.VarintType)
		b = protowire.AppendVarint(b, uint64(id))
	}
	return b
}

// encodedHeader encodes the header if it has changed. Only revision and term change during a stream.
func (a *watchResponse) encodedHeader() []byte {
	h := a.frame.Header
	if len(a.header) > 0 && a.rev == h.Revision && a.term == h.RaftTerm {
		return a.header
	}
	headerOnly := watchResponse{frame: pb.WatchResponse{Header: h}}
	a.header = headerOnly.appendWholeFrame(a.header[:0])
	a.rev, a.term = h.Revision, h.RaftTerm
	return a.header
}

func (a *watchResponse) appendWholeFrame(b []byte) []byte {
	size := a.frame.SizeVT()
	frame := append(b, make([]byte, size)...)
	if _, err := a.frame.MarshalToSizedBufferVTStrict(frame[len(b):]); err != nil {
		panic(fmt.Sprintf("v3rpc: encoding the %d-byte frame of a watch response: %v", size, err))
	}
	return frame
}

// eventSize returns the size of an event in a response.
func eventSize(e mvcc.Event) int { return 1 + protowire.SizeBytes(len(e)) }

// fittingEvents returns the number of events, at least one, that fit with a frame of frameSize bytes
// into a response below limit bytes.
func fittingEvents(frameSize int, events []mvcc.Event, limit int) int {
	size := frameSize
	for i, e := range events {
		size += eventSize(e)
		if i > 0 && size >= limit {
			return i
		}
	}
	return len(events)
}
