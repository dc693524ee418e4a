package browser

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

// terminal gives a test access to the keyboard and the screen of final/cmd/cluster.
type terminal struct {
	io.Writer
	screen    *bufio.Scanner
	endpoints string
}

// await reads the screen up to a line that matches a pattern, and returns the match.
func (c *terminal) await(t testing.TB, pattern string) []string {
	t.Helper()
	for c.screen.Scan() {
		if found := regexp.MustCompile(pattern).FindStringSubmatch(c.screen.Text()); found != nil {
			return found
		}
	}
	t.Fatal("the cluster has ended without printing", pattern)
	return nil
}

// startCluster runs final/cmd/cluster until the test ends. It returns a handler for the command's pages,
// and its terminal.
func startCluster(t testing.TB, flags ...string) (http.Handler, *terminal) {
	if chromium == nil {
		t.Skip("there is no chromium on PATH")
	}
	program := filepath.Join(t.TempDir(), "cluster.exe")
	output, err := exec.Command("go", "-C", "../../../..", "build", "-o", program, "./final/cmd/cluster").CombinedOutput()
	require.NoError(t, err, "%s", output)

	cluster := testenv.Command(context.Background(), program, append(flags, "-port", "0", "-lang", "en")...)
	cluster.Env = append(cluster.Environ(), "GOPROXY=off") // otherwise opening a walk would download etcd's source
	keyboard, err := cluster.StdinPipe()
	require.NoError(t, err)
	screen, err := cluster.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cluster.Start())
	t.Cleanup(func() {
		fmt.Fprintln(keyboard, "quit")
		assert.NoError(t, cluster.Wait())
	})
	c := &terminal{Writer: keyboard, screen: bufio.NewScanner(screen)}
	address, err := url.Parse(c.await(t, `http://\S+`)[0])
	require.NoError(t, err)
	c.endpoints = c.await(t, `--endpoints (\S+)`)[1]
	pages := httputil.NewSingleHostReverseProxy(address)
	pages.ErrorHandler = func(http.ResponseWriter, *http.Request, error) {} // This happens when a tab is closed.
	// Wait for the first view of the cluster. Until it exists, a page would get an error.
	require.Eventually(t, func() bool {
		return strings.HasPrefix(assert.HTTPBody(pages.ServeHTTP, "GET", address.String()+"members/moment", nil), "{")
	}, actionTimeout, 10*time.Millisecond)
	return pages, c
}

// A liveTab shows the live page. That page updates by itself, and on a busy machine the members may hold
// an election at any time. Scenarios therefore never assume a particular leader, and they wait only for
// states that persist.
type liveTab struct {
	*tab
	terminal *terminal
	posts    atomic.Int64 // requests that can change the cluster
	gone     atomic.Bool  // whether the server aborts all requests
}

// pressButton waits until a condition holds and a button is enabled. It presses the button within the
// same frame, because the button may have a different meaning in the next one.
func (b *liveTab) pressButton(selector, condition string) {
	b.t.Helper()
	b.waitFor(`(button => {
		if (!button || button.disabled || !(%s)) return false;
		const box = button.getBoundingClientRect();
		if (document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2) !== button) return false;
		button.focus();
		button.click();
		return true;
	})($(%q))`, condition, selector)
}

// follow sends a put, and waits until the page shows its path.
func (b *liveTab) follow() {
	b.t.Helper()
	b.insist("put /config/color red")
	b.waitFor(`/The path of entry.*makes revision.*it is committed/s.test($(".followed")?.textContent)`)
	b.waitFor(`$(".logs .marked") && $('[data-key="/config/color"] .marked')`)
}

// discardErrors clears the errors in the browser's console, after checking that all are about requests
// to path.
func (b *liveTab) discardErrors(path string) {
	b.t.Helper()
	for _, text := range b.takeErrors() {
		assert.Contains(b.t, text, path)
	}
}

