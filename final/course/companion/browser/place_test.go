package browser

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/walk"
)

// A screen is the size of a window, in pixels. Those below 1100 pixels are touch screens.
type screen struct{ width, height int64 }

var (
	desktop   = screen{1280, 800}
	phone     = screen{390, 720}
	small     = screen{360, 640}
	landscape = screen{844, 340}
)

func (b *tab) use(s screen) {
	b.t.Helper()
	b.resize(s.width, s.height)
	command(b, emulation.SetTouchEmulationEnabled, emulation.SetTouchEmulationEnabledParams{Enabled: s.width < 1100})
}

// scrolled is an expression for how far the text has been scrolled.
const scrolled = `(scrollY + ($(".walk article, .whole .lines")?.scrollTop ?? 0))`

// scroll turns the mouse wheel over the text, and waits until the text has moved that far, or to its end.
func (b *tab) scroll(pixels float64) {
	b.t.Helper()
	end := eval[float64](b, `Math.max(...$$("html, .walk article, .whole .lines").map(e => e.scrollHeight - e.clientHeight))`)
	want := max(0, min(eval[float64](b, scrolled)+pixels, end))
	command(b, input.DispatchMouseEvent, input.DispatchMouseEventParams{
		Type: "mouseWheel", X: 8, Y: eval[float64](b, `innerHeight - 90`), DeltaX: -0.01, DeltaY: pixels,
	})
	b.waitFor(`Math.abs(%s - %f) < 2`, scrolled, want)
}

// swipe moves a finger from a point, by the given distance downward.
func (b *tab) swipe(x, y, distance float64) {
	b.t.Helper()
	b.touch(x, y, 0, distance)
}

// touch puts a finger on a point, moves it by the given distances to the right and downward, and lifts it.
func (b *tab) touch(x, y, right, down float64) {
	b.t.Helper()
	const moves = 10
	for i := range moves + 1 {
		part := float64(i) / moves
		touch := input.DispatchTouchEventParams{
			Type: "touchMove", TouchPoints: []*input.TouchPoint{{X: x + right*part, Y: y + down*part}},
		}
		if i == 0 {
			touch.Type = "touchStart"
		}
		command(b, input.DispatchTouchEvent, touch)
	}
	command(b, input.DispatchTouchEvent, input.DispatchTouchEventParams{Type: "touchEnd", TouchPoints: []*input.TouchPoint{}})
}

// A view is what the reader sees, in terms that do not depend on the language.
type view struct {
	Heading int    // the position of the heading above the paragraph that is being read
	Block   int    // the position of that paragraph below its heading, or of the line that is being read
	Section int    // the position of the highlighted section
	Cue     int    // the position of the cue that the picture shows
	Step    string // the picture's step
}

// viewNow is an expression for the current view. The block is the last one that begins above a third of the visible text.
const viewNow = `(() => {
	const pane = $("[data-pane] > #pane"), text = $(".walk article, .whole .lines");
	const top = innerWidth >= 1100 ? text?.getBoundingClientRect().top ?? 0 : innerWidth < 500 ? pane?.offsetHeight ?? 0 : 0;
	const isRead = e => e.checkVisibility() && e.getBoundingClientRect().top <= top + (innerHeight - top) / 3;
	const blocks = $$(".whole .lines > div, .prose :is(h2, h3, p, li, pre, tr):not(.source *, .versions *)");
	const read = blocks.slice(0, blocks.findLastIndex(isRead) + 1), headings = read.filter(e => e.matches("h2, h3"));
	return {
		Heading: headings.length,
		Block: read.length - read.indexOf(headings.at(-1)),
		Section: $$("section").indexOf($("section.here")),
		Cue: $$(".cue").indexOf($(".cue[aria-current]")),
		Step: $(".count b")?.textContent ?? "",
	};
})()`

// settledView waits until the address names a place and the picture has stopped changing, and returns the view.
func (b *tab) settledView() view {
	b.t.Helper()
	b.waitFor(`location.hash.includes(":") && (!$("[data-pane] > #pane")?.checkVisibility() || $(".stage > svg"))`)
	var last view
	require.Eventually(b.t, func() bool {
		before := last
		eval[any](b, `fetch(location.href, {method: "HEAD"}).then(() => `+twoFrames+`)`)
		last = eval[view](b, viewNow)
		return last == before
	}, actionTimeout, 1)
	return last
}

func (b *tab) waitView(want view, after string) {
	b.t.Helper()
	b.waitFor(`/* after %s */ JSON.stringify(%s) === JSON.stringify({Heading: %d, Block: %d, Section: %d, Cue: %d, Step: %q})`,
		after, viewNow, want.Heading, want.Block, want.Section, want.Cue, want.Step)
}

