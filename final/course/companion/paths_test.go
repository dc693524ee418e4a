package companion

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/walk"
)

// Without etcd's source, a path still has its handoffs, notes and sections, and it links to the code host.
func TestAPathCanBeReadWithoutEtcdsSource(t *testing.T) {
	pages := New(Options{Project: thisProject()})
	contents := visit(pages, "/en/contents").Body.String()
	for _, event := range []string{"put", "get", "election", "watch", "restart"} {
		name := "/final/course/paths/" + event
		assert.Contains(t, contents, `href="/en`+name+`.md"`)
		assert.Contains(t, visit(pages, "/zh-CN"+name+".zh-CN.md").Body.String(), `<section id="step15"`, event)
	}

	_, step, _ := strings.Cut(visit(pages, "/en/final/course/paths/put.md").Body.String(), `id="step31"`)
	step, _, _ = strings.Cut(step, "</section>")
	words := strings.Join(strings.Fields(textOf(step)), " ")
	assert.Contains(t, words, "leader · goroutine fifo.run, from step 30, via pendings")
	assert.Contains(t, words, "Runs the queued jobs")
	assert.Contains(t, step, `href="https://github.com/etcd-io/etcd/blob/v3.3.8/pkg/schedule/schedule.go#L157"`)
	assert.Contains(t, step, `href="/en/ch07-server/book/en/7.3.3b.md"`)
}

// The list of a recording's functions puts an explained function under its section, and any other under its file.
func TestTheFunctionsThatRanAreListedBySection(t *testing.T) {
	explained := walk.Function{Walk: "3.1.4"}
	explained.Path, explained.Symbol, explained.Text.EN = "raft/log.go", "raftLog.append", "A note."
	c := &companion{functions: func() []walk.Function { return []walk.Function{explained} }}
	rows := map[walk.Place]function{explained.Place: {}, {Path: "raft/log.go", Symbol: "other"}: {}}

	sections := c.takeExplained(&page{book: readBook(thisProject(), lang.English)}, rows)
	require.Len(t, sections, 1)
	assert.Contains(t, sections[0].Title.Text, "3.1.4")
	assert.Contains(t, sections[0].Functions[0].Note, "A note.")
	assert.Len(t, rows, 1)

	page := visit(pagesWithEtcd(t), "/en/lines/election").Body.String()
	assert.Contains(t, page, "<th>follower / candidate / leader")
	assert.Contains(t, page, `href="/en/final/course/paths/election.md"`)
}
