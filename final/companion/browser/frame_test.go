package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"

	"insideetcd/ch01-intro/support/lang"
)

func TestEveryKindOfPageIsAccessibleAndFitsAPhone(t *testing.T) {
	b := newTab(t, pages)
	for _, page := range []struct{ kind, address string }{
		{"map", "/en/"},
		{"contents", "/en/contents"},
		{"walk", aWalk + "#stop2"},
		{"why so", "/zh-TW/ch06-storage/book/zh-TW/6.2.1-btree.md"},
		{"guide", "/en/ch05-wal-snap/README.md"},
		{"glossary", "/zh-CN/ch01-intro/GLOSSARY.zh-CN.md"},
		{"questions", "/en/ch01-intro/QUESTIONS.md"},
		{"lab", "/en/labs/2a-election/README.md"},
		{"source", "/en/ch08-client/demo/tinykvpb/tinykv_grpc.pb.go#L16"},
		{"folder", "/en/ch02-raft/paper/"},
		{"error", "/en/no/such/page/with/an/address/that/is/wider/than/the/window/of/a/phone"},
	} {
		b.resize(1440, 900)
		b.open(page.address)
		assert.Empty(t, b.findings(), page.kind)
		b.resize(390, 800)
		assert.Zero(t, b.overflow(), page.kind)
		if page.kind == "map" || page.kind == "walk" { // a phone shows other parts of them
			assert.Empty(t, b.findings(), "%s on a phone", page.kind)
		}
	}
	errors := b.takeErrors()
	if assert.Len(t, errors, 1) {
		assert.Contains(t, errors[0], "404")
	}
}

func TestLabelsOfTheMapDoNotOverlap(t *testing.T) {
	b := newTab(t, pages)
	for _, l := range lang.All {
		b.open(fmt.Sprintf("/%s/", l))
		assert.Empty(t, b.overlaps(".picture text"), l)
	}
}

func TestTheMapShowsWhatWasRead(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/")
	assert.Regexp(t, `^0 / \d+$`, b.text(`[data-counts=".a-walk"]`))

	b.open(aWalk + "#stop2")
	b.open("/en/")
	b.waitFor(`$('[data-id="7.3.2"].open:not(.done)').closest(".station.here")`)
	b.click(".resume")
	b.waitAt("stop2")

	next := eval[string](b, `$("a[rel=next]").pathname`)
	b.click(`.stops [href="#think"]`)
	b.waitAt("think")
	b.open("/en/labs/2a-election/README.md")
	b.click("[data-remember]")
	b.open("/en/")
	assert.Equal(t, []string{"2a-election", "7.3.2"}, eval[[]string](b, `$$(".done").map(mark => mark.dataset.id)`))
	assert.Equal(t, next, eval[string](b, `$(".resume").pathname`), "a walk that was read to its end leads on")
	b.resize(390, 800)
	assert.Zero(t, b.overflow(), "with a long title on the button")
}

func TestSearchByKeyboard(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/")
	b.press("/jk<qqq>") // in the field, keys only type
	assert.Empty(t, eval[[]string](b, `$$("#finder li").map(e => e.textContent)`))
	b.waitFor(`$("#finder [aria-live]").textContent.startsWith("Nothing was found")`)
	b.press(kb.Escape)
	b.waitFor(`!$("#finder").open`)
	assert.True(t, eval[bool](b, `($("#finder input").dispatchEvent(new KeyboardEvent("keydown", {key: "/", bubbles: true})), $("#finder").open)`),
		"a key counts even if the field still has the focus")
	b.press(kb.Escape)

	b.press("/maybeCommit") // replaces what was typed
	assert.Contains(t, b.text("#finder li"), "maybeCommit")
	assert.Empty(t, b.findings())
	b.press(kb.ArrowDown + kb.ArrowDown)
	second := eval[string](b, `$$("#finder a")[1].href`)
	b.press(kb.Enter)
	b.waitFor(`location.href === %q`, second)

	b.press("/log replication")
	b.waitFor(`$("#finder li").textContent.startsWith("2.2 Log replication")`)
	b.press(kb.Enter)
	b.waitFor(`$("main").dataset.walk === "2.2"`)
}

func TestTextScrollsByKeyboardWithoutAClick(t *testing.T) {
	b := newTab(t, pages)
	for _, address := range []string{aWalk, "/en/ch05-wal-snap/README.md"} {
		b.open(address)
		b.waitFor(`$("article p").getBoundingClientRect().top > 0`)
		b.press(kb.PageDown)
		b.waitFor(`$("article p").getBoundingClientRect().top < 0`)
	}
}

func TestSearchReportsThatTheServerIsDown(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/")
	b.server.Close()
	b.press("/")
	b.waitFor(`$("#finder [role=status]").textContent.includes("is not responding")`)
	assert.NotEmpty(t, b.takeErrors())
}

func TestTheThemeIsKept(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/")
	b.click("#theme")
	b.open(aWalk)
	b.waitFor(`getComputedStyle(document.documentElement).colorScheme === "dark"`)
}
