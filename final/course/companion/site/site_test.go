package site

import (
	"compress/gzip"
	"io"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/companion"
	"insideetcd/final/course/upstream"
)

// TestTheSite in ../browser tests a complete site in a browser.

func TestNothingIsOverwritten(t *testing.T) {
	notes := filepath.Join(t.TempDir(), "index.html")
	require.NoError(t, os.WriteFile(notes, []byte("mine"), 0o600))
	for _, dir := range []string{filepath.Dir(notes), notes} {
		assert.ErrorContains(t, Write(dir, Options{Root: "."}, io.Discard), "choose another")
	}
	text, _ := os.ReadFile(notes)
	assert.Equal(t, "mine", string(text))
}

const translations = "<!-- generated -->\n[简体](README.zh-CN.md) · [繁體](README.zh-TW.md) · English\n<!-- end -->\n\n"

var smallProject = fstest.MapFS{
	"README.md":                              {Data: []byte(translations + "# Title\n\nA `put` is [fast](kv/put.go)\nand safe.\n\nMore.\n")},
	"README.zh-CN.md":                        {Data: []byte("# 标题\n")},
	"kv/get.go":                              {Data: []byte("package kv\n")},
	"kv/put.go":                              {Data: []byte("package kv\n\nfunc put() { trace.At(hop.Committed) }\n")},
	"final/course/companion/static/look.css": {},
}

func newSite(t *testing.T) site {
	pages := companion.New(companion.Options{Project: smallProject, Site: true})
	return site{dir: t.TempDir(), pages: pages, cited: new([]string)}
}

// read returns the text of a file of the site, and decompresses it if necessary.
func (s site) read(t *testing.T, name string) string {
	file, err := os.Open(filepath.Join(s.dir, name))
	require.NoError(t, err)
	defer file.Close()

	var content io.Reader = file
	if strings.HasSuffix(name, gzipped) {
		content, err = gzip.NewReader(file)
		require.NoError(t, err)
	}
	text, err := io.ReadAll(content)
	require.NoError(t, err)
	return string(text)
}

func TestAnOrdinaryFileIsNotReplacedByTheSite(t *testing.T) {
	thesis := filepath.Join(t.TempDir(), "thesis.txt")
	require.NoError(t, os.WriteFile(thesis, nil, 0o600))
	require.ErrorContains(t, Write(thesis, Options{Root: t.TempDir()}, io.Discard), "will not be overwritten")
}

func TestSavingStopsAtTheFirstPageThatFails(t *testing.T) {
	s := newSite(t)

	// The second page cannot be saved in English, because a folder has taken its name.
	english := filepath.Join(s.dir, "en")
	require.NoError(t, os.MkdirAll(filepath.Join(english, "playground.html"), 0o755))

	require.ErrorContains(t, s.savePages(smallProject, lang.English), "playground.html")
	assert.FileExists(t, filepath.Join(english, "index.html"))
	assert.NoFileExists(t, filepath.Join(english, "live.html"))
	assert.NoFileExists(t, filepath.Join(s.dir, "index.html"), "an entry page makes the site look complete")
}

// The site may contain only regular files that git tracks and that still exist. The test leaves notes.md untracked,
// makes link.md a symbolic link to it, and deletes deleted.md, so only the file with the Chinese name remains.
func TestOnlyTrackedFilesArePublished(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	top := t.TempDir()
	require.NoError(t, os.CopyFS(top, fstest.MapFS{"课程.md": {}, "deleted.md": {}, "notes.md": {}}))
	_ = os.Symlink("notes.md", filepath.Join(top, "link.md")) // Windows may not allow this

	_, err := trackedFiles(top)
	require.ErrorContains(t, err, "git init", "outside of a checkout")

	require.NoError(t, exec.Command("git", "-C", top, "init").Run())
	_, err = trackedFiles(top)
	require.ErrorContains(t, err, "git add", "in a checkout that tracks nothing")

	require.NoError(t, exec.Command("git", "-C", top, "add", ".", ":!notes.md").Run())
	require.NoError(t, os.Remove(filepath.Join(top, "deleted.md")))
	files, err := trackedFiles(top)
	require.NoError(t, err)
	names, _ := fs.Glob(files, "*")
	assert.Equal(t, []string{"课程.md"}, names)
}

