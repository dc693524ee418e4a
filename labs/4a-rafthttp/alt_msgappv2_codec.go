//go:build ignore

// This is an alternative solution to lab 4A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package rafthttp

import (
	"fmt"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// continues reports whether m begins where the previous append ended, in the same term, so that m can
// be sent without a header. This version compares m with the header that the receiver would rebuild.
func (s streamPosition) continues(m *pb.Message) bool {
	rebuilt := [3]uint64{s.term, s.term, s.index}
	return rebuilt == [3]uint64{m.Term, m.LogTerm, m.Index}
}

// encode writes m to the stream. This version updates the stream position in one place, whether m is
// written in full or in the short form, which omits the header.
func (e *msgAppV2Encoder) encode(m *pb.Message) error {
	if isLinkHeartbeatMessage(m) {
		e.buf = append(e.buf, msgTypeLinkHeartbeat)
		return e.spill()
	}

	if e.continues(m) {
		e.buf = append(e.buf, msgTypeAppEntries)
		e.uint64(uint64(len(m.Entries)))
		for _, entry := range m.Entries {
			b, err := entry.Marshal()
			if err != nil {
				return err
			}
			e.uint64(uint64(len(b)))
			e.buf = append(e.buf, b...)
		}
		e.uint64(m.Commit)
	} else {
		e.buf = append(e.buf, msgTypeApp)
		e.uint64(uint64(m.Size()))
		e.buf = m.AppendTo(e.buf)
	}
	e.advance(m)
	return e.spill()
}

// decodeAppEntries reads an append message that was sent without a header. This version reads each entry
// into a buffer of its own, so that the entries share no memory.
func (d *msgAppV2Decoder) decodeAppEntries() (m pb.Message, err error) {
	m = pb.Message{Type: pb.MsgApp, From: d.remote, To: d.local, Term: d.term, LogTerm: d.term, Index: d.index}
	n, err := readUint64(d.r, &d.scratch)
	left := uint64(MaxMessageBytes)
	for ; n > 0 && err == nil; n-- {
		var size uint64
		if size, err = readUint64(d.r, &d.scratch); err != nil {
			break
		}
		if size > left || left-size < entryWeight {
			return m, fmt.Errorf("rafthttp: an append of more than 512 MiB")
		}
		left -= size + entryWeight

		var b []byte
		var entry pb.Entry
		if b, err = readBytes(d.r, size); err == nil {
			err = entry.Unmarshal(b)
		}
		m.Entries = append(m.Entries, entry)
		d.index++
	}

	if err == nil {
		m.Commit, err = readUint64(d.r, &d.scratch)
	}
	return m, err
}
