package mvccpb

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"
)

// example is the example in RawKeyValue's comment.
var example = RawKeyValue{
	0x0a, 1, 'k',
	0x10, 2, 0x18, 2,
	0x20, 1,
	0x2a, 1, 'v',
	0x30, 7,
}

// The example in RawKeyValue's doc comment must be correct. Its bytes must be the encoding of kv, and both the
// accessors and Decode must read kv's fields back from them.
func TestDocCommentExample(t *testing.T) {
	kv := &KeyValue{Key: []byte("k"), CreateRevision: 2, ModRevision: 2, Version: 1, Value: []byte("v"), Lease: 7}
	b, err := kv.MarshalVTStrict()
	require.NoError(t, err)
	require.Equal(t, []byte(example), b)

	require.Equal(t, "k", string(example.Key()))
	require.Equal(t, "v", string(example.Value()))
	require.Equal(t, int64(2), example.CreateRevision())
	require.Equal(t, int64(2), example.ModRevision())
	require.Equal(t, int64(1), example.Version())
	require.Equal(t, int64(7), example.Lease())
	decoded, err := example.Decode()
	require.NoError(t, err)
	require.True(t, kv.EqualVT(decoded))
}

func TestTombstoneHasNothingButTheKey(t *testing.T) {
	r := RawKeyValue{0x0a, 1, 'k'} // The tag of the key, its length, and the key itself.
	require.Equal(t, "k", string(r.Key()))
	require.Empty(t, r.Value())
	require.Zero(t, r.CreateRevision())
	require.Zero(t, r.ModRevision())
	require.Zero(t, r.Version())
	require.Zero(t, r.Lease())
}

// WithoutValue removes the value (0x2a, 1, 'v' in example) and keeps the key, both revisions, the version and
// the lease. If there is no value, it changes nothing.
func TestWithoutValueIsWhatEtcdWouldEncode(t *testing.T) {
	require.Equal(t, RawKeyValue{0x0a, 1, 'k', 0x10, 2, 0x18, 2, 0x20, 1, 0x30, 7}, example.WithoutValue())
	none := RawKeyValue{0x0a, 1, 'k', 0x10, 2}
	require.Equal(t, none, none.WithoutValue())
}

func TestDecodedCopiesShareNoMemory(t *testing.T) {
	r := bytes.Clone(example)
	kv, err := RawKeyValue(r).Decode()
	require.NoError(t, err)
	keysOnly := RawKeyValue(r).WithoutValue()
	for i := range r {
		r[i] = 0xee
	}
	require.Equal(t, "k", string(kv.Key))
	require.Equal(t, "v", string(kv.Value))
	require.Equal(t, "k", string(keysOnly.Key()))
}

func TestAppendingToTheKeyDoesNotOverwriteTheNextField(t *testing.T) {
	r := RawKeyValue(bytes.Clone(example))
	_ = append(r.Key(), 0xff)
	require.Equal(t, example, r)
}

// If an encoding is damaged, the accessors return the fields before the damage, and zero values for the rest.
// WithoutValue leaves such bytes as they are, and Decode refuses them.
func TestAccessorsReturnTheFieldsBeforeDamagedBytes(t *testing.T) {
	// The tag 0x0a begins the key, and 0x10 begins the create revision.
	for _, c := range []struct {
		name string
		raw  RawKeyValue
		key  string
	}{
		{"nothing", nil, ""},
		{"length beyond the end", RawKeyValue{0x0a, 9, 'k'}, ""},
		{"length of 2^63", RawKeyValue{0x0a, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f}, ""},
		{"cut after the key", RawKeyValue{0x0a, 1, 'k', 0x10}, "k"},
		{"field number 0", RawKeyValue{0x0a, 1, 'k', 0x02, 1, 'x'}, "k"},
		{"an open group", RawKeyValue{0x0a, 1, 'k', 0x0b, 0x0a, 1, 'x'}, "k"},
		{"varint of 11 bytes",
			RawKeyValue{0x0a, 1, 'k', 0x10, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 1}, "k"},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Equal(t, c.key, string(c.raw.Key()))
			require.Zero(t, c.raw.CreateRevision())
			require.Equal(t, c.raw, c.raw.WithoutValue())
			if len(c.raw) > 0 {
				_, err := c.raw.Decode()
				require.ErrorContains(t, err, "decode stored key-value")
				require.False(t, isIntact(c.raw))
			}
		})
	}
}

