package wire

import (
	"google.golang.org/protobuf/encoding/protowire"
)

// Message is the interface that hand-written protobuf messages implement so that they can be encoded.
type Message interface {
	// Size returns the length of the encoding in bytes.
	Size() int
	// AppendTo appends the encoding to b. It must append exactly Size bytes.
	AppendTo(b []byte) []byte
}

// Marshal returns the encoding of m in a new slice. The error is always nil, and exists only to
// match the signature that other protobuf libraries use.
func Marshal[M Message](m M) ([]byte, error) {
	return m.AppendTo(make([]byte, 0, m.Size())), nil
}

// appendTag appends a field's tag. It is faster than protowire.AppendTag, because the compiler can
// compute the tag of a constant field number. The speed matters because logs, streams and snapshots
// contain a great many tags.
func appendTag(b []byte, field protowire.Number, typ protowire.Type) []byte {
	return appendVarint(b, protowire.EncodeTag(field, typ))
}

func sizeTag(field protowire.Number) int { return protowire.SizeVarint(uint64(field) << 3) }

func appendVarint(b []byte, v uint64) []byte {
	for v >= 0x80 {
		b = append(b, byte(v)|0x80)
		v >>= 7
	}
	return append(b, byte(v))
}

// AppendVarint appends an integer or enum field. A negative value must be sign-extended, as in
// uint64(int64(v)), and takes ten bytes.
func AppendVarint(b []byte, field protowire.Number, v uint64) []byte {
	return appendVarint(appendTag(b, field, protowire.VarintType), v)
}

// SizeVarint returns the number of bytes that AppendVarint appends.
func SizeVarint(field protowire.Number, v uint64) int {
	return sizeTag(field) + protowire.SizeVarint(v)
}

// AppendVarints appends a repeated integer field in the unpacked form of proto2, with a tag for
// each element.
func AppendVarints(b []byte, field protowire.Number, vs []uint64) []byte {
	for _, v := range vs {
		b = AppendVarint(b, field, v)
	}
	return b
}

// SizeVarints returns the number of bytes that AppendVarints appends.
func SizeVarints(field protowire.Number, vs []uint64) (n int) {
	for _, v := range vs {
		n += SizeVarint(field, v)
	}
	return n
}

// AppendBool appends a bool field.
func AppendBool(b []byte, field protowire.Number, v bool) []byte {
	return AppendVarint(b, field, protowire.EncodeBool(v))
}

// SizeBool returns the number of bytes that AppendBool appends.
func SizeBool(field protowire.Number) int { return sizeTag(field) + 1 }

// AppendBytes appends a bytes field, unless v is nil.
func AppendBytes(b []byte, field protowire.Number, v []byte) []byte {
	if v == nil {
		return b
	}
	return append(AppendNested(b, field, len(v)), v...)
}

// SizeBytes returns the number of bytes that AppendBytes appends.
func SizeBytes(field protowire.Number, v []byte) int {
	if v == nil {
		return 0
	}
	return SizeNested(field, len(v))
}

// AppendText appends a string field, even if v is empty.
func AppendText(b []byte, field protowire.Number, v string) []byte {
	return protowire.AppendString(appendTag(b, field, protowire.BytesType), v)
}

// SizeText returns the number of bytes that AppendText appends.
func SizeText(field protowire.Number, v string) int { return SizeNested(field, len(v)) }

// AppendNested appends the tag and the length of a nested message. The caller then appends the
// message itself.
func AppendNested(b []byte, field protowire.Number, size int) []byte {
	return appendVarint(appendTag(b, field, protowire.BytesType), uint64(size))
}

// SizeNested returns the size of a nested message, including its tag and length.
func SizeNested(field protowire.Number, size int) int {
	return sizeTag(field) + protowire.SizeBytes(size)
}
