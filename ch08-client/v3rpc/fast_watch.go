package v3rpc

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/mvcc"
)

// These are field numbers in etcdserverpb.WatchResponse. The events field has the highest number in
// the message, so the events come last in the encoding.
const (
	fieldWatchID     = 2
	fieldWatchEvents = 11
)

// watchResponse is a WatchResponse whose events have already been encoded, once for all watchers.
// Only the rest of the message, called the frame, differs from one watcher to the next:
//
//	0a 0f ‹header› 10 07        frame: header, watch_id 7
//	5a 0d ‹event› 5a 0d ‹event› the same bytes for every watcher
//
// The watchers of a stream all get the same header for a given revision, so its encoding is cached.
type watchResponse struct {
	frame  pb.WatchResponse
	events []mvcc.Event

	// header caches the encoding of the most recent response header. The fields rev and term hold the
	// revision and the Raft term in that header.
	header []byte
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

// AppendTo appends the response to b, encoded as an etcdserverpb.WatchResponse.
func (a *watchResponse) AppendTo(b []byte) []byte {
	b = a.appendFrame(b)
	for _, e := range a.events {
		b = protowire.AppendTag(b, fieldWatchEvents, protowire.BytesType)
		b = protowire.AppendBytes(b, e)
	}
	return b
}

// isPlain reports whether the response contains nothing but a header, a watch ID and events. That is
// true of nearly all responses.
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

// encodedHeader returns the encoded header field. It reuses the previous encoding if the revision and
// the term are unchanged, since nothing else in the header changes during a stream.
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

// eventSize returns the number of bytes that e adds to a response, including its tag and length.
func eventSize(e mvcc.Event) int { return 1 + protowire.SizeBytes(len(e)) }

// fittingEvents returns how many of the events fit into a response that must stay below limit bytes,
// given that the rest of the response takes up frameSize bytes. The first event is always included,
// even if it is too large.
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