// navigate does something that loads a page, and waits until that page has replaced the current one.
func (b *tab) navigate(do func()) {
	b.t.Helper()
	visit := eval[float64](b, `window.visit = Math.random()`)
	do()
	b.waitFor(`window.visit !== %v`, visit)
}

func (b *tab) reload() {
	b.t.Helper()
	b.navigate(func() { command(b, page.Reload, page.ReloadParams{}) })
}

func (b *tab) back() {
	b.t.Helper()
	b.navigate(func() { eval[any](b, `setTimeout(() => history.back())`) })
}

// tap clicks an element where it is. Unlike click, it does not scroll to the element first.
func (b *tab) tap(selector string) {
	b.t.Helper()
	center := fmt.Sprintf(`(box => [box.x + box.width / 2, box.y + box.height / 2])($(%q).getBoundingClientRect())`, selector)
	b.waitFor(`$(%q).contains(document.elementFromPoint(...%s)) && !$(".bar").getAnimations().length`, selector, center)
	at := eval[[2]float64](b, center)
	run(b, chromedp.MouseClickXY(at[0], at[1]))
}

// pagesOfEveryKind returns a few random pages of each kind. The full suite has 20 in all.
func pagesOfEveryKind(t *testing.T, r *rand.Rand) (chosen []string) {
	count := 1
	if testenv.All() {
		count = 4
	}
	for _, pattern := range []string{
		"ch0*/README.md", "ch0*/book/en/[0-9]*.md", "final/course/paths/*[a-z].md", "labs/[0-9]*/README.md", "ch02-raft/paper/[cer]*.go",
	} {
		files, err := fs.Glob(project, pattern)
		require.NoError(t, err)
		files = slices.DeleteFunc(files, func(file string) bool { return strings.HasSuffix(file, "_test.go") })
		for _, i := range r.Perm(len(files))[:count] {
			chosen = append(chosen, "/en/"+files[i])
		}
	}
	return append(chosen, "/en/ch01-intro/BOOK.md")
}

// The reader scrolls to a random place, and then reloads, changes the language, and goes back.
func TestTheReaderKeepsTheirPlace(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, s := range []screen{desktop, phone} {
		b := newTab(t, pages)
		b.use(s)
		for _, address := range pagesOfEveryKind(t, r) {
			fraction := 0.2 + 0.5*r.Float64()
			b.subtest(fmt.Sprint(s.width, address), func(*testing.T) {
				b.open(address)
				b.waitFor(`$("main :is(.prose p, .lines) *")`)
				entries := eval[int](b, `history.length`)
				length := eval[float64](b, `Math.max(...$$("html, .walk article, .whole .lines").map(e => e.scrollHeight - e.clientHeight))`)
				b.scroll(float64(int(fraction*length)) + 40)
				b.scroll(-40) // This brings back the top bar.
				b.press(kb.Shift)
				want := b.settledView()
				assert.Equal(b.t, entries, eval[int](b, `history.length`), "scrolling adds nothing to the history")

				b.tap(".menu:has(#languages) summary")
				b.navigate(func() { b.tap(`#languages a[href*="zh-CN"]`) })
				b.waitView(want, "a change of language")
				b.reload()
				b.waitView(want, "a reload")
				b.back()
				b.waitView(want, "Back")
			})
		}
	}
}

// A place is carried from one language to another by counting paragraphs, so a lesson needs the same ones in all.
func TestTranslatedLessonsHaveTheSameParagraphs(t *testing.T) {
	const paragraphs = `fetch(%q).then(response => response.text()).then(text => [...new DOMParser()
		.parseFromString(text, "text/html").querySelectorAll("section, section :is(p, li, pre, tr):not(.source *)")]
		.map(e => e.localName))`

	b := newTab(t, pages)
	b.open("/en/contents")
	for _, w := range walksWithPictures(t) {
		if w.IsLesson() {
			english := eval[[]string](b, fmt.Sprintf(paragraphs, "/en/"+w.File()))
			chinese := eval[[]string](b, fmt.Sprintf(paragraphs, "/zh-CN/"+w.FileIn(lang.Simplified)))
			assert.Equal(t, english, chinese, w.File())
		}
	}
}

