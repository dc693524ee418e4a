package browser

import (
	"testing"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
)

// No kind of page may have accessibility problems (b.findings), or be wider than a phone's window (b.overflow).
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
		if page.kind == "map" || page.kind == "walk" { // A phone shows different parts of these pages.
			assert.Empty(t, b.findings(), "%s on a phone", page.kind)
		}
	}
	// The last page does not exist, which must cause the only error in the browser's console.
	errors := b.takeErrors()
	if assert.Len(t, errors, 1) {
		assert.Contains(t, errors[0], "404")
	}
}

// The key "/" opens the search dialog, Escape closes it, the arrow keys select a result, and Enter opens it.
func TestSearchByKeyboard(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/")
	b.press("/jk<qqq>") // Inside the search field, j and k are not shortcuts.
	assert.Empty(t, eval[[]string](b, `$$("#finder li").map(e => e.textContent)`))
	b.waitFor(`$("#finder [aria-live]").textContent.startsWith("Nothing was found")`)
	b.press(kb.Escape)
	b.waitFor(`!$("#finder").open`)
	// The closed dialog's field may still have the focus. A "/" that goes to the field must reopen the dialog.
	assert.True(t, eval[bool](b, `($("#finder input").dispatchEvent(new KeyboardEvent("keydown", {key: "/", bubbles: true})), $("#finder").open)`),
		"a key counts even if the field still has the focus")
	b.press(kb.Escape)

	b.press("/maybeCommit") // replaces what was typed
	assert.Contains(t, b.text("#finder li"), "maybeCommit")
	assert.Empty(t, b.findings()) // findings lists the accessibility problems of the page.
	b.press(kb.ArrowDown + kb.ArrowDown)
	second := eval[string](b, `$$("#finder a")[1].href`)
	b.press(kb.Enter)
	b.waitFor(`location.href === %q && $(":target")`, second) // a static site loads the code after the page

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

// The browser prefers the light theme, so the click selects the dark one. The next page must be dark too.
func TestTheThemeIsKept(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/")
	b.click("#theme")
	b.open(aWalk)
	b.waitFor(`getComputedStyle(document.documentElement).colorScheme === "dark"`)
}
