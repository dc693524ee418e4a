package wire

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
)

// A Decoder iterates over the fields of one encoded message. The first error stops the iteration
// and is reported by Err. Any value that is read after an error is zero.
//
// Invariants:
//  1. buf runs from the start of the outermost message to the end of the message being decoded, and
//     buf[at] is the next unread byte. Offsets in errors therefore match a hex dump of the whole
//     input.
//  2. pending is true if a tag has been read but its value has not. Next skips such a value.
//  3. After an error, at == len(buf), which ends the iteration.
type Decoder struct {
	message  string
	buf      []byte
	at       int
	field    protowire.Number
	fieldAt  int // offset of the current field's tag
	typ      protowire.Type
	pending  bool
	aliasing bool
	err      error
}

// ErrWireType indicates that a known field has the wrong wire type. The input may be valid protobuf,
// but it is not the expected kind of message. The Decoder returns this error wrapped.
var ErrWireType = errors.New("wrong wire type")

// ErrTag indicates that a field's tag is invalid. The Decoder returns this error wrapped.
var ErrTag = errors.New("no tag with a field number from 1 to 536870911")

// NewDecoder returns a Decoder for the fields of b. The message argument is the name to use in errors.
func NewDecoder(message string, b []byte) Decoder {
	return Decoder{message: message, buf: b}
}

// Aliasing returns a copy of d whose Bytes method returns slices of the input rather than copies. The
// decoded message then owns the input, so the caller must never modify the input again.
func (d Decoder) Aliasing() Decoder {
	d.aliasing = true
	return d
}

// Next advances to the next field, and reports whether there is one.
func (d *Decoder) Next() bool {
	if d.pending {
		d.skip()
	}
	if d.at == len(d.buf) {
		return false
	}

	// Fields 1 to 15 are by far the most common, and their tags fit in one byte.
	d.fieldAt = d.at
	if b := d.buf[d.at]; b < 0x80 && b >= 1<<3 {
		d.field = protowire.Number(b >> 3)
		d.typ = protowire.Type(b & 7)
		d.pending = true
		d.at++
		return true
	}

	field, typ, n := protowire.ConsumeTag(d.buf[d.at:])
	// ConsumeTag accepts larger field numbers to support a legacy format, which this project does
	// not use.
	if n < 0 || field > protowire.MaxValidNumber {
		d.fail(ErrTag)
		return false
	}
	d.field, d.typ = field, typ
	d.pending = true
	d.at += n
	return true
}

// Field returns the number of the current field.
func (d *Decoder) Field() protowire.Number { return d.field }

// Err returns the first error that the Decoder encountered, or nil.
func (d *Decoder) Err() error { return d.err }

// Varint reads the current field as an integer. As protobuf specifies, the caller truncates the
// result to the field's type, for example with int32(v).
func (d *Decoder) Varint() uint64 {
	if !d.expect(protowire.VarintType) {
		return 0
	}
	v, n := protowire.ConsumeVarint(d.buf[d.at:])
	if n < 0 {
		d.fail(protowire.ParseError(n))
		return 0
	}
	d.at += n
	return v
}

// Bool reads the current field as a bool. Any nonzero value is true.
func (d *Decoder) Bool() bool { return protowire.DecodeBool(d.Varint()) }

// AppendVarints reads the current field as part of a repeated integer field, and appends its
// elements to the given slice. It accepts both the packed and the unpacked encoding.
func (d *Decoder) AppendVarints(to []uint64) []uint64 {
	if d.typ != protowire.BytesType {
		if v := d.Varint(); d.err == nil {
			to = append(to, v)
		}
		return to
	}

	for packed := d.bytes(); len(packed) > 0; {
		v, n := protowire.ConsumeVarint(packed)
		if n < 0 {
			d.fail(protowire.ParseError(n))
			break
		}
		to = append(to, v)
		packed = packed[n:]
	}
	return to
}

// Bytes reads the current field as bytes. It returns a copy unless the Decoder came from Aliasing.
// The result is nil only after an error.
func (d *Decoder) Bytes() []byte {
	v := d.bytes()
	if d.err != nil {
		return nil
	}
	if d.aliasing {
		return v[:len(v):len(v)] // appending to the value must not write into the input
	}
	return append([]byte{}, v...)
}

// Text reads the current field as a string. As in proto2, the string need not be valid UTF-8.
func (d *Decoder) Text() string { return string(d.bytes()) }

// Nested reads the current field as a message with the given name, and returns a Decoder for its
// fields. The caller must pass that Decoder's error to [Decoder.Join].
func (d *Decoder) Nested(message string) Decoder {
	b := d.bytes()
	return Decoder{message: message, buf: d.buf[:d.at], at: d.at - len(b), aliasing: d.aliasing}
}

// Join passes the error from a nested message's Decoder up to d, which then stops iterating. It does
// nothing if err is nil or d has already failed.
func (d *Decoder) Join(err error) {
	if err != nil && d.err == nil {
		d.err = fmt.Errorf("%s: field %d: %w", d.message, d.field, err)
		d.at, d.pending = len(d.buf), false
	}
}

// bytes returns the current field's bytes without copying them.
func (d *Decoder) bytes() []byte {
	if !d.expect(protowire.BytesType) {
		return nil
	}
	v, n := protowire.ConsumeBytes(d.buf[d.at:])
	if n < 0 {
		d.fail(protowire.ParseError(n))
		return nil
	}
	d.at += n
	return v
}

// skip advances past the current field's value, whatever its wire type.
func (d *Decoder) skip() {
	n := protowire.ConsumeFieldValue(d.field, d.typ, d.buf[d.at:])
	if n < 0 {
		d.fail(protowire.ParseError(n))
		return
	}
	d.pending = false
	d.at += n
}

// expect marks the current value as read, and reports whether it has the wire type typ.
func (d *Decoder) expect(typ protowire.Type) bool {
	if d.err != nil {
		return false
	}
	if !d.pending {
		panic(fmt.Sprintf("wire: %s field %d at offset %d is read twice, or before Next", d.message, d.field, d.fieldAt))
	}

	d.pending = false
	if d.typ != typ {
		d.fail(fmt.Errorf("%w %d, want %d", ErrWireType, d.typ, typ))
		return false
	}
	return true
}

func (d *Decoder) fail(err error) {
	where := fmt.Sprintf("field %d ", d.field)
	if err == ErrTag {
		where = "" // d.field still refers to the previous field
	}
	d.err = fmt.Errorf("%s: %sat offset %d: %w", d.message, where, d.fieldAt, err)
	d.at, d.pending = len(d.buf), false
}
