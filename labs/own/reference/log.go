package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"

	"insideetcd/ch02-raft/paper"
	"insideetcd/final/node"
)

// The file has a line for each paper.Save: a checksum, and JSON. A snapshot begins a new file, which replaces the old one.
const (
	logFile = "log"
	newFile = "log.new"
	saved   = 1 // the ID of the sync with which a save is durable
)

func record(text []byte) []byte { return fmt.Appendf(nil, "%08x %s\n", crc32.ChecksumIEEE(text), text) }

// load reads up to the first record that is not whole, and cuts the rest off: it was never synced.
func load(file []byte) (log paper.Stored) {
	whole := 0
	for line := range bytes.Lines(file) {
		var s paper.Save
		_, text, _ := bytes.Cut(bytes.TrimSuffix(line, []byte("\n")), []byte(" "))
		if !bytes.Equal(line, record(text)) {
			node.Disk(node.FileOp{Op: "truncate", File: logFile, Offset: int64(whole)})
			node.Disk(node.FileOp{Op: "sync", File: logFile})
			break
		}
		must(0, json.Unmarshal(text, &s))
		change(&log, s)
		whole += len(line)
	}
	return log
}

// save begins to write s. It reports whether there is anything to write.
func save(log *paper.Stored, s paper.Save) bool {
	change(log, s)
	switch {
	case s.Snapshot != nil:
		all := paper.Save{State: &paper.HardState{CurrentTerm: log.CurrentTerm, VotedFor: log.VotedFor}, Snapshot: s.Snapshot, Entries: log.Entries}
		node.Disk(node.FileOp{Op: "truncate", File: newFile})
		node.Disk(node.FileOp{Op: "append", File: newFile, Data: record(must(json.Marshal(all)))})
		node.Disk(node.FileOp{Op: "sync", File: newFile}) // BEFORE it gets the name
		node.Disk(node.FileOp{Op: "rename", File: newFile, To: logFile})
	case s.State != nil || len(s.Entries) > 0:
		node.Disk(node.FileOp{Op: "append", File: logFile, Data: record(must(json.Marshal(s)))})
	default:
		return false
	}
	node.Disk(node.FileOp{Op: "sync", File: logFile, ID: saved})
	return true
}

// change does to log what paper.Save describes.
func change(log *paper.Stored, s paper.Save) {
	if s.State != nil {
		log.CurrentTerm, log.VotedFor = s.State.CurrentTerm, s.State.VotedFor
	}
	if s.Snapshot != nil {
		if n := int(s.Snapshot.Index - log.Snapshot.Index); n <= len(log.Entries) && log.Entries[n-1].Term == s.Snapshot.Term {
			log.Entries = log.Entries[n:]
		} else {
			log.Entries = nil
		}
		log.Snapshot = *s.Snapshot
	}
	if len(s.Entries) > 0 {
		log.Entries = append(log.Entries[:s.Entries[0].Index-log.Snapshot.Index-1], s.Entries...)
	}
}
