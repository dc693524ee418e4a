package browser

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/stretchr/testify/assert"

	"insideetcd/final/course/walk"
)

const raftLesson = "/en/ch02-raft/README.md"

// scrollParagraph scrolls until the paragraph of the nth cue begins at the given fraction of the text's height,
// or as close to it as possible. It reports whether the paragraph got there.
func (b *tab) scrollParagraph(n int, fraction float64) bool {
	b.t.Helper()
	return eval[bool](b, fmt.Sprintf(`(async (text, paragraph) => {
		const {top} = text.getBoundingClientRect();
		const distance = () => paragraph.getBoundingClientRect().top - top - %f * (innerHeight - top);
		text.scrollBy(0, distance());
		await new Promise(requestAnimationFrame);
		await new Promise(requestAnimationFrame);
		return Math.abs(distance()) < 2;
	})($("article"), $$(".cue")[%d].previousElementSibling)`, fraction, n))
}

// showsCue is a condition that holds if the picture is at the moment of the cue with the given index.
const showsCue = `(cue => cue?.ariaCurrent && $(".count b")?.textContent === cue.dataset.step)($$(".cue")[%d])`

// showsStart is a condition that holds if the picture is at the beginning of a demo, and no cue is playing.
const showsStart = `$(".count b")?.textContent === "0" && !$(".cue[aria-current]")`

// A cue is a sentence that moves the picture to a certain moment. It must play when its paragraph reaches the
// reading line, a third of the way down the window. The test scrolls each paragraph to just below that line (0.35),
// and then to just above it (0.32).
func TestNoCueOfALessonPlaysBeforeItsParagraph(t *testing.T) {
	b := newTab(t, pages)
	for _, w := range walksWithPictures(t) {
		if !w.IsLesson() {
			continue
		}
		b.subtest(w.ID, func(t *testing.T) {
			b.open("/en/" + w.File())
			for n, cue := range w.Cues {
				if !b.scrollParagraph(n, 0.35) {
					continue // the paragraph is near the top of the page from the start
				}
				if !opensSection(b, n) {
					b.waitFor(showsCue+` || `+showsStart, n-1)
					assert.Zero(t, visibleParts(b, cue), "line %d: %q is shown too early", cue.Line, cue.Parts)
				}

				b.scrollParagraph(n, 0.32)

				// Near the top of the page, the reading line is higher, so the cue may not be playing yet.
				b.waitFor(showsCue+` || $("article").scrollTop < 300`, n)
			}
		})
	}
}

// opensSection reports whether the paragraph of the nth cue is the first of its section. The reader reaches such
// a paragraph together with the heading above it.
func opensSection(b *tab, n int) bool {
	return eval[bool](b, fmt.Sprintf(`$$(".cue")[%d].matches("h2 + * + .cue")`, n))
}

// visibleParts counts the elements of the picture that are visible and that the cue hides until it is reached.
func visibleParts(b *tab, cue walk.Cue) int {
	return eval[int](b, fmt.Sprintf(`%q.split(" ").filter(Boolean)
		.flatMap(part => $$("#pane ." + part.slice(1))).filter(e => e.getClientRects().length).length`, cue.Parts))
}

// The text must have the same position and width before and after the picture is drawn. The first tab receives
// empty scripts, so it never draws the picture.
func TestTheTextStaysInPlaceWhenThePictureArrives(t *testing.T) {
	withoutScripts := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, ".js") {
			w.Header().Set("Content-Type", "text/javascript")
			return
		}
		pages.ServeHTTP(w, r)
	})
	const textBox = `(box => [box.left, box.top, box.width])($("article section").getBoundingClientRect())`

	before, after := newTab(t, withoutScripts), newTab(t, pages)
	for _, width := range []int64{1440, 390} {
		for _, b := range []*tab{before, after} {
			b.resize(width, 844)
			b.open(raftLesson)
		}
		after.waitSentence("") // This waits for the picture, whatever its sentence says.
		assert.Equal(t, eval[[]float64](before, textBox), eval[[]float64](after, textBox), "at a width of %d", width)
	}
}

func TestTheWheelScrollsTheTextFromOverThePicture(t *testing.T) {
	b := newTab(t, pages)
	b.open(raftLesson)
	b.waitSentence("")
	command(b, input.DispatchMouseEvent, input.DispatchMouseEventParams{
		Type: "mouseWheel", X: 1100, Y: 400, DeltaX: 1, DeltaY: 300,
	})
	b.waitFor(`$("article").scrollTop >= 300`)
}

// If a section begins without a picture, the pane must stay empty, and not start the section's first demo.
func TestASectionThatBeginsWithoutAPicture(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/ch04-rafthttp/README.md#is-the-link-dead-or-only-quiet")
	b.waitSentence("S2 missed three entries")
	assert.False(t, eval[bool](b, `$(".stage").checkVisibility({visibilityProperty: true})`))
}

// Next to a passage without a picture, the last picture is hidden on a laptop, and folded away on a phone. Neither
// may move the text.
func TestAPassageWithoutAPicture(t *testing.T) {
	const (
		layout = `(text => [text.scrollHeight, text.offsetTop, text.offsetWidth])($("article"))`

		// scrollToPassage puts the first such passage just above the reading line.
		scrollToPassage = `(wide => {
			const top = wide ? $("article").getBoundingClientRect().top : $("#pane").offsetHeight;
			const distance = $(".no-picture").previousElementSibling.getBoundingClientRect().top - top;
			(wide ? $("article") : window).scrollBy(0, distance - 0.3 * (innerHeight - top));
		})(innerWidth >= 1100)`
	)

	b := newTab(t, pages)
	for width, isSetAside := range map[int64]string{
		1440: `!$("#pane .picture").checkVisibility({visibilityProperty: true})`,
		390:  `!!document.elementFromPoint(100, 100).closest("article")`,
	} {
		b.resize(width, 844)
		b.open("/en/ch04-rafthttp/README.md")
		b.waitSentence("")
		assert.False(t, eval[bool](b, isSetAside), "at a width of %d", width)
		before := eval[[]int](b, layout)

		eval[any](b, scrollToPassage)
		b.waitFor("%s", isSetAside)
		assert.Equal(t, before, eval[[]int](b, layout), "at a width of %d", width)
	}
}

// The end of a line often holds the result of a demo, or the argument that an exercise is about. So even on a phone,
// neither output nor a command may need scrolling.
func TestOutputAndCommandsFitAPhone(t *testing.T) {
	b := newTab(t, pages)
	b.resize(390, 844)
	b.open("/en/ch08-client/README.md")
	b.waitSentence("")

	const cutOff = `$$("section > pre").filter(pre => pre.scrollWidth > pre.clientWidth).map(pre => pre.textContent)`
	assert.Empty(t, eval[[]string](b, cutOff))
}