func TestALinkWithinAPageCanBeUndone(t *testing.T) {
	for _, s := range []screen{desktop, phone} {
		b := newTab(t, pages)
		b.use(s)
		b.open("/zh-CN/final/course/paths/put.zh-CN.md#step21")
		b.waitAt("step21")
		b.scroll(30)
		want := b.settledView()

		b.tap(`#step21 p a[href^="#24"]`)
		b.waitFor(`$("#step24.here")`)
		eval[any](b, `history.back()`)
		b.waitView(want, "Back")
		eval[any](b, `history.forward()`)
		b.waitFor(`$("#step24.here")`)
	}
}

// On a phone, the code is far below the text that links to its lines.
func TestALinkToALineOfCodeCanBeUndone(t *testing.T) {
	const link = "#stop4 li:nth-child(2) a[href*='#L']"
	b := newTab(t, pagesWithEtcd(t))
	b.use(phone)
	b.open("/en/ch03-etcdraft/book/en/3.1.4.md#stop4")
	b.scroll(eval[float64](b, fmt.Sprintf(`Math.round($(%q).getBoundingClientRect().top - 500)`, link)))
	want := b.settledView()
	before := b.address()

	b.click(link)
	b.waitFor(`!location.href.endsWith(%q)`, before)
	b.waitFor(`$(%q).matches(".pointed")`, link)
	eval[any](b, `history.back()`)
	b.waitView(want, "Back")
}

// An address that names an element shows that element, also after a reload. If the element or the paragraph does not
// exist, it shows the nearest one.
func TestAddressesThatNameAPlace(t *testing.T) {
	const core = "/en/ch06-storage/lease/core.go"
	for _, s := range []screen{desktop, phone} {
		b := newTab(t, pages)
		b.use(s)
		for address, shown := range map[string]string{
			core + "#L88":                                    "#L88:target",
			core + "#L99999":                                 ".whole .lines > div:last-of-type",
			"/en/final/course/paths/put.md#step30":           "#step30.here h2",
			"/en/ch04-rafthttp/README.md#section99":          "section:last-of-type.here h2",
			"/en/ch04-rafthttp/README.md#%E0:x":              "section:first-of-type.here h2",
			"/zh-CN/ch02-raft/README.zh-CN.md#section5:0.10": "section:nth-of-type(5).here h2",
			aWalk + "#stop2:99.5":                            "#stop2.here",
		} {
			isShown := fmt.Sprintf(`(box => box?.bottom > 0 && box.top < innerHeight)($(%q)?.getBoundingClientRect())`, shown)
			b.open(address)
			b.waitFor("%s", isShown)
			b.reload()
			b.waitFor("%s", isShown)
		}
	}
}

func TestTurningThePhoneKeepsThePlace(t *testing.T) {
	b := newTab(t, pages)
	b.use(phone)
	b.open(raftLesson + "#section5:4.50")
	want := b.settledView()
	b.use(landscape)
	b.waitFor(`$("#pane").offsetLeft > 0`)
	b.waitView(want, "turning the phone")
}

func TestTheTopBarReturnsOnAShortSwipe(t *testing.T) {
	const barTop = `$(".bar").getBoundingClientRect().top`
	b := newTab(t, pages)
	b.use(phone)
	b.open(raftLesson + "#section5:4.50")
	b.waitFor(barTop + ` < -40 && $(".stage text")`)

	b.swipe(200, 500, 80)
	b.waitFor(barTop + ` === 0 && $("#pane").getBoundingClientRect().top >= 44`)
	b.swipe(200, 600, -120)
	b.waitFor(barTop + ` < -40`)
}

// A teacher goes through a lesson with a remote control, and is interrupted in several ways. The window of a small
// projector has a single column.
func TestALectureWithARemoteControl(t *testing.T) {
	walks, err := walk.Read(project, lang.English)
	require.NoError(t, err)
	slides := len(walks[slices.IndexFunc(walks, func(w walk.Walk) bool { return w.ID == "2" })].Cues)

	for _, s := range []screen{desktop, {1024, 768}} {
		b := newTab(t, pages)
		b.resize(s.width, s.height)
		waitSlide := func(n int) {
			t.Helper()
			b.waitFor(`$("#slide")?.textContent === "%d / %d" && `+showsCue, n, slides, n-1)
		}
		b.open(raftLesson + "#slide25")
		b.waitSentence("")
		b.press("p" + kb.PageDown + kb.PageDown)
		waitSlide(27)
		assert.InDelta(t, s.height, eval[float64](b, `$("#pane").getBoundingClientRect().height`), 1)

		b.reload()
		waitSlide(27)
		b.press(kb.PageDown)
		waitSlide(28)

		b.click("[data-node=S1] circle") // opens a menu
		b.press(kb.PageDown)
		waitSlide(29)
		b.press(kb.PageUp)
		waitSlide(28)

		eval[any](b, `$(".transport input").focus()`)
		b.press(kb.PageUp)
		waitSlide(27)
		b.press(kb.Escape)
		b.waitFor(`!$(".presenting") && `+showsCue, 26)
		b.waitFor(`(box => document.elementFromPoint(box.x + 20, box.y + 8).closest("article"))(
			$$(".cue")[26].previousElementSibling.getBoundingClientRect())`)
		assert.Empty(t, eval[string](b, `localStorage.getItem("done 2") ?? ""`), "the lesson is not finished")
	}
}

