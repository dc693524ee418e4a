package main

import (
	"errors"

	"insideetcd/ch01-intro/lang"
)

var (
	cutAbout = lang.Text{EN: "a segment is full; old segments are removed", ZH: "日誌檔案寫滿了；刪除舊的檔案"}
	cutCalls = lang.Text{
		EN: "1. The next segment is prepared. Entry 3 fills the first segment, and entry 4 follows.",
		ZH: "1. 先準備好下一個檔案。條目3寫滿了第一個檔案，接著儲存條目4。",
	}
	cutPurge = lang.Text{
		EN: "2. A log of ten entries is purged, before and after a snapshot at index 8:",
		ZH: "2. 日誌有十個條目。在儲存索引8的快照之前和之後，各清理一次：",
	}
)

func playCut(story lang.Story) error {
	story.Scene(cutCalls)
	err := powerCuts{
		segmentBytes: smallSegment,
		before:       func(m *member) error { return m.startWith(2) },
		action:       func(m *member) error { return errors.Join(m.log.Prepare(), m.save(3, 4)) },
		restart:      loadEntries,
	}.show(story)
	if err != nil {
		return err
	}

	story.Scene(cutPurge)
	m := newMember(0, smallSegment)
	if err := errors.Join(m.startWith(10), m.showRecords(story)); err != nil {
		return err
	}
	m.log.Purge()
	story.Show("left without a snapshot: %s", m.list(walDir))
	if err := m.log.SaveSnapshot(snapshotAt(8)); err != nil {
		return err
	}
	m.log.Purge()
	story.Show("left with snapshot 8:    %s", m.list(walDir))
	return nil
}
