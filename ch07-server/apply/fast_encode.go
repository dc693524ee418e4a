package apply

import (
	"google.golang.org/protobuf/encoding/protowire"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/mvcc"
)

// The responses in response.go implement their own protobuf encoding, so that stored key-value pairs
// can be copied into the output without being decoded.

// These field numbers must match etcdserverpb/rpc.proto.
const (
	fieldHeader = 1

	fieldRangeKvs   = 2
	fieldRangeMore  = 3
	fieldRangeCount = 4

	fieldPutPrevKv = 2

	fieldDeleteDeleted = 2
	fieldDeletePrevKvs = 3

	fieldTxnSucceeded = 2
	fieldTxnResponses = 3

	fieldOpRange       = 1
	fieldOpPut         = 2
	fieldOpDeleteRange = 3
	fieldOpTxn         = 4
)

// Size returns the number of bytes that AppendTo appends.
func (r *RangeResponse) Size() int {
	return sizeHeader(r.Header) + sizeKvs(fieldRangeKvs, r.Kvs) +
		sizeBool(fieldRangeMore, r.More) + sizeInt64(fieldRangeCount, r.Count)
}

// AppendTo appends the encoded etcdserverpb.RangeResponse to b.
func (r *RangeResponse) AppendTo(b []byte) []byte {
	b = appendHeader(b, r.Header)
	b = appendKvs(b, fieldRangeKvs, r.Kvs)
	b = appendBool(b, fieldRangeMore, r.More)
	return appendInt64(b, fieldRangeCount, r.Count)
}

// Size returns the number of bytes that AppendTo appends.
func (r *PutResponse) Size() int {
	n := sizeHeader(r.Header)
	if r.PrevKv != nil {
		n += sizeBytes(fieldPutPrevKv, len(r.PrevKv))
	}
	return n
}

// AppendTo appends the encoded etcdserverpb.PutResponse to b.
func (r *PutResponse) AppendTo(b []byte) []byte {
	b = appendHeader(b, r.Header)
	if r.PrevKv != nil {
		b = appendBytes(b, fieldPutPrevKv, r.PrevKv)
	}
	return b
}

// Size returns the number of bytes that AppendTo appends.
func (r *DeleteRangeResponse) Size() int {
	return sizeHeader(r.Header) + sizeInt64(fieldDeleteDeleted, r.Deleted) +
		sizeKvs(fieldDeletePrevKvs, r.PrevKvs)
}

// AppendTo appends the encoded etcdserverpb.DeleteRangeResponse to b.
func (r *DeleteRangeResponse) AppendTo(b []byte) []byte {
	b = appendHeader(b, r.Header)
	b = appendInt64(b, fieldDeleteDeleted, r.Deleted)
	return appendKvs(b, fieldDeletePrevKvs, r.PrevKvs)
}

// Size returns the number of bytes that AppendTo appends.
func (r *TxnResponse) Size() int {
	n := sizeHeader(r.Header) + sizeBool(fieldTxnSucceeded, r.Succeeded)
	for i := range r.Responses {
		n += sizeBytes(fieldTxnResponses, r.Responses[i].size())
	}
	return n
}

// AppendTo appends the encoded etcdserverpb.TxnResponse to b.
func (r *TxnResponse) AppendTo(b []byte) []byte {
	b = appendHeader(b, r.Header)
	b = appendBool(b, fieldTxnSucceeded, r.Succeeded)
	for i := range r.Responses {
		b = protowire.AppendTag(b, fieldTxnResponses, protowire.BytesType)
		b = protowire.AppendVarint(b, uint64(r.Responses[i].size()))
		b = r.Responses[i].appendTo(b)
	}
	return b
}

// A wireMessage is a response that can encode itself.
type wireMessage interface {
	Size() int
	AppendTo(b []byte) []byte
}

// message returns the field of o that is set, and its field number. It returns nil if no field is
// set, which is the case in the response to an empty operation.
func (o *ResponseOp) message() (protowire.Number, wireMessage) {
	switch {
	case o.Range != nil:
		return fieldOpRange, o.Range
	case o.Put != nil:
		return fieldOpPut, o.Put
	case o.DeleteRange != nil:
		return fieldOpDeleteRange, o.DeleteRange
	case o.Txn != nil:
		return fieldOpTxn, o.Txn
	}
	return 0, nil
}

func (o *ResponseOp) size() int {
	num, m := o.message()
	if m == nil {
		return 0
	}
	return sizeBytes(num, m.Size())
}