// The live page shows a running cluster, and lets the reader send requests and cause faults. Each scenario checks
// one behavior of that page in a new tab. All scenarios share one real cluster.
func TestTheLiveCluster(t *testing.T) {
	cluster, terminal := startCluster(t)
	for _, scenario := range []struct {
		name string
		run  func(*testing.T, *liveTab)
	}{
		{"bootstrap entries are ticks", bootstrapEntriesAreTicks},
		{"each hop leads to its code", eachHopLeadsToItsCode},
		{"the URL restores the view", theURLRestoresTheView},
		{"the page says what it no longer remembers", forgottenMomentsAreReported},
		{"the first screen says that it shows the past", theFirstScreenSaysThatItShowsThePast},
		{"Space pauses again after Back to now", spacePausesAgainAfterBackToNow},
		{"a swipe over the strip only scrolls", aSwipeOverTheStripOnlyScrolls},
		{"no single key harms a member", noSingleKeyHarmsAMember},
		{"Enter reaches a button only from its row", enterReachesAButtonOnlyFromItsRow},
		{"markup from the terminal is text", markupFromTheTerminalIsText},
		{"bad input is rejected", badInputIsRejected},
		{"put, get and del", keysCanBeWrittenReadAndDeleted},
		{"leases", aLeaseOwnsAKey},
		{"labels fit", labelsFitTheirPanels},
		{"watches", watchesStreamUntilTheyAreStopped},
		{"the arrow keys recall commands", arrowKeysRecallCommands},
		{"Send passes the focus to the prompt", sendPassesTheFocusToThePrompt},
		{"buttons that go away pass the focus", buttonsThatGoAwayPassTheFocus},
		{"heartbeats travel", heartbeatsTravel},
		{"ten tabs", tenTabsShowTheCluster},
		{"the server goes and comes back", theServerGoesAndComesBack},
		{"a put survives the leader", aPutSurvivesTheLeader},
		{"a put to a follower", aFollowerForwardsAPut},
		{"a put to a leader that is cut off", aCutOffLeaderLosesAPut},
		{"a stale read", aCutOffFollowerServesAStaleRead},
	} {
		t.Run(scenario.name, func(t *testing.T) {
			b := &liveTab{terminal: terminal}
			b.tab = newTab(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if b.gone.Load() {
					panic(http.ErrAbortHandler)
				}
				if r.Method == http.MethodPost {
					b.posts.Add(1)
				}
				cluster.ServeHTTP(w, r)
			}))
			b.open("/en/live")
			b.waitFor(`$("[data-role=leader]")`)
			scenario.run(t, b)
		})
	}
}

// bootstrapEntriesAreTicks checks that the log entries that the cluster wrote while it started are drawn as narrow
// marks instead of boxes. It must run before any scenario that writes a key.
func bootstrapEntriesAreTicks(_ *testing.T, b *liveTab) {
	b.waitFor(`$$("[data-log=m1] rect").length >= 8 && $$("[data-log] rect:not(.match)").every(box => box.getBBox().width < 10)`)
}

// heartbeatsTravel checks that heartbeats are animated, by waiting until it has seen them in more than ten
// positions.
func heartbeatsTravel(_ *testing.T, b *liveTab) {
	command(b.tab, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{}) // allow motion
	b.open("/en/live")
	b.waitFor(`(window.seen ??= new Set()).add($(".ring .heart")?.getBoundingClientRect().x).size > 10`)
}

// eachHopLeadsToItsCode sends a put, freezes the page, and checks its accessibility and layout. It then presses j
// to select a hop, which is one step on the put's path. The hop must link to its line of code and to a walk.
func eachHopLeadsToItsCode(t *testing.T, b *liveTab) {
	b.follow()
	// The page stops updating while it believes that it is hidden.
	b.waitFor(`$("[data-step]") && Object.defineProperty(document, "hidden", {value: true})`)
	assert.Empty(t, b.findings())
	assert.Empty(t, b.overlaps(".picture text"))
	b.resize(390, 800)
	b.waitFor(`$("main").scrollWidth === $("main").clientWidth`)
	assert.Zero(t, b.overflow())

	b.press("j")
	b.waitFor(`location.search.includes("hop=")`)
	links := eval[[]string](b.tab, `$$(".followed figcaption a").map(a => a.getAttribute("href"))`)
	require.Len(t, links, 2)
	assert.Contains(t, links[1], "/book/en/")
	b.open(links[0])
	assert.Contains(t, b.text(":target"), "hop.")
}

