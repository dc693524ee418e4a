package companion

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/upstream"
	"insideetcd/final/course/walk"
)

// pagesWithEtcd returns pages that show etcd's source. Only long tests use them.
func pagesWithEtcd(t *testing.T) http.Handler {
	testenv.Long(t)
	upstream.CachedOrSkip(t, thisProject())
	return New(Options{Project: thisProject(), ShowEtcd: true})
}

// A stop is a section of a walk about one piece of our code. It cites lines of etcd in two ways: through the
// bridge, which maps our names to etcd's declarations, and through links in its text. The stop must list each of
// those lines, and no link to etcd 3.3.8 may still lead to GitHub.
func TestEveryStopShowsTheDeclarationsAndLinesThatItCites(t *testing.T) {
	pages := pagesWithEtcd(t)
	bridge := readBridge(thisProject())
	for _, l := range []lang.Language{lang.English, lang.Simplified} {
		walks, err := walk.Read(thisProject(), l)
		require.NoError(t, err)

		citing := 0
		for _, w := range walks {
			page := visit(pages, fmt.Sprintf("/%s/%s", l, w.File())).Body.String()
			assert.NotContains(t, page, `href="https://github.com/etcd-io/etcd/blob/v3.3.8/`, w.File())

			for _, s := range w.Sections {
				if s.Kind != walk.AtStop {
					continue
				}
				stop := w.Stops[s.Stop-1]
				cited, _ := bridge.About(w, walk.Find(thisProject(), w.Chapter, stop.Path), stop.Symbol).Places()
				for _, n := range linkNotes(s.Text.Prose()) {
					cited = append(cited, n.Place)
				}

				section := within(page, fmt.Sprintf(`section id="stop%d"`, s.Stop))
				for _, p := range cited {
					hasLine := func(listing string) bool {
						return strings.HasPrefix(listing, fmt.Sprintf(`"%s" data-path="%s"`, p.Tag, p.Path)) &&
							strings.Contains(listing, fmt.Sprintf(`<div data-n="%d"`, p.Line))
					}
					isShown := p.Line == 0 || slices.ContainsFunc(strings.Split(section, "data-tag="), hasLine)
					assert.True(t, isShown, "%s, stop %d, does not show %s", w.File(), s.Stop, p.URL())
				}
				if strings.Contains(section, `data-shown="book"`) {
					citing++
				}
			}
		}
		t.Logf("%s: %d stops show the book's etcd", l, citing)
	}
}

// Text files, including Markdown and SVG, are shown as numbered lines, and their markup is not rendered. A binary
// file is not served, and neither is a path outside the folders of etcd's releases.
func TestOnlyTextFromEtcdsModulesIsServed(t *testing.T) {
	pages := pagesWithEtcd(t)
	for _, file := range []string{"v3.3.8/README.md", "v3.3.8/logos/etcd-glyph-color.svg", "v3.7.5/raft/LICENSE"} {
		page := visit(pages, "/en/etcd/"+file).Body.String()
		assert.NotRegexp(t, `<(svg|img|h1)`, within(page, `div class="lines"`), file)
		assert.Contains(t, page, `<div id="L1">`, file)
	}
	for _, file := range []string{
		"v3.3.8/logos/etcd-glyph-color.png", "v3.3.8/%2e%2e/go-semver@v0.2.0/LICENSE", "go.mod",
	} {
		assert.Equal(t, http.StatusNotFound, visit(pages, "/en/etcd/"+file).Code, file)
	}
}

func TestAnotherSiteCannotStartTheDownload(t *testing.T) {
	t.Setenv("GOPROXY", "off") // in case the request gets through
	request := httptest.NewRequest("POST", "http://localhost:2378/download", nil)
	request.Header.Set("Sec-Fetch-Site", "cross-site")
	response := httptest.NewRecorder()
	New(Options{Project: thisProject(), ShowEtcd: true}).ServeHTTP(response, request)
	assert.Equal(t, http.StatusForbidden, response.Code)
}

// Only the first two links lead to a line of etcd's source, so only they become notes. A note has the text of its
// link and, if the link is in a numbered list, the number of that item as its step.
func TestLinksBecomeNotes(t *testing.T) {
	const file = "https://github.com/etcd-io/etcd/blob/v3.3.8/raft/log.go"
	notes := linkNotes("1. It looks, and then\n   [reads `ents[0]`](" + file + "#L7).\n\n" +
		"It [stops](" + file + "#L9), in [this file](" + file + "), as [documented](https://etcd.io#L1).")

	require.Len(t, notes, 2)
	assert.Equal(t, []any{"1", 7, "reads ents[0]\n"},
		[]any{notes[0].Step, notes[0].Line, textOf(string(notes[0].HTML))})
	assert.Equal(t, []any{"", 9}, []any{notes[1].Step, notes[1].Line})
}
