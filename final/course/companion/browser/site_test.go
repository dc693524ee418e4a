package browser

import (
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/final/course/companion/game"
	"insideetcd/final/course/companion/site"
)

const below = "/courses/etcd/" // the URL path at which nginx serves the site

const largestDownload = 2_050_000 // the limit for one build of the simulator, in bytes

// TestTheSite writes the static site as companion -static does, serves it with Debian's nginx, and
// repeats some of the other tests against it.
func TestTheSite(t *testing.T) {
	testenv.Long(t)
	root := t.TempDir()
	dir := filepath.Join(root, below)
	defer func(companion http.Handler) { pages = companion }(pages)
	pages = startNginx(t, root)
	require.NoError(t, site.Write(dir, site.Options{Root: "."}, io.Discard))

	for _, test := range []func(*testing.T){
		TestTheFrontDoorPlaysARecording, TestTheFrontDoorOffersToContinue, TestSearchByKeyboard,
		TestKeysMoveThroughStopsAndWalks, TestReadingMovesPictureAndCode,
		TestFigure8WithAndWithoutItsRule, TestFaultsByMouseAndByKeyboard, TestActingInThePastBeginsABranch,
		TestThePlaygroundKeepsRunningDuringActions, TestAMovingMessageCanBeDelayedAndDropped,
		TestALongRunContinuesToItsLimit,
		TestTheHandleDragsACompaction, TestPresentationModeShowsOnlyThePicture, TestAWalkCanBeReadWithoutJavaScript,
		TestTheContentsMarkTheCurrentAndTheFinishedPages, TestTheContentsAreAPageWithoutJavaScript,
		TestWinningTheFirstAndTheLastLevel, TestLinksToSolutions, TestTheGameLeadsToThePlayground,
		TestTheTopBarLeadsToEveryLesson, TestTheSearchLeadsIntoAPath,
		TestBuildsWithAndWithoutABugShareAPage,
		TestTheReaderKeepsTheirPlace, TestALinkWithinAPageCanBeUndone,
		TestATermOpensAtItsRowOfTheGlossary, TestEnterWaitsForTheSearchIndex, TestANameOpensAtItsNote,
	} {
		t.Run(path.Ext(runtime.FuncForPC(reflect.ValueOf(test).Pointer()).Name())[1:], test)
	}
	t.Run("every link leads to a file", func(t *testing.T) { assert.Empty(t, brokenLinks(os.DirFS(dir))) })
	t.Run("it is small", func(t *testing.T) {
		size := sizeOf(t, os.DirFS(dir))
		t.Log("bytes of the site:", size)
		assert.Less(t, size, int64(74_600_000))

		for _, build := range append(game.Bugs(), "raft") {
			info, err := os.Stat(filepath.Join(dir, "static/wasm", build+".wasm.gzipped"))
			require.NoError(t, err)
			assert.Less(t, info.Size(), int64(largestDownload), build)
		}
	})
	t.Run("the entry page follows the browser", theEntryPageFollowsTheBrowser)
	t.Run("one page shows all code", onePageShowsAllCode)
	t.Run("slow files are announced", slowFilesAreAnnounced)
	t.Run("little is fetched", littleIsFetched)
	t.Run("the cluster is a recording", theClusterIsARecording)
	t.Run("without WebAssembly", func(t *testing.T) {
		b := newTab(t, pages)
		b.open(replication + "?demo=replication&step=16")
		eval[bool](b, `delete globalThis.WebAssembly`)
		b.click("[data-message] .reach")
		b.click("[data-act^=drop]")
		assert.Contains(t, b.text("[role=alert]"), "needs WebAssembly")
	})
	t.Run("as a file", func(t *testing.T) {
		b := newTab(t, pages)
		run(b, chromedp.Navigate("file://"+filepath.Join(dir, replication+".html")))
		assert.Contains(t, b.text("[role=alert]"), "any web server")
		b.waitFor(`$("#stop1 .source").checkVisibility() && getComputedStyle($(".bar")).display === "flex"`)
		run(b, chromedp.Navigate("about:blank"))
		b.takeErrors() // the modules were refused
	})
}

