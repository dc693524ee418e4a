package raft

import (
	"fmt"
	"strings"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// DescribeHardState returns a one-line description of hs, for debugging.
func DescribeHardState(hs pb.HardState) string {
	if hs.Vote == None {
		return fmt.Sprintf("Term:%d Commit:%d", hs.Term, hs.Commit)
	}
	return fmt.Sprintf("Term:%d Vote:%d Commit:%d", hs.Term, hs.Vote, hs.Commit)
}

// DescribeSoftState returns a one-line description of ss, for debugging.
func DescribeSoftState(ss SoftState) string {
	return fmt.Sprintf("Lead:%d State:%s", ss.Lead, ss.RaftState)
}

// DescribeConfState returns a one-line description of cs, with the members grouped by role.
func DescribeConfState(cs pb.ConfState) string {
	return fmt.Sprintf("Voters:%v VotersOutgoing:%v Learners:%v LearnersNext:%v AutoLeave:%v",
		cs.Voters, cs.VotersOutgoing, cs.Learners, cs.LearnersNext, cs.AutoLeave)
}

// DescribeSnapshot returns a one-line description of s that omits its data.
func DescribeSnapshot(s pb.Snapshot) string {
	m := s.Metadata
	return fmt.Sprintf("Index:%d Term:%d ConfState:%s", m.Index, m.Term, DescribeConfState(m.ConfState))
}

// DescribeEntry returns a one-line description of e. The description begins with the index and the
// term, as in "3/t2" for index 3, term 2. Configuration changes are shown in decoded form.
func DescribeEntry(e pb.Entry) string {
	data := fmt.Sprintf("%q", e.Data)
	if isConfChange(e) {
		cc, err := decodeConfChange(e)
		data = pb.ConfChangesToString(cc.Changes)
		if err != nil {
			data = err.Error()
		}
	}
	return strings.TrimRight(fmt.Sprintf("%d/t%d %s %s", e.Index, e.Term, e.Type, data), " ")
}

// DescribeEntries describes each entry on a line of its own.
func DescribeEntries(ents []pb.Entry) string {
	var b strings.Builder
	for _, e := range ents {
		b.WriteString(DescribeEntry(e) + "\n")
	}
	return b.String()
}

// DescribeMessage returns a one-line description of m. For an append message, the "Log:" part
// identifies the entry that precedes the new entries. For a vote request, it identifies the
// candidate's last entry.
func DescribeMessage(m pb.Message) string {
	var b strings.Builder
	fmt.Fprintf(&b, "S%d → S%d %s Term:%d", m.From, m.To, m.Type, m.Term)

	switch {
	case m.Type == pb.MsgApp || m.Type == pb.MsgVote || m.Type == pb.MsgPreVote:
		fmt.Fprintf(&b, " Log:%d/t%d", m.Index, m.LogTerm)
	case m.Index != 0:
		fmt.Fprintf(&b, " Index:%d", m.Index)
	}
	switch {
	case m.Reject && m.Type == pb.MsgAppResp:
		fmt.Fprintf(&b, " Rejected (Hint: %d/t%d)", m.RejectHint, m.LogTerm)
	case m.Reject:
		b.WriteString(" Rejected")
	}

	if m.Commit != 0 {
		fmt.Fprintf(&b, " Commit:%d", m.Commit)
	}
	if len(m.Entries) > 0 {
		texts := make([]string, len(m.Entries))
		for i, e := range m.Entries {
			texts[i] = DescribeEntry(e)
		}
		fmt.Fprintf(&b, " Entries:[%s]", strings.Join(texts, ", "))
	}
	if !IsEmptySnap(m.Snapshot) {
		fmt.Fprintf(&b, " Snapshot: %s", DescribeSnapshot(m.Snapshot))
	}
	return b.String()
}

// DescribeReady returns a multi-line description of the parts of rd that are not empty.
func DescribeReady(rd Ready) string {
	var b strings.Builder
	if rd.SoftState != nil {
		b.WriteString(DescribeSoftState(*rd.SoftState) + "\n")
	}
	if !IsEmptyHardState(rd.HardState) {
		b.WriteString("HardState " + DescribeHardState(rd.HardState) + "\n")
	}
	if len(rd.ReadStates) > 0 {
		fmt.Fprintf(&b, "ReadStates %v\n", rd.ReadStates)
	}
	if len(rd.Entries) > 0 {
		b.WriteString("Entries:\n" + DescribeEntries(rd.Entries))
	}
	if !IsEmptySnap(rd.Snapshot) {
		b.WriteString("Snapshot " + DescribeSnapshot(rd.Snapshot) + "\n")
	}
	if len(rd.CommittedEntries) > 0 {
		b.WriteString("CommittedEntries:\n" + DescribeEntries(rd.CommittedEntries))
	}
	if len(rd.Messages) > 0 {
		b.WriteString("Messages:\n")
		for _, m := range rd.Messages {
			b.WriteString(DescribeMessage(m) + "\n")
		}
	}

	if b.Len() == 0 {
		return "<empty Ready>"
	}
	return fmt.Sprintf("Ready MustSync=%t:\n%s", rd.MustSync, b.String())
}
