package browser

import (
	"bytes"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The tests in this file stand in for Safari and Firefox. CONTRIBUTING.md says how to look at the real WebKit.

// Safari drops a text-decoration that has a color or a thickness, and knows user-select only with a prefix.
func TestTheStyleSheetsWorkInSafari(t *testing.T) {
	decoration := regexp.MustCompile(`text-decoration: *[\w-]+ +[^;} ][^;}]*`)
	sheets, err := fs.Glob(project, "final/course/companion/static/*.css")
	require.NoError(t, err)
	require.NotEmpty(t, sheets)

	for _, name := range sheets {
		content, err := fs.ReadFile(project, name)
		require.NoError(t, err)
		for line := range strings.Lines(string(content)) {
			assert.Empty(t, decoration.FindString(line), "%s: use text-decoration-line and text-decoration-color", name)
			assert.Equal(t, strings.Count(line, " user-select:"), strings.Count(line, "-webkit-user-select:"), "%s: %s", name, line)
		}
	}
}

// otherEngines makes Chromium lack what the others lack. Firefox has no matrix for an outer <svg>, and Safari
// has no currentCSSZoom.
const otherEngines = `
	SVGSVGElement.prototype.getCTM = () => null;
	delete Element.prototype.currentCSSZoom;`

func newTabOfAnotherEngine(t *testing.T) *tab {
	b := newTab(t, pages)
	command(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: otherEngines})
	return b
}

// In this picture, a thing that moves is a direct child of the <svg>.
func TestAPictureMovesInFirefox(t *testing.T) {
	b := newTabOfAnotherEngine(t)
	command(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{}) // allows motion
	b.open("/en/ch06-storage/README.md#slide4")
	b.waitFor(showsCue+` && !$(".motion")`, 3)
	b.press("p")
	b.press(kb.PageDown)
	b.waitFor(showsCue+` && !$(".motion")`, 4)
}

// In a lecture, the whole pane is enlarged. A click must still select what is under the pointer.
func TestThePointerWorksInAnEnlargedPicture(t *testing.T) {
	b := newTabOfAnotherEngine(t)
	b.open(replication + "?demo=replication&step=16&present")
	b.waitStep(16)

	b.click("[data-node=S2] circle")
	b.waitFor(`(menu => menu && Math.abs(menu.left - $("[data-node=S2]").getBoundingClientRect().right) < 12)(
		$(".acts")?.getBoundingClientRect())`)
	b.press(kb.Escape)
	b.waitFor(`!$(".acts")`)

	// A click on the strip moves its handle to the pointer.
	at := eval[[2]float64](b, `(box => [box.x + 0.7 * box.width, box.y + 30])($(".strip").getBoundingClientRect())`)
	run(b, chromedp.MouseClickXY(at[0], at[1]))
	b.waitFor(`Math.abs($(".strip").ariaValueNow / $(".strip").ariaValueMax - 0.69) < 0.05`)
}

// The server misspells light-dark, so that Chromium does not know it either.
func TestAnOldBrowserGetsANoticeAndTheText(t *testing.T) {
	const showsNotice = `$(".outdated").checkVisibility()`
	old := newTab(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, ".css") {
			pages.ServeHTTP(w, r)
			return
		}
		sheet := httptest.NewRecorder()
		pages.ServeHTTP(sheet, r)
		w.Header().Set("Content-Type", "text/css")
		_, _ = w.Write(bytes.ReplaceAll(sheet.Body.Bytes(), []byte("light-dark("), []byte("unknown(")))
	}))
	old.use(phone)
	old.open(raftLesson)
	old.waitFor(showsNotice + ` && $("section p").checkVisibility() && !$("#pane").checkVisibility()`)

	current := newTab(t, pages)
	current.open(raftLesson)
	assert.False(t, eval[bool](current, showsNotice))
}