func sizeOf(t *testing.T, files fs.FS) (size int64) {
	require.NoError(t, fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, _ error) error {
		info, err := fs.Stat(files, name)
		if err == nil && !info.IsDir() {
			size += info.Size()
		}
		return err
	}))
	return size
}

// theEntryPageFollowsTheBrowser checks that the site's root redirects to the first of the browser's languages that
// the site has. If the site has none of them, the reader stays on the entry page.
func theEntryPageFollowsTheBrowser(t *testing.T) {
	b := newTab(t, pages)
	for languages, page := range map[string]string{
		"en-GB,zh":   "en/index.html",
		"de,zh,en":   "zh-CN/index.html",
		"zh-Hans-HK": "zh-CN/index.html",
		"zh-HK":      "zh-TW/index.html",
		"de":         "",
	} {
		run(b, chromedp.Navigate("about:blank"))
		command(b, emulation.SetUserAgentOverride, emulation.SetUserAgentOverrideParams{
			UserAgent: "test", AcceptLanguage: languages,
		})
		eval[string](b, fmt.Sprintf(`location.href = %q`, b.server.URL+below))
		b.waitFor(`location.pathname === %q && $("main")`, below+page)
	}

	// The short address of the game also keeps its query.
	command(b, emulation.SetUserAgentOverride, emulation.SetUserAgentOverrideParams{
		UserAgent: "test", AcceptLanguage: "zh",
	})
	eval[string](b, fmt.Sprintf(`location.href = %q`, b.server.URL+below+"game/?level=read"))
	b.waitFor(`location.href.includes(%q) && $("main")`, below+"zh-CN/game.html?level=read")
}

// newSlowTab returns a tab that receives no compressed files until release is called.
func newSlowTab(t *testing.T) (b *tab, release func()) {
	released := make(chan struct{})
	nginx := pages
	b = newTab(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if path.Ext(r.URL.Path) == ".gzipped" {
			select {
			case <-released:
			case <-r.Context().Done():
			}
		}
		nginx.ServeHTTP(w, r)
	}))
	return b, func() { close(released) }
}

// onePageShowsAllCode tests code.html, which loads the source file that its query names. When the file arrives
// late, the page must scroll to the requested line without taking the focus from the search. A file that is
// missing, or whose path leaves the folder, must cause an error message.
func onePageShowsAllCode(t *testing.T) {
	b, release := newSlowTab(t)
	b.open(below + "zh-CN/code.html?file=ch05-wal-snap/wal/tear.go#L60")
	b.press("/")
	release()
	b.waitFor(`$("#L60:target")?.getBoundingClientRect().bottom < innerHeight`)
	assert.True(t, eval[bool](b, `document.activeElement === $("#finder input")`), "a search keeps the focus")
	b.press(kb.Escape)
	b.click(".told")
	b.waitFor(`location.pathname.includes("/book/zh-CN/") && $(".walk")`)

	for _, file := range []string{"missing.go", "../code/ch05-wal-snap/wal/tear.go"} {
		b.open(below + "en/code.html?file=" + file)
		b.waitFor(`$("main [role=alert]").checkVisibility()`)
	}
	b.takeErrors() // the first file was not found
}

func slowFilesAreAnnounced(t *testing.T) {
	for page, message := range map[string]string{
		"/en/playground": "Loading the Raft simulator",
		"/en/live":       "Loading the recording",
		replication:      "Loading the recording",
	} {
		b, release := newSlowTab(t)
		b.open(page)
		b.waitFor(`$(".loading").innerText.includes(%q)`, message)
		release()
		b.waitFor(`$(".picture") && !$(".loading").innerText`)
	}
}

