package v3rpc

import (
	"fmt"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/wire"
	"insideetcd/ch06-storage/mvcc"
)

// fieldWatchEvents is the number of the field events in etcdserverpb.WatchResponse. It is the highest
// number in the message, so the events come last in the encoding.
const fieldWatchEvents = 11

// watchResponse is a WatchResponse whose events have already been encoded, once for all watchers.
// Only the rest of the message, called the frame, differs from one watcher to the next:
//
//	0a 0f ‹header› 10 07        frame: header, watch_id 7
//	5a 0d ‹event› 5a 0d ‹event› the same bytes for every watcher
type watchResponse struct {
	frame  pb.WatchResponse
	events []mvcc.Event
}

// Size returns the number of bytes that AppendTo appends.
func (a *watchResponse) Size() int {
	n := a.frame.SizeVT()
	for _, e := range a.events {
		n += wire.SizeBytes(fieldWatchEvents, e)
	}
	return n
}

// AppendTo appends the response to b, encoded as an etcdserverpb.WatchResponse.
func (a *watchResponse) AppendTo(b []byte) []byte {
	start, size := len(b), a.frame.SizeVT()
	b = append(b, make([]byte, size)...)
	if _, err := a.frame.MarshalToSizedBufferVTStrict(b[start:]); err != nil {
		panic(fmt.Sprintf("v3rpc: encoding the %d-byte frame of a watch response: %v", size, err))
	}

	for _, e := range a.events {
		b = wire.AppendBytes(b, fieldWatchEvents, e)
	}
	return b
}

// fittingEvents returns how many of the events fit into a response that must stay below limit bytes,
// given that the rest of the response takes up frameSize bytes. The first event is always included,
// even if it is too large.
func fittingEvents(frameSize int, events []mvcc.Event, limit int) int {
	size := frameSize
	for i, e := range events {
		size += wire.SizeBytes(fieldWatchEvents, e)
		if i > 0 && size >= limit {
			return i
		}
	}
	return len(events)
}
