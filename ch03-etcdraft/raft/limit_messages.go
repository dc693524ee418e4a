package raft

import pb "insideetcd/ch03-etcdraft/raftpb"

// This file recognizes messages that no correct node would send. Step ignores them, so that a faulty
// peer cannot use them to make this node panic.

// unreachableNumber is larger than any term or index in a real cluster. Messages with values this large
// are ignored, so that arithmetic on terms and indexes cannot overflow.
const unreachableNumber = 1 << 63

// malformed returns the reason why no correct node could have sent m, or "" if m is well formed.
func (r *raft) malformed(m pb.Message) string {
	switch {
	case m.Type < 0 || int(m.Type) >= numMessageTypes:
		return "its type is unknown"
	case m.Term >= unreachableNumber || m.Index >= unreachableNumber || m.LogTerm >= unreachableNumber:
		return "its term or index is impossibly large"
	case m.Term == 0 && !sentWithoutTerm(m.Type):
		return "it has no term"
	case m.Term != 0 && !IsLocalMsg(m.Type) && (m.From == r.id && m.Type != pb.MsgTransferLeader || m.From == None):
		// MsgTransferLeader is exempt because its From field names the target, not the sender.
		return "it is not from another node"
	}

	switch m.Type {
	case pb.MsgProp:
		if len(m.Entries) == 0 {
			return "it has no entries"
		}
	case pb.MsgApp:
		return malformedEntries(m)
	case pb.MsgSnap:
		s := m.Snapshot.Metadata
		if s.Index == 0 || s.Index >= unreachableNumber || s.Term == 0 || s.Term > m.Term {
			return "its snapshot is not valid"
		}
	case pb.MsgReadIndexResp:
		if len(m.Entries) != 1 {
			return "it does not answer exactly one read"
		}
	}
	return ""
}

func sentWithoutTerm(t pb.MessageType) bool {
	return IsLocalMsg(t) || t == pb.MsgProp || t == pb.MsgReadIndex || t == pb.MsgTransferLeader
}

// malformedEntries returns the reason why the entries of the append message m are invalid, or "" if
// they are well formed. The entries' indexes must continue from m.Index, and their terms must be at
// least 1 and must never decrease (invariant I5 of the raft type).
func malformedEntries(m pb.Message) string {
	if (m.Index == 0) != (m.LogTerm == 0) {
		return "only index 0 has term 0"
	}

	term := max(m.LogTerm, 1)
	for i := range m.Entries {
		e := &m.Entries[i]
		if e.Index != m.Index+1+uint64(i) {
			return "its entries are not consecutive"
		}
		if e.Term < term || e.Term > m.Term {
			return "the terms of its entries decrease, or exceed its own"
		}
		term = e.Term
	}
	return ""
}