// The file get.go looks the same in every language, so it is saved once. The file put.go has a trace point
// with a translated note, so it is saved once for each language. The test counts the copies by their first lines.
func TestCodeIsSavedOnceUnlessItsNotesAreTranslated(t *testing.T) {
	s := newSite(t)
	for file, versions := range map[string]int{"kv/get.go": 1, "kv/put.go": len(lang.All)} {
		require.NoError(t, s.saveCode(file))
		assert.Equal(t, versions, strings.Count(s.read(t, "code/"+file+gzipped), `id="L1"`), file)
	}
}

func TestATranslationIsSavedOnlyInItsLanguage(t *testing.T) {
	s := newSite(t)
	require.NoError(t, s.savePage("README.zh-CN.md"))
	names, _ := fs.Glob(os.DirFS(s.dir), "*/*")
	assert.Equal(t, []string{"zh-CN/README.zh-CN.md.html"}, names)
}

// The README of the test project has the heading "Title", and its first paragraph says "A put is fast and safe."
// Link previews and search engines need absolute URLs, while the links to the site's own files stay relative.
func TestAPageDescribesItselfToOtherSites(t *testing.T) {
	s := newSite(t)
	s.publicURL = "https://example.com/etcd/"
	require.NoError(t, s.savePage("README.md"))

	page := s.read(t, "en/README.md.html")
	assert.Contains(t, page, `name="description" property="og:description" content="A put is fast and safe."`)
	assert.Contains(t, page, `"og:title" content="Title"`)
	assert.Contains(t, page, `"og:image" content="https://example.com/etcd/en/final/course/companion/pictures/en/`)
	assert.Contains(t, page, `href="https://example.com/etcd/zh-CN/README.zh-CN.md.html" hreflang="zh-Hans"`)
	assert.Contains(t, page, `href="../static/look.css"`, "the site still works at any other address")
}

// The static site is only a set of files, so relink must rewrite each link as a relative path to a saved file.
// Links within the same page and links to other sites stay unchanged.
func TestLinksLeadFromFileToFile(t *testing.T) {
	page := &url.URL{Path: "/en/ch02-raft/README.md"}
	for link, want := range map[string]string{
		"/en/":                          "../index.html",
		"/zh-CN/playground?a=1&amp;b=2": "../../zh-CN/playground.html?a=1&amp;b=2",
		"/static/look.css":              "../../static/look.css",
		"book/en/2.2.md#stop4":          "book/en/2.2.md.html#stop4",
		"../labs/2a-election/":          "../labs/2a-election.html",
		"book/en/figures/2.2.svg":       "book/en/figures/2.2.svg",
		"book/zh-TW/2.2.md":             "../../zh-TW/ch02-raft/book/zh-TW/2.2.md.html",
		"paper/node.go#L7":              "../code.html?file=ch02-raft/paper/node.go#L7",
		"#stop1":                        "#stop1",
		"?demo=figure8":                 "?demo=figure8",
		"https://example.com/a":         "https://example.com/a",
	} {
		assert.Equal(t, `<a href="`+want+`">`, site{}.relink(`<a href="`+link+`">`, page, FileOf(page)))
	}
}

// With ShowEtcd, the site includes the file of etcd that a page links to, along with etcd's LICENSE and NOTICE.
// Without it, the site includes none of them. A file that no page links to is never included.
func TestCitedFilesOfEtcdComeWithTheirLicense(t *testing.T) {
	testenv.Long(t)
	project := fstest.MapFS{
		"README.md":                             {Data: []byte("[it](https://github.com/etcd-io/etcd/blob/v3.3.8/raft/doc.go#L15)")},
		"final/course/companion/static/page.js": {},
	}
	versions, err := filepath.Glob("../../../test/interop/etcd3?/go.*")
	require.NoError(t, err)
	require.NotEmpty(t, versions)
	for _, file := range versions {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		project[path.Join("final/course/companion/site", filepath.ToSlash(file))] = &fstest.MapFile{Data: text}
	}
	upstream.CachedOrSkip(t, project)

	for _, withEtcd := range []bool{false, true} {
		pages := companion.New(companion.Options{Project: project, Site: true, ShowEtcd: withEtcd})
		s := site{dir: t.TempDir(), pages: pages, cited: new([]string)}
		require.NoError(t, s.savePages(project, lang.English))

		for _, file := range []string{
			"code/etcd/v3.3.8/raft/doc.go.gzipped", "en/etcd/v3.3.8/LICENSE.html",
			"en/etcd/v3.3.8/NOTICE.html",
		} {
			_, err := os.Stat(filepath.Join(s.dir, file))
			assert.Equal(t, withEtcd, err == nil, file)
		}
		assert.NoFileExists(t, filepath.Join(s.dir, "code/etcd/v3.3.8/raft/raft_test.go.gzipped"))
	}
}
