package codec

import (
	"bytes"
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/apply"
)

func header1() *pb.ResponseHeader {
	return &pb.ResponseHeader{ClusterId: 1<<64 - 1, MemberId: 0x8e9e05c52164694d, Revision: 42, RaftTerm: 2}
}

func stored(t testing.TB, key, value string) (mvccpb.RawKeyValue, *mvccpb.KeyValue) {
	kv := &mvccpb.KeyValue{
		Key: []byte(key), Value: []byte(value),
		CreateRevision: 2, ModRevision: 1 << 40, Version: 3, Lease: -1,
	}
	raw, err := kv.MarshalVTStrict()
	require.NoError(t, err)
	return raw, kv
}

// oneList is a view that has the same records in every range.
type oneList []mvccpb.RawKeyValue

func (oneList) FirstRev() int64 { return -1 }
func (oneList) Rev() int64      { return 42 }
func (l oneList) Range(_ interval.Interval, ro mvcc.RangeOptions) (mvcc.RangeResult, error) {
	ro.Borrow(l)
	return mvcc.RangeResult{Count: int64(len(l))}, nil
}

// listOf returns the response to a request for at most limit of the records.
func listOf(t testing.TB, limit int64, records ...mvccpb.RawKeyValue) *apply.RangeResponse {
	resp, err := apply.Range(oneList(records), &pb.RangeRequest{Limit: limit})
	require.NoError(t, err)
	resp.Header = header1()
	return resp
}

// encodings holds one response in two forms: the server's own type, and the generated protobuf message.
type encodings struct {
	name  string
	own   any
	proto proto.Message
}

func answers(t testing.TB) []encodings {
	raw, kv := stored(t, "key", "value")
	big, bigKV := stored(t, "big", string(bytes.Repeat([]byte("x"), 70_000)))
	put := &pb.PutResponse{Header: header1(), PrevKv: bigKV}
	txn := &pb.TxnResponse{Header: header1(), Succeeded: true, Responses: []*pb.ResponseOp{
		{Response: &pb.ResponseOp_ResponsePut{ResponsePut: put}},
	}}
	return []encodings{
		{"range", listOf(t, 2, raw, big, raw),
			&pb.RangeResponse{Header: header1(), Kvs: []*mvccpb.KeyValue{kv, bigKV}, More: true, Count: 3}},
		{"empty range", listOf(t, 0), &pb.RangeResponse{Header: header1()}},
		{"txn", txn.CloneVT(), txn},
		{"compaction", &pb.CompactionResponse{Header: header1()}, &pb.CompactionResponse{Header: header1()}},
		{"status", &pb.StatusResponse{Header: header1(), Version: "3.4.45", DbSize: 1 << 33, Errors: []string{"a", ""}}, &pb.StatusResponse{Header: header1(), Version: "3.4.45", DbSize: 1 << 33, Errors: []string{"a", ""}}},
	}
}

// The codec must write the same bytes as the protobuf library, and be able to read them back. Each response is
// tried both as the server's own type (a.own) and as the generated message (a.proto). Comparing bytes works because
// these messages declare their fields in the order of their numbers.
func TestCodecWritesTheProtobufEncoding(t *testing.T) {
	for _, a := range answers(t) {
		t.Run(a.name, func(t *testing.T) {
			want, err := proto.MarshalOptions{Deterministic: true}.Marshal(a.proto)
			require.NoError(t, err)
			for _, v := range []any{a.own, a.proto} {
				got, err := Codec{}.Marshal(v)
				require.NoError(t, err)
				isLargeRange := v == a.own && a.name == "range"
				require.Equal(t, isLargeRange, len(got) > 1, "only a large range is sent as several buffers")
				require.True(t, bytes.Equal(want, got.Materialize()), "%T: the bytes differ from protobuf's", v)
				got.Free()
			}

			back := a.proto.ProtoReflect().New().Interface()
			require.NoError(t, Codec{}.Unmarshal(mem.BufferSlice{mem.SliceBuffer(want)}, back))
			require.True(t, proto.Equal(a.proto, back))
		})
	}
}

// overwritingPool overwrites returned buffers, as the next user of a buffer would.
type overwritingPool struct {
	mu  sync.Mutex
	out int // buffers that are in use
}

func (p *overwritingPool) Get(n int) *[]byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.out++
	b := bytes.Repeat([]byte{0xee}, n)
	return &b
}

func (p *overwritingPool) Put(b *[]byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.out--
	for i := range (*b)[:cap(*b)] {
		(*b)[:cap(*b)][i] = 0xdd
	}
}

