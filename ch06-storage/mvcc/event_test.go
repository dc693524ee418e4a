package mvcc

import (
	"math"
	"testing"

	"insideetcd/ch01-intro/api/mvccpb"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// However an event is built, it must have the same bytes as the generated protobuf code would produce.
func TestEventsAreEncodedAsGenerated(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func(what string, least int) []byte { return rapid.SliceOfN(rapid.Byte(), least, 300).Draw(t, what) }
		rev := Revision{
			Main:      rapid.Int64Range(2, math.MaxInt64).Draw(t, "revision"),
			Tombstone: rapid.Bool().Draw(t, "deletion"),
		}
		key, value, lease := draw("key", 1), draw("value", 0), rapid.Int64().Draw(t, "lease")
		want := &mvccpb.Event{Kv: &mvccpb.KeyValue{
			Key: key, Value: value, Lease: lease, CreateRevision: 1, ModRevision: rev.Main, Version: 3,
		}}
		record := encodePut(rev, 1, 3, key, value, lease)
		if rev.Tombstone {
			want = &mvccpb.Event{Type: mvccpb.Event_DELETE, Kv: &mvccpb.KeyValue{Key: key, ModRevision: rev.Main}}
			record = encodeTombstone(key)
		}
		event := eventOf(rev, record)
		requireEncodes(t, want, event)

		want.PrevKv = &mvccpb.KeyValue{
			Key: key, Value: draw("previous value", 0), ModRevision: 2, CreateRevision: 2, Version: 1,
		}
		previous, err := want.PrevKv.MarshalVT()
		require.NoError(t, err)
		withPrev := event.withPrevKV(previous)
		requireEncodes(t, want, withPrev)
		require.Equal(t, cap(withPrev), len(withPrev), "the size was computed exactly")
		require.Equal(t, event, event.withPrevKV(nil))
	})
}

func requireEncodes(t require.TestingT, want *mvccpb.Event, got Event) {
	bytes, err := want.MarshalVT()
	require.NoError(t, err)
	require.Equal(t, bytes, []byte(got))
	require.Equal(t, want.Type == mvccpb.Event_DELETE, got.IsDelete())
	require.Equal(t, want.Kv.Key, got.KV().Key())
	require.Equal(t, want.Kv.ModRevision, got.KV().ModRevision())
	decoded, err := got.Decode()
	require.NoError(t, err)
	require.True(t, want.EqualVT(decoded))
}

// A put, a deletion, and a deletion with a prev_kv must encode to the bytes in the comment on type Event.
//
// In protobuf, each field begins with a tag byte. An event has the tags 08 (type), 12 (kv) and 1a (prev_kv). A
// key-value has 0a (key), 10 (create revision), 18 (mod revision), 20 (version) and 2a (value). The tag of a
// message or a string is followed by its length.
func TestEventDocExample(t *testing.T) {
	record := encodePut(Revision{Main: 2}, 2, 1, []byte("k"), []byte("v"), 0)
	put := eventOf(Revision{Main: 2}, record)
	require.Equal(t, "\x12\x0c\x0a\x01k\x10\x02\x18\x02\x20\x01\x2a\x01v", string(put))
	deleted := eventOf(Revision{Main: 3, Tombstone: true}, encodeTombstone([]byte("k")))
	require.Equal(t, "\x08\x01\x12\x05\x0a\x01k\x18\x03", string(deleted))
	require.Equal(t, string(deleted)+"\x1a\x0c"+string(record), string(deleted.withPrevKV(record)))
}

// Decoding a damaged event fails, and the accessors return zero values instead of panicking. The bytes 0x12
// 0x7f announce a key-value of 127 bytes, but only one byte follows.
func TestDamagedEventIsRefused(t *testing.T) {
	_, err := Event{0x12, 0x7f, 0}.Decode()
	require.ErrorContains(t, err, "decode event of 3 bytes")
	require.Nil(t, Event{0x12, 0x7f, 0}.KV())
	require.Nil(t, Event{0xff}.KV())
	require.False(t, Event{}.IsDelete())
}
