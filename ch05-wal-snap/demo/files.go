package demo

import (
	"path"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch05-wal-snap/snap"
)

var (
	filesAbout  = lang.Text{EN: "which files a restart needs", ZH: "重新啟動需要哪些檔案"}
	filesPurged = lang.Text{
		EN: "1. A member has entries 1 to 8. Its snapshot and its database are at index 5:",
		ZH: "1. 成員有條目1到8，快照和資料庫都在索引5：",
	}
	filesDeleted = lang.Text{
		EN: "2. After the purge, one more file is deleted by hand, and the member restarts:",
		ZH: "2. 清理之後，再手動刪除一個檔案，然後重新啟動成員：",
	}
)

// playFiles shows which files a purge removes, and that a restart needs all of the remaining files.
func playFiles(story lang.Story) error {
	story.Title(filesPurged)
	m := memberWithFiles()
	story.Show("snap/:   %s", m.list(snapDir))
	story.Show("wal/:    %s", m.list(walDir))
	story.Drawing("directory", directoryWords)
	released := m.directory()
	story.Draw("released", released, isReleased)

	play.Must(m.log.Purge())
	story.Show("kept:    %s", m.list(walDir))
	purged := m.directory().since(released)
	whole := play.Get(loadSnapshot(m))
	story.Show("restart: %s", whole)
	story.Draw("purged", purged.gives("", whole, false), isPurged)

	story.Title(filesDeleted)
	files := []string{dbPath, snapDir + "/" + snap.FileName(1, 5)}
	for _, segment := range play.Get(m.disk.ReadDir(walDir)) {
		files = append(files, walDir+"/"+segment.Name())
	}
	for _, file := range files {
		m := memberWithFiles()
		play.Must(m.log.Purge())
		must(m.log.Close())

		before := m.directory()
		name := short(path.Base(file))
		must(m.disk.Remove(file))
		left := m.directory().since(before)
		found, err := loadSnapshot(m)
		found = result(found, err)

		output, sentence := story.Detail(), isNeeded
		if err == nil {
			output, sentence = story, isForgotten
		}
		output.Show("without %-9s %s", name+":", found)

		silentLoss := err == nil && found != whole
		story.Draw("deleted "+name, left.gives("", found, silentLoss), sentence.With(name))
		check(found != whole, "each file that the purge leaves is needed")
	}

	drawSnapshots(story)
	return nil
}

// memberWithFiles returns a running member with 8 entries, and with a snapshot and a database at
// index 5.
func memberWithFiles() *member {
	m := newMember(0, smallSegment)
	must(m.startWith(5))
	must(m.write(dbPath, 0, []byte{5}))
	must(m.log.SaveSnapshot(snapshotAt(5)))
	must(m.save(6, 8))
	return m
}