// The caller may overwrite a message after Marshal without changing the encoded bytes. After Free, every buffer
// must have been returned to the pool exactly once. C1, C2 and C4 in the doc comment of Codec state these
// rules.
func TestCodecReturnsBuffersToThePool(t *testing.T) {
	pool := &overwritingPool{}
	c := Codec{pool: pool}
	for _, a := range answers(t) {
		want, err := proto.Marshal(a.proto)
		require.NoError(t, err)
		out, err := c.Marshal(a.own)
		require.NoError(t, err)
		if txn, ok := a.own.(*pb.TxnResponse); ok {
			clear(txn.Responses[0].GetResponsePut().PrevKv.Value) // Simulate the reuse of the memory.
		}
		require.True(t, bytes.Equal(want, out.Materialize()), a.name)
		out.Free()
	}
	require.Zero(t, pool.out, "every buffer must be returned to the pool")
}

// splitMessage is a message that is already encoded. It counts the calls to Recycle.
type splitMessage struct{ recycled int }

func (m *splitMessage) Pieces() (before, list, after []byte) { return nil, make([]byte, 16<<10), nil }
func (m *splitMessage) Recycle()                             { m.recycled++ }

// The memory of an already encoded message is not reused until gRPC has finished with it (rule C4 of Codec).
func TestAnEncodedMessageIsRecycledAfterItIsSent(t *testing.T) {
	message := new(splitMessage)
	out, err := Codec{}.Marshal(message)
	require.NoError(t, err)

	out.Ref() // The transport keeps the message while the client does not read.
	out.Free()
	require.Zero(t, message.recycled)

	out.Free()
	require.Equal(t, 1, message.recycled)
}

// A decoded message does not change when gRPC recycles the receive buffer (rule C3 of Codec). The pool
// overwrites each buffer that Free returns to it.
func TestCodecCopiesWhatItDecodes(t *testing.T) {
	pool := &overwritingPool{}
	put := &pb.RequestOp{
		Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("a"), Value: []byte("1")}},
	}
	del := &pb.RequestOp{
		Request: &pb.RequestOp_RequestDeleteRange{
			RequestDeleteRange: &pb.DeleteRangeRequest{Key: []byte("b"), RangeEnd: []byte("c")},
		},
	}
	within := &pb.RequestOp{
		Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Success: []*pb.RequestOp{put}}},
	}
	want := &pb.TxnRequest{
		Compare: []*pb.Compare{{Key: []byte("k"), RangeEnd: []byte("l"),
			TargetUnion: &pb.Compare_Value{Value: []byte("v")}}},
		Success: []*pb.RequestOp{put, del, within},
	}
	data, err := want.MarshalVTStrict()
	require.NoError(t, err)
	for _, pieces := range []int{1, 3} { // in one buffer, and across several
		var slices mem.BufferSlice
		for i := range pieces {
			piece := data[i*len(data)/pieces : (i+1)*len(data)/pieces]
			b := pool.Get(2048) // above gRPC's threshold, so that it is returned to the pool
			*b = (*b)[:copy(*b, piece)]
			slices = append(slices, mem.NewBuffer(b, pool))
		}
		got := new(pb.TxnRequest)
		require.NoError(t, Codec{}.Unmarshal(slices, got))
		slices.Free()
		require.True(t, proto.Equal(want, got), "%d pieces", pieces)
	}
	require.Zero(t, pool.out)
}

// wrongSize is a message whose Size method disagrees with the number of bytes that it writes.
type wrongSize struct{ announced, written int }

func (l wrongSize) Size() int                { return l.announced }
func (l wrongSize) AppendTo(b []byte) []byte { return append(b, make([]byte, l.written)...) }

func TestCodecRejectsInvalidInput(t *testing.T) {
	_, err := Codec{}.Marshal(errors.New("no message"))
	require.ErrorContains(t, err, "it is not a message")
	require.ErrorContains(t, Codec{}.Unmarshal(nil, "no message"), "it is not a message")

	garbage := mem.BufferSlice{mem.SliceBuffer("\xff\xff\xff")}
	require.Error(t, Codec{}.Unmarshal(garbage, new(pb.PutRequest)))

	require.PanicsWithValue(t, "codec: codec.wrongSize announced 3 bytes and wrote 4", func() {
		_, _ = Codec{}.Marshal(wrongSize{3, 4})
	})
	require.PanicsWithValue(t, "codec: codec.wrongSize announced 5000 bytes and wrote 4", func() {
		_, _ = Codec{}.Marshal(wrongSize{5000, 4})
	})
}

func BenchmarkUnmarshal(b *testing.B) {
	for _, size := range []int{256, 16 << 10} {
		data, err := (&pb.PutRequest{Key: []byte("key-0123456789"), Value: make([]byte, size)}).MarshalVT()
		require.NoError(b, err)
		in := mem.BufferSlice{mem.SliceBuffer(data)}
		b.Run(fmt.Sprintf("put %d B", size), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if err := (Codec{}).Unmarshal(in, new(pb.PutRequest)); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
