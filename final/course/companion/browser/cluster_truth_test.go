package browser

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The tests in this file put the map and the live page into states in which a sentence could easily be false, or a
// gesture could do more than the reader has meant.

// sendAside sends a request to the cluster as another client would, and repeats it until it succeeds.
func sendAside(t *testing.T, cluster http.Handler, path, body string) {
	t.Helper()
	require.Eventually(t, func() bool {
		response := httptest.NewRecorder()
		request := httptest.NewRequest("POST", "http://127.0.0.1/members/"+path, strings.NewReader(body))
		cluster.ServeHTTP(response, request)
		return response.Code == http.StatusOK
	}, actionTimeout, actionTimeout/1000)
}

// doubleClickInto clicks an element, waits for a condition, and then sends the second click of a double click to the
// element that is at that place.
func (b *tab) doubleClickInto(selector, condition string) {
	b.t.Helper()
	b.waitFor(`$(%q)`, selector)
	at := eval[[2]float64](b, fmt.Sprintf(`(box => [box.x + 20, box.y + box.height / 2])($(%q).getBoundingClientRect())`, selector))
	run(b, chromedp.MouseClickXY(at[0], at[1]))
	b.waitFor("%s", condition)
	run(b, chromedp.MouseClickXY(at[0], at[1], chromedp.ClickCount(2)))
}

// endPinyinWord sends the Enter with which Safari ends a word of an input method.
func (b *tab) endPinyinWord(field string) {
	b.t.Helper()
	b.click(field)
	eval[any](b, `addEventListener("submit", () => window.isSubmitted = true, true)`)
	command(b, input.DispatchKeyEvent, input.DispatchKeyEventParams{
		Type: "keyDown", Key: "Enter", Text: "\r", WindowsVirtualKeyCode: 229,
	})
	assert.False(b.t, eval[bool](b, `!!window.isSubmitted`), "the input method's Enter")
	b.press(kb.Enter)
	b.waitFor(`window.isSubmitted`)
}

func TestADoubleClickOnSkipKillsNothing(t *testing.T) {
	b := newTab(t, pages)
	b.allowMotion()
	b.open("/en/")
	b.doubleClickInto("#skip", `$("#kill")`)
	assert.Contains(t, b.text(".sentence"), "etcd says OK")

	// The same goes for a key that is held down.
	eval[any](b, `$("#kill")?.focus()`)
	isHeld := true
	command(b, input.DispatchKeyEvent, input.DispatchKeyEventParams{
		Type: "keyDown", Key: "Enter", Text: "\r", WindowsVirtualKeyCode: 13, AutoRepeat: &isHeld,
	})
	assert.Contains(t, b.text(".sentence"), "etcd says OK")
}

func TestTheMapAndTheLivePageSayOnlyWhatTheyHaveSeen(t *testing.T) {
	cluster, _ := startCluster(t)
	openLive := func(t *testing.T) *liveTab {
		b := &liveTab{tab: newTab(t, cluster)}
		b.open("/en/live")
		b.waitFor(`$("[data-role=leader]")`)
		return b
	}

	t.Run("a get of several keys", func(t *testing.T) {
		sendAside(t, cluster, "console", "put w1 a")
		sendAside(t, cluster, "console", "put w2 b")
		b := openFrontDoor(t, cluster)
		b.typeIntoTheMap("get w --prefix")
		b.waitFor(`$(".sentence").textContent.includes("→") || $("#welcome form button").click()`)
		assert.Contains(t, b.text(".sentence"), "several keys")
	})

	t.Run("an input method's Enter", func(t *testing.T) {
		b := openFrontDoor(t, cluster)
		b.typeIntoTheMap("get a")
		b.endPinyinWord("#welcome input")
		b.open("/en/live")
		b.endPinyinWord(".console input")
	})

	t.Run("the key doomed exists", func(t *testing.T) {
		sendAside(t, cluster, "console", "put doomed 1")
		b := openLive(t)
		b.startExperiment("isolate")
		assert.Equal(t, "No key was found.", b.advanceTo(3).Text)
	})

	t.Run("a member goes down", func(t *testing.T) {
		b := openLive(t)
		subject := b.startExperiment("forward")
		row := fmt.Sprintf("[data-member=%s] button", subject)
		b.doubleClickInto(row, fmt.Sprintf(`$(%q).textContent === "Start"`, row))
		b.waitFor(`$("[data-role=down]")`)
		assert.Contains(t, b.text(".keyspace h2"), subject+" (killed)")
		assert.NotContains(t, b.text(".guide p"), "is a follower")
		assert.True(t, eval[bool](b.tab, `$(".guide .primary").disabled`))

		status := assert.HTTPBody(cluster.ServeHTTP, "GET", "http://127.0.0.1/members/", nil)
		assert.Contains(t, status, "killed", "the second click must not start the member")
		sendAside(t, cluster, subject+"/restart", "")
	})

	t.Run("the key is not text", func(t *testing.T) {
		b := openFrontDoor(t, cluster)
		b.waitFor(`$$(".stage .follower").length === 2`)
		b.typeIntoTheMap(`put "\xff" 1`)
		b.pressUntil("#welcome form button", "#kill")
		b.pressUntil("#kill", "#read")
		b.pressUntil("#read", "#begin")
		assert.Contains(t, b.text(".sentence"), "survived")
	})

	t.Run("the key is gone", func(t *testing.T) {
		b := openFrontDoor(t, cluster)
		b.waitFor(`$$(".stage .follower").length === 2`)
		b.typeIntoTheMap("put brief 1")
		b.pressUntil("#welcome form button", "#kill")
		sendAside(t, cluster, "console", "del brief") // To the page, an expired lease looks the same.
		b.pressUntil("#kill", "#read")
		b.pressUntil("#read", "#begin")
		assert.NotContains(t, b.text(".sentence"), "Another client")
		assert.True(t, eval[bool](b, `$("[data-thing=response]")?.textContent === "no such key"`))
	})

	// The page may be hidden during the restart, and then never sees that the cluster is gone.
	t.Run("the cluster is restarted empty", func(t *testing.T) {
		var current atomic.Value
		current.Store(cluster)
		b := openFrontDoor(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			current.Load().(http.Handler).ServeHTTP(w, r)
		}))
		b.typeIntoTheMap("put a 1")
		b.pressUntil("#welcome form button", "[data-thing=response]")

		empty, _ := startCluster(t, "-n", "1")
		current.Store(empty)
		b.waitFor(`$$(".stage .follower, .stage .down").length === 0`)
		assert.Contains(t, b.text(".sentence"), "Press Send")
	})
}
