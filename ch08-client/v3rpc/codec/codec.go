// Package codec encodes and decodes the messages of the v3 API. Client and server share it, so it
// depends on neither. Some responses of ch07 encode themselves; it knows them by their methods.
package codec

import (
	"fmt"

	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"
)

// Codec encodes and decodes the messages of the v3 API. It is set for each server with
// grpc.ForceServerCodecV2 and for each client with grpc.ForceCodecV2. It is not registered globally,
// so that other users of gRPC in the same process keep their codec.
//
// The ownership of the bytes:
//
//	C1  Marshal writes a message once, into one buffer of exactly its size, and passes the
//	    buffer to gRPC; the message (and stored key-values in it) may be reused when
//	    Marshal returns.
//	C2  gRPC gives the buffer back to the pool when the transport has copied it into
//	    frames. From then on it may be overwritten.
//	C3  Unmarshal copies every string and byte slice from the received buffer, because
//	    gRPC recycles that buffer as soon as Unmarshal returns.
//	C4  gRPC reads the bytes of a message that is encoded already until they are sent. They
//	    must not change before, and are not from the pool. When gRPC has finished with
//	    them, the Recycle method of the message is called.
//
// The zero Codec is ready for use.
type Codec struct {
	Sent, Received Counter        // bytes; may be nil
	pool           mem.BufferPool // nil: answerBuffers
}

// Counter is a metric that only increases.
type Counter interface{ Add(float64) }

var _ encoding.CodecV2 = Codec{}

// Name is the name of protobuf in HTTP/2 headers ("application/grpc+proto").
func (Codec) Name() string { return "proto" }

// selfEncoder is a message that appends its own encoding. The responses of ch07 do so, because they
// contain stored bytes.
type selfEncoder interface {
	Size() int
	AppendTo(b []byte) []byte
}

// vtMessage is a message with generated code (vtprotobuf). The strict variant writes
// fields in the order of their numbers, as etcd does.
type vtMessage interface {
	SizeVT() int
	MarshalToSizedBufferVTStrict(b []byte) (int, error)
	UnmarshalVT(b []byte) error
}

// answerBuffers has buffers of 4 KiB to 16 MiB in powers of four. Larger responses are allocated.
var responseBuffers = func() mem.BufferPool {
	pool, err := mem.NewBinaryTieredBufferPool(12, 14, 16, 18, 20, 22, 24)
	if err != nil {
		panic(fmt.Sprintf("codec: buffer pool: %v", err))
	}
	return pool
}()

// splitEncoder is a message whose encoding is already in memory, except for its beginning and end. If
// not, list is nil.
type splitEncoder interface {
	Pieces() (before, list, behind []byte)
	Recycle()
}

// recycler is a mem.BufferPool that only takes back one buffer, by calling itself. That is the only
// way to learn when gRPC has sent a message. If the connection breaks, gRPC may never return the
// buffer, which is then left to the garbage collector.
type recycler func()

func (recycle recycler) Put(*[]byte) { recycle() }
func (recycler) Get(int) *[]byte     { panic("codec: a recycler has no buffers to give") }

// Inspector stands in for a message to receive. It sees the encoding BEFORE it is decoded, and returns
// the message to decode into; nil to skip that.
type Inspector interface {
	Inspect(encoded []byte) any
}

// Marshal encodes v into one buffer (C1), or returns the existing encoding (C4).
func (c Codec) Marshal(v any) (mem.BufferSlice, error) {
	if m, ok := v.(splitEncoder); ok {
		if before, list, behind := m.Pieces(); list != nil {
			shared := mem.NewBuffer(&list, recycler(m.Recycle))
			return c.countSent(mem.BufferSlice{mem.SliceBuffer(before), shared, mem.SliceBuffer(behind)}), nil
		}
	}
	size, err := encodedSize(v)
	if err != nil {
		return nil, err
	}
	if c.Sent != nil {
		c.Sent.Add(float64(size))
	}
	if mem.IsBelowBufferPoolingThreshold(size) { // the pool is slower for these
		b := make([]byte, size)
		if err := encodeInto(b, v); err != nil {
			return nil, err
		}
		return mem.BufferSlice{mem.SliceBuffer(b)}, nil
	}
	pool := c.pool
	if pool == nil {
		pool = responseBuffers
	}
	b := pool.Get(size)
	if err := encodeInto(*b, v); err != nil {
		pool.Put(b)
		return nil, err
	}
	return mem.BufferSlice{mem.NewBuffer(b, pool)}, nil
}

func (c Codec) countSent(buffers mem.BufferSlice) mem.BufferSlice {
	if c.Sent != nil {
		c.Sent.Add(float64(buffers.Len()))
	}
	return buffers
}

// encodedSize returns the length of v's encoding.
func encodedSize(v any) (int, error) {
	switch m := v.(type) {
	case selfEncoder:
		return m.Size(), nil
	case vtMessage:
		return m.SizeVT(), nil
	case proto.Message: // messages of other packages, such as gRPC's health service
		return proto.Size(m), nil
	}
	return 0, fmt.Errorf("codec: cannot encode a %T: it is not a message", v)
}

// encodeInto fills b, which has exactly the encoded size of v. It panics if a message writes another
// number of bytes than its size.
func encodeInto(b []byte, v any) error {
	var n int
	var err error
	switch m := v.(type) {
	case selfEncoder:
		n = len(m.AppendTo(b[:0:len(b)]))
	case vtMessage:
		n, err = m.MarshalToSizedBufferVTStrict(b)
	case proto.Message:
		var out []byte
		out, err = proto.MarshalOptions{}.MarshalAppend(b[:0:len(b)], m)
		n = len(out)
	}
	if err != nil {
		return fmt.Errorf("codec: encode %T: %w", v, err)
	}
	if n != len(b) {
		panic(fmt.Sprintf("codec: %T announced %d bytes and wrote %d", v, len(b), n))
	}
	return nil
}

// Unmarshal decodes data into v and does not keep data (C3).
func (c Codec) Unmarshal(data mem.BufferSlice, v any) error {
	buf := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer buf.Free()
	if c.Received != nil {
		c.Received.Add(float64(buf.Len()))
	}
	if inspector, ok := v.(Inspector); ok {
		v = inspector.Inspect(buf.ReadOnlyData())
		if v == nil {
			return nil
		}
	}
	switch m := v.(type) {
	case vtMessage:
		return m.UnmarshalVT(buf.ReadOnlyData())
	case proto.Message:
		return proto.Unmarshal(buf.ReadOnlyData(), m)
	}
	return fmt.Errorf("codec: cannot decode into a %T: it is not a message", v)
}