// slowestPath is a script that gives the path of a put its longest notes, in the worst places. Every disk has the note
// %q. The leader's disk finishes halfway, so that its note reaches the arrow of a reply. All other steps happen at the
// very end of a slow request.
const slowestPath = `(json => Response.prototype.json = async function () {
	const body = await json.call(this);
	const leaderDisk = body.hops?.find(hop => hop.step === "saving")?.row;
	body.hops?.slice(1).forEach(hop => hop.ms = 1000);
	body.hops?.slice(0, -1).forEach(hop => {
		if (["saving", "received"].includes(hop.step)) hop.ms -= 100;
		if (hop.row === leaderDisk) hop.ms -= 500;
	});
	body.rows?.filter(row => row.layer === "WAL").forEach(row => row.note = %q);
	return body;
})(Response.prototype.json)`

// labelsFitTheirPanels deletes a key, and then writes another one until the deletion is older than the axis of
// revisions. That other key has a long name and a long lease. No label may overlap another or leave its picture, and
// the caption must keep the value apart from the numbers around it.
func labelsFitTheirPanels(t *testing.T, b *liveTab) {
	const (
		key       = "/registry/services/endpoints/default/kubernetes"
		labels    = ".lower .picture :is(text, :nth-child(1 of .head.reply))" // the replies share one arrowhead
		isRedrawn = `$$(".lower .room").every(room => Math.abs(room.firstChild.clientWidth - room.clientWidth) <= 1)`
		outside   = `$$(".lower .picture text")
			.filter(e => e.getBoundingClientRect().right > e.closest(".room").getBoundingClientRect().right + 1)
			.map(e => e.textContent)`
	)
	lease := strings.Fields(b.insist("lease grant 99999999").Text)[1]
	put := "put " + key + " 3 --lease=" + lease
	for _, line := range []string{"put gone 1", "del gone", put, put, put, put} {
		b.insist(line)
	}
	b.open("/en/live") // so that the URL can only name the last request
	last := b.insist(put)
	b.waitFor(`location.search.includes("traceID")`)
	query := eval[string](b.tab, `location.search`)

	// The notes are the text notWaitedFor in final/cmd/cluster/timeline.go.
	for _, in := range []struct{ language, note, size string }{
		{"en", "on disk, not waited for", "1-byte value"},
		{"zh-TW", "已寫入磁碟，不必等它", "1位元組"},
		{"zh-CN", "已写入磁盘，不必等它", "1字节"},
	} {
		script := page.AddScriptToEvaluateOnNewDocumentParams{Source: fmt.Sprintf(slowestPath, in.note)}
		command(b.tab, page.AddScriptToEvaluateOnNewDocument, script)
		b.open("/" + in.language + "/live" + query)
		b.waitFor(`$(".keyspace figcaption b")?.textContent === "revision %s"`, last.Revision)
		assert.Contains(t, b.text(".keyspace figcaption"), last.Revision+` · "3" · `+in.size)

		for _, size := range [][2]int64{{1440, 900}, {1366, 625}, {1280, 585}, {360, 640}} {
			b.resize(size[0], size[1])
			b.waitFor(`innerWidth === %d && %s`, size[0], isRedrawn)
			b.waitFor(`$("[data-key=gone]")?.textContent.includes("†") && $(".keyspace .end")?.textContent.includes("9999")`)
			assert.Empty(t, b.overlaps(labels), "%s at %v", in.language, size)
			assert.Empty(t, eval[[]string](b.tab, outside), "%s at %v", in.language, size)
		}
	}
}