func (o *ResponseOp) appendTo(b []byte) []byte {
	num, m := o.message()
	if m == nil {
		return b
	}
	b = protowire.AppendTag(b, num, protowire.BytesType)
	b = protowire.AppendVarint(b, uint64(m.Size()))
	return m.AppendTo(b)
}

// The following helpers omit zero scalars and nil messages, as proto3 requires.

func sizeBytes(num protowire.Number, n int) int {
	return protowire.SizeTag(num) + protowire.SizeBytes(n)
}

func appendBytes(b []byte, num protowire.Number, v []byte) []byte {
	b = protowire.AppendTag(b, num, protowire.BytesType)
	return protowire.AppendBytes(b, v)
}

func sizeBool(num protowire.Number, v bool) int {
	if !v {
		return 0
	}
	return protowire.SizeTag(num) + 1
}

func appendBool(b []byte, num protowire.Number, v bool) []byte {
	if !v {
		return b
	}
	b = protowire.AppendTag(b, num, protowire.VarintType)
	return append(b, 1)
}

func sizeInt64(num protowire.Number, v int64) int {
	if v == 0 {
		return 0
	}
	return protowire.SizeTag(num) + protowire.SizeVarint(uint64(v))
}

func appendInt64(b []byte, num protowire.Number, v int64) []byte {
	if v == 0 {
		return b
	}
	b = protowire.AppendTag(b, num, protowire.VarintType)
	return protowire.AppendVarint(b, uint64(v))
}

func sizeHeader(h *pb.ResponseHeader) int {
	if h == nil {
		return 0
	}
	return sizeBytes(fieldHeader, h.SizeVT())
}

func appendHeader(b []byte, h *pb.ResponseHeader) []byte {
	if h == nil {
		return b
	}
	b = protowire.AppendTag(b, fieldHeader, protowire.BytesType)
	b = protowire.AppendVarint(b, uint64(h.SizeVT()))
	b = appendInt64(b, 1, int64(h.ClusterId))
	b = appendInt64(b, 2, int64(h.MemberId))
	b = appendInt64(b, 3, h.Revision)
	return appendInt64(b, 4, int64(h.RaftTerm))
}

func sizeKvs(num protowire.Number, kvs []mvccpb.RawKeyValue) (n int) {
	for _, kv := range kvs {
		n += sizeBytes(num, len(kv))
	}
	return n
}

func appendKvs(b []byte, num protowire.Number, kvs []mvccpb.RawKeyValue) []byte {
	for _, kv := range kvs {
		b = appendBytes(b, num, kv)
	}
	return b
}

// tagRangeKvs is the protobuf tag that precedes each key-value pair in an encoded RangeResponse.
const tagRangeKvs = fieldRangeKvs<<3 | byte(protowire.BytesType)

// minSplicedBytes is the total size of key-value pairs below which it is cheaper to copy them than to
// send the response in pieces.
const minSplicedBytes = 16 << 10

// Pieces returns the encoding of a large response in three pieces, which avoids copying the key-value
// pairs. The middle piece, list, is the buffer that the store read the pairs into. All three pieces
// are nil if the response is small, or if the pairs have been filtered or reordered since they were
// read. The caller must not modify the pieces.
func (r *RangeResponse) Pieces() (before, list, after []byte) {
	list = r.list()
	if len(list) < minSplicedBytes {
		return nil, nil, nil
	}

	ends := make([]byte, 0, r.Size()-len(list))
	ends = appendHeader(ends, r.Header)
	n := len(ends)
	ends = appendBool(ends, fieldRangeMore, r.More)
	ends = appendInt64(ends, fieldRangeCount, r.Count)
	return ends[:n:n], list, ends[n:]
}

// Recycle lets later range requests reuse the memory that holds r's key-value pairs. Recycle may be
// called only once, after the response has been sent, and r must not be used afterward.
func (r *RangeResponse) Recycle() {
	mvcc.Recycle(r.framed)
}

// list returns the prefix of r.framed that is the encoding of r.Kvs. It returns nil if there is no
// such prefix, because the key-value pairs have been filtered or reordered.
func (r *RangeResponse) list() []byte {
	rest := r.framed
	for _, kv := range r.Kvs {
		frame := sizeBytes(fieldRangeKvs, len(kv)) - len(kv)
		if len(kv) == 0 || len(rest) < frame+len(kv) || &rest[frame] != &kv[0] {
			return nil
		}
		rest = rest[frame+len(kv):]
	}
	return r.framed[:len(r.framed)-len(rest)]
}
