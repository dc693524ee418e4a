package main

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch03-etcdraft/raftpb"
)

var (
	createAbout = lang.Text{EN: "a new log is complete, or it does not exist", ZH: "新的日誌不是完整存在，就是完全不存在"}
	createCalls = lang.Text{EN: "1. A member creates its log and saves entry 1.", ZH: "1. 成員建立日誌，並儲存條目1。"}
	createAgain = lang.Text{EN: "2. The records of a new log, and a second Create:", ZH: "2. 新日誌中的記錄，以及第二次呼叫Create的結果："}
)

func playCreate(story lang.Story) error {
	story.Scene(createCalls)
	err := powerCuts{
		segmentBytes: largeSegment,
		before:       (*member).start,
		action:       func(m *member) error { return m.create(1) },
		restart:      loadEntries,
	}.show(story)
	if err != nil {
		return err
	}

	story.Scene(createAgain)
	m := newMember(0, largeSegment)
	if err := m.startWith(0); err != nil {
		return err
	}
	if err := m.showRecords(story); err != nil {
		return err
	}
	_, err = m.wal.Create(walDir, []byte("S2"))
	story.Show("Create: %s", result("ok", err))
	return nil
}

// loadEntries restarts a member that has no snapshot. Load repairs a torn record.
func loadEntries(m *member) (string, error) {
	if err := m.start(); err != nil {
		return "", err
	}
	if !m.log.Exist() {
		return "no log", nil
	}
	found, err := m.log.Load(raftpb.Snapshot{}, 0)
	return entriesText(found.Entries), err
}
