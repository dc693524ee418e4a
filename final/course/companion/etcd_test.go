package companion

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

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

// A link to a line of etcd's source becomes a note. The note has the link's title, and the number of its step if it is
// in a numbered list. It never repeats the link's text.
func TestLinksBecomeNotes(t *testing.T) {
	const file = "https://github.com/etcd-io/etcd/blob/v3.3.8/raft/log.go"
	prose := "1. It looks, and then\n   [reads `ents[0]`](" + file + "#L7).\n" +
		"2. It [panics](" + file + `#L8 "An entry is lost.").` + "\n\n" +
		"It [stops](" + file + "#L9) and [exits](" + file + "#L10\n\"`a[0]` is gone.\"), " +
		"in [this file](" + file + "), as [documented](https://etcd.io#L1)."

	var got []string
	for _, n := range linkNotes(prose) {
		got = append(got, fmt.Sprintf("%d|%s|%s", n.Line, n.Step, strings.TrimSpace(textOf(string(n.HTML)))))
	}
	assert.Equal(t, []string{"7|1|", "8|2|An entry is lost.", "9||", "10||a[0] is gone."}, got)
}

// A long function is folded, but not where a phase begins or where the text links to it, even if the link has no
// note and leads into a long comment.
func TestFoldingKeepsLinkedLinesAndPhases(t *testing.T) {
	calls := strings.Repeat("\tg()\n", 30)
	source := "package p\nfunc f() {\n" + calls + strings.Repeat("\t// A comment.\n", 10) + calls + "}\n"
	files := fstest.MapFS{walk.BookTag + "/a.go": {Data: []byte(source)}}
	at := func(line int) walk.Place { return walk.Place{Tag: walk.BookTag, Path: "a.go", Line: line} }
	f := walk.Function{Note: walk.Note{Place: at(2)}, Phases: []walk.Note{{Place: at(60)}}}
	c := &companion{
		bridge:    func() walk.Bridge { return nil },
		functions: func() []walk.Function { return []walk.Function{f} },
	}

	listing := c.versionsOf(&page{book: &book{}}, files, nil, []note{{Place: at(34)}}).Book[0]
	for line, isShown := range map[int]bool{2: true, 20: false, 34: true, 50: false, 60: true} {
		assert.Equal(t, isShown, listing.lineAt(at(line)).Shown, "line %d", line)
	}
}

// The note on a function, and that on each of its phases, is directly above its line, both in the walk that lists the
// function and in the whole file.
func TestEveryNoteOnAFunctionIsNextToItsCode(t *testing.T) {
	pages := pagesWithEtcd(t)
	walks, err := walk.Read(thisProject(), lang.English)
	require.NoError(t, err)
	functions := readFunctions(thisProject())
	require.NotEmpty(t, functions)

	files := map[string]string{}
	for _, w := range walks {
		list := within(visit(pages, "/en/"+w.File()).Body.String(), `section id="functions"`)
		for _, f := range w.Functions(functions) {
			if files[f.Path] == "" {
				files[f.Path] = visit(pages, "/en/etcd/"+f.File()).Body.String()
			}
			for _, n := range append([]walk.Note{f.Note}, f.Phases...) {
				html := string(markdown(n.Text.EN)) + "</aside>"
				isAbove := func(page, attribute string) bool {
					line := regexp.QuoteMeta(html) + `(<aside.*\n</aside>)?<div ` + attribute + fmt.Sprint(n.Line, `"`)
					return regexp.MustCompile(line).MatchString(page)
				}
				assert.True(t, isAbove(list, `data-n="`), "%s in %s", n.URL(), w.File())
				assert.True(t, isAbove(files[f.Path], `id="L`), n.URL())
			}
		}
	}
}
