package wire

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
)

// Decoder walks over the fields of one encoded message. It keeps the first error, which Err
// returns, and then ends the walk; values read after an error are zero.
//
// Invariants
//  1. buf is the outermost input up to the end of this message, and at is the end of what was read:
//     offsets in errors are offsets in a hex dump of the input.
//  2. pending is true from a tag until its value is read or skipped. Next skips.
//  3. After an error at is the end, so that the walk ends.
type Decoder struct {
	message  string
	buf      []byte
	at       int
	field    protowire.Number
	fieldAt  int // where the current field's tag begins
	typ      protowire.Type
	pending  bool
	aliasing bool
	err      error
}

// ErrWireType is wrapped by the error about a known field with the wrong wire type: the bytes may
// be undamaged, but they are not a message of this kind.
var ErrWireType = errors.New("wrong wire type")

// ErrTag is wrapped by the error about an invalid tag.
var ErrTag = errors.New("no tag with a field number from 1 to 536870911")

// NewDecoder begins the walk over b, a message with that name.
func NewDecoder(message string, b []byte) Decoder {
	return Decoder{message: message, buf: b}
}

// Aliasing returns a decoder whose Bytes are pieces of the input instead of copies. The
// input then belongs to the decoded message, for good.
func (d Decoder) Aliasing() Decoder {
	d.aliasing = true
	return d
}

// Next steps to the next field and reports whether there is one.
func (d *Decoder) Next() bool {
	if d.pending {
		d.skip()
	}
	if d.at == len(d.buf) {
		return false
	}
	d.fieldAt = d.at
	// The fields 1 to 15, which are nearly all, have a tag of one byte.
	if b := d.buf[d.at]; b < 0x80 && b >= 1<<3 {
		d.field = protowire.Number(b >> 3)
		d.typ = protowire.Type(b & 7)
		d.pending = true
		d.at++
		return true
	}
	field, typ, n := protowire.ConsumeTag(d.buf[d.at:])
	// ConsumeTag accepts larger numbers, for an old use that this project does not have.
	if n < 0 || field > protowire.MaxValidNumber {
		d.fail(ErrTag)
		return false
	}
	d.field, d.typ = field, typ
	d.pending = true
	d.at += n
	return true
}

// Field is the number of the current field.
func (d *Decoder) Field() protowire.Number { return d.field }

// Err is the first error of the walk, or nil.
func (d *Decoder) Err() error { return d.err }

// Varint reads the current field as an integer. Callers cut it to the field's type, as
// protobuf asks: int32(v), uint32(v), …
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

// Bool reads the current field as a bool: anything but zero is true.
func (d *Decoder) Bool() bool { return protowire.DecodeBool(d.Varint()) }

// AppendVarints reads the current field as one or more elements of a repeated integer field, in
// either of its two encodings, and appends them to to.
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

// Bytes reads the current field as bytes, never nil without an error: a copy, or with
// Aliasing a piece of the input.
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

// Text reads the current field as a string. It need not be UTF-8: proto2 does not require it.
func (d *Decoder) Text() string { return string(d.bytes()) }

// Nested reads the current field as a message with this name and returns the decoder of its fields.
// Pass its error to Join.
func (d *Decoder) Nested(message string) Decoder {
	b := d.bytes()
	return Decoder{message: message, buf: d.buf[:d.at], at: d.at - len(b), aliasing: d.aliasing}
}

// Join records the error of a nested message.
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

// skip skips a field that was not read, groups included.
func (d *Decoder) skip() {
	n := protowire.ConsumeFieldValue(d.field, d.typ, d.buf[d.at:])
	if n < 0 {
		d.fail(protowire.ParseError(n))
		return
	}
	d.pending = false
	d.at += n
}

// expect marks the current value as read, and reports whether it has the type typ.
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
		where = "" // the error does not belong to the field before
	}
	d.err = fmt.Errorf("%s: %sat offset %d: %w", d.message, where, d.fieldAt, err)
	d.at, d.pending = len(d.buf), false
}
