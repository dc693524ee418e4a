package main

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/walpb"
)

// showRecords prints a line for each segment, with its records.
func (m *member) showRecords(story lang.Story) error {
	records := map[string][]string{}
	err := m.wal.Scan(walDir, func(at wal.Location, rec walpb.Record) error {
		text, err := recordText(rec)
		records[at.File] = append(records[at.File], text)
		return err
	})
	for _, path := range slices.Sorted(maps.Keys(records)) {
		story.Show("%s: %s", short(filepath.Base(path)), strings.Join(records[path], " "))
	}
	return err
}

func recordText(rec walpb.Record) (string, error) {
	switch rec.Type {
	case wal.EntryType:
		var e raftpb.Entry
		err := e.Unmarshal(rec.Data)
		return entryText(e), err
	case wal.SnapshotType:
		var s walpb.Snapshot
		err := s.Unmarshal(rec.Data)
		return fmt.Sprintf("snapshot(%d)", s.Index), err
	}
	return wal.TypeName(rec.Type), nil
}

func entryText(e raftpb.Entry) string { return fmt.Sprintf("%d/t%d", e.Index, e.Term) }

func entriesText(entries []raftpb.Entry) string {
	var texts []string
	for _, e := range entries {
		texts = append(texts, entryText(e))
	}
	return fmt.Sprint(texts)
}

// list returns the names in a directory.
func (m *member) list(dir string) string {
	files, err := m.disk.ReadDir(dir)
	var names []string
	for _, f := range files {
		names = append(names, short(f.Name()))
	}
	return result(strings.Join(names, " "), err)
}

// result returns the text, or if there is an error, its part before the advice to an operator.
func result(text string, err error) string {
	if err != nil {
		text, _, _ = strings.Cut(short(err.Error()), ";")
	}
	return text
}

var numberInName = regexp.MustCompile(`[0-9a-f]{16}`)

// short leaves out of paths what all have in common: the member's directory, and leading zeros.
func short(text string) string {
	text = strings.ReplaceAll(filepath.ToSlash(text), "/member/", "")
	return numberInName.ReplaceAllStringFunc(text, func(n string) string { return cmp.Or(strings.TrimLeft(n, "0"), "0") })
}
