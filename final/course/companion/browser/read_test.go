package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/walk"
)

// aWalk has no picture: it shows only code next to the text.
const aWalk = "/en/ch07-server/book/en/7.3.2.md"

// waitAt waits until a section is the current one, which means that it is highlighted, is visible, and is
// named in the URL.
func (b *tab) waitAt(section string) {
	b.t.Helper()
	b.waitFor(`$("section.here").id === %q && location.hash.split(":")[0] === "#" + %[1]q &&
		(box => box.top >= 0 && box.top < innerHeight)($("section.here").getBoundingClientRect())`, section)
}

func TestEveryWalkOpens(t *testing.T) {
	testenv.Long(t)
	for i, l := range lang.All {
		t.Run(l.String(), func(t *testing.T) {
			walks, err := walk.Read(project, l)
			require.NoError(t, err)
			b := newTab(t, pages)
			b.resize(390, 800)
			for _, w := range sample(walks, i) {
				b.open(fmt.Sprintf("/%s/%s", l, w.File()))
				b.waitFor(`$("section.here")`)
				assert.Zero(t, b.overflow(), w.File())
				assert.Empty(t, b.takeErrors(), w.File())
			}
		})
	}
}

func TestKeysMoveThroughStopsAndWalks(t *testing.T) {
	b := newTab(t, pages)
	b.open(aWalk)
	title := b.text("h1")
	for _, step := range [][2]string{{"j", "try"}, {"j", "stop1"}, {"jj", "stop3"}, {"k", "stop2"}} {
		b.press(step[0])
		b.waitAt(step[1])
	}
	assert.Equal(t, b.text("#stop2 .lines"), b.text("#code .lines"), "the code beside the text")

	b.press(kb.Tab) // The focus has followed the jumps, so the text does not return to its top.
	assert.Equal(t, "stop2", eval[string](b, `document.activeElement.closest("section")?.id ?? ""`))

	next := eval[string](b, `$("a[rel=next]").pathname`)
	b.press("]")
	b.waitFor(`location.pathname === %q`, next)
	b.press("[")
	b.waitFor(`$("h1").textContent === %q`, title)
}

func TestTheURLNamesASectionOfAChineseLesson(t *testing.T) {
	b := newTab(t, pages)
	b.open("/zh-CN/ch02-raft/README.zh-CN.md")
	b.click(".stops a:nth-child(3)")
	b.waitFor(`$(".stops .here").textContent === "3"`)
	heading := b.text("section.here h2")

	b.open(b.address())
	b.waitFor(`$("section.here h2")?.textContent === %q`, heading)
}

func TestTheURLRestoresTheStop(t *testing.T) {
	b := newTab(t, pages)
	for _, width := range []int64{1440, 390} {
		b.resize(width, 800)
		b.open(aWalk)
		eval[any](b, `$("#stop3").scrollIntoView()`) // This is like scrolling with the mouse wheel.
		b.waitAt("stop3")
		b.open(b.address())
		b.waitAt("stop3")
	}

	// A URL with a stop that does not exist opens the last one.
	b.open(aWalk + "#stop99")
	b.waitFor(`$("section.here") === $$("[id^=stop]").at(-1)`)
}

func TestSwitchingLanguagesKeepsThePosition(t *testing.T) {
	b := newTab(t, pages)
	b.open(aWalk + "#stop3")
	b.click(".menu:has(#languages) summary")
	b.click(`#languages a[href^="/zh-CN"]`)
	b.waitFor(`document.documentElement.lang === "zh-Hans"`)
	b.waitAt("stop3")
	assert.Equal(t, "/zh-CN/ch07-server/book/zh-CN/7.3.2.md#stop3", b.address())
}

// The header of the code pane links to the source file, where the selected line links back to the stop of the
// walk.
func TestTheCodeLeadsToItsFileAndBack(t *testing.T) {
	b := newTab(t, pages)
	b.open(aWalk + "#stop2")
	b.click("#code header a")
	b.click(`:target a[href$="7.3.2.md#stop2"]`)
	b.waitAt("stop2")
}

func TestAWalkCanBeReadWithoutJavaScript(t *testing.T) {
	b := newTab(t, pages)
	command(b, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
	for _, address := range []string{aWalk, "/en/ch02-raft/book/en/2.2.md"} {
		b.open(address)
		require.False(t, eval[bool](b, `!!$("section.here")`), "a script has run")
		for _, part := range []string{"#try .command", "#stop1 p", "#stop1 .source", "#think summary"} {
			assert.True(t, eval[bool](b, fmt.Sprintf(`$(%q).checkVisibility()`, part)), "%s of %s", part, address)
		}
	}
}
