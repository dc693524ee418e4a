package demo

import (
	"path/filepath"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

var (
	createAbout = lang.Text{EN: "a new log is either complete or absent", ZH: "新的日誌不是完整存在，就是完全不存在"}
	createCalls = lang.Text{EN: "1. A member creates its log and saves entry 1.", ZH: "1. 成員創建日誌，並儲存條目1。"}
	createAgain = lang.Text{
		EN: "2. The records of a new log, and a second Create:",
		ZH: "2. 新日誌中的記錄，以及第二次呼叫Create的結果：",
	}
)

// playCreate shows that a power failure during Create leaves either a complete log or none at all.
func playCreate(story lang.Story) error {
	story.Title(createCalls)
	creating := powerCuts{
		segmentBytes: largeSegment,
		before:       (*member).start,
		action:       func(m *member) error { return m.create(1) },
		restart:      loadEntries,
	}
	must(creating.show(story))

	story.Title(createAgain)
	m := newMember(0, largeSegment)
	must(m.startWith(0))
	must(m.showRecords(story))
	_, err := m.wal.Create(walDir, []byte("S2"))
	story.Show("Create: %s", result("ok", err))
	return nil
}

// loadEntries restarts a member that has no snapshot, and describes the entries that it finds.
func loadEntries(m *member) (string, error) {
	if err := m.start(); err != nil {
		return "", err
	}
	if !play.Get(m.log.Exist()) {
		return "no log", nil
	}
	found, err := m.log.Load(raftpb.Snapshot{}, 0)
	return entriesText(found.Entries), err
}

var (
	openAbout = lang.Text{EN: "which segments a restart opens and locks", ZH: "重新啟動時開啟並鎖住哪些日誌檔案"}
	openFiles = lang.Text{
		EN: "1. A member saves entries 1 to 5, the leader's snapshot at index 7, and entries 8 to 11:",
		ZH: "1. 成員依序儲存條目1到5、Leader送來的索引7的快照，以及條目8到11：",
	}
	openAt = lang.Text{
		EN: "2. It restarts, and opens the log at that snapshot:",
		ZH: "2. 成員重新啟動，從這個快照開啟日誌：",
	}
	openSecond = lang.Text{
		EN: "3. The log is still open, and is opened a second time:",
		ZH: "3. 日誌還開著，又被開啟一次：",
	}
	openGap = lang.Text{
		EN: "4. The member has stopped, and a segment is deleted:",
		ZH: "4. 成員停止之後，有一個日誌檔案被刪除：",
	}
)

var snapshot7 = walpb.Snapshot{Index: 7, Term: 1}

// playOpen shows which segments Open chooses, and what happens if they are locked or missing.
func playOpen(story lang.Story) error {
	story.Title(openFiles)
	m := newMember(0, smallSegment)
	must(m.startWith(5))
	must(m.log.SaveSnapshot(snapshotAt(7)))
	must(m.log.Save(committed(7), nil))
	must(m.save(8, 11))
	must(m.log.Close())
	must(m.showRecords(story))

	story.Drawing("directory", directoryWords)
	stopped := m.directory()
	story.Draw("stopped", stopped, isStopped)
	show := func(frame, function, text string, sentence lang.Text) {
		story.Show("%-12s %s", function+":", text)
		story.Draw(frame, m.directory().since(stopped).gives(function, text, false), sentence)
	}

	story.Title(openAt)
	w, opened, err := openAndWatch(m)
	must(err)
	story.Show("Open:        %v", opened)
	show("opened", "Save", result("ok", w.Save(committed(11), nil)), isOpened)
	show("read", "ReadAll", result(readAll(w)), isRead)

	story.Title(openSecond)
	show("second", "Open", result(readFrom(m.wal.Open, snapshot7)), isLockedOut)
	show("beside", "OpenForRead", result(readFrom(m.wal.OpenForRead, snapshot7)), readsUnlocked)

	story.Title(openGap)
	must(w.Close())
	must(m.disk.Remove(walDir + "/0000000000000002-0000000000000008.wal"))
	show("gap", "Open", result(readFrom(m.wal.Open, snapshot7)), hasGap)
	return nil
}

// openAndWatch opens the log at snapshot7, and also returns the names of the files that were opened.
func openAndWatch(m *member) (w *wal.WAL, opened []string, err error) {
	m.disk.SetBefore(func(call simdisk.Call) error {
		opened = append(opened, short(filepath.Base(call.Path)))
		return nil
	})
	defer m.disk.SetBefore(nil)
	w, err = m.wal.Open(walDir, snapshot7)
	return w, opened, err
}

// readFrom opens the log at a snapshot, reads its entries, and closes it.
func readFrom(open func(string, walpb.Snapshot) (*wal.WAL, error), start walpb.Snapshot) (string, error) {
	w, err := open(walDir, start)
	if err != nil {
		return "", err
	}
	defer w.Close()
	return readAll(w)
}

func readAll(w *wal.WAL) (string, error) {
	_, _, entries, err := w.ReadAll()
	return entriesText(entries), err
}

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

// playCut shows that starting a new segment is safe against power failures. It then shows that old
// segments are purged only after a snapshot has been saved.
func playCut(story lang.Story) error {
	story.Title(cutCalls)
	cutting := powerCuts{
		segmentBytes: smallSegment,
		before:       func(m *member) error { return m.startWith(2) },
		action: func(m *member) error {
			if err := m.log.Prepare(); err != nil {
				return err
			}
			return m.save(3, 4)
		},
		restart: loadEntries,
	}
	must(cutting.show(story))

	story.Title(cutPurge)
	m := newMember(0, smallSegment)
	must(m.startWith(10))
	must(m.showRecords(story))
	play.Must(m.log.Purge())
	story.Show("left without a snapshot: %s", m.list(walDir))
	story.Draw("locked", m.directory(), keepsLocked)

	must(m.log.SaveSnapshot(snapshotAt(8)))
	released := m.directory()
	story.Draw("released", released, isReleased)
	play.Must(m.log.Purge())
	story.Show("left with snapshot 8:    %s", m.list(walDir))
	story.Draw("purged", m.directory().since(released), isPurged)
	return nil
}
