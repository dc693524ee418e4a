package main

import (
	"errors"
	"log/slog"
	"os"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/durable"
	"insideetcd/ch05-wal-snap/simdisk"
	"insideetcd/ch05-wal-snap/wal"
)

const (
	walDir       = "/member/wal"
	snapDir      = "/member/snap"
	smallSegment = 200  // bytes; full after three entries
	largeSegment = 4096 // no scene fills it
)

// member is the disk of a member, with two ways to its log.
type member struct {
	disk *simdisk.Disk
	wal  wal.Config   // the log alone
	log  *durable.Log // log and snapshots, as the server uses them; nil before start
}

func newMember(seed uint64, segmentBytes int64) *member {
	disk := simdisk.New(seed)
	quiet := slog.New(slog.DiscardHandler)
	return &member{disk: disk, wal: wal.Config{Logger: quiet, FS: disk, SegmentBytes: segmentBytes}}
}

// start begins a new process, which has not opened the log yet.
func (m *member) start() (err error) {
	m.disk.Restart()
	m.log, err = durable.New(durable.Config{
		Logger: m.wal.Logger, FS: m.disk, Dir: "/member", SegmentBytes: m.wal.SegmentBytes, KeepSegments: 1,
	})
	return err
}

// startWith begins a new member, and saves the entries up to last.
func (m *member) startWith(last uint64) error {
	if err := m.start(); err != nil {
		return err
	}
	return m.create(last)
}

// create creates the log, and saves the entries up to last.
func (m *member) create(last uint64) error {
	if err := m.log.Create([]byte("S1")); err != nil {
		return err
	}
	return m.save(1, last)
}

// save saves entries of term 1 one by one. Each Save commits the entry before.
func (m *member) save(first, last uint64) error {
	for i := first; i <= last; i++ {
		if err := m.log.Save(committed(i-1), []raftpb.Entry{{Index: i, Term: 1}}); err != nil {
			return err
		}
	}
	return nil
}

// write changes bytes of a file, and syncs it.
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
