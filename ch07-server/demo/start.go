package demo

import (
	"os"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
)

var (
	losing = lang.Text{
		EN: "1. Two puts succeed. Then the database loses the second, as in a power failure; the log has both:",
		ZH: "1. 兩個put都成功了。接著模擬斷電：資料庫遺失第二個put，但日誌中兩個都在：",
	}
	catchingUp = lang.Text{
		EN: "2. The member is opened again. Two reads arrive before it is started:",
		ZH: "2. 重新開啟成員。還沒啟動，就來了兩個讀取：",
	}
)

// start runs the demo that shows how a restarted member recovers a write from its log, and what reads
// return in the meantime.
func start(story lang.Story, m *member) error {
	film := restartFilm(story, m, startCaptions)
	story.Title(losing)
	older, err := databaseAfterPut(story, m, film, "one")
	if err != nil {
		return err
	}
	if _, err := databaseAfterPut(story, m, film, "two"); err != nil {
		return err
	}
	if err := os.WriteFile(m.cfg.BackendPath(), older, 0o600); err != nil {
		return err
	}

	story.Title(catchingUp)
	if err := m.open(); err != nil {
		return err
	}
	film.next("")
	story.Show("serializable get k: %s", m.get(serializable))
	film.next(m.get(serializable))

	waiting := m.pauseAt(hop.Waiting)
	close(waiting.resume) // do not actually pause the read; just find out that it is waiting
	response := make(chan string, 1)
	go func() { response <- m.get(linearizable) }()
	select {
	case got := <-response:
		story.Show("linearizable get k: %s", got)
		film.next(got)
		return nil
	case <-waiting.reached:
		story.Show("linearizable get k waits; applied=%d", m.AppliedIndex())
		film.next("")
	}

	m.Start()
	if err := m.awaitReady(); err != nil {
		return err
	}
	story.Show("started and ready; applied=%d", m.AppliedIndex())
	got := <-response
	story.Show("linearizable get k: %s", got)
	film.next(got)
	return nil
}

// databaseAfterPut starts the member, writes value to the key "k", stops the member, and returns the
// contents of its database file.
func databaseAfterPut(story lang.Story, m *member, film *film, value string) ([]byte, error) {
	if err := m.start(); err != nil {
		return nil, err
	}
	err := m.put("k", value)
	story.Show("put k %s: %s; applied=%d", value, outcome(err), m.AppliedIndex())
	film.next(outcome(err))
	m.stop()
	return os.ReadFile(m.cfg.BackendPath())
}