// The test appends a field that announces 9 bytes but has only one. WithoutValue must not hide that damage, so
// Decode must still fail.
func TestWithoutValueKeepsDamagedBytes(t *testing.T) {
	r := append(bytes.Clone(example), 0x0a, 9, 'x')
	_, err := RawKeyValue(r).WithoutValue().Decode()
	require.Error(t, err)
}

func TestAccessorsDoNotAllocate(t *testing.T) {
	var sum int64
	require.Zero(t, testing.AllocsPerRun(100, func() {
		sum += example.CreateRevision() + example.ModRevision() + example.Version() + example.Lease() +
			int64(len(example.Key())) + int64(len(example.Value()))
	}))
}

// FuzzRawKeyValue compares the accessors with two decoders, the generated one and the protobuf
// library's. The first accepts varints that overflow and the second accepts wrong wire types, so the
// test treats data as well formed only if both accept it.
func FuzzRawKeyValue(f *testing.F) {
	f.Add([]byte(example))
	f.Add([]byte{})
	f.Add([]byte{0x0a, 1, 'k', 0x0a, 2, 'k', '2', 0x10, 1, 0x10, 2})   // fields twice: the last one counts
	f.Add([]byte{0x0b, 0x0a, 1, 'x', 0x0c, 0x0a, 1, 'k', 0x78, 1})     // unknown group, unknown field
	f.Add([]byte{0x12, 1, 'x', 0x10, 5})                               // wrong wire type first
	f.Add([]byte{0x2a, 1, 'v', 0x2a, 0, 0x0a, 0x80, 0x00, 0x18, 0x7f}) // overlong length
	f.Fuzz(func(t *testing.T, data []byte) {
		r := RawKeyValue(bytes.Clone(data))
		key, value := r.Key(), r.Value()
		create, mod, version, lease := r.CreateRevision(), r.ModRevision(), r.Version(), r.Lease()
		header, whole := r.Header()
		stripped := r.WithoutValue()
		require.Equal(t, data, []byte(r), "an accessor wrote into the bytes")

		kv, official := new(KeyValue), new(KeyValue)
		if kv.UnmarshalVT(data) != nil || proto.Unmarshal(data, official) != nil {
			return
		}
		got := &KeyValue{
			Key:            key,
			CreateRevision: create,
			ModRevision:    mod,
			Version:        version,
			Value:          value,
			Lease:          lease,
		}
		kv.unknownFields, official.unknownFields = nil, nil
		require.True(t, kv.EqualVT(got), "%x: decoded %v, raw %v", data, kv, got)
		require.True(t, official.EqualVT(got), "%x: decoded %v, raw %v", data, official, got)
		require.True(t, whole, "%x", data)
		require.Equal(t, Header{key, create, mod, version, header.HasOtherFields || lease != 0}, header, "%x", data)
		kv.Value = nil
		bare, err := stripped.Decode()
		require.NoError(t, err, "%x", data)
		bare.unknownFields = nil
		require.True(t, kv.EqualVT(bare), "%x: want %v, WithoutValue %v", data, kv, bare)
	})
}

func BenchmarkRawModRevision(b *testing.B) {
	b.ReportAllocs()
	for b.Loop() {
		_ = example.ModRevision()
	}
}

func BenchmarkDecode(b *testing.B) {
	b.ReportAllocs()
	for b.Loop() {
		_, _ = example.Decode()
	}
}

func isIntact(r RawKeyValue) bool {
	_, ok := r.Header()
	return ok
}

// Decode must accept any bytes that RawKeyValue.Header reports as intact. The test truncates an encoding and
// changes a few of its bytes, as a damaged disk might.
func TestIntactBytesCanBeDecoded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		raw, err := (&KeyValue{
			Key:            []byte("k"),
			CreateRevision: 300,
			ModRevision:    400,
			Version:        2,
			Value:          []byte("value"),
			Lease:          7,
		}).MarshalVT()
		require.NoError(t, err)
		require.True(t, isIntact(raw))
		raw = raw[:rapid.IntRange(0, len(raw)).Draw(t, "length")]
		for range rapid.IntRange(0, 3).Draw(t, "changes") {
			if len(raw) > 0 {
				raw[rapid.IntRange(0, len(raw)-1).Draw(t, "at")] = rapid.Byte().Draw(t, "to")
			}
		}
		if _, err = RawKeyValue(raw).Decode(); err != nil {
			require.False(t, isIntact(raw), "%x: %v", raw, err)
		}
	})
	// The tag 0x48 marks a number in the unknown field 9, and 0x08 marks a number in field 1, the key.
	require.True(t, isIntact(RawKeyValue{0x48, 1}), "a field that a later version may add")
	require.False(t, isIntact(RawKeyValue{0x08, 1}), "a key that is a number")
}
