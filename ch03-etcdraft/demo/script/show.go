package script

import (
	"fmt"
	"io"
	"strings"

	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// lost is printed in front of a message that does not arrive.
const lost = "✗"

// describe formats a message. If the message is a heartbeat that confirms reads, or the response to such a
// heartbeat, the text includes the number of the heartbeat round.
func describe(m pb.Message) string {
	text := raft.DescribeMessage(m)
	if len(m.Context) == 8 {
		text += fmt.Sprintf(" round %d", m.Context[7])
	}
	return text
}

// showResults prints what each member has applied since the last call, and which reads it can now answer.
func (c *cluster) showResults() {
	for _, id := range c.ids {
		m := c.members[id]
		if len(m.data) > 0 {
			fmt.Fprintf(c.out, "S%d applies %s\n", id, strings.Join(m.data, " "))
		}
		for _, r := range m.reads {
			c.events.answers = append(c.events.answers, answer{id, r})
			fmt.Fprintf(c.out, "S%d may answer %s from its state as of index %d\n", id, r.RequestCtx, r.Index)
		}
		m.data, m.reads = nil, nil
	}
}

func (m *member) showProgress() {
	all := tracker.ProgressMap{}
	for id, progress := range m.node.Status().Progress {
		all[id] = &progress
	}
	fmt.Fprint(m.out, all)
}

// showLine prints the member's state on one line.
func (m *member) showLine() {
	s := m.node.BasicStatus()
	fmt.Fprintf(m.out, "S%d %-17s term %d vote %-2s lead %-2s log",
		s.ID, s.RaftState, s.Term, name(s.Vote), name(s.Lead))
	m.showEntries(false)
}

// showEntries prints the member's log and ends the line. A "|" among the entries marks the commit index.
func (m *member) showEntries(withContents bool) {
	log := m.node.LogStatus()
	for i := log.First - 1; i <= log.Last; i++ {
		if e, kept := m.node.EntryAt(i); kept {
			fmt.Fprintf(m.out, " %d/t%d", i, e.Term)
			fmt.Fprint(m.out, mark(withContents && len(e.Data) > 0, ":"+label(e)))
		} else if i > 0 {
			fmt.Fprintf(m.out, " [..%d]", i)
		}
		fmt.Fprint(m.out, mark(i == m.node.BasicStatus().Commit, " |"))
	}
	fmt.Fprintln(m.out)
}

// drawLog prints a table with one column per log entry. The table shows whether each entry is in Storage, in the
// unstable part of the log, or in both, and marks the applied and committed indexes.
func (m *member) drawLog() {
	s, log := m.node.BasicStatus(), m.node.LogStatus()
	stored, err := m.disk.LastIndex()
	must(err)

	rows := []string{"index     ", "term      ", "in Storage", "unstable  ", "mark      "}
	for i := log.First - 1; i <= log.Last; i++ {
		term, inStorage := log.BaseTerm, "·" // for the dummy entry
		if e, kept := m.node.EntryAt(i); kept {
			term, inStorage = e.Term, mark(i <= stored, "■")
		}
		marks := mark(i == s.Applied, "A") + mark(i == s.Commit, "C")
		for row, cell := range []any{i, term, inStorage, mark(i >= log.Unstable, "□"), marks} {
			rows[row] += fmt.Sprintf(" %3v", cell)
		}
	}

	for _, row := range rows {
		fmt.Fprintln(m.out, strings.TrimRight(row, " "))
	}
}

func name(id uint64) string {
	if id == raft.None {
		return "-"
	}
	return fmt.Sprintf("S%d", id)
}

// mark returns sign if set is true, and the empty string otherwise.
func mark(set bool, sign string) string {
	if set {
		return sign
	}
	return ""
}

// logger adds a node's info and warning messages to the script's output.
type logger struct {
	raft.Logger
	out io.Writer
}

func (l logger) Infof(f string, v ...any)    { fmt.Fprintf(l.out, "INFO  "+f+"\n", v...) }
func (l logger) Warningf(f string, v ...any) { fmt.Fprintf(l.out, "WARN  "+f+"\n", v...) }
