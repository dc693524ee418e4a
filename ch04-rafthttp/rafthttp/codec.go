package rafthttp

import (
	"encoding/binary"
	"fmt"
	"io"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// An encoder writes messages to a stream. It may buffer them until flush is called.
type encoder interface {
	encode(m *pb.Message) error
	flush() error
}

// A decoder reads messages from a stream. It returns io.EOF only if the stream ends between messages.
type decoder interface {
	decode() (pb.Message, error)
}

const (
	// MaxMessageBytes is the size of the largest message accepted from a peer. It is the same as in etcd.
	MaxMessageBytes = 512 << 20

	frameBytes    = 256 << 10 // how much an encoder buffers before it writes
	keptBytes     = 1 << 20   // the largest buffer that an encoder keeps for reuse after a flush
	firstReadSize = 1 << 20   // the most memory allocated for a message before its bytes arrive
)

// linkHeartbeat is sent periodically to keep an idle stream from timing out. It never reaches raft, and
// differs from raft's own heartbeats in having no sender or recipient.
var linkHeartbeat = pb.Message{Type: pb.MsgHeartbeat}

func isLinkHeartbeatMessage(m *pb.Message) bool {
	return m.Type == pb.MsgHeartbeat && m.From == 0 && m.To == 0
}

// frames buffers encoded messages, so that many small messages can be sent in a single write.
type frames struct {
	w   io.Writer
	buf []byte
}

// spill flushes the buffer if it has grown to frameBytes bytes or more.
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

// readBytes reads exactly n bytes. It grows its buffer as the bytes arrive, so that a sender cannot tie
// up a lot of memory merely by announcing a large size.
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

// unexpected converts io.EOF to io.ErrUnexpectedEOF. It is applied to errors that occur in the middle of
// a message, where the stream must not end.
func unexpected(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

// A messageEncoder writes each message as a length followed by its protobuf encoding. This format is used
// on streams of type streamTypeMessage, and for the message at the start of a snapshot request:
//
//	repeat { uint64 length, big-endian; raftpb.Message }
type messageEncoder struct{ frames }

func newMessageEncoder(w io.Writer) *messageEncoder { return &messageEncoder{frames{w: w}} }

func (e *messageEncoder) encode(m *pb.Message) error {
	e.uint64(uint64(m.Size()))
	e.buf = m.AppendTo(e.buf)
	return e.spill()
}

// A messageDecoder reads the format that messageEncoder writes.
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

// readMessage reads and decodes a message that is n bytes long. It allocates a new buffer each time,
// because the decoded message's byte slices point into that buffer.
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