// theURLRestoresTheView selects a key's revision, a hop (with j) and a member (with 2), and pauses the page (with
// Space). Opening the resulting URL must show the same view. End then returns to the present.
func theURLRestoresTheView(t *testing.T, b *liveTab) {
	const seen = `$$("h1, .followed h2, figcaption, [data-log], [data-member=m2][aria-current]").map(e => e.textContent).join("|")`
	b.follow()
	b.waitFor(`$("[data-key] [role=button]")?.dispatchEvent(new Event("click"))`)
	b.press("j2 ")
	b.waitFor(`["at", "traceID", "hop", "key", "revision", "member"].every(name => new URLSearchParams(location.search).has(name))`)
	b.waitFor(`$$(".faults button").every(button => button.disabled)`) // the past cannot be changed
	address, posts := b.address(), b.posts.Load()
	// The page may still show a later moment, which was on its way when the key was pressed.
	b.waitFor(`$(".members").dataset.at === new URLSearchParams(location.search).get("at")`)
	before := eval[string](b.tab, seen)

	b.open(address)
	b.waitFor(`%s === %q`, seen, before)
	assert.Equal(t, posts, b.posts.Load(), "the request is not sent again")
	b.press(kb.End)
	b.waitFor(`!$(".faults button").disabled && !location.search.includes("at=")`)
}

// theFirstScreenSaysThatItShowsThePast pauses the page, also in windows whose strip is below the fold. The way back
// must be in view, and must cover neither the heading nor the command line.
func theFirstScreenSaysThatItShowsThePast(t *testing.T, b *liveTab) {
	const covered = `(box => $$("main > header :is(h1, a, button), .console form").filter(e => {
		const text = new Range();
		text.selectNodeContents(e);
		return [...text.getClientRects()].some(other =>
			other.left < box.right && box.left < other.right && other.top < box.bottom && box.top < other.bottom);
	}).map(e => e.textContent))($(".transport").getBoundingClientRect())`

	for _, size := range [][2]int64{{1440, 900}, {1366, 625}, {1280, 585}, {900, 1000}, {844, 340}, {390, 844}, {360, 640}} {
		b.resize(size[0], size[1])
		b.open("/en/live")
		b.waitFor(`$("[data-role=leader]")`)
		b.press(" ")
		b.waitFor(`location.search.includes("at=")`)

		require.True(t, b.isUncovered(".transport button"), size)
		assert.True(t, b.isUncovered(".count b"), size)
		assert.Regexp(t, `Back to now\s+As it was \d+ s ago`, eval[string](b.tab, `$(".transport").innerText`), size)
		assert.Empty(t, eval[[]string](b.tab, covered), size)
		assert.Zero(t, b.overflow(), size)

		// The button may return to a place below the window. The focus must stay in view, wherever the page is.
		for _, top := range []int{0, 300} {
			const position = `scrollY + $("main").scrollTop`
			b.waitFor(`$(".past") || $(".transport button").click()`)
			eval[any](b.tab, fmt.Sprintf(`$$("html, main").forEach(e => e.scrollTop = %d)`, top))
			eval[any](b.tab, `$(".transport button").focus({preventScroll: true})`)
			b.press(kb.Enter)
			b.waitFor(`!$(".past")`)
			b.checkFocus(fmt.Sprintf("Back to now at %v, scrolled by %d", size, top))
			if top == 0 {
				assert.Zero(t, eval[float64](b.tab, position), size)
			}
		}
	}
}

