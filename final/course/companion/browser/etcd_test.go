package browser

import (
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/final/course/companion"
	"insideetcd/final/course/upstream"
)

// raftNodeWalk has a picture, and its second stop has numbered steps.
const raftNodeWalk = "/en/ch07-server/book/en/7.1.md"

// pagesWithEtcd returns pages that show etcd's source.
func pagesWithEtcd(t *testing.T) http.Handler {
	upstream.CachedOrSkip(t, project)
	return companion.New(companion.Options{Project: project, ShowEtcd: true})
}

// waitForCode waits until the only source file that can be seen is the given one.
func (b *tab) waitForCode(file string) {
	b.t.Helper()
	b.waitFor(`$$(".source header a").filter(a => a.checkVisibility({visibilityProperty: true}))
		.map(a => a.textContent).join() === %q`, file)
}

// A stop of a walk can show its code in three versions: the book's etcd, which is the default, today's etcd, and
// this project. The reader's choice also applies to the next stop that is opened. The test first checks that
// clicking a numbered step points to its line in the book's etcd.
func TestAStopHasThreeVersions(t *testing.T) {
	b := newTab(t, pagesWithEtcd(t))
	b.resize(1280, 720)
	b.open(raftNodeWalk + "#stop2")
	b.waitForCode("etcdserver/raft.go")
	b.waitFor(`$("#pane .picture")?.getBoundingClientRect().width >= 320`)

	// The last step is far below the first, so its line has to be scrolled into view.
	b.click("#stop2 li:last-child a")
	b.waitFor(`(line => line.dataset.n === "295" && line.getBoundingClientRect().bottom < innerHeight)($("div.pointed"))`)
	assert.Equal(t, "6", b.text("div.pointed small"))
	assert.NotContains(t, b.text("#stop2 .versions"), "calls Advance", "the code repeats the step's text")

	b.waitFor(`$("#stop2 .recorded .ran")`)
	assert.Empty(t, b.findings()) // findings lists the accessibility problems of the page.
	assert.Zero(t, b.overflow())

	b.click("#stop2 [value=today]")
	b.waitForCode("server/etcdserver/raft.go")
	b.click("#stop2 [value=ours]")
	b.waitForCode("ch07-server/etcdserver/raftnode.go")

	b.open(raftNodeWalk + "#stop5")
	b.waitForCode("ch07-server/etcdserver/peers.go")

	// The section on struct fields has only one version, so its remarks must be visible whatever the choice is.
	b.click(`.stops [href="#fields"]`)
	b.waitFor(`$$("#fields .remark").some(note => note.checkVisibility() && note.textContent.includes("MsgSnap"))`)
	b.click("#fields summary") // The table has the same notes.
	b.waitFor(`!$$("#fields .remark").some(note => note.checkVisibility())`)
}

// A stop whose text begins with our code opens with that code, and its links switch between ours and etcd's.
func TestAStopShowsTheCodeThatItsTextIsAbout(t *testing.T) {
	b := newTab(t, pagesWithEtcd(t))
	b.open("/en/ch03-etcdraft/book/en/3.3.3.md#stop2")
	b.waitFor(`$("#stop1 [data-shown=book]") && $("#stop2 [data-shown=ours]")`)
	b.click("#stop2 > p a[href*='v3.3.8']")
	b.waitFor(`$("#stop2 [data-shown=book]")`)
	b.click("#stop2 > p a[href$='.go']")
	b.waitFor(`$("#stop2 [data-shown=ours]")`)
}

// An entry in a walk's list of functions opens its code, which does not repeat the note. The list has no cue, so
// the code takes the place of the picture.
func TestTheListOfFunctionsOpensTheirCode(t *testing.T) {
	b := newTab(t, pagesWithEtcd(t))
	b.resize(1280, 720)
	b.open(raftNodeWalk)
	b.click(`.walk > header [href="#functions"]`)

	// The browser reports this scrolling only after the click, and the page must then keep the clicked function.
	eval[any](b, `new Promise(requestAnimationFrame).then(() => {
		const link = $("#functions ol > li:last-child > a");
		link.scrollIntoView({block: "nearest"});
		link.click();
	})`)
	b.waitFor(`$("#functions ol > li:last-child > a").hash === "#L" + $("div.pointed").dataset.n`)
	b.waitFor(`(box => box.top > 80 && box.bottom < innerHeight)($("div.pointed").getBoundingClientRect())`)
	assert.False(t, eval[bool](b, `$(".summary:has(+ .pointed)").checkVisibility()`))
	assert.False(t, eval[bool](b, `$("#pane").checkVisibility()`))
	assert.Empty(t, b.findings())

	eval[any](b, `$$("details").forEach(details => details.open = true)`)
	assert.Zero(t, eval[int](b, `$$("table").filter(table => table.scrollWidth > table.clientWidth).length`))
}

