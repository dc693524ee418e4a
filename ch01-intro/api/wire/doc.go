// Package wire provides helpers for encoding protobuf messages by hand. Everything that is not encoded
// by generated code is encoded with them. That includes the messages of Raft and the write-ahead log,
// and etcdserverpb's Request and Metadata. Generated code would also work for those, but hand-written
// code shows how the encoding works, and they are encoded so often that encoding them must not allocate.
// The helpers also place stored key-value pairs in range responses and watch events without decoding
// them, which generated code cannot do.
//
// An encoded message is a sequence of fields. Each field consists of a tag, which is a varint that
// combines the field number and the wire type, followed by a value. These messages use only two
// wire types:
//
//	08 96 01        field 1, a varint: 150
//	12 02 68 69     field 2, bytes of length 2: "hi" (also used for strings and nested messages)
//
// To be encoded, a message implements [Message]. Its Size and AppendTo methods both list the fields
// in ascending order, using the matching pairs of Size and Append functions in this package.
// Decoding is a single loop over a [Decoder]:
//
//	d := wire.NewDecoder("walpb.Record", b)
//	for d.Next() {
//		switch d.Field() {
//		case 1:
//			r.Type = int64(d.Varint())
//		case 3:
//			r.Data = d.Bytes()
//		}
//	}
//	return d.Err()
//
// Fields that the loop does not read are skipped, so fields added by later versions do no harm. A
// field that the loop does read must have the wire type that the Decoder's method expects.
package wire