// spacePausesAgainAfterBackToNow shows a put, whose hops and values are buttons that would take Space and Enter for
// themselves. It then returns from the past at every scroll position. The focus must not land on the selected member's
// row either, from which two Enters kill that member.
func spacePausesAgainAfterBackToNow(t *testing.T, b *liveTab) {
	const hasEnded = `$$("html, main").every(e => e.scrollTop + e.clientHeight >= e.scrollHeight - 1)`
	const isOnControl = `document.activeElement.matches("[role=button], .faults button, .faults [aria-current]")`
	b.follow()
	posts := b.posts.Load()
	eval[any](b.tab, `document.activeElement.blur()`)
	b.press("3 ")

	for _, s := range []screen{laptop, lowLaptop, small, landscape} {
		b.resize(s.width, s.height)
		for top, isLast := 0, false; !isLast; top += 100 {
			where := fmt.Sprintf("Back to now at %v, scrolled by %d", s, top)
			b.waitFor(`innerWidth === %d && $(".past")`, s.width)
			eval[any](b.tab, fmt.Sprintf(`$$("html, main").forEach(e => e.scrollTop = %d)`, top))
			isLast = eval[bool](b.tab, hasEnded)

			b.click(".transport button")
			b.waitFor(`!$(".past")`)
			b.checkFocus(where)
			require.False(t, eval[bool](b.tab, isOnControl), where)
			b.press(" ")
		}
	}
	b.waitFor(`$(".past")`)
	assert.Equal(t, posts, b.posts.Load())
}

// aSwipeOverTheStripOnlyScrolls checks that a finger pauses the page only by a tap or a sideways drag.
func aSwipeOverTheStripOnlyScrolls(_ *testing.T, b *liveTab) {
	b.use(small)
	b.checkGestures("footer [role=slider]", `$("footer").className`, func() {
		b.press(kb.End)
		b.waitFor(`!$(".past")`)
	})
}

func forgottenMomentsAreReported(t *testing.T, b *liveTab) {
	b.open("/en/live?at=1000&hop=x&member=%3Cb%3E")
	assert.Contains(t, b.text("[role=alert]"), "only the last minute")
	b.open("/en/live?traceID=1000&hop=99")
	assert.Contains(t, b.text("[role=alert]"), "no longer remembers that request")
	b.waitFor(`$("[data-role=leader]") && !location.search`)
	b.discardErrors("/members/timeline")
}

// noSingleKeyHarmsAMember presses the shortcuts of the page, and keys that might be mistaken for shortcuts. None
// may send a request that changes the cluster. Even Enter only moves the focus to the Kill button of the selected
// member.
func noSingleKeyHarmsAMember(t *testing.T, b *liveTab) {
	b.press(kb.Enter + "ksrph" + kb.Delete + kb.ArrowLeft + kb.Home + kb.End + "2  9")
	b.waitFor(`$("[data-member=m2][aria-current]") && $("[data-node=m2] .marked") && $(".keyspace h2").textContent.includes("m2") && !$(".faults button").disabled`)
	b.press(kb.Enter)
	b.waitFor(`document.activeElement.ariaLabel === "Kill m2"`)
	assert.Zero(t, b.posts.Load())
}

// enterReachesAButtonOnlyFromItsRow presses Enter while m3 is selected, but the focus has moved on. If that led to the
// Kill button, a second Enter would kill m3.
func enterReachesAButtonOnlyFromItsRow(t *testing.T, b *liveTab) {
	checkEnter := func(where string) {
		b.waitFor(`$("[data-member=m3][aria-current] button:enabled")`)
		b.press(kb.Enter)
		assert.False(t, eval[bool](b.tab, `document.activeElement.matches(".faults button")`), where)
	}
	b.resize(lowLaptop.width, lowLaptop.height)
	b.press("3")
	b.click("h1")
	checkEnter("on the heading")

	b.click("h1")
	b.press(" ")
	b.waitFor(`$(".past")`)
	b.click(".transport button")
	checkEnter("after Back to now")

	eval[any](b.tab, `$("[data-member=m2]").focus()`)
	checkEnter("on another member's row")

	b.open("/en/live?member=m3")
	checkEnter("after a reload")

	b.click("[data-node=m1]")
	b.waitFor(`$("[data-member=m1][aria-current]")`)
	b.press(kb.Enter)
	b.waitFor(`document.activeElement.ariaLabel === "Kill m1"`)
	assert.Zero(t, b.posts.Load())
}

