package demo

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/durable"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

const (
	walDir       = "/member/wal"
	snapDir      = "/member/snap"
	smallSegment = 200  // a segment of this many bytes is full after three entries
	largeSegment = 4096 // no demo fills a segment of this size
)

// A member is a simulated disk with a write-ahead log on it. A demo can access the log either through
// package wal or through the higher-level package durable.
type member struct {
	disk *simdisk.Disk
	wal  wal.Config   // for using package wal directly
	log  *durable.Log // for using the log and snapshots as the server does; nil until start is called
}

func newMember(seed uint64, segmentBytes int64) *member {
	disk := simdisk.New(seed)
	quiet := slog.New(slog.DiscardHandler)
	return &member{disk: disk, wal: wal.Config{Logger: quiet, FS: disk, SegmentBytes: segmentBytes}}
}

// start simulates starting the member's process. It does not open the log yet.
func (m *member) start() (err error) {
	m.disk.Restart()
	m.log, err = durable.New(durable.Config{
		Logger:       m.wal.Logger,
		FS:           m.disk,
		Dir:          "/member",
		SegmentBytes: m.wal.SegmentBytes,
		KeepSegments: 1,
	})
	return err
}

// startWith starts a brand-new member, and saves entries 1 through last.
func (m *member) startWith(last uint64) error {
	if err := m.start(); err != nil {
		return err
	}
	return m.create(last)
}

// create creates the log, and saves entries 1 through last.
func (m *member) create(last uint64) error {
	if err := m.log.Create([]byte("S1")); err != nil {
		return err
	}
	return m.save(1, last)
}

// save saves the entries with indexes first through last, all in term 1, one at a time. Each entry is
// saved with a HardState that commits the previous entry.
func (m *member) save(first, last uint64) error {
	for i := first; i <= last; i++ {
		if err := m.log.Save(committed(i-1), []raftpb.Entry{{Index: i, Term: 1}}); err != nil {
			return err
		}
	}
	return nil
}

// write writes b to a file at the given offset, and syncs the file.
func (m *member) write(path string, offset int64, b []byte) error {
	f, err := m.disk.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(b, offset)
	return errors.Join(err, f.Sync(), f.Close())
}

func committed(index uint64) raftpb.HardState { return raftpb.HardState{Term: 1, Commit: index} }

func snapshotAt(index uint64) raftpb.Snapshot {
	return raftpb.Snapshot{Data: []byte("{}"), Metadata: raftpb.SnapshotMetadata{Index: index, Term: 1}}
}

// showRecords prints one line for each log segment, listing the segment's records.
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

// list returns the shortened names of the files in a directory, separated by spaces.
func (m *member) list(dir string) string {
	files, err := m.disk.ReadDir(dir)
	var names []string
	for _, f := range files {
		names = append(names, short(f.Name()))
	}
	return result(strings.Join(names, " "), err)
}

// result returns text if err is nil. Otherwise it returns the error message up to the first
// semicolon, which leaves out any advice for the operator.
func result(text string, err error) string {
	if err != nil {
		text, _, _ = strings.Cut(short(err.Error()), ";")
	}
	return text
}

var numberInName = regexp.MustCompile(`[0-9a-f]{16}`)

// short abbreviates the paths in text, by dropping the member's directory and the leading zeros of
// the numbers in file names.
func short(text string) string {
	text = strings.ReplaceAll(filepath.ToSlash(text), "/member/", "")
	return numberInName.ReplaceAllStringFunc(text, func(n string) string {
		return cmp.Or(strings.TrimLeft(n, "0"), "0")
	})
}

var columns = lang.Text{
	EN: "Left: each call to the disk. Right: what a restart finds if the power fails after that call.",
	ZH: "左欄：對磁碟的每一次呼叫。右欄：如果在這次呼叫之後斷電，重新啟動時讀到什麼。",
}

// seeds is the number of times that each power failure is simulated. Each run uses a different
// random seed, and so a different set of unsynced changes may survive.
const seeds = 32

// powerCuts is an experiment that repeats an action many times, cutting the power after each of its
// disk calls in turn, to find out what a restart can see.
type powerCuts struct {
	segmentBytes int64
	before       func(*member) error                     // sets up the member
	action       func(*member) error                     // does the work that the power failure interrupts
	restart      func(*member) (found string, err error) // restarts the member and describes its state
}

// show runs the experiment. For each disk call, it prints a line that lists what a restart can find
// if the power fails after that call.
func (p powerCuts) show(story lang.Story) error {
	story.Explain(columns)
	_, calls, err := p.run(0, -1)
	if err != nil {
		return err
	}

	var all [][]string
	for i, call := range calls {
		found := map[string]bool{}
		for seed := range uint64(seeds) {
			m, _, err := p.run(seed, i+1)
			if err != nil && !errors.Is(err, simdisk.ErrStopped) {
				return err
			}
			m.disk.PowerCut(simdisk.InOrder)
			found[result(p.restart(m))] = true
		}
		all = append(all, slices.Sorted(maps.Keys(found)))
		story.Show("%-11s %-22s  %s", call.Op, short(call.Path), strings.Join(all[i], " | "))
	}

	p.draw(story, calls, all)
	return nil
}

// run performs the action on a new disk, and returns the disk calls that were executed. The disk
// simulates a crash after limit calls, unless limit is -1.
func (p powerCuts) run(seed uint64, limit int) (m *member, calls []simdisk.Call, err error) {
	m = newMember(seed, p.segmentBytes)
	if err := p.before(m); err != nil {
		return nil, nil, err
	}

	m.disk.SetBefore(func(call simdisk.Call) error {
		if len(calls) == limit {
			m.disk.Stop()
		} else {
			calls = append(calls, call)
		}
		return nil
	})
	defer m.disk.SetBefore(nil)

	err = p.action(m)
	return m, calls, err
}
