package site

import (
	"io"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/companion"
)

// A whole site is tried in a browser: TestTheSite in ../browser.

func TestNothingIsOverwritten(t *testing.T) {
	notes := filepath.Join(t.TempDir(), "index.html")
	require.NoError(t, os.WriteFile(notes, []byte("mine"), 0o600))
	for _, dir := range []string{filepath.Dir(notes), notes} {
		assert.ErrorContains(t, Write(dir, ".", lang.English, io.Discard), "choose another")
	}
	text, _ := os.ReadFile(notes)
	assert.Equal(t, "mine", string(text))
}

func TestSavingStopsAtTheFirstPageThatFails(t *testing.T) {
	pages := companion.New(companion.Options{Project: os.DirFS("../../.."), Site: true})
	s := site{dir: t.TempDir(), pages: pages}

	// The second of three pages cannot be saved in English, because a folder has taken its name.
	english := filepath.Join(s.dir, "en")
	require.NoError(t, os.MkdirAll(filepath.Join(english, "playground.html"), 0o755))

	err := s.savePages([]string{"", "playground", "live"}, lang.English)
	require.ErrorContains(t, err, "playground.html")
	assert.FileExists(t, filepath.Join(english, "index.html"))
	assert.NoFileExists(t, filepath.Join(english, "live.html"))
	assert.NoFileExists(t, filepath.Join(s.dir, "index.html"), "a front page makes the site look complete")
}

func TestLinksLeadFromFileToFile(t *testing.T) {
	page := &url.URL{Path: "/en/ch02-raft/README.md"}
	for link, want := range map[string]string{
		"/en/":                          "../index.html",
		"/zh-CN/playground?a=1&amp;b=2": "../../zh-CN/playground.html?a=1&amp;b=2",
		"/static/look.css":              "../../static/look.css",
		"book/en/2.2.md#stop4":          "book/en/2.2.md.html#stop4",
		"../labs/2a-election/":          "../labs/2a-election.html",
		"book/en/figures/2.2.svg":       "book/en/figures/2.2.svg",
		"#stop1":                        "#stop1",
		"?scene=figure8":                "?scene=figure8",
		"https://example.com/a":         "https://example.com/a",
	} {
		assert.Equal(t, `<a href="`+want+`">`, string(relink([]byte(`<a href="`+link+`">`), page, FileOf(page))))
	}
}
