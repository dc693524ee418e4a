package main

import (
	"errors"
	"os"
	"sync/atomic"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch05-wal-snap/fileutil"
)

var twoPuts = lang.Text{
	EN: "Two puts at a single member. The raft loop is paused just before it saves each Ready:",
	ZH: "對唯一的成員送出兩個put。每次都在raft迴圈即將把Ready寫入磁碟時暫停：",
}

func ready(story lang.Story, m *member) error {
	d := &disk{FS: fileutil.OS}
	m.cfg.LogFS, m.cfg.UnsafeNoFsync = d, false
	if err := m.openAndRun(); err != nil {
		return err
	}
	story.Scene(twoPuts)
	pausedPut(story, m, "one", func() {})
	pausedPut(story, m, "two", func() {
		d.broken.Store(true)
		story.Show("  the disk breaks: the sync will fail")
	})
	<-m.StoppingNotify()
	story.Show("m1 has stopped; because of the disk: %t", errors.Is(m.Err(), errBroken))
	return nil
}

// pausedPut writes k, and calls meanwhile while the raft loop is paused.
func pausedPut(story lang.Story, m *member, value string, meanwhile func()) {
	saving, applied := m.pauseAt(hop.Saving), m.AppliedIndex()
	answer := make(chan error)
	go func() { answer <- m.put("k", value) }()
	<-saving.reached
	handed := m.CommittedIndex()
	story.Show("put k %s: raft has committed entry %d; the apply loop was given entries up to %d",
		value, m.RaftStatus().Commit, handed)
	meanwhile()
	if handed > applied { // then the answer does not wait for the disk
		story.Show("  answer before the save: %s", outcome(<-answer))
		close(saving.resume)
		return
	}
	close(saving.resume)
	err := <-answer
	story.Show("  answer: %s; applied up to %d", outcome(err), m.AppliedIndex())
}

var errBroken = errors.New("the disk is broken")

// disk is the file system of this machine, until it breaks.
type disk struct {
	fileutil.FS
	broken atomic.Bool
}

// TryLockFile is how the WAL opens a file to write it.
func (d *disk) TryLockFile(path string, flag int, perm os.FileMode) (fileutil.File, error) {
	f, err := d.FS.TryLockFile(path, flag, perm)
	return file{f, d}, err
}

type file struct {
	fileutil.File
	disk *disk
}

func (f file) Datasync() error {
	if f.disk.broken.Load() {
		return errBroken
	}
	return f.File.Datasync()
}
