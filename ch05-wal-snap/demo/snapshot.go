package demo

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/snap"
)

var (
	snapshotAbout = lang.Text{EN: "which snapshot a restart uses", ZH: "重新啟動時從哪一個快照開始"}
	snapshotOwn   = lang.Text{
		EN: "1. A member has a snapshot at index 2, and saves one at index 4.",
		ZH: "1. 成員已有索引2的快照，現在儲存索引4的快照。",
	}
	snapshotBroken = lang.Text{
		EN: "2. One byte of the newer file changes:",
		ZH: "2. 較新的快照檔案有一個位元組變了：",
	}
	snapshotReceived = lang.Text{
		EN: "3. The leader sends a snapshot at index 9. The member stops before it installs the database:",
		ZH: "3. Leader送來索引9的快照。成員還沒換上收到的資料庫就停止了：",
	}
)

// dbPath is the path of the member's database. Real databases are the subject of chapter 6, so here
// the file is a single byte that holds the consistent index, the index of the last applied entry.
const dbPath = snapDir + "/db"

// playSnapshot shows which snapshot a restart uses after a power failure, after damage to a
// snapshot file, and after a crash in the middle of installing a snapshot from the leader.
func playSnapshot(story lang.Story) error {
	story.Title(snapshotOwn)
	saving := powerCuts{
		segmentBytes: largeSegment,
		before:       startWithSnapshot,
		action:       func(m *member) error { return m.log.SaveSnapshot(snapshotAt(4)) },
		restart:      loadSnapshot,
	}
	must(saving.show(story))

	story.Title(snapshotBroken)
	m, _, err := saving.run(0, -1)
	must(err)
	const firstDataByte = 10
	must(m.write(snapDir+"/"+snap.FileName(1, 4), firstDataByte, []byte("X")))
	found, _, err := showRestart(story, m)
	must(err)
	story.Draw("broken", m.directory().gives("", found, false), isSetAside)

	story.Title(snapshotReceived)
	must(receiveSnapshot(m, 9))
	story.Draw("received", m.directory(), isReceived)
	found, index, err := showRestart(story, m)
	story.Draw("recovered", m.directory().gives("", found, index < 9), isRecovered.With(index))
	return err
}

// startWithSnapshot starts a member that has five entries, a database at index 4, and a snapshot at
// index 2.
func startWithSnapshot(m *member) error {
	if err := m.startWith(5); err != nil {
		return err
	}
	if err := m.write(dbPath, 0, []byte{4}); err != nil {
		return err
	}
	return m.log.SaveSnapshot(snapshotAt(2))
}

// receiveSnapshot handles a snapshot from the leader as a follower would, but stops before the last
// step, which is to install the database.
func receiveSnapshot(m *member, index uint64) error {
	if _, err := m.log.SaveDBFrom(bytes.NewReader([]byte{byte(index)}), index); err != nil {
		return err
	}
	held, err := m.log.HoldDB(index)
	if err != nil {
		return err
	}
	defer held.Close()

	if err := m.log.SaveSnapshot(snapshotAt(index)); err != nil {
		return err
	}
	return m.log.Save(committed(index), nil)
}

// showRestart restarts the member, and lists its snapshot files before and after the restart. It
// returns a description of what the member found, and the index of the last entry in its database.
func showRestart(story lang.Story, m *member) (found string, index uint64, err error) {
	story.Show("files:   %s", m.list(snapDir))
	if found, err = loadSnapshot(m); err != nil {
		return "", 0, err
	}
	index, err = consistentIndex(m)
	found = fmt.Sprintf("%s, db at %d", found, index)
	story.Show("restart: %s", found)
	story.Show("files:   %s", m.list(snapDir))
	return found, index, err
}

// loadSnapshot restarts a member, loading its state in the same order as the server does: first the
// snapshot, then the database, and then the log. It returns a description of what it found.
func loadSnapshot(m *member) (string, error) {
	if err := m.start(); err != nil {
		return "", err
	}
	snapshot, err := m.log.LoadSnapshot()
	if err != nil {
		return "", err
	}

	index, err := consistentIndex(m)
	if err != nil {
		return "", err
	}
	if _, err := m.log.RecoverDB(snapshot, index, "db"); err != nil {
		return "", err
	}

	found, err := m.log.Load(snapshot, index)
	return fmt.Sprintf("snapshot %d %s", snapshot.Metadata.Index, entriesText(found.Entries)), err
}

func consistentIndex(m *member) (uint64, error) {
	db, err := fileutil.ReadFile(m.disk, dbPath)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	return uint64(db[0]), nil
}
