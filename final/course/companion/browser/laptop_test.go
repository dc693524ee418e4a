package browser

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/companion"
	"insideetcd/final/course/upstream"
	"insideetcd/final/course/walk"
)

// clippedText is an expression that lists the blocks and tables that are cut off, the output that is wrapped, and the
// names in tables that are broken. Commands and source code may wrap.
const clippedText = `(rows => [
	...$$("article, article :is(pre, table)").filter(e => e.scrollWidth > e.clientWidth)
		.map(e => "clipped: " + e.textContent),
	...$$("article pre:not(.command) > code:not([class])")
		.filter(e => rows(e) > e.textContent.trimEnd().split("\n").length).map(e => "wrapped: " + e.textContent),
	...$$("article table code").filter(e => /^[\w.]+$/.test(e.textContent) && rows(e) > 1)
		.map(e => "broken: " + e.textContent),
].map(finding => finding.slice(0, 100)))(e => new Set([...e.getClientRects()].map(box => box.top)).size)`

// twoFrames is an expression that waits until a picture has been measured and drawn.
const twoFrames = `new Promise(requestAnimationFrame).then(() => new Promise(requestAnimationFrame))`

// On a laptop's screen, nothing in a walk may be cut off, and each stop must show its own picture or none. The test
// reaches the stops by clicking at one size, and by scrolling at the other. It includes etcd's source if it is there.
func TestEveryWalkOnALaptop(t *testing.T) {
	testenv.Long(t)
	b := newTab(t, companion.New(companion.Options{Project: project, ShowEtcd: upstream.Cached(project) != nil}))
	for i, l := range []lang.Language{lang.English, lang.Simplified} {
		walks, err := walk.Read(project, l)
		require.NoError(t, err)
		for _, w := range sample(walks, 3+i) {
			if w.IsLesson() {
				continue
			}
			b.subtest(fmt.Sprint(l, "/", w.ID), func(*testing.T) {
				b.resize(1280, 720)
				b.open(fmt.Sprintf("/%s/%s", l, w.File()))
				// The tests' browser hides scroll bars, so take away the width of one.
				eval[any](b, `$("article").style.marginRight = "11px"`)
				eval[any](b, `$$("article details").forEach(details => details.open = true)`)
				b.checkWalk(w, `$(".stops [href='#stop%d']").click()`)

				// In the frame in which its width changes, the page keeps its place, and so undoes any scrolling.
				b.resize(1366, 768)
				b.waitFor(`innerWidth === 1366`)
				eval[any](b, twoFrames)
				b.checkWalk(w, `$("article").scrollBy(0, $("#stop%d").getBoundingClientRect().top - innerHeight / 3)`)
			})
		}
	}
}

// checkWalk checks the text of the open walk, and the picture at each stop. The expression goTo leads to the stop
// with the number %d.
func (b *tab) checkWalk(w walk.Walk, goTo string) {
	width := eval[int](b, `innerWidth`)
	assert.Empty(b.t, eval[[]string](b, clippedText), "at a width of %d", width)
	if len(w.Cues) == 0 {
		return
	}

	for n := 1; n <= len(w.Stops); n++ {
		where := fmt.Sprintf("stop %d at a width of %d", n, width)
		eval[any](b, fmt.Sprintf(goTo, n))
		b.waitFor(`$("#stop%d.here")`, n)
		hasCue := eval[bool](b, `!!$(".here .cue")`)
		assert.Equal(b.t, hasCue, eval[bool](b, `$("#pane").checkVisibility({visibilityProperty: true})`), where)
		if hasCue {
			b.waitFor(`$(".stage text") && $(".here .cue[aria-current]")?.textContent === $(".sentence").textContent`)
			eval[any](b, twoFrames)
			assert.Empty(b.t, eval[[]string](b, misfits), where)
			assert.Empty(b.t, b.overlaps(".stage text"), where)
		}
	}
}

// The picture is above the code, and the reader can fold it to give its room to the code.
func TestThePictureAndTheCodeShareAColumn(t *testing.T) {
	const code = `$("#stop2 .listings").getBoundingClientRect()`
	b := newTab(t, pagesWithEtcd(t))
	b.resize(1280, 720)
	b.open(raftNodeWalk + "#stop2")
	b.waitSentence("")
	assert.Less(t, eval[float64](b, `$("#pane").getBoundingClientRect().bottom`), eval[float64](b, code+".top"))
	assert.Greater(t, eval[float64](b, code+".height"), 220.0)

	b.click("#fold")
	b.waitFor(code + ".height > 520")
}

// In a low window, the picture leaves room for only a few lines of code. A reader who asks for code gets the room.
func TestALinkToCodeFoldsThePictureInALowWindow(t *testing.T) {
	const (
		path     = "/en/ch05-wal-snap/book/en/5.1.3.md#stop3"
		isFolded = `$("main").matches(".folded")`
	)
	b := newTab(t, pagesWithEtcd(t))
	for _, link := range []string{`#stop3 p a[href*="tear.go"]`, `#stop3 p a[href*="/v3.3.8/"][href*="#L"]`} {
		for size, folds := range map[[2]int64]bool{{1280, 585}: true, {1440, 900}: false, {360, 640}: false} {
			b.resize(size[0], size[1])
			b.open(path)
			b.waitSentence("")
			require.False(t, eval[bool](b, isFolded), "scrolling to a stop must not fold the picture")

			for range 2 { // the second click must not unfold it
				b.click(link)
				assert.Equal(t, folds, eval[bool](b, isFolded), "%s at %v", link, size)
			}
			b.click("#stop3 .cue")
			b.waitFor("!" + isFolded)
		}
	}
}

// The tabs above the code ask for code as a link does.
func TestATabFoldsThePictureInALowWindow(t *testing.T) {
	b := newTab(t, pagesWithEtcd(t))
	for _, version := range []string{"ours", "book", "today"} {
		for size, folds := range map[screen]bool{lowLaptop: true, {1440, 900}: false, small: false} {
			b.resize(size.width, size.height)
			b.open("/en/ch05-wal-snap/book/en/5.1.3.md#stop3")
			b.waitSentence("")

			for range 2 { // the second click must not unfold it
				b.click("#stop3 .choice [value=" + version + "]")
				assert.Equal(t, folds, eval[bool](b, `$("main").matches(".folded")`), "%s at %v", version, size)
			}
		}
	}
}
