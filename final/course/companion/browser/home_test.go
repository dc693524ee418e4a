package browser

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os/exec"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// On a loaded machine, the members may hold an election at any time, and a request then fails. So these tests press
// a button again, as a reader would, until it has had its effect.

// pressUntil presses a button of the front door, and repeats that while the page reports a failure.
func (b *tab) pressUntil(button, effect string) {
	b.t.Helper()
	b.waitFor(`$(%q) && ($(%[1]q).click(), true)`, button)
	b.waitFor(`$(%q) || $("[role=alert]") && $(%q)?.click()`, effect, button)
}

func (b *tab) typeIntoTheMap(line string) {
	b.t.Helper()
	b.waitFor(`$(".stage .leader") && ($("#welcome input").value = %q)`, line)
}

// finishWelcome follows the three prompts, and expects the value to survive.
func (b *tab) finishWelcome(value string) {
	b.t.Helper()
	b.pressUntil("#kill", "#read")
	b.waitFor(`$(".stage .down") && $(".stage .leader")`)
	b.waitFor(`$("[data-thing='saved " + $(".stage .leader").dataset.thing + "']")`) // it "has its own copy"
	b.pressUntil("#read", "#begin")
	assert.Equal(b.t, value, b.text("[data-thing=response]"))
	b.waitSentence("survived")
	b.click("#begin")
	b.waitFor(`$("main").dataset.walk === "1"`)
}

// openFrontDoor opens the address that the cluster prints. Failed commands are not errors of the page.
func openFrontDoor(t *testing.T, cluster http.Handler) *tab {
	b := newTab(t, cluster)
	t.Cleanup(func() {
		for _, text := range b.takeErrors() {
			assert.Contains(t, text, "/members/")
		}
	})
	b.open("/")
	return b
}

// The front door is the home page. It offers three steps on a map of etcd: put a key, kill the leader, and read
// the key back. The subtests share one real cluster.
func TestTheFrontDoorOfARunningCluster(t *testing.T) {
	cluster, terminal := startCluster(t)

	t.Run("the put travels and survives", func(t *testing.T) {
		b := openFrontDoor(t, cluster)
		b.allowMotion()
		eval[any](b, watchMotion)
		b.typeIntoTheMap(`put "my key" '<b> 你好'`)
		b.pressUntil("#welcome form button", "#kill")
		assert.Regexp(t, `request.*entry.*copy m.*saved m.*counted m.*value.*response`, eval[string](b, `underWay.own.join()`))
		assert.Regexp(t, `^\d+\.\d\d ms$`, b.text("[data-clock]"))
		b.finishWelcome("<b> 你好")

		b.open("/")
		b.waitFor(`$$(".stage .follower").length === 2`) // the killed member is back
	})

	t.Run("the animation can be skipped", func(t *testing.T) {
		b := openFrontDoor(t, cluster)
		b.allowMotion()
		b.typeIntoTheMap("put a 1")
		b.pressUntil("#welcome form button", ".stage .motion")

		// Timers would have to fire for the animation to end by itself.
		eval[any](b, `window.setTimeout = () => {}`)
		b.click("#skip")
		b.waitSentence("etcd says OK")
	})

	t.Run("the put fails", func(t *testing.T) {
		b := openFrontDoor(t, cluster)
		for line, message := range map[string]string{
			"del a":                 "Type put KEY VALUE or",
			"put a":                 "Usage: put",
			"put　名字　你好":             "ASCII spaces",
			"etcdctl　get　名字":        "ASCII spaces",
			"put a 1　--lease=1":     "ASCII spaces",
			"put a 1 --lease=12345": "lease not found",
		} {
			b.typeIntoTheMap(line)
			b.waitFor(`$("[role=alert]")?.textContent.includes(%q) || $("#welcome form button").click()`, message)
			assert.False(t, eval[bool](b, `!!$("[data-thing=response], #kill")`), line)
		}
		b.typeIntoTheMap("etcdctl put a 1")
		b.pressUntil("#welcome form button", "#kill")
		b.typeIntoTheMap("get a")
		b.waitFor(`$(".sentence").textContent === "get a → 1" || $("#welcome form button").click()`)
	})

	t.Run("the server goes away", func(t *testing.T) {
		var gone atomic.Bool
		b := openFrontDoor(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if gone.Load() {
				panic(http.ErrAbortHandler)
			}
			cluster.ServeHTTP(w, r)
		}))
		b.waitSentence("Press Send")
		gone.Store(true)
		assert.Contains(t, b.text("[role=alert]"), "not responding")
		gone.Store(false)
		b.waitSentence("Press Send")
	})

	t.Run("a follower that missed the put gets its copy when it is back", func(t *testing.T) {
		b := openFrontDoor(t, cluster)
		for _, fault := range []string{"kill", "partition"} {
			b.open("/")
			b.waitFor(`$$(".stage .follower").length === 2`)
			absent := b.text(".stage .follower")
			eval[any](b, fmt.Sprintf(`import($("script[src$='home.js']").src.replace("home.js", "home-cluster.js"))
				.then(({runningCluster}) => runningCluster.act(%q, %q)).then(() => {})`, absent, fault))

			b.typeIntoTheMap("put late 1")
			b.pressUntil("#welcome form button", "#revive")
			assert.False(t, eval[bool](b, fmt.Sprintf(`!!$("[data-thing='saved %s']")`, absent)), fault)
			b.click("#revive")
			b.waitFor(`$$("[data-thing^=saved]").length === 3`)
		}
	})

	t.Run("there is no leader", func(t *testing.T) {
		fmt.Fprint(terminal, "k1\nk2\n") // These commands kill m1 and m2.
		b := openFrontDoor(t, cluster)
		b.waitFor(`$$(".stage .down").length === 2`)
		b.waitSentence("has no leader")
		b.click("#welcome form button")
		b.waitFor(`$("[role=alert]")`)

		// The button brings back only m1, which is enough for a majority.
		b.pressUntil("#revive", ".stage .leader")
		b.pressUntil("#welcome form button", "[data-thing=response]")
		assert.Equal(t, "Bring m2 back", b.text("#revive"), "killing the leader now would leave no majority")
	})
}

