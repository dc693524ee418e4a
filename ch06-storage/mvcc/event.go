package mvcc

import (
	"fmt"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/api/wire"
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
func (e Event) KV() mvccpb.RawKeyValue {
	d := wire.NewDecoder("mvccpb.Event", e).Aliasing()
	for d.Next() {
		if d.Field() == fieldEventKV {
			return d.Bytes()
		}
	}
	return nil
}

// Decode returns the event as a message that shares no memory with e.
func (e Event) Decode() (*mvccpb.Event, error) {
	event := new(mvccpb.Event)
	if err := event.UnmarshalVT(e); err != nil {
		return nil, fmt.Errorf("mvcc: decode event of %d bytes: %w", len(e), err)
	}
	return event, nil
}

// eventOf encodes the event for the record at rev. The result shares no memory with the record.
func eventOf(rev Revision, record mvccpb.RawKeyValue) Event {
	var b []byte // the type of a put is zero, and so is left out of the encoding
	if rev.Tombstone {
		b = wire.AppendVarint(b, fieldEventType, uint64(mvccpb.DELETE))
		kv := mvccpb.KeyValue{Key: record.Key(), ModRevision: rev.Main}
		record = kv.Encode()
	}
	return wire.AppendBytes(b, fieldEventKV, record)
}

// withPrevKV returns a copy of e whose prev_kv field is record. If record is nil, it returns e
// itself.
func (e Event) withPrevKV(record mvccpb.RawKeyValue) Event {
	if record == nil {
		return e
	}
	b := make([]byte, 0, len(e)+wire.SizeBytes(fieldEventPrevKV, record))
	return wire.AppendBytes(append(b, e...), fieldEventPrevKV, record)
}