// The picture takes a few seconds to reach a slide. Until then, the slide's sentence would be false.
func TestTheSentenceOfASlideWaitsForItsPicture(t *testing.T) {
	b := newTab(t, pages)
	b.open(raftLesson + "?present#slide21")
	b.waitFor(showsCue, 20)
	b.allowMotion()
	eval[any](b, `window.stepsShown = new Set()`)
	eval[any](b, `new MutationObserver(() => {
		if ($(".sentence").textContent === $$(".cue")[21].textContent) stepsShown.add($(".count b").textContent);
	}).observe($("#pane"), {subtree: true, childList: true, characterData: true})`)

	b.press(kb.Home + kb.PageDown)
	b.waitFor(showsCue+` && stepsShown.size > 0`, 21)
	want := eval[string](b, `$$(".cue")[21].dataset.step`)
	assert.Equal(t, []string{want}, eval[[]string](b, `[...stepsShown]`))
}

func TestALecturerCanPutARuleBackAndRemoveItAgain(t *testing.T) {
	b := newTab(t, pages)
	b.open(raftLesson + "?present#slide18")
	for _, condition := range []string{`$("#planted")`, `!$("#planted")`, `$("#planted")`} {
		b.waitFor("%s", condition)
		b.press("w")
	}
}

func TestKeysThatMeanNothingToThePictureAreLeftToTheBrowser(t *testing.T) {
	b := newTab(t, pages)
	b.use(desktop)
	b.open("/en/ch07-server/README.md")
	b.waitSentence("")
	before := eval[string](b, seen)
	b.press(kb.ArrowRight)
	eval[any](b, twoFrames)
	assert.Equal(t, before, eval[string](b, seen), "a sketch has no steps")

	b.open(raftLesson + "#slide25")
	b.waitFor(showsCue, 24)
	b.press(kb.End)
	b.waitFor(`$("section:last-of-type.here")`)
}

func TestNineNodesDoNotCoverEachOtherOnAPhone(t *testing.T) {
	b := newTab(t, pages)
	b.resize(360, 640)
	b.open("/en/playground?nodes=9&step=60")
	b.waitStep(60)
	assert.Positive(t, eval[float64](b, `Math.min(...$$("[data-node]")
		.map(node => node.querySelector("circle:last-of-type").getBoundingClientRect())
		.flatMap((a, i, all) => all.slice(i + 1).map(b => Math.hypot(a.x - b.x, a.y - b.y) - a.width)))`))
}

func TestASwipeOnThePlaygroundScrolls(t *testing.T) {
	b := newTab(t, pages)
	b.use(small)
	b.open("/en/playground?step=0")
	b.waitSentence("")
	x := eval[float64](b, `innerWidth / 2 + 20`)
	b.swipe(x, 560, -250)
	b.waitFor(`scrollY > 100`)
	assert.NotContains(t, b.address(), "partition")
	assert.False(t, eval[bool](b, `!!$(".stage .wall")`))
}

// A long run is loaded in windows of 240 steps, but its slider covers all of it, and its address has the current step.
func TestALongRunCanBeRewoundAndReloaded(t *testing.T) {
	b := newTab(t, pages)
	b.use(desktop)
	b.open("/en/playground?until=600&step=120")
	b.waitSentence("")
	end := b.text(".count .quiet")
	b.click(".transport input")
	b.waitFor(`Math.abs($(".count b").textContent - 300) < 10`)
	b.press(kb.Home)
	b.waitFor(`$(".count b").textContent === "0"`)
	assert.Equal(t, end, b.text(".count .quiet"))

	b.open("/en/playground?until=600&step=170")
	b.waitSentence("")
	start := eval[int](b, `Number($(".count b").textContent)`)
	b.click("#play")
	b.waitFor(`new URLSearchParams(location.search).has("play")`)
	b.reload()
	b.waitSentence("")
	assert.GreaterOrEqual(t, eval[int](b, `Number($(".count b").textContent)`), start)
}
