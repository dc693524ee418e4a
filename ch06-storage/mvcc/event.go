package mvcc

import (
	"fmt"

	"insideetcd/ch01-intro/api/mvccpb"

	"google.golang.org/protobuf/encoding/protowire"
)

// These are the protobuf field numbers of mvccpb.Event.
const (
	fieldEventType   = 1
	fieldEventKV     = 2
	fieldEventPrevKV = 3
)

// An Event is an encoded mvccpb.Event, which can be placed in a response without encoding it again.
// Its bytes are shared by all watchers that receive it, and must not be modified. For example:
//
//	12 0c | 0a 01 6b 10 02 18 02 20 01 2a 01 76     put: kv is the stored record
//	08 01 12 05 | 0a 01 6b | 18 03                  deletion: type, key, mod_revision
//
// A watcher that asked for previous values gets the same bytes, followed by one more field:
//
//	… | 1a 0c | 0a 01 6b 10 02 18 02 20 01 2a 01 76     prev_kv: a stored record too
type Event []byte

// IsDelete reports whether the event is a deletion.
func (e Event) IsDelete() bool {
	return len(e) > 1 && e[0] == fieldEventType<<3 && e[1] == byte(mvccpb.Event_DELETE)
}

// KV returns the key-value that the event is about. The result shares memory with e. For a deletion,
// only the key and the mod revision are set.
func (e Event) KV() mvccpb.RawKeyValue { return e.field(fieldEventKV) }

// Decode returns the event as a message that shares no memory with e.
func (e Event) Decode() (*mvccpb.Event, error) {
	event := new(mvccpb.Event)
	if err := event.UnmarshalVT(e); err != nil {
		return nil, fmt.Errorf("mvcc: decode event of %d bytes: %w", len(e), err)
	}
	return event, nil
}

// field returns the contents of a length-delimited field, or nil if e does not have that field.
func (e Event) field(want protowire.Number) []byte {
	for rest := []byte(e); len(rest) > 0; {
		num, typ, n := protowire.ConsumeTag(rest)
		if n < 0 {
			break
		}
		size := protowire.ConsumeFieldValue(num, typ, rest[n:])
		if size < 0 {
			break
		}
		if num == want && typ == protowire.BytesType {
			value, _ := protowire.ConsumeBytes(rest[n:])
			return value[:len(value):len(value)]
		}
		rest = rest[n+size:]
	}
	return nil
}

// withPrevKV returns a copy of e whose prev_kv field is record. If record is nil, it returns e
// itself.
func (e Event) withPrevKV(record mvccpb.RawKeyValue) Event {
	if record == nil {
		return e
	}
	b := append(make(Event, 0, len(e)+1+protowire.SizeBytes(len(record))), e...)
	b = protowire.AppendTag(b, fieldEventPrevKV, protowire.BytesType)
	return protowire.AppendBytes(b, record)
}

// eventOf encodes the event for a record that was read from the backend. The result shares no memory
// with the record.
func eventOf(rev Revision, record mvccpb.RawKeyValue) Event {
	if rev.Tombstone {
		return encodeTombstone(rev, record.Key()).event
	}
	b := make(Event, 0, eventFrameSize(rev, len(record))+len(record))
	return append(appendEventFrame(b, rev, len(record)), record...)
}

// appendEventFrame appends the part of an encoded event that precedes its key-value. The size argument
// is the key-value's length. For a put, the event type is zero and so is left out of the encoding.
func appendEventFrame(b []byte, rev Revision, size int) []byte {
	if rev.Tombstone {
		b = appendInt(b, fieldEventType, int64(mvccpb.Event_DELETE))
	}
	b = protowire.AppendTag(b, fieldEventKV, protowire.BytesType)
	return protowire.AppendVarint(b, uint64(size))
}

func eventFrameSize(rev Revision, size int) int {
	n := 1 + protowire.SizeVarint(uint64(size))
	if rev.Tombstone {
		n += intSize(int64(mvccpb.Event_DELETE))
	}
	return n
}
