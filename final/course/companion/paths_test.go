package companion

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/walk"
)

// Without etcd's source, a path still has its handoffs, notes and sections, and it links to the code host.
func TestAPathCanBeReadWithoutEtcdsSource(t *testing.T) {
	pages := New(Options{Project: thisProject()})
	contents := visit(pages, "/en/contents").Body.String()
	for _, event := range pathEvents {
		assert.Contains(t, contents, `href="/en/paths/`+event+`"`)
		assert.Contains(t, visit(pages, "/zh-CN/paths/"+event).Body.String(), `<section id="step15">`, event)
	}
	assert.Equal(t, 404, visit(pages, "/en/paths/txn").Code)

	step := within(visit(pages, "/en/paths/put").Body.String(), `section id="step31"`)
	words := strings.Join(strings.Fields(textOf(step)), " ")
	assert.Contains(t, words, "through pendings leader · goroutine fifo.run")
	assert.Contains(t, words, "Runs the queued jobs")
	assert.Contains(t, step, `href="https://github.com/etcd-io/etcd/blob/v3.3.8/pkg/schedule/schedule.go#L157"`)
	assert.Contains(t, step, `href="/en/ch07-server/book/en/7.3.3b.md"`)
}

// A step has its own note, or else that of its phase, or else that of its function.
func TestAStepGetsTheMostSpecificNote(t *testing.T) {
	note := func(line int, text string) walk.Note {
		return walk.Note{Place: walk.Place{Path: "a.go", Symbol: "f", Line: line}, Text: lang.Text{EN: text}}
	}
	functions := []walk.Function{{Note: note(1, "Whole."), Phases: []walk.Note{note(5, "First."), note(9, "Last.")}}}
	const row = "put\tleader\tmain\t\t3.1\ta.go:f:"
	top := fstest.MapFS{
		"ch03-x/book/en/3.1.md": {},
		walk.PathsFile:          {Data: []byte("header\n" + row + "4\t\t\n" + row + "8\t\t\n" + row + "8\tOwn.\t甲\n")},
	}

	paths, err := walk.ReadPaths(top, functions)
	require.NoError(t, err)
	var notes []string
	for _, s := range paths["put"] {
		notes = append(notes, s.Text.EN)
	}
	assert.Equal(t, []string{"Whole.", "First.", "Own."}, notes)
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
	assert.Contains(t, page, `href="/en/paths/election"`)
}
