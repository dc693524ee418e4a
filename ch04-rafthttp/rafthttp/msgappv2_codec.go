package rafthttp

import (
	"fmt"
	"io"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// The msgapp stream, format msgappv2. A leader usually sends appends that each begin where the last
// one ended, in the same term. Both ends remember this position, so such a message needs only its
// entries and the commit index:
//
//	repeat { uint8 type; payload }
//	type 0  link heartbeat   nothing
//	     1  next append      uint64 n; n × { uint64 size; raftpb.Entry }; uint64 commit
//	     2  any MsgApp       uint64 size; raftpb.Message
//
// Worked example, after a connection is made (both remember term 0, index 0), of a leader of term 3
// whose last index is 10:
//
//	append (10, term 2) + 11, 12    type 2: 10 is not 0. Now (3, 12)
//	append (12, term 3) + 13        type 1: it continues. Now (3, 13)
//	append (13, term 3) + nothing   type 1: n = 0; the commit index moves. Still (3, 13)
//	append (11, term 3) + 12, 13    type 2: the leader has gone back
const (
	msgTypeLinkHeartbeat uint8 = 0
	msgTypeAppEntries    uint8 = 1
	msgTypeApp           uint8 = 2
)

// streamPosition is the position where the last append ended.
//
//	Both ends of a stream have the same streamPosition after the same message.
type streamPosition struct{ term, index uint64 }

// continues reports whether m begins where the last append ended: then the other end knows its
// Term, LogTerm and Index.
func (s streamPosition) continues(m *pb.Message) bool {
	return s.index == m.Index && s.term == m.LogTerm && m.LogTerm == m.Term
}

// advance moves the position to the end of m, which was sent in the long form.
func (s *streamPosition) advance(m *pb.Message) {
	s.term, s.index = m.Term, m.Index
	if n := len(m.Entries); n > 0 {
		s.index = m.Entries[n-1].Index
	}
}

// msgAppV2Encoder writes MsgApps and link heartbeats.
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

// msgAppV2Decoder reads messages from remote to local.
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

// decodeAppEntries reads an append in the short form, which begins where the last one ended.
func (d *msgAppV2Decoder) decodeAppEntries() (m pb.Message, err error) {
	m = pb.Message{Type: pb.MsgApp, From: d.remote, To: d.local, Term: d.term, LogTerm: d.term, Index: d.index}
	n, err := readUint64(d.r, &d.scratch)
	if err != nil {
		return m, err
	}
	if n > 0 {
		m.Entries = make([]pb.Entry, 0, min(n, 64))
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
