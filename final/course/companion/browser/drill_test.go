package browser

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/companion"
	"insideetcd/final/course/drill/incident"
)

// The test publishes a series of reports about a drill. The page must show each new report without closing a hint
// that the reader has opened. It must reveal the cause of the incident, which contains the word "erased", only in
// the postmortem. Its heading must follow the title, which a random drill also reveals only then.
func TestThePageFollowsADrillWithoutClosingTheHints(t *testing.T) {
	var latest atomic.Pointer[incident.Report]
	story := *incident.Find("all-down")
	story.Title.EN = "secret"
	publish := func(sentence string, postmortem *incident.Postmortem) {
		lane := func(name, role string, term uint64) incident.Lane {
			spans := []incident.Span{{Role: role, Term: term, To: time.Minute}}
			return incident.Lane{Name: name, Detail: lang.Text{EN: role}, Spans: spans}
		}
		latest.Store(&incident.Report{
			Incident:   new(story),
			Command:    ". ./env",
			Sentence:   lang.Text{EN: sentence},
			Elapsed:    time.Minute,
			Lanes:      []incident.Lane{lane("m1", "leader", 2), lane("m2", "down", 0), lane("shop", "failing", 0)},
			Postmortem: postmortem,
		})
	}
	publish("broken", nil)
	report := func() incident.Report { return *latest.Load() }
	b := newTab(t, companion.New(companion.Options{Project: project, Drill: report}))

	b.open("/en/live")
	assert.NotContains(t, b.text("main"), "erased", "the cause stays hidden until the postmortem")
	publish("broken again", nil)
	b.waitFor(`$("#sentence").textContent == "broken again"`)
	b.click("#story summary")
	publish("still broken", nil)
	b.waitFor(`$("#sentence").textContent == "still broken"`)
	assert.True(t, eval[bool](b, `$("#story details").open`), "the hint stays open")
	assert.Empty(t, b.findings()) // findings lists the accessibility problems of the page.

	story.Title.EN = "revealed"
	publish("repaired", &incident.Postmortem{Acknowledged: 300, Lost: 200, Stale: 7})
	b.waitFor(`$("#findings .harm")?.textContent.includes("wrong about 7 of the keys")`)
	assert.Contains(t, b.text("#story"), "erased")
	assert.Equal(t, "revealed", b.text("h1"))
	assert.Equal(t, "headline", eval[string](b, `document.activeElement.id`), "the hint that had the focus is gone")
	assert.Empty(t, b.findings())

	b.resize(390, 800)
	assert.Zero(t, b.overflow())

	b.open("/zh-CN/live")
	b.click("#story summary")
	assert.Contains(t, b.text("#story pre"), "# 先确保旧成员都已停止。\nfor m in")
	assert.NotContains(t, b.text("#story pre"), "Make sure")
}
