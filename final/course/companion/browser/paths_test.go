package browser

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/companion"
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

// waitUntilUncovered waits until all of an element is in the window, with nothing in front of it.
func (b *tab) waitUntilUncovered(selector string) {
	b.t.Helper()
	b.waitFor(`(e => {
		const {x, width, top, bottom} = e.getBoundingClientRect();
		return [top + 1, bottom - 1].every(y => e.contains(document.elementFromPoint(x + width / 2, y)));
	})($(%q))`, selector)
}

func TestAPathWithoutEtcdsSourceLinksToTheCodeOfEachStep(t *testing.T) {
	b := newTab(t, pages)
	b.resize(1280, 585)
	b.open("/en/final/course/paths/put.md#step10")
	assert.Contains(t, b.text("#absent"), "does not include etcd's source")
	b.waitFor(`$("#absent a").href.endsWith("/v3.3.8/etcdserver/raft.go#L228")`)
	b.waitUntilUncovered("#absent a")

	b.press("j")
	b.waitFor(`$("#absent a").href.includes("/v3.3.8/rafthttp/peer.go#L")`)
	b.waitUntilUncovered("#absent a")
	assert.Empty(t, b.findings())

	// The link keeps the focus while the text scrolls.
	eval[any](b, `$("#absent a").focus(), $("#step20").scrollIntoView()`)
	b.waitFor(`!$("#step11.here")`)
	assert.True(t, eval[bool](b, `document.activeElement === $("#absent a")`))
}

// A reader who opens a path at a later step never sees its introduction, but must learn that the download has failed.
func TestALaterStepOfAPathOffersToRetryTheDownload(t *testing.T) {
	t.Setenv("GOPROXY", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	b := newTab(t, companion.New(companion.Options{Project: project, ShowEtcd: true}))
	b.resize(1280, 585)
	for _, path := range []string{"/en/final/course/paths/put.md", "/zh-CN/final/course/paths/put.zh-CN.md"} {
		b.open(path + "#step10")
		b.waitFor(`$("#download[data-failed]") && $("#step10.here")`)
		b.waitUntilUncovered("#download .fault")
		b.waitUntilUncovered("#retry")
	}

	// In a single column, the step leads to the explanation.
	b.resize(360, 640)
	b.open("/en/final/course/paths/put.md#step10")
	b.click("#step10 [href='#download']")
	b.waitUntilUncovered("#download .fault")
}

// checkPhases checks that the diagram names the phases of p, and that no labels overlap. Each name must be within its
// bracket, and each bracket above the rows, where it cannot touch a box or an arrow.
func (b *tab) checkPhases(p walk.Path, l lang.Language) {
	b.t.Helper()
	var names []string
	for _, s := range p.Steps {
		if s.Phase.EN != "" {
			names = append(names, s.Phase.In(l))
		}
	}
	where := fmt.Sprintf("%s at %d pixels", p.FileIn(l), eval[int](b, `innerWidth`))
	assert.NotEmpty(b.t, p.Steps[0].Phase, "%s must begin with a phase", where)
	assert.Equal(b.t, names, eval[[]string](b, `$$(".diagram .phase").map(e => e.textContent)`), where)

	assert.Empty(b.t, b.overlaps(".diagram svg:not(.names) text"), where)
	assert.Empty(b.t, eval[[]string](b, `$$(".diagram .phase").filter(phase => {
		const [bracket, name] = [...phase.children].map(e => e.getBoundingClientRect());
		const rows = $(".diagram .band").getBoundingClientRect();
		return name.left < bracket.left || name.right > bracket.right || phase.getBoundingClientRect().bottom > rows.top;
	}).map(e => e.textContent)`), "%s: these phases do not fit", where)
}

// TestPicturesOfThePaths draws the diagram of each path without etcd's source, on a phone and on a laptop, and compares
// it with the saved file.
func TestPicturesOfThePaths(t *testing.T) {
	paths, err := walk.ReadPaths(project)
	require.NoError(t, err)
	b := newTab(t, pages)
	for _, l := range lang.All {
		for _, p := range paths {
			for _, width := range []int64{390, 1280} {
				b.resize(width, 720)
				b.open(fmt.Sprintf("/%s/%s", l, p.FileIn(l)))
				b.waitFor(`$(".diagram svg")`)
				b.checkPhases(p, l)
			}
			assert.Zero(t, eval[int](b, `$(".diagram").scrollWidth - $(".diagram").clientWidth`), p.FileIn(l))

			eval[any](b, `$(".diagram > div").style.width = "840px"`)
			b.waitFor(`$(".diagram svg[width='840']")`)
			b.checkPhases(p, l)
			comparePicture(t, p.FigureIn(l), eval[string](b, fmt.Sprintf(`(%s)($(".diagram svg"))`, still)))
		}
	}
}
