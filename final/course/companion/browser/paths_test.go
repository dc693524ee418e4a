package browser

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/walk"
)

// Each step of a path shows its function, points to its line, and lights the lines that its member ran.
func TestSteppingThroughAPath(t *testing.T) {
	b := newTab(t, pagesWithEtcd(t))
	b.resize(1280, 720)
	b.open("/en/final/course/paths/put.md#10-raftnodestart")
	b.waitForCode("etcdserver/raft.go")
	b.waitFor(`$("#step10 [data-n='228'].pointed.ran")`) // The leader sends before it saves.

	b.click("#step11 .stop")
	b.waitForCode("rafthttp/peer.go")
	b.waitFor(`$(".diagram [href='#step11'] .marked")`)

	// The general notes are folded, because they may be about something that this request does not do.
	const showsNote = `$("#step11 .summary").checkVisibility()`
	assert.False(t, eval[bool](b, showsNote))
	b.click("#general")
	b.waitFor(showsNote)

	b.click(".diagram [href='#step23']")
	b.waitFor(`$("#step23 [data-n='232'].pointed.ran")`)
	assert.Equal(t, "put-follower", eval[string](b, `$("#step23 select").value`))
	assert.False(t, eval[bool](b, `!!$("#step23 [data-n='228'].ran")`), "a follower must save first")
	assert.Empty(t, b.findings())
	assert.Zero(t, b.overflow())
}

// Even without etcd's source, the search finds the note on a step, and the diagram leads to the other steps.
func TestTheSearchLeadsIntoAPath(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/contents")
	b.press("/leader has guessed right")
	b.waitFor(`$("#finder a[href*='paths/election'][href$='#step27']")`)
	eval[any](b, `$("#finder a[href*='paths/election']").click()`)
	b.waitFor(`$(".diagram [href='#step27'] .marked")`)

	b.click(".diagram [href='#step4']")
	b.waitFor(`$("#step4.here")`)
}

// TestPicturesOfThePaths draws the diagram of each path without etcd's source, and compares it with the saved file.
func TestPicturesOfThePaths(t *testing.T) {
	paths, err := walk.ReadPaths(project)
	require.NoError(t, err)
	b := newTab(t, pages)
	b.resize(1280, 720)
	for _, l := range lang.All {
		for _, p := range paths {
			b.open(fmt.Sprintf("/%s/%s", l, p.FileIn(l)))
			assert.Empty(t, b.overlaps(".diagram text"), p.FileIn(l))
			assert.Zero(t, eval[int](b, `$(".diagram").scrollWidth - $(".diagram").clientWidth`), p.FileIn(l))

			eval[any](b, `$(".diagram > div").style.width = "840px"`)
			b.waitFor(`$(".diagram svg[width='840']")`)
			comparePicture(t, p.FigureIn(l), eval[string](b, fmt.Sprintf(`(%s)($(".diagram svg"))`, still)))
		}
	}
}