// littleIsFetched checks that the home page downloads less than 204.5 kB, that a walk downloads no WebAssembly, and
// that the simulator of the playground stays below largestDownload.
func littleIsFetched(t *testing.T) {
	const fetched = `performance.getEntries().filter(e => e.name.includes(%q)).reduce((sum, e) => sum + (e.decodedBodySize ?? 0), 0)`
	b := newTab(t, pages)
	b.open("/en/")
	b.waitFor(`$("#kill")`)
	first := eval[int](b, fmt.Sprintf(fetched, below))
	b.open(replication + "?demo=replication&step=16")
	b.waitStep(16)
	assert.Zero(t, eval[int](b, fmt.Sprintf(fetched, "wasm")), "a walk is read without WebAssembly")
	b.open("/en/playground")
	b.waitSentence("has just started")
	program := eval[int](b, fmt.Sprintf(fetched, "raft.wasm"))
	t.Log("bytes of the first page:", first, "and of the program:", program)
	assert.True(t, 0 < first && first < 204_500 && 0 < program && program < largestDownload)
}

func theClusterIsARecording(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/live")
	assert.Contains(t, b.text(".live > header"), "This is a recording")
	b.waitFor(`$(".followed figcaption a") && !$$(".faults button, .live form, .live :disabled").some(e => e.checkVisibility())`)
	b.waitFor(`$(".lane.off")`) // the leader was killed
	b.press(kb.Home)
	b.waitFor(`location.search.includes("at=") && $(".ring .leader") && !$(".ring .down")`)
	b.click(".followed figcaption a")
	b.waitFor(`$(":target + .hop")`)
}

// brokenLinks returns the links that lead to a missing page, image or Go file.
func brokenLinks(files fs.FS) (broken []string) {
	link := regexp.MustCompile(`(?: href| src|"og:image" content)="([^"#?:]+)(?:\?file=([^"#]+))?["#?]`)
	fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, _ error) error {
		if path.Ext(name) != ".html" {
			return nil
		}
		page, _ := fs.ReadFile(files, name)
		for _, m := range link.FindAllStringSubmatch(string(page), -1) {
			_, err := fs.Stat(files, path.Join(path.Dir(name), m[1]))
			if err == nil && m[2] != "" {
				_, err = fs.Stat(files, "code/"+m[2]+".gzipped")
			}
			if err != nil {
				broken = append(broken, name+":"+m[0])
			}
		}
		return nil
	})
	return broken
}

// startNginx starts nginx and returns a handler that forwards requests to it. If a test opens one of the
// companion's URLs directly, the handler redirects it to the corresponding file of the static site.
func startNginx(t *testing.T, root string) http.Handler {
	const program = "/usr/sbin/nginx"
	if _, err := os.Stat(program); err != nil {
		t.Skip("there is no nginx: apt-get install nginx-light")
	}
	address, err := loopback.FreeAddr()
	require.NoError(t, err)
	work := t.TempDir()
	config := fmt.Appendf(nil, `daemon off; master_process off; pid pid; events {}
		http { include /etc/nginx/mime.types; access_log off; server { listen %s; root %s; }
		client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t; }`,
		address, root)
	require.NoError(t, os.WriteFile(work+"/nginx.conf", config, 0o600))
	testenv.Launch(t, &testenv.Process{Binary: program, Args: []string{"-p", work, "-c", "nginx.conf", "-e", "log"}})
	require.Eventually(t, func() bool {
		_, err := http.Head("http://" + address)
		return err == nil
	}, actionTimeout, 10*time.Millisecond)

	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, below) || r.Header.Get("Sec-Fetch-Site") != "none" {
			proxy.ServeHTTP(w, r)
			return
		}
		file := &url.URL{Path: below + site.FileOf(r.URL), RawQuery: r.URL.RawQuery}
		if path.Ext(r.URL.Path) == ".go" {
			_, source, _ := strings.Cut(r.URL.Path[1:], "/")
			file.RawQuery = "file=" + source
		}
		http.Redirect(w, r, file.String(), http.StatusFound)
	})
}