// Real etcd does not report the path of a request. If it runs one member or all of them, the home page must say
// that the put could not be traced, and the page must still work.
func TestTheFrontDoorWithRealEtcd(t *testing.T) {
	etcd, err := exec.LookPath("etcd")
	if err != nil {
		t.Skip("there is no etcd on PATH: apt-get install etcd-server")
	}
	for name, flags := range map[string][]string{
		"one member":  {"-use=2=" + etcd},
		"all members": {"-use=1=" + etcd, "-use=2=" + etcd, "-use=3=" + etcd},
	} {
		t.Run(name, func(t *testing.T) {
			cluster, _ := startCluster(t, flags...)
			b := openFrontDoor(t, cluster)
			b.typeIntoTheMap("put color blue")
			b.pressUntil("#welcome form button", "#kill")
			assert.Contains(t, b.text(".narration p"), "could not be traced")
			b.finishWelcome("blue")
		})
	}
}

// Without a cluster, the home page replays a recording of "put greeting hello". One step back from the end of that
// put, the value is stored, but the client has no response yet.
func TestTheFrontDoorPlaysARecording(t *testing.T) {
	b := newTab(t, pages)
	b.resize(390, 844)
	b.open("/en/")
	assert.Contains(t, b.text(".narration p"), "This is a recording")
	b.click("#back")
	b.waitFor(`$("[data-thing=value]") && !$("[data-thing=response]")`)
	b.click("#forward")
	b.finishWelcome("hello")
}

// playEditedRecording opens the home page with a recording that edit has changed.
func playEditedRecording(t *testing.T, edit func(before, write map[string]any)) *tab {
	const file = "/static/home-recording.json"
	text, err := fs.ReadFile(project, "final/course/companion"+file)
	require.NoError(t, err)
	var recording map[string]any
	require.NoError(t, json.Unmarshal(text, &recording))
	edit(recording["before"].(map[string]any), recording["write"].(map[string]any))

	mux := http.NewServeMux()
	mux.Handle("/", pages)
	mux.HandleFunc(file, func(w http.ResponseWriter, _ *http.Request) {
		assert.NoError(t, json.NewEncoder(w).Encode(recording))
	})
	b := newTab(t, mux)
	b.open("/en/")
	return b
}

// The trace lacks m1, which has caught up since the put. The earlier steps must still show what happened at the time.
// This test uses a recording, because a real member that comes back may cause an election, which ends the stepping.
func TestTheMapShowsALateCopyOnlyAtTheLastStep(t *testing.T) {
	b := playEditedRecording(t, func(before, write map[string]any) {
		isOfM1 := func(hop any) bool { return hop.(map[string]any)["member"] == "m1" }
		write["hops"] = slices.DeleteFunc(write["hops"].([]any), isOfM1)
		m1 := before["members"].([]any)[0].(map[string]any)
		m1["commit"] = write["index"]
	})
	b.waitFor(`$("#kill") && $("[data-thing='saved m1']")`)
	b.click("#back")
	b.waitFor(`!$("[data-thing='saved m1']")`)
}

// Without a trace, the map knows only of two copies: m2 has confirmed the put, and m3 has won the election after m2
// was killed.
func TestTheMapKeepsTheCopiesOfAPutWithoutATrace(t *testing.T) {
	b := playEditedRecording(t, func(_, write map[string]any) { write["index"], write["hops"] = 0, []any{} })
	b.click("#kill")
	b.waitFor(`$("#read")`)
	for name, want := range map[string]string{"m1": "?", "m2": "hello", "m3": "hello"} {
		assert.Equal(t, want, b.text("[data-thing='disk "+name+"']"), name)
	}
}