// In a long file, the menu of recordings depends on the lines that the reader has scrolled to.
func TestTheMenuOffersTheRecordingsThatRanTheCodeInView(t *testing.T) {
	b := newTab(t, pagesWithEtcd(t))
	b.open("/en/etcd/v3.3.8/raft/raft.go")
	b.waitFor(`$(".recordings").checkVisibility()`)
	offeredAt := func(function string) []string {
		return eval[[]string](b, `(menu => {
			$$(".lines > div").find(line => line.textContent.includes(") `+function+`(")).scrollIntoView();
			menu.dispatchEvent(new Event("focus"));
			return [...menu.options].map(option => option.value.split("-")[0]);
		})($(".recordings select"))`)
	}

	assert.Contains(t, offeredAt("appendEntry"), "put")
	assert.Contains(t, offeredAt("campaign"), "election")
	assert.NotContains(t, offeredAt("campaign"), "put")
}

// The live page can record which lines of the book's etcd run. The test records one put, and follows the link from
// the list of functions to the source, in which only the lines that ran must be marked.
func TestARecordingOnTheBooksEtcd(t *testing.T) {
	upstream.CachedOrSkip(t, project)
	handler, _ := startCluster(t, "-use", "book")
	b := newTab(t, handler)
	b.open("/en/live")
	b.click("#record")
	b.waitFor(`$("#record.primary")`)
	assert.Contains(t, b.text("#book"), "3.3.8")
	assert.False(t, eval[bool](b, `!!$(".logs, .keyspace")`), "the panels that would stay empty")
	b.click(".console form button")
	b.waitFor(`$("[data-line=output]")`)
	b.click("#record")

	// The row has a link for each member that ran the function. Only the member that received the put did.
	const row = `$$("tr").find(row => row.querySelector("code")?.textContent === "kvServer.Put")`
	b.waitFor(row)
	assert.Equal(t, 1, eval[int](b, row+`.querySelectorAll("a").length`))

	eval[any](b, row+`.querySelector("a").click()`)
	b.waitFor(`$("#L62.ran:not(.idle)")`) // Line 62 validates the request.
	assert.False(t, eval[bool](b, `!!$("#L63.ran")`), "the line that rejects a bad request")
}

// If etcd's source cannot be downloaded, a walk shows this project's code and explains the failure. Once the module
// proxy works again, the retry button completes the download.
func TestAWalkWorksWithoutTheDownload(t *testing.T) {
	// The proxy fails at first. Once it is working, it serves the files in this machine's module cache.
	upstream.CachedOrSkip(t, project)
	cache, err := exec.Command("go", "env", "GOMODCACHE").Output()
	require.NoError(t, err)
	files := http.FileServer(http.Dir(filepath.Join(strings.TrimSpace(string(cache)), "cache", "download")))
	var isInOrder atomic.Bool
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isInOrder.Load() {
			files.ServeHTTP(w, r)
		} else {
			http.Error(w, "out of order", http.StatusBadGateway)
		}
	}))
	defer proxy.Close()
	t.Setenv("GOPROXY", proxy.URL)
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOFLAGS", "-modcacherw")

	b := newTab(t, companion.New(companion.Options{Project: project, ShowEtcd: true}))
	b.open(raftNodeWalk + "#stop2")
	b.waitForCode("ch07-server/etcdserver/raftnode.go")
	b.waitFor(`$("#download[data-failed]")`)
	assert.Contains(t, b.text("#download"), "502 Bad Gateway")
	assert.Contains(t, b.text("#download"), "GOPROXY")

	// The button is hidden during an attempt, so the notice takes the focus.
	b.click("#retry")
	b.waitFor(`$("#download[data-failed]")`)
	assert.Equal(t, "download", eval[string](b, `document.activeElement.id`))

	isInOrder.Store(true)
	b.click("#retry")
	b.waitFor(`$(".versions") && !$("#download")`)
}
