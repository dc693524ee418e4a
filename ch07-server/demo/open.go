package demo

import (
	"os"
	"path/filepath"
	"strings"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
)

var (
	emptyDir = lang.Text{
		EN: "1. The data directory is empty. The member starts, and writes a v2 key and a v3 key:",
		ZH: "1. 資料目錄是空的。成員啟動後，寫入一個v2的鍵和一個v3的鍵：",
	}
	usedDir = lang.Text{
		EN: "2. The same directory again, with another cluster token in the configuration:",
		ZH: "2. 再次開啟同一個目錄，但設定中換了一個叢集token：",
	}
	damagedDir = lang.Text{
		EN: "3. The log is deleted; the database is still there:",
		ZH: "3. 刪除日誌，只留下資料庫：",
	}
)

// open runs the demo that shows what NewServer does with three data directories: an empty one, one
// that has been used before, and one that has lost its log.
func open(story lang.Story, m *member) error {
	film := restartFilm(story, m, openCaptions)
	story.Title(emptyDir)
	if err := showOpening(story, m, film); err != nil {
		return err
	}
	if _, err := m.DoV2(ctx, &pb.Request{Method: "PUT", Path: "/1/color", Val: "red"}); err != nil {
		return err
	}
	if err := m.put("k", "one"); err != nil {
		return err
	}
	showKeys(story, m)
	film.next("OK")

	story.Title(usedDir)
	m.cfg.InitialClusterToken = "another"
	if err := showOpening(story, m, film); err != nil {
		return err
	}
	showKeys(story, m)

	story.Title(damagedDir)
	m.stop()
	if err := os.RemoveAll(m.cfg.WALDir()); err != nil {
		return err
	}
	refusal := strings.ReplaceAll(outcome(m.open()), m.cfg.DataDir, "DIR")
	story.Show("NewServer: %s", filepath.ToSlash(refusal))
	return nil
}

// showOpening opens and starts the member, and prints its state after each of the two steps.
func showOpening(story lang.Story, m *member, film *film) error {
	tell := func(after string) {
		story.Show("%-10s id=%s  members=%d  applied=%d  consistent index=%d",
			after, m.ID(), len(m.Cluster().Members()), m.AppliedIndex(), m.Backend().ConsistentIndex())
		film.next("")
	}

	if err := m.open(); err != nil {
		return err
	}
	tell("NewServer:")

	m.Start()
	if err := m.awaitReady(); err != nil {
		return err
	}
	tell("Start:")
	return nil
}

func showKeys(story lang.Story, m *member) {
	story.Detail().Show("v2: %s", describeV2(m.GetV2("/1/color", false)))
	story.Show("v3: get k=%s", m.get(linearizable))
}