// watchTheElection waits for the motion that shows the new leader, and stops it while the members trade places. It
// then records whether the words "no leader" can still be seen.
const watchTheElection = `new MutationObserver((_, observer) => {
	if (!$("#read") || !$(".motion")) return;
	observer.disconnect();
	for (const animation of $(".motion").getAnimations({subtree: true})) {
		animation.pause();
		animation.currentTime = 400;
	}
	window.saysNoLeader = $$(".motion .bad").some(e => e.checkVisibility({opacityProperty: true}));
}).observe($("#welcome"), {childList: true, subtree: true})`

func TestTheMapHasALeaderAsSoonAsItsSentenceDoes(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/")
	b.waitFor(`$("#kill")`)
	b.allowMotion()
	eval[any](b, watchTheElection)
	b.click("#kill")
	b.waitFor(`"saysNoLeader" in window`)
	assert.False(t, eval[bool](b, `saysNoLeader`))
}

// watchTheMap keeps each sentence that the front door shows, with the marked station and the wires that are in use.
const watchTheMap = `(window.shown = new Set(), new MutationObserver(() => {
	const station = $(".station:has(.marked) .title").textContent;
	const wires = $$("[data-wire]:not(.unused)").map(wire => wire.dataset.wire);
	shown.add([$(".sentence").textContent, station, wires.join(" ")].join(" | "));
}).observe($("#welcome"), {childList: true, characterData: true, subtree: true}))`

// In the recording, m2 is killed and m3 takes over, so only m1 can reply to the heartbeat. Each expected line has a
// sentence of the page, the highlighted part of the map, and the wires that are in use.
func TestTheFrontDoorChecksWithAMajorityBeforeItReads(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/")
	b.click("#kill")
	b.waitFor(`$("#read")`)

	eval[any](b, watchTheMap)
	b.click("#read")
	b.waitFor(`$("#begin")`)

	assert.Equal(t, []string{
		"m3 has won the election, and has its own copy. | The disk | ",
		"The client asks m3 for the key. | The server | server",
		"m3 first checks with a majority that it is still the leader. | Raft | server heartbeat m1",
		"The write survived the crash. The lessons explain how. | The promise | server store result heartbeat m1",
	}, eval[[]string](b, `[...shown]`))
}

// The map has eight stations, each of which links to a lesson. No label may overlap another or stick out of the
// picture, and the page may not be wider than the window.
func TestTheMapFitsEveryScreen(t *testing.T) {
	b := newTab(t, pages)
	for _, l := range lang.All {
		for _, width := range []int64{390, 1100, 1920} {
			b.resize(width, 900)
			b.open(fmt.Sprintf("/%s/", l))
			b.waitFor(`$("#kill") && $$(".station[href]").length === 8`)
			assert.Empty(t, append(b.overlaps(".stage text"), eval[[]string](b, misfits)...), "%s, %d", l, width)
			assert.Zero(t, b.overflow(), "%s, %d", l, width)
		}
	}
}

// The home page has a button that returns to the stop that the reader saw last. Once the reader has reached the
// last section of a walk, which is "think", the button leads to the next page instead.
func TestTheFrontDoorOffersToContinue(t *testing.T) {
	b := newTab(t, pages)
	b.open(aWalk + "#stop2")
	b.open("/en/")
	b.click(".resume")
	b.waitAt("stop2")

	next := eval[string](b, `$("a[rel=next]").pathname`)
	b.click(`.stops [href="#think"]`)
	b.waitAt("think")
	b.open("/en/")
	b.waitFor(`$(".resume").pathname === %q`, next)
	b.resize(390, 800)
	b.waitFor(`$(".compact")`)
	assert.Zero(t, b.overflow(), "with a long title on the button")
}

// hiddenOnTheMap lists what a reader cannot see: the marked station or the sentence if something covers it or it is
// outside the window, and the part of the map that the buttons for stepping cover, unless they have a row of their own.
const hiddenOnTheMap = `[$(".station:has(.marked) .title"), $(".sentence")].filter(e => {
	const box = e.getBoundingClientRect();
	return !document.elementFromPoint(box.x + 4, box.y + box.height / 2)?.closest(".station, .sentence")?.contains(e);
}).map(e => e.textContent).concat(((bar, map) =>
	bar.right <= map.left || bar.left <= map.left && bar.right >= map.right ? [] : ["the map, under the buttons"]
)($(".stepper").getBoundingClientRect(), $(".stage").getBoundingClientRect()))`

func TestEachStepOfTheMapIsVisibleOnAPhone(t *testing.T) {
	b := newTab(t, pages)
	for _, language := range []string{"en", "zh-CN"} {
		for _, size := range [][2]int64{{390, 720}, {360, 640}, {844, 340}} {
			b.resize(size[0], size[1])
			b.open("/" + language + "/")
			for step := range 7 {
				b.click("#back")
				problems := append(b.overlaps(".stage text:not(.terminal *)"), eval[[]string](b, hiddenOnTheMap)...)
				assert.Empty(t, problems, "%s, %d, %d steps back", language, size, step+1)
			}
			assert.Zero(t, b.overflow())
			assert.True(t, eval[bool](b, `$(".map input").scrollWidth <= $(".map input").clientWidth`), "the command fits")
		}
	}
}
