package rafthttp

import (
	"fmt"
	"io"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// These are the frame types of msgappv2, the format of the msgapp stream.
//
// Most of a leader's appends begin where the previous one ended, in the same term. Both ends of the
// stream remember that position, so such an append can be sent in a short form that contains only its
// entries and the commit index:
//
//	repeat { uint8 type; payload }
//	type 0  link heartbeat   nothing
//	     1  next append      uint64 n; n × { uint64 size; raftpb.Entry }; uint64 commit
//	     2  any MsgApp       uint64 size; raftpb.Message
//
// For example, suppose that the leader of term 3 has a new connection, on which both ends start out at
// term 0, index 0. The position after each message is shown as (term, index):
//
//	append 11, 12 after (2, 10)     type 2, because it does not follow (0, 0)     (3, 12)
//	append 13 after (3, 12)         type 1                                        (3, 13)
//	append nothing after (3, 13)    type 1 with n = 0, to send the commit index   (3, 13)
//	append 12, 13 after (3, 11)     type 2, because the leader has gone back      (3, 13)
const (
	msgTypeLinkHeartbeat uint8 = 0
	msgTypeAppEntries    uint8 = 1
	msgTypeApp           uint8 = 2
)

// streamPosition is the term and log index at which the previous MsgApp on a stream ended. The encoder
// and the decoder each keep a position, and must update it identically for every message.
type streamPosition struct{ term, index uint64 }

// continues reports whether m begins where the previous append ended, in the same term. If so, the
// decoder can infer m's Term, LogTerm and Index, and they need not be sent.
func (s streamPosition) continues(m *pb.Message) bool {
	return s.index == m.Index && s.term == m.LogTerm && m.LogTerm == m.Term
}

// advance moves the position to the end of m, a message that was sent in full (frame type msgTypeApp).
func (s *streamPosition) advance(m *pb.Message) {
	s.term, s.index = m.Term, m.Index
	if n := len(m.Entries); n > 0 {
		s.index = m.Entries[n-1].Index
	}
}

// A msgAppV2Encoder writes MsgApps and link heartbeats in the msgappv2 format.
type msgAppV2Encoder struct {
	frames
	streamPosition
}

func newMsgAppV2Encoder(w io.Writer) *msgAppV2Encoder {
	return &msgAppV2Encoder{frames: frames{w: w}}
}

func (e *msgAppV2Encoder) encode(m *pb.Message) error {
	switch {
	case isLinkHeartbeatMessage(m):
		e.buf = append(e.buf, msgTypeLinkHeartbeat)
	case e.continues(m):
		e.buf = append(e.buf, msgTypeAppEntries)
		e.uint64(uint64(len(m.Entries)))
		for i := range m.Entries {
			e.uint64(uint64(m.Entries[i].Size()))
			e.buf = m.Entries[i].AppendTo(e.buf)
			if err := e.spill(); err != nil {
				return err
			}
		}
		e.uint64(m.Commit)
		e.index += uint64(len(m.Entries))
	default:
		e.buf = append(e.buf, msgTypeApp)
		e.uint64(uint64(m.Size()))
		e.buf = m.AppendTo(e.buf)
		e.advance(m)
	}
	return e.spill()
}

// A msgAppV2Decoder reads the msgappv2 format. It needs the IDs of both members, because the short form
// of an append (frame type msgTypeAppEntries) omits the sender and the recipient.
type msgAppV2Decoder struct {
	r             io.Reader
	local, remote uint64
	streamPosition
	scratch [8]byte
}

func newMsgAppV2Decoder(r io.Reader, local, remote uint64) *msgAppV2Decoder {
	return &msgAppV2Decoder{r: r, local: local, remote: remote}
}

func (d *msgAppV2Decoder) decode() (m pb.Message, err error) {
	if _, err := io.ReadFull(d.r, d.scratch[:1]); err != nil {
		return m, err
	}

	switch typ := d.scratch[0]; typ {
	case msgTypeLinkHeartbeat:
		return linkHeartbeat, nil
	case msgTypeAppEntries:
		m, err = d.decodeAppEntries()
	case msgTypeApp:
		var n uint64
		n, err = readUint64(d.r, &d.scratch)
		if err == nil {
			m, err = readMessage(d.r, n)
		}
		d.advance(&m)
	default:
		err = fmt.Errorf("rafthttp: message of type %d on a msgapp stream, want 0, 1 or 2", typ)
	}
	return m, unexpected(err)
}

// decodeAppEntries reads an append that was sent in the short form, which contains only the entries and
// the commit index. The other fields come from the decoder's state.
func (d *msgAppV2Decoder) decodeAppEntries() (m pb.Message, err error) {
	m = pb.Message{Type: pb.MsgApp, From: d.remote, To: d.local, Term: d.term, LogTerm: d.term, Index: d.index}
	n, err := readUint64(d.r, &d.scratch)
	if err != nil {
		return m, err
	}

	if n > 0 {
		m.Entries = make([]pb.Entry, 0, min(n, 64)) // n comes from the peer, so it cannot be trusted
	}
	for total := uint64(0); uint64(len(m.Entries)) < n; {
		size, err := readUint64(d.r, &d.scratch)
		if err != nil {
			return m, err
		}
		total += size + entryWeight
		if size > MaxMessageBytes || total > MaxMessageBytes {
			return m, fmt.Errorf("rafthttp: append of more than %d bytes", MaxMessageBytes)
		}

		b, err := readBytes(d.r, size)
		if err != nil {
			return m, err
		}
		m.Entries = append(m.Entries, pb.Entry{})
		if err := m.Entries[len(m.Entries)-1].UnmarshalAliased(b); err != nil {
			return m, fmt.Errorf("rafthttp: %w", err)
		}
	}

	d.index += n
	m.Commit, err = readUint64(d.r, &d.scratch)
	return m, err
}
