package companion

import (
	"flag"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/walk"
)

// thisProject returns the files of the real project. The tests share thesePages, so that the walks are
// read only once.
var (
	thisProject = sync.OnceValue(func() fs.FS {
		project, err := OpenProject(".")
		if err != nil {
			panic(err)
		}
		return project
	})
	thesePages = sync.OnceValue(func() http.Handler { return New(Options{Project: thisProject()}) })
)

// visit requests an address as a browser on this machine does.
func visit(pages http.Handler, address string) *httptest.ResponseRecorder {
	response := httptest.NewRecorder()
	pages.ServeHTTP(response, httptest.NewRequest("GET", "http://localhost:2378"+address, nil))
	return response
}

// smallProject creates a project with the given files, whose paths are relative to its root. It returns
// the root directory and the project's pages.
func smallProject(t *testing.T, files map[string]string) (string, http.Handler) {
	top := filepath.Join(t.TempDir(), "project")
	files[walk.BridgeFile] = ""
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(top, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(top, name), []byte(text), 0o600))
	}
	// OpenProject would leave the directory open, and Windows cannot remove an open directory.
	root, err := os.OpenRoot(top)
	require.NoError(t, err)
	t.Cleanup(func() { root.Close() })
	return top, New(Options{Project: root.FS()})
}

func TestRequestsFromOtherSitesAreRejected(t *testing.T) {
	for _, c := range []struct {
		name, method, host, header, value string
		want                              int
	}{
		{"by name", "GET", "localhost:2378", "", "", 200},
		{"by IPv4", "GET", "127.0.0.1", "", "", 200},
		{"by IPv6", "GET", "[::1]:2378", "", "", 200},
		{"a link from another site", "GET", "localhost", "Sec-Fetch-Site", "cross-site", 200},
		{"DNS rebinding", "GET", "example.com:2378", "", "", 403},
		{"a name that begins with localhost", "GET", "localhost.example.com", "", "", 403},
		{"a name that begins with the loopback address", "GET", "127.0.0.1.example.com", "", "", 403},
		{"no Host", "GET", "", "", "", 403},
		{"a form of another site", "POST", "localhost", "Sec-Fetch-Site", "cross-site", 403},
		{"a form of another port", "POST", "localhost", "Sec-Fetch-Site", "same-site", 403},
		{"a form in an old browser", "POST", "localhost", "Origin", "http://example.com", 403},
		{"a same-origin form for a page without forms", "POST", "localhost", "Sec-Fetch-Site", "same-origin", 404},
	} {
		request, response := httptest.NewRequest(c.method, "/en/", nil), httptest.NewRecorder()
		request.Host = c.host
		request.Header.Set(c.header, c.value)
		thesePages().ServeHTTP(response, request)
		assert.Equal(t, c.want, response.Code, c.name)
	}
}

