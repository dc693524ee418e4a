package rafthttp

import (
	"encoding/binary"
	"fmt"
	"io"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// encoder writes messages to a stream. They are sent after flush.
type encoder interface {
	encode(m *pb.Message) error
	flush() error
}

// decoder reads messages. It returns io.EOF only between two messages.
type decoder interface {
	decode() (pb.Message, error)
}

const (
	// MaxMessageBytes is the size limit of a message from a peer, as in etcd.
	MaxMessageBytes = 512 << 20

	frameBytes    = 256 << 10 // collected before a write
	keptBytes     = 1 << 20   // a larger buffer is released
	firstReadSize = 1 << 20   // memory that is allocated before any byte has arrived
)

// linkHeartbeat keeps a stream open. It is not a heartbeat of raft: it has no sender.
var linkHeartbeat = pb.Message{Type: pb.MsgHeartbeat}

func isLinkHeartbeatMessage(m *pb.Message) bool {
	return m.Type == pb.MsgHeartbeat && m.From == 0 && m.To == 0
}

// frames collects encoded bytes, so that many small messages are one write.
type frames struct {
	w   io.Writer
	buf []byte
}

// spill writes the collected bytes if there are at least frameBytes.
func (f *frames) spill() error {
	if len(f.buf) < frameBytes {
		return nil
	}
	return f.flush()
}

func (f *frames) flush() error {
	if len(f.buf) == 0 {
		return nil
	}
	_, err := f.w.Write(f.buf)
	f.buf = f.buf[:0]
	if cap(f.buf) > keptBytes {
		f.buf = nil
	}
	return err
}

func (f *frames) uint64(n uint64) { f.buf = binary.BigEndian.AppendUint64(f.buf, n) }

func readUint64(r io.Reader, scratch *[8]byte) (uint64, error) {
	if _, err := io.ReadFull(r, scratch[:]); err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(scratch[:]), nil
}

// readBytes reads n bytes. After a first part, memory is allocated only as bytes arrive: a sender
// cannot use much memory by sending only a length.
func readBytes(r io.Reader, n uint64) ([]byte, error) {
	if n > MaxMessageBytes {
		return nil, fmt.Errorf("rafthttp: message of %d bytes, at most %d are allowed", n, MaxMessageBytes)
	}
	b := make([]byte, min(n, firstReadSize))
	for got := 0; ; {
		k, err := io.ReadFull(r, b[got:])
		got += k
		if err != nil {
			return nil, unexpected(err)
		}
		if uint64(got) == n {
			return b, nil
		}
		grown := make([]byte, min(n, uint64(2*len(b))))
		copy(grown, b)
		b = grown
	}
}

// unexpected is for an end within a message.
func unexpected(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

// The message stream, and the beginning of a snapshot's body:
//
//	repeat { uint64 length, big-endian; raftpb.Message }

// messageEncoder writes any message.
type messageEncoder struct{ frames }

func newMessageEncoder(w io.Writer) *messageEncoder { return &messageEncoder{frames{w: w}} }

func (e *messageEncoder) encode(m *pb.Message) error {
	e.uint64(uint64(m.Size()))
	e.buf = m.AppendTo(e.buf)
	return e.spill()
}

// messageDecoder reads any message.
type messageDecoder struct {
	r       io.Reader
	scratch [8]byte
}

func newMessageDecoder(r io.Reader) *messageDecoder { return &messageDecoder{r: r} }

func (d *messageDecoder) decode() (m pb.Message, err error) {
	n, err := readUint64(d.r, &d.scratch)
	if err != nil {
		return m, err
	}
	return readMessage(d.r, n)
}

// readMessage reads a message of n bytes. The message keeps the buffer.
func readMessage(r io.Reader, n uint64) (m pb.Message, err error) {
	b, err := readBytes(r, n)
	if err != nil {
		return m, err
	}
	if err := m.UnmarshalAliased(b); err != nil {
		return m, fmt.Errorf("rafthttp: %w", err)
	}
	return m, nil
}
