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
