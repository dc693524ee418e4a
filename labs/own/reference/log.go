package main

import (
	"bytes"
	"fmt"
	"hash/crc32"

	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/own/node"
)

// The node keeps all of its state in one file, with one line for each paper.Save. A line holds a checksum,
// followed by the Save encoded as JSON. Saving a snapshot starts a new file, which then replaces the old one.
const (
	logFile = "log"
	newFile = "log.new"
	saved   = 1 // the ID of the sync operation that makes a paper.Save durable
)

// record formats JSON text as a line of the log file, with a checksum in front.
func record(text []byte) []byte { return fmt.Appendf(nil, "%08x %s\n", crc32.ChecksumIEEE(text), text) }

// load replays the contents of the log file. It stops at the first damaged record, which cannot have been
// synced, and truncates the file there. Without the truncation, the next restart would also stop at the
// damage, and would lose everything that was appended in the meantime.
func load(file []byte) (log paper.Stored) {
	intact := 0 // the number of bytes that have been replayed
	for line := range bytes.Lines(file) {
		_, text, _ := bytes.Cut(bytes.TrimSuffix(line, []byte("\n")), []byte(" "))
		if !bytes.Equal(line, record(text)) {
			node.Disk(node.FileOp{Op: "truncate", File: logFile, Offset: int64(intact)})
			node.Disk(node.FileOp{Op: "sync", File: logFile})
			break
		}

		var s paper.Save
		decode(text, &s)
		update(&log, s)
		intact += len(line)
	}
	return log
}

// save applies s to log, and starts writing s to disk. It reports whether there was anything to write.
// If so, the node will receive a Synced event with the ID [saved] once s is durable.
func save(log *paper.Stored, s paper.Save) bool {
	update(log, s)

	switch {
	case s.Snapshot != nil:
		all := paper.Save{
			State:    &paper.HardState{CurrentTerm: log.CurrentTerm, VotedFor: log.VotedFor},
			Snapshot: s.Snapshot,
			Entries:  log.Entries,
		}
		// Sync the new file before renaming it. Otherwise a power failure could keep the rename but lose
		// the contents, which would leave the node with neither the old log nor the new one.
		node.Disk(node.FileOp{Op: "truncate", File: newFile})
		node.Disk(node.FileOp{Op: "append", File: newFile, Data: record(encode(all))})
		node.Disk(node.FileOp{Op: "sync", File: newFile})
		node.Disk(node.FileOp{Op: "rename", File: newFile, To: logFile})
	case s.State != nil || len(s.Entries) > 0:
		node.Disk(node.FileOp{Op: "append", File: logFile, Data: record(encode(s))})
	default:
		return false
	}

	node.Disk(node.FileOp{Op: "sync", File: logFile, ID: saved})
	return true
}

// update applies the changes in s to the in-memory copy of the log.
func update(log *paper.Stored, s paper.Save) {
	if s.State != nil {
		log.CurrentTerm, log.VotedFor = s.State.CurrentTerm, s.State.VotedFor
	}

	if s.Snapshot != nil {
		// The entries after a snapshot stay valid only if the log contains the snapshot's
		// last entry (Raft paper §7).
		covered := int(s.Snapshot.Index - log.Snapshot.Index)
		if covered <= len(log.Entries) && log.Entries[covered-1].Term == s.Snapshot.Term {
			log.Entries = log.Entries[covered:]
		} else {
			log.Entries = nil
		}
		log.Snapshot = *s.Snapshot
	}

	if len(s.Entries) > 0 {
		kept := s.Entries[0].Index - log.Snapshot.Index - 1
		log.Entries = append(log.Entries[:kept], s.Entries...)
	}
}