func markupFromTheTerminalIsText(t *testing.T, b *liveTab) {
	for answer := ""; answer != "OK"; answer = b.terminal.await(t, `^OK|Not sent|failed|did not respond`)[0] {
		fmt.Fprintln(b.terminal, "put <i>\xff</i> <img/src=x>")
	}
	b.waitFor(`$$("[data-key]").some(key => key.textContent.includes(%q))`, `<i>\xff</i>`)
	assert.Zero(t, eval[int](b.tab, `$$(".keyspace img, .keyspace i, .logs i").length`))
}

// A browser opens at most six connections to a server, which all of its tabs have to share.
func tenTabsShowTheCluster(t *testing.T, b *liveTab) {
	for range 9 {
		ctx, closeTab := chromedp.NewContext(b.ctx)
		defer closeTab()
		require.NoError(t, chromedp.Do(ctx))
		other := &tab{t: t, ctx: ctx, server: b.server}
		other.prefer("light")
		other.open("/en/live")
		other.waitFor(`$("[data-role=leader]")`)
	}
}

func theServerGoesAndComesBack(_ *testing.T, b *liveTab) {
	b.gone.Store(true)
	b.waitFor(`$("h1").textContent.includes("The cluster is not responding.") && $$("main .faults button").every(button => button.disabled)`)
	b.gone.Store(false)
	b.waitFor(`$("h1").textContent.includes("leads term")`)
	b.discardErrors("/members/moment")
}

// aPutSurvivesTheLeader sends a put and kills the leader. The page must explain why the entry has survived, and
// keep showing the dead member's log. After that member is started again, every log must show the entry.
func aPutSurvivesTheLeader(t *testing.T, b *liveTab) {
	b.follow()
	b.pressButton("[data-role=leader] button", `$("header p").textContent.startsWith("Entry")
		&& $$("[data-role=leader]").length === 1
		&& $("h1").textContent.startsWith($("[data-role=leader]").dataset.member)`)
	b.waitFor(`/leads term.*is down/.test($("h1").textContent) && $("header p").textContent.includes("survived because")`)
	b.waitFor(`$("[data-log=" + $("[data-role=down]").dataset.member + "]").textContent.includes("put color")`)

	b.pressButton("[data-role=down] button", "true")
	b.waitFor(`$$("[data-role=follower]").length === 2 && $$("[data-log]").every(log => log.textContent.includes("put color"))`)
	assert.NotEqual(t, "BUTTON", eval[string](b.tab, `document.activeElement.tagName`),
		"Start has turned into Kill, and Space would press it")
}

// BenchmarkAPutIsOnTheScreen measures the time from starting etcdctl, which must be on PATH, until the
// page shows the value that it has written.
func BenchmarkAPutIsOnTheScreen(b *testing.B) {
	cluster, terminal := startCluster(b)
	page := newTab(b, cluster)
	page.open("/en/live")
	page.waitFor(`$("[data-role=leader]")`)
	var slowest time.Duration
	for i := 0; b.Loop(); i++ {
		b.StopTimer()
		time.Sleep(rand.N(250 * time.Millisecond)) // a put comes at any time between two requests of the page
		b.StartTimer()
		begin, value := time.Now(), fmt.Sprint("v", i, ".")
		endpoints := strings.ReplaceAll(terminal.endpoints, ":", "127.0.0.1:")
		output, err := exec.Command("etcdctl", "--endpoints", endpoints, "put", "key", value).CombinedOutput()
		require.NoError(b, err, "%s", output)
		page.waitFor(`$("[data-key=key]")?.textContent.includes(%q)`, value)
		slowest = max(slowest, time.Since(begin))
	}
	b.ReportMetric(float64(slowest.Milliseconds()), "slowest-ms")
}
