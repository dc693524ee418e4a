package browser

import (
	_ "embed"
	"fmt"
	"io"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
)

//go:embed testdata/axe.min.js
var axe string

// findings returns the accessibility problems that axe-core finds on the current page, in both the dark
// and the light color scheme.
func (b *tab) findings() (found []string) {
	b.t.Helper()
	if !eval[bool](b, `"axe" in window`) {
		run(b, chromedp.Evaluate[chromedp.Void](axe))
	}
	// Only the rules about colors have to run in both schemes. The value undefined selects all rules.
	for _, pass := range []struct{ scheme, rules string }{
		{"dark", `["color-contrast", "link-in-text-block"]`},
		{"light", "undefined"},
	} {
		b.prefer(pass.scheme)
		script := fmt.Sprintf(`axe.run({runOnly: %s, resultTypes: ["violations"], preload: false})
			.then(result => result.violations.map(v => %q + ": " + v.id + " at " +
				v.nodes.slice(0, 3).map(n => n.target + ": " + n.failureSummary)))`, pass.rules, pass.scheme)
		found = append(found, eval[[]string](b, script)...)
	}
	return found
}

// overflow returns by how many pixels the page is wider than its window.
func (b *tab) overflow() int {
	b.t.Helper()
	return eval[int](b, `document.documentElement.scrollWidth - document.documentElement.clientWidth`)
}

// overlaps returns the pairs of visible labels that match a selector and overlap each other. The bounding
// box of a text is taller than its letters, so the top and bottom fifths are ignored. So is another half pixel,
// because the box is rounded to whole pixels, also in a picture that is scaled.
func (b *tab) overlaps(selector string) []string {
	b.t.Helper()
	b.waitFor(`$(%q)`, selector)
	return eval[[]string](b, fmt.Sprintf(`$$(%q).filter(e => e.checkVisibility({opacityProperty: true})).map(e => {
		const {left, right, top, bottom, height} = e.getBoundingClientRect();
		return {text: e.textContent, left, right, top: top + height / 5 + 0.5, bottom: bottom - height / 5};
	}).flatMap((a, i, all) => all.slice(0, i)
		.filter(b => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom)
		.map(b => b.text + " / " + a.text))`, selector))
}

// The page has one defect for each check that the other tests rely on: poor contrast in the dark scheme, a button
// without a name, a picture that is too wide, overlapping labels, and errors in the console.
func TestThePageChecksCanFail(t *testing.T) {
	b := newTab(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `<!doctype html><html lang="en"><title>bad</title><main><h1>bad</h1><button></button>
			<p style="color-scheme: light dark; color: light-dark(#000, #eee); background: #fff">pale in the dark</p>
			<svg width="2000"><text y="20">one</text><text x="9" y="22">two</text><text y="60">three</text></svg></main>
			<script>console.error("said"); throw Error("thrown")</script>`)
	}))
	b.open("/")
	assert.Regexp(t, `(?s)dark: color-contrast.*light: button-name`, b.findings())
	assert.Positive(t, b.overflow())
	assert.Equal(t, []string{"one / two"}, b.overlaps("text"))
	assert.Regexp(t, `(?s)said.*thrown`, b.takeErrors())
}
