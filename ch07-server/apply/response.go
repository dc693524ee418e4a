package apply

import (
	"sync"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/api/wire"
)

// A RangeResponse is an etcdserverpb.RangeResponse whose key-value pairs are already encoded.
//
// A range can have many thousands of pairs, and decoding them only to encode them again would be most
// of its cost. There is no need to, because protobuf encodes a nested message as a tag and a length
// followed by the message's own encoding, and that encoding is what the store holds:
//
//	0a 1a ‹header›   12 0c ‹record›  12 0d ‹record›   18 01  20 07
//	                 └ kvs                            └ more, count
//
// The gRPC codec sends the response as [RangeResponse.Pieces]. All other callers use
// [RangeResponse.Proto]. The responses to other requests are the generated messages.
type RangeResponse struct {
	Header *pb.ResponseHeader
	More   bool  // whether the limit left out some keys
	Count  int64 // number of keys in the interval, including those left out

	kvs []byte // the encoded field kvs
}

// fieldKvs is the number of the field kvs in etcdserverpb.RangeResponse.
const fieldKvs = 2

// encodeKvs copies records into a new buffer, as the field kvs of a response.
func encodeKvs(records []mvccpb.RawKeyValue) []byte {
	b := newBuffer(sizeKvs(records))
	for _, record := range records {
		b = wire.AppendBytes(b, fieldKvs, record)
	}
	return b
}

// sizeKvs returns the number of bytes that encodeKvs returns.
func sizeKvs(records []mvccpb.RawKeyValue) (n int) {
	for _, record := range records {
		n += wire.SizeBytes(fieldKvs, record)
	}
	return n
}

// Proto returns the response as the generated message, with copies of the key-value pairs. It fails only
// if a stored record is damaged.
func (r *RangeResponse) Proto() (*pb.RangeResponse, error) {
	resp := &pb.RangeResponse{Header: r.Header, More: r.More, Count: r.Count}
	if err := resp.UnmarshalVT(r.kvs); err != nil {
		return nil, err
	}
	return resp, nil
}

// Pieces returns the encoding of the response in three consecutive pieces, so that the key-value pairs
// need not be copied again. The caller must not modify the pieces.
func (r *RangeResponse) Pieces() (before, kvs, after []byte) {
	// Encoding these messages cannot fail.
	before, _ = (&pb.RangeResponse{Header: r.Header}).MarshalVTStrict()
	after, _ = (&pb.RangeResponse{More: r.More, Count: r.Count}).MarshalVTStrict()
	return before, r.kvs, after
}

// Recycle lets a later response reuse the memory of r's key-value pairs. Calling it is optional. Neither
// r nor its pieces may be used afterward.
func (r *RangeResponse) Recycle() {
	if testing.Testing() {
		clear(r.kvs) // so that a later use fails every time, and not only when the buffer has been reused
	}
	if b := r.kvs; cap(b) >= minPooledBytes {
		buffers.Put(&b)
	}
	r.kvs = nil
}

// buffers holds a *[]byte for each large response that has been recycled. Allocating a new buffer for
// every response would cost about as much as filling it, because the memory has to be cleared and the
// garbage collector would run after every few responses.
var buffers sync.Pool

// minPooledBytes is the size of the smallest buffer that is worth reusing.
const minPooledBytes = 16 << 10

// newBuffer returns an empty slice with room for size bytes.
func newBuffer(size int) []byte {
	if size >= minPooledBytes {
		b, ok := buffers.Get().(*[]byte)
		if ok && size <= cap(*b) && cap(*b) <= 2*size {
			return (*b)[:0]
		}
	}
	return make([]byte, 0, size)
}
