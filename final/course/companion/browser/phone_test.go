package browser

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/walk"
)

var screenshots = flag.String("screenshots", "", "save the pictures of TestEveryCueOnAPhone in this `folder`")

// illegible is an expression that lists what makes the picture hard to read, other than labels that overlap: a scale
// below 70%, a label on a control or on the sentence, and a rectangle with a negative size.
const illegible = `(() => {
	const svg = $(".stage > svg"), scale = svg.getBoundingClientRect().height / svg.getAttribute("height");
	const isShown = e => e.checkVisibility({visibilityProperty: true});
	const controls = $$("#pane :is(button, input, select, .sentence, .count)").filter(isShown).map(e => e.getBoundingClientRect());
	const isOnControl = ({left, right, top, bottom, height}) => controls.some(c =>
		left < c.right && c.left < right && top + height / 5 < c.bottom && c.top < bottom - height / 5);
	return [
		...scale < 0.695 ? ["scaled to " + scale] : [],
		...$$(".stage text").filter(e => isOnControl(e.getBoundingClientRect())).map(e => "on a control: " + e.textContent),
		...$$(".stage rect:is([width^='-'], [height^='-'])").map(e => "negative size: " + e.outerHTML),
	];
})()`

// isDrawnAtItsSize is a condition that holds if the picture has been drawn for the current shape of its stage.
const isDrawnAtItsSize = `(svg => svg && ["width", "height"].every(side =>
	Math.abs(svg.getAttribute(side) - parseFloat(getComputedStyle(svg)[side])) < 1.1))($(".stage > svg"))`

// The test shows every cue of every lesson on a small phone, upright and on its side. The full suite adds the walks,
// English, and a larger phone.
func TestEveryCueOnAPhone(t *testing.T) {
	testenv.Long(t)
	languages, screens := []lang.Language{lang.Simplified}, []screen{small, landscape}
	if testenv.All() {
		languages, screens = append(languages, lang.English), append(screens, phone)
	}

	b := newTab(t, pages)
	for _, l := range languages {
		walks, err := walk.Read(project, l)
		require.NoError(t, err)
		for _, w := range walks {
			if len(w.Cues) == 0 || !w.IsLesson() && !testenv.All() {
				continue
			}
			b.subtest(fmt.Sprint(l, "/", w.ID), func(*testing.T) {
				b.open(fmt.Sprintf("/%s/%s", l, w.File()))
				for _, s := range screens {
					b.use(s)
					eval[any](b, twoFrames)
					for n := range w.Cues {
						b.checkCue(n, fmt.Sprintf("%s_%s_%dx%d_slide%d", l, w.ID, s.width, s.height, n+1))
					}
					assert.Zero(b.t, b.overflow())
				}
			})
		}
	}
}

// On a phone that is on its side, the playground's buttons and its whole picture share the first screen.
func TestThePlaygroundOnItsSide(t *testing.T) {
	b := newTab(t, pages)
	b.use(landscape)
	b.open("/zh-CN/playground?step=9999")
	b.click("#write")
	b.waitFor(`location.search.includes("propose") && %s`, isDrawnAtItsSize)
	assert.Less(t, eval[float64](b, `$(".stage").getBoundingClientRect().bottom + scrollY`), float64(landscape.height))
	assert.Empty(t, append(eval[[]string](b, illegible), b.overlaps(".stage [data-log] text")...))
}

// checkCue shows the nth cue of the page, counting from 0, and checks that its picture is legible.
func (b *tab) checkCue(n int, name string) {
	eval[any](b, fmt.Sprintf(`$$(".cue")[%d].click()`, n))
	b.waitFor(showsCue+` && `+isDrawnAtItsSize, n)

	found := append(eval[[]string](b, `[...`+illegible+`, ...`+misfits+`]`), b.overlaps(".stage text")...)
	assert.Empty(b.t, found, name)
	if *screenshots != "" {
		require.NoError(b.t, os.WriteFile(filepath.Join(*screenshots, name+".png"), run(b, chromedp.CaptureScreenshot()), 0o600))
	}
}

func TestEveryLessonIsInReachOnAPhoneOnItsSide(t *testing.T) {
	b := newTab(t, pages)
	b.use(landscape)
	b.open(raftLesson)
	b.tap("#lessons summary")
	b.swipe(400, 300, -200)
	b.waitFor(`$("#lessons a:last-child").getBoundingClientRect().bottom < innerHeight && scrollY === 0`)
}

func TestTheRowsOfAPathKeepTheirNames(t *testing.T) {
	b := newTab(t, pages)
	b.use(small)
	b.open("/en/final/course/paths/put.md")
	b.waitFor(`$(".diagram svg")`)
	eval[any](b, `$(".diagram").scrollBy(999, 0)`)
	b.waitFor(`$$(".diagram text").some(e => e.textContent === "node.run" && e.getBoundingClientRect().left >= 0)`)
}

// checkGestures checks that a finger moves a slider by a tap and by a sideways drag, but not by a vertical swipe, even
// a slanted one. The expression value reads the slider, and reset restores it.
func (b *tab) checkGestures(slider, value string, reset func()) {
	b.t.Helper()
	before := eval[string](b, value)
	touch := func(right, down float64) {
		at := b.leftEndOf(slider)
		b.touch(at[0], at[1], right, down)
	}

	for _, right := range []float64{0, 30} {
		touch(right, 0)
		b.waitFor(`%s !== %q`, value, before)
		reset()
	}
	touch(20, 60)
	eval[any](b, twoFrames)
	assert.Equal(b.t, before, eval[string](b, value), "after a vertical swipe")
}

// leftEndOf scrolls to an element, and returns a point near its left end.
func (b *tab) leftEndOf(selector string) [2]float64 {
	b.t.Helper()
	b.waitFor(`$(%q)`, selector)
	eval[any](b, twoFrames)
	return eval[[2]float64](b, fmt.Sprintf(`(e => {
		e.scrollIntoView({block: "nearest"});
		const box = e.getBoundingClientRect();
		return [box.x + 12, box.y + box.height / 2];
	})($(%q))`, selector))
}

// A reader who scrolls may happen to touch the strip of a simulation, or the handle of a drawing.
func TestAVerticalSwipeMovesNoSlider(t *testing.T) {
	const step = `$(".count b").textContent`
	b := newTab(t, pages)
	b.use(screen{900, 700})
	b.open("/en/playground?step=40")
	b.waitStep(40)
	b.checkGestures(".strip svg", step, func() {
		b.open("/en/playground?step=40")
		b.waitStep(40)
	})

	b.open("/en/ch06-storage/book/en/6.2.1d.md?demo=ch06-storage/mvcc&step=15")
	b.waitStep(15)
	at := b.leftEndOf(".grip")
	b.touch(at[0], at[1], -10, -60)
	eval[any](b, twoFrames)
	assert.Equal(t, "15", eval[string](b, step))

	at = b.leftEndOf(".grip")
	b.touch(at[0], at[1], 300, 0)
	b.waitFor(`$(".grip").ariaLabel === "Compact at 5"`)
}