// The flag -host lets a reader reach the pages under another name, for example through a port forwarder. Requests
// that come through the forwarder must be accepted however it changes the headers, while requests from other sites
// must still be rejected.
func TestOneExtraHostCanBeAllowed(t *testing.T) {
	options := Options{Cluster: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	HostFlag(flags, &options.Host)
	for _, bad := range []string{"", ":8080", "https://box.test", "box.test/en", "box.test:port"} {
		assert.ErrorContains(t, flags.Set("host", bad), "NAME:PORT", bad)
	}
	require.NoError(t, flags.Set("host", "Box.test:8080"))
	pages := New(options)

	for _, c := range []struct {
		name, method, host, origin, fetchSite string
		want                                  int
	}{
		{"the extra host", "GET", "box.test:8080", "", "", 200},
		{"localhost", "GET", "localhost:2378", "", "", 200},
		{"another host", "GET", "evil.test:8080", "", "", 403},
		{"a subdomain", "GET", "evil.box.test:8080", "", "", 403},
		{"a forwarder that keeps Host", "POST", "box.test:8080", "http://box.test:8080", "", 200},
		{"a forwarder that drops the port", "POST", "box.test", "http://box.test:8080", "", 200},
		{"a forwarder that rewrites Host", "POST", "localhost:2378", "http://box.test:8080", "", 200},
		{"a forwarder that adds TLS", "POST", "localhost:2378", "https://box.test:8080", "same-origin", 200},
		{"a form on another site", "POST", "box.test:8080", "http://evil.test", "", 403},
		{"a form on another port", "POST", "box.test:8080", "http://box.test:9090", "", 403},
		{"a form that bypasses the forwarder", "POST", "localhost:2378", "http://box.test:8080", "cross-site", 403},
		{"DNS rebinding", "POST", "evil.test", "http://evil.test", "same-origin", 403},
	} {
		request := httptest.NewRequest(c.method, "http://"+c.host+"/members/m1/kill", nil)
		request.Header.Set("Origin", c.origin)
		request.Header.Set("Sec-Fetch-Site", c.fetchSite)
		response := httptest.NewRecorder()
		pages.ServeHTTP(response, request)
		assert.Equal(t, c.want, response.Code, c.name)
	}
}

func TestOnlySourceFilesAreServed(t *testing.T) {
	const secret = "SECRET"
	top, pages := smallProject(t, map[string]string{
		"a/shown.go": "package a", "../outside.md": secret, ".git/notes.md": secret, "a/.hidden.go": secret,
		"final/deploy/ca.key": secret, "a/token.json": secret, "a/key.pem": secret, "a/token.txt": secret,
		"a/db": secret, "a/huge.go": strings.Repeat(secret, largestFile/len(secret)+1),
	})
	for link, target := range map[string]string{
		"a/out.md": "../../outside.md", "a/up": "../..", "a/key.md": "key.pem", "a/git": "../.git",
	} {
		if err := os.Symlink(filepath.FromSlash(target), filepath.Join(top, link)); err != nil {
			t.Log(err) // On Windows, creating a symbolic link requires a privilege.
		}
	}
	for _, path := range []string{
		"ch02-raft/book/en/9.9.md", "%2e%2e/outside.md", "..%2foutside.md", "a/..%5c..%5coutside.md",
		"%2f" + url.PathEscape(filepath.Dir(top)) + "/outside.md",
		".git/", ".git/notes.md", "%2egit/notes.md", "a/.hidden.go", "a/key.pem", "a/key.pem%00.go",
		"a/token.txt", "a/db", "a/huge.go",
		"final/deploy/ca.key", "a/token.json", "a/out.md", "a/up/", "a/up/outside.md",
		"a/key.md", "a/git/", "a/git/notes.md",
	} {
		response := visit(pages, "/en/"+path)
		assert.Equal(t, 404, response.Code, path)
		assert.False(t, strings.Contains(response.Body.String(), secret), path)
	}

	listed := linksOf(t, "/en/a/", visit(pages, "/en/a/").Body.String(), "main")
	assert.Equal(t, []string{"/en/a/shown.go"}, listed, "a folder lists only what is served")
}

func TestAWrongAddressIsQuotedSafely(t *testing.T) {
	for address, want := range map[string]string{
		"/fr/":                            "There is no page /fr/.",
		"/zh-CN/%E6%97%A5%E5%BF%97":       "没有/zh-CN/日志这个页面。",
		"/en/%22%3E%3Cimg%20src=x%3E":     "There is no page /en/&#34;&gt;&lt;img src=x&gt;.",
		"/en/%ff%fe":                      "There is no page /en/�.",
		"/en/" + strings.Repeat("x", 1e5): "x….",
	} {
		response := visit(thesePages(), address)
		page := response.Body.String()
		assert.Equal(t, 404, response.Code, want)
		assert.True(t, strings.Contains(page, want), want)
		assert.True(t, utf8.ValidString(page) && !strings.Contains(page, "<img src=x"), want)
	}
}

func TestMarkupInFilesDoesNotRun(t *testing.T) {
	const script = "<script>alert(1)</script>"
	_, pages := smallProject(t, map[string]string{
		"a/bad.go":  "// " + script + "\npackage a\nvar s = `" + script + "\xff`" + script + "/* " + script,
		"a/bad.md":  "# Title\n" + script,
		"a/bad.svg": "<svg>" + script + "</svg>",
	})
	source := visit(pages, "/en/a/bad.go").Body.String()
	assert.Equal(t, 4, strings.Count(source, "&lt;script&gt;")) // All four scripts in bad.go are escaped.
	assert.True(t, utf8.ValidString(source))
	for _, address := range []string{"/en/a/bad.md", "/en/a/bad.svg"} { // these keep their markup
		policy := visit(pages, address).Header().Get("Content-Security-Policy")
		assert.Contains(t, policy, "default-src 'self'", address)
		assert.NotContains(t, policy, "unsafe", address)
	}
}

func TestPagesExplainThatTheSourcesAreMissing(t *testing.T) {
	_, err := OpenProject(t.TempDir())
	assert.ErrorContains(t, err, "-root")

	pages := New(Options{Language: lang.English})
	for _, address := range []string{"/en/", "/en/ch02-raft/book/en/2.2.md"} {
		assert.Contains(t, visit(pages, address).Body.String(), "specify that folder with -root", address)
	}
	assert.JSONEq(t, "[]", visit(pages, "/en/index.json").Body.String())
}

// The -lang flag comes first, then a Chinese locale, and then the browser's preference.
func TestTheLanguageOfAnAddressThatNamesNone(t *testing.T) {
	for _, c := range []struct {
		options       Options
		browser, want string
	}{
		{Options{}, "zh-CN,zh;q=0.9,en;q=0.8", "/zh-CN/"},
		{Options{}, "fr,en;q=0.5,zh-HK;q=0.8", "/zh-TW/"},
		{Options{}, "en-US,zh;q=0.9", "/en/"},
		{Options{}, ";;", "/en/"},
		{Options{Language: lang.Traditional}, "en", "/zh-TW/"},
		{Options{IsLanguageChosen: true}, "zh-CN", "/en/"},
	} {
		pages := New(c.options)
		for _, page := range []string{"", "game"} {
			request := httptest.NewRequest("GET", "http://localhost:2378/"+page, nil)
			request.Header.Set("Accept-Language", c.browser)
			response := httptest.NewRecorder()
			pages.ServeHTTP(response, request)
			assert.Equal(t, c.want+page, response.Header().Get("Location"), c.browser)
		}
	}
}

func TestServeOpensAPortOrSuggestsAFreeOne(t *testing.T) {
	// Port 0 selects any free port. lang.All[1] is Traditional Chinese, whose tag is zh-Hant.
	first, stop, err := Serve(0, New(Options{Project: thisProject(), Language: lang.All[1]}))
	require.NoError(t, err)
	defer stop()
	response, err := http.Get(first)
	require.NoError(t, err)
	defer response.Body.Close()
	page, _ := io.ReadAll(response.Body)
	assert.Contains(t, string(page), `<html lang="zh-Hant">`)

	taken, _ := strconv.Atoi(response.Request.URL.Port())
	_, _, err = Serve(taken, nil)
	assert.ErrorContains(t, err, "-port 0")
}

// A page should take less than 300 ms. That includes the first page, which has to read all the walks in
// its language.
func BenchmarkPage(b *testing.B) {
	const aWalk = "/zh-TW/ch07-server/book/zh-TW/7.1.md"
	b.Run("first", func(b *testing.B) {
		for b.Loop() {
			visit(New(Options{Project: thisProject()}), aWalk)
		}
	})
	for _, page := range [][2]string{
		{"map", "/en/"},
		{"walk", aWalk},
		{"guide", "/en/final/REFERENCE.md"},
		{"source", "/en/ch03-etcdraft/raft/raft.go"},
		{"index", "/en/index.json"},
	} {
		b.Run(page[0], func(b *testing.B) {
			require.Equal(b, 200, visit(thesePages(), page[1]).Code)
			for b.Loop() {
				visit(thesePages(), page[1])
			}
		})
	}
}
