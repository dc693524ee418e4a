package browser

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/final/course/companion"
	"insideetcd/final/course/walk"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const replication = "/en/ch02-raft/book/en/2.2.md"

func (b *tab) waitSentence(part string) {
	b.t.Helper()
	b.waitFor(`$(".sentence")?.textContent.includes(%q) && $(".stage text")`, part)
}

// waitStep waits until the picture shows a step and the URL names that step.
func (b *tab) waitStep(step int) {
	b.t.Helper()
	b.waitFor(`$(".count b")?.textContent === "%d" && new URLSearchParams(location.search).get("step") === "%[1]d" && $(".stage text")`, step)
}

// seen is an expression that describes what the pane shows: its text, and its shapes with their
// positions.
const seen = `$("#pane").textContent + $$(".stage svg *").map(e => e.getAttribute("class") + e.getAttribute("transform") + e.getAttribute("d"))`

// stepBy presses a button the given number of times, and returns what the pane showed before each press.
func (b *tab) stepBy(button string, times int) (pictures []string) {
	b.t.Helper()
	// The clicks are sent in batches, so that no single call exceeds the timeout.
	for len(pictures) < times {
		pictures = append(pictures, eval[[]string](b, fmt.Sprintf(
			`Array.from({length: %d}, () => { const before = %s; $(%q).click(); return before; })`,
			min(times-len(pictures), 40), seen, button))...)
	}
	return pictures
}

// The test steps through each demo. The last step must show the recorded sentence and the verdict on the
// invariants. On the way back, every step must look exactly as it did on the way forward.
func TestEachDemoPlaysToItsEndAndBack(t *testing.T) {
	testenv.Long(t)
	b := newTab(t, pages)
	b.resize(1280, 720)
	for _, demo := range sample(scenario.Demos(), 0) {
		run, err := demo.Record(paperengine.Engine{})
		require.NoError(t, err)
		last := len(run.Steps) - 1
		b.open("/en/playground?step=0&demo=" + demo.Name)
		b.waitStep(0)
		forwards := b.stepBy("#next", last)
		b.waitStep(last)
		assert.Equal(t, run.Texts[run.Steps[last].Sentence].EN, b.text(".sentence"), demo.Name)
		assert.Equal(t, cmp.Or(run.Texts[run.Steps[last].Broken].EN, "invariants hold"), b.text(".holds"), demo.Name)
		assert.Empty(t, b.overlaps(".picture text"), demo.Name)

		// stepBy captures the picture before each click, so it needs one more click to capture step 0.
		backwards := b.stepBy("#previous", last+1)
		for step, picture := range forwards {
			require.Equal(t, picture, backwards[last-step], "%s, step %d", demo.Name, step)
		}
	}
}

// Figure 8 of the Raft paper shows why a leader must not commit an entry of an older term by counting its copies.
// The key w switches to a run without that rule, which loses the committed x=1. Back in the run with the rule, x=1
// is overwritten too, but it was never committed, so the invariants hold.
func TestFigure8WithAndWithoutItsRule(t *testing.T) {
	b := newTab(t, pages)
	b.open(replication + "?demo=figure8&step=92")
	b.waitSentence("it is still not committed")
	assert.Equal(t, "term = 1,  currentTerm = 3", b.text("#code .now .value"))

	b.press("w")
	b.waitSentence("commits x=1")
	b.waitAt("without")
	assert.Contains(t, b.text("#code .cut"), "term != s.currentTerm")
	assert.False(t, eval[bool](b, `!!$(".stage [role=button]")`), "a recording cannot branch")
	b.click(".sentence") // End scrolls the text, unless the picture has the focus.
	b.press(kb.End)
	b.waitSentence("lacks the committed x=1")
	assert.Contains(t, b.text(".holds.fault"), "leader completeness")
	assert.Empty(t, b.findings())

	b.click("#planted")
	b.waitFor(`$(".count b").textContent === "92" && $("#code .now .value")`)
	b.press(kb.End)
	b.waitFor(`!$$("[data-log]").some(log => log.textContent.includes("x=1")) && $(".holds").textContent === "invariants hold"`)
}

// A recording of a failed run must open at the step that its Start field names. Markup in the texts of the
// recording must be shown as plain text.
func TestAFailureOpensAtItsStep(t *testing.T) {
	file, err := project.Open(walk.RecordingFile("ch02-raft", "ch02-majority-of-even-sizes"))
	require.NoError(t, err)
	defer file.Close()
	failure, err := record.Read(file)
	require.NoError(t, err)
	failure.Start = len(failure.Steps) - 1
	failure.Texts[failure.Steps[failure.Start].Story].EN = "<img src=x>"
	b := newTab(t, companion.New(companion.Options{Project: project, File: &failure}))
	b.open("/")
	b.waitStep(failure.Start)
	assert.Contains(t, b.text(".sentence.fault"), "can still be lost")
	assert.Equal(t, "<img src=x>", b.text(".sentence + p"))
}

func TestKeysAndTheStripMoveThroughTime(t *testing.T) {
	b := newTab(t, pages)
	b.open(replication + "?demo=figure8&step=0")
	b.waitStep(0)
	last := eval[int](b, `+$(".strip").ariaValueMax`)
	b.click(".sentence") // End and Home scroll the text, unless the picture has the focus.
	b.press(kb.End + kb.ArrowLeft)
	b.waitStep(last - 1)
	b.press(kb.Home + kb.ArrowRight)
	b.waitStep(1)

	// The strip is the timeline. The click hits its center, which is within a few steps of the middle of the demo.
	b.click(".strip")
	b.waitFor(`Math.abs($(".count b").textContent - %d) < 9`, last/2)
}

func TestAMessageTravelsBeforeItsReceiverChanges(t *testing.T) {
	b := newTab(t, pages)
	command(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{}) // with motion
	b.open("/en/playground?demo=election&step=2")
	b.waitStep(2)
	const request = `$("%s .reach").getBoundingClientRect().y`
	sent := eval[float64](b, fmt.Sprintf(request, ".stage"))

	// Stop the clock while the request for a vote is on its way down to S2. During an animation, the layer
	// "earlier" shows the previous step. It must still be opaque, and show S2 in term 0 ("S2 t0").
	const earlier = ".motion > :nth-child(2)"
	eval[any](b, `$("#next").click() ?? document.getAnimations().forEach(a => { a.pause(); a.currentTime = 200; })`)
	halfway := eval[float64](b, fmt.Sprintf(request, earlier))
	assert.Greater(t, halfway, sent+5)
	assert.Less(t, halfway, eval[float64](b, `$("[data-node=S2]").getBoundingClientRect().y`))
	assert.Equal(t, "S2 t0", b.text(earlier+" [data-node=S2]"))
	assert.Equal(t, "1", eval[string](b, fmt.Sprintf(`getComputedStyle($(%q)).opacity`, earlier)))

	eval[any](b, `document.getAnimations().forEach(a => a.finish())`)
	b.waitFor(`!$(".motion") && $("[data-node=S2]").textContent === "S2 t1"`)
	assert.Contains(t, b.text("#code .rule"), "RequestVote receiver 2")
	b.click("#play")
	b.waitFor(`$("[data-node=S1] .leader")`)
}

// openRaftCue opens a walk of chapter 2 at the cue whose sentence contains the given text.
func (b *tab) openRaftCue(id, sentence string) {
	b.t.Helper()
	b.open("/en/ch02-raft/book/en/" + id + ".md")
	b.pressCue(sentence)
}

// pressCue presses the cue that contains the given text, and waits for its picture.
func (b *tab) pressCue(sentence string) {
	b.t.Helper()
	b.waitSentence("")
	eval[any](b, fmt.Sprintf(`$$(".cue").find(cue => cue.textContent.includes(%q)).click()`, sentence))
	b.waitSentence(sentence)
}

// onStage returns the text of each part of the picture that matches a selector.
func (b *tab) onStage(selector string) []string {
	b.t.Helper()
	return eval[[]string](b, fmt.Sprintf(`$$(".stage %s").map(e => e.textContent.trim())`, selector))
}

// Each part of the test opens a walk at one of its sentences, and checks that the picture shows what the sentence
// describes.
func TestTheRaftPictureShowsWhatIsTaught(t *testing.T) {
	b := newTab(t, pages)
	b.resize(1280, 720)

	b.openRaftCue("2.1", "S2 gives its one vote")
	assert.ElementsMatch(t, []string{"vote?", "vote?", "yes"}, b.onStage(".load.ballot"))
	assert.Empty(t, b.onStage(".heart"))
	assert.Equal(t, []string{"S1 ✓"}, b.onStage(".votes .ballot"), "a vote counts only when it has arrived")

	b.openRaftCue("2.1", "two votes of four")
	assert.Equal(t, []string{"voted S1", "voted S2", "voted S1", "voted S2"}, b.onStage("[data-tag]"))
	assert.Equal(t, []string{"S1 ✓", "S3 ✓", "S2 ✓", "S4 ✓"}, b.onStage(".votes .ballot"))

	b.openRaftCue("2.3", "There are two leaders")
	assert.Len(t, b.onStage(".wall:not(.low)"), 1)
	assert.Empty(t, b.onStage(".broken"), "the wall stands for all six links that are cut")
	assert.Equal(t, []string{"ok", "waiting…", "ok"}, b.onStage(".request .end"))
	assert.Equal(t, []string{"x=old", "x=old", "x=large", "x=large", "x=large"}, b.onStage("[data-state]"))

	b.openRaftCue("2.4", "S1 sends the snapshot")
	assert.Equal(t, []string{"snapshot x=5 y=5", "snapshot x=5 y=5", "snapshot"}, b.onStage(".snapshot"))
	assert.Len(t, b.onStage(".heart"), 1)

	b.openRaftCue("2.5.1", "S1 still believes")
	assert.Equal(t, []string{"old"}, b.onStage(".load.wrong"))
}

// A cue is a sentence of a walk that moves the picture to a certain moment. It can also ask for a special view,
// such as a count of votes, the leases, or a comparison of clusters. The test opens several such cues, and checks
// what each view adds to the picture.
func TestACueChoosesAViewOfRaft(t *testing.T) {
	b := newTab(t, pages)
	b.resize(1280, 720)

	b.openRaftCue("2.1-odd", "Two nodes of four")
	assert.Equal(t, []string{"1 left: stops", "2 left: stops", "3 left: works"},
		b.onStage("[data-cluster] .end.strong"))

	b.openRaftCue("2.2", "S2 has confirmed entry 2")
	assert.Equal(t, []string{"S1 ✓", "S2 ✓"}, b.onStage(".votes .ballot"), "the reply of S3 is still on its way")

	b.openRaftCue("2.2", "S5 is elected, and lacks")
	assert.Len(t, b.onStage("[data-log=S1] .committed"), 2, "S1 committed x=1 before it crashed")

	b.openRaftCue("2.2-paxos", "S3 lacks entry 4")
	assert.Len(t, b.onStage(".missing"), 2, "only the sketch has holes")

	b.openRaftCue("2.5.2", "S1 trusts an old round")
	assert.Equal(t, []string{"S1 ✓"}, b.onStage(".votes .ballot"))

	b.openRaftCue("2.5.2", "The clock of S1 stood still")
	assert.Equal(t, []string{"lease until 35"}, b.onStage("[data-lease=S1] .committed"))
	assert.Equal(t, []string{"expired at 36"}, b.onStage("[data-lease=S3] .gone"))

	b.openRaftCue("2.5.3", "After 60 ticks alone")
	b.waitFor(`$(".stage").textContent.includes("Without PreVote")`)
}

// The playground runs either the Raft of the paper or the one that the server uses. With both, some step must show
// a tally such as "It takes 3 of 5 pre-votes", "for S1", "S1 ✓", "S2 ✓". The page's text has no spaces between
// these.
func TestPreVotesAreCountedWithBothEngines(t *testing.T) {
	b := newTab(t, pages)
	for _, engine := range []string{"paper", "raft"} {
		b.open("/en/playground?prevote=1&do=1+run+30&step=0&engine=" + engine)
		b.waitStep(0)
		assert.Regexp(t, `3 of 5 pre-votesfor S\d(S\d ✓){2}`, fmt.Sprint(b.stepBy("#next", 20)), engine)
	}
}

// A partition is normally drawn as a wall between two groups of nodes. No wall can show a single cut link, or two
// groups whose nodes alternate, so each cut link gets a cross instead.
func TestACutThatNoWallCanShowIsDrawnOnItsLinks(t *testing.T) {
	b := newTab(t, pages)
	for act, crosses := range map[string]int{"cut 1 2": 1, "partition 1 3 | 2 4": 4} {
		b.open("/en/playground?nodes=4&do=" + url.QueryEscape("1 "+act))
		b.waitSentence("The network is cut")
		assert.Empty(t, b.onStage(".wall:not(.low)"), act)
		assert.Len(t, b.onStage(".broken"), crosses, act)
	}
}

// A phone has room for either the nodes or their logs. A sentence about a vote shows the three nodes and the tally.
// A sentence about an entry shows the three logs, and the state of the leader, which alone has applied x=5.
func TestAPhoneKeepsThePartOfRaftThatTheSentenceIsAbout(t *testing.T) {
	b := newTab(t, pages)
	b.resize(390, 844)

	b.openRaftCue("2.1", "S2 gives its one vote")
	assert.Len(t, b.onStage("[data-node]"), 3)
	assert.Len(t, b.onStage(".votes"), 1)
	assert.Empty(t, b.onStage("[data-log]"))

	b.openRaftCue("2.2", "S2 has confirmed entry 2")
	assert.Len(t, b.onStage("[data-log]"), 3)
	assert.Equal(t, []string{"x=5"}, b.onStage("[data-state]"))
}

// Moving through the text, with the key j or by scrolling, moves the picture and the highlighted code along. Each j
// moves one section ahead: first to "Try it", and then through the numbered stops.
func TestReadingMovesPictureAndCode(t *testing.T) {
	b := newTab(t, pages)
	b.open(replication)
	b.waitFor(showsStart)
	b.press("jjjjj")
	b.waitAt("stop4")

	// A cue plays when its paragraph reaches a third of the way down the window. Scroll the first one there.
	eval[any](b, `$("article").scrollBy(0,
		$("#stop4 .cue").previousElementSibling.getBoundingClientRect().top - innerHeight / 3)`)
	b.waitSentence("S2 has confirmed entry 2")
	eval[any](b, `$("#stop4 .cue").scrollIntoView()`) // the next paragraph is being read
	b.waitSentence("it is still not committed")
	assert.Contains(t, b.text("#code .now"), "term != s.currentTerm")
	assert.Equal(t, 1, eval[int](b, `$$(".stage .marked").length`), "one band for the three copies")
	assert.Contains(t, b.text(".stage .note"), "three copies")

	// The cue shows step 92 of its demo. Go back one step.
	b.press(kb.ArrowLeft)
	b.waitStep(91)
	before := eval[string](b, seen)
	b.open(b.address())
	b.waitStep(91)
	assert.Equal(t, before, eval[string](b, seen), "the URL must restore the picture")
}

// A cue is a sentence of a walk that moves the picture to a certain moment. After a click on any cue, the picture
// must have that sentence as its caption, and no overlapping labels. If the cue marks a part of the picture or of
// the code, that part must be highlighted.
func TestEveryCueHasItsPicture(t *testing.T) {
	// These marks select a view of the picture, and highlight nothing in it.
	plainViews := []string{"single", "pair", "order", "shared"}

	b := newTab(t, pages)
	b.resize(1280, 720)
	walks, err := walk.Read(project, lang.English)
	require.NoError(t, err)
	for n, w := range slices.DeleteFunc(walks, func(w walk.Walk) bool { return len(w.Cues) == 0 }) {
		l, id := lang.All[n%len(lang.All)], w.ID // the moments are the same in all languages
		b.open(fmt.Sprintf("/%s/%s", l, w.FileIn(l)))
		b.waitSentence("")
		for i := range w.Cues {
			cue := "$$('.cue')[" + strconv.Itoa(i) + "]"
			b.waitSentence(eval[string](b, cue+".click() ?? "+cue+".textContent"))
			assert.Empty(t, b.overlaps(".stage text"), "%s, cue %d", id, i+1)
			if mark := eval[string](b, cue+`.dataset.mark ?? ""`); mark != "" && !slices.Contains(plainViews, mark) {
				assert.True(t, eval[bool](b, `!!$(".stage :is(.marked, .noticed, .broken)")`),
					"%s, cue %d marks nothing", id, i+1)
			}
			assert.True(t, eval[bool](b, "!"+cue+`.dataset.code || $("#code .now").checkVisibility()`),
				"%s, cue %d", id, i+1)
		}
	}
}

// The test crashes the leader with the mouse, and restarts it with the keyboard. The restart must survive a reload,
// because it is in the URL, and Undo must take it back. A step of 9999 opens the run at its last step.
func TestFaultsByMouseAndByKeyboard(t *testing.T) {
	b := newTab(t, pages)
	for _, engine := range []string{"paper", "raft"} {
		b.open("/en/playground?nodes=3&step=9999&engine=" + engine)
		leader := b.text(".stage .leader text")
		b.click("[data-node=" + leader + "] text")
		b.click("[data-act^=crash]")
		b.waitSentence(leader + " crashes")
		b.press(kb.End)
		assert.NotEqual(t, leader, b.text(".stage .leader text"), engine)

		b.press(leader[1:] + kb.Enter) // For S2, for example, the keys 2 and Enter open its menu.
		b.waitFor(`$(".acts [data-act^=restart]:focus")`)
		b.press(kb.Enter)
		b.waitSentence(leader + " restarts")
		b.waitFor(`location.search.includes("restart")`)
		b.open(b.address())
		b.waitSentence(leader + " restarts")
		b.click("#undo")
		b.waitFor(`$(".stage .down") && !location.search.includes("restart")`)
	}
}

// Dropping a message at step 16 of a recorded demo starts an alternative run. The browser's Back button
// returns to the original one.
func TestActingInThePastBeginsABranch(t *testing.T) {
	b := newTab(t, pages)
	b.open(replication + "?demo=replication&step=16")
	b.click("[data-message] .reach")
	b.click("[data-act^=drop]")
	b.waitSentence("from S1 does not reach S2")
	b.waitStep(17)
	eval[any](b, `history.back()`)
	b.waitStep(16)
	assert.NotContains(t, b.address(), "do=")
}

func TestTheRaftPagesAreAccessible(t *testing.T) {
	b := newTab(t, pages)
	for _, address := range []string{
		replication + "?demo=figure8&step=92#stop4",
		"/zh-TW/playground?nodes=9&step=20",
	} {
		b.resize(1440, 900)
		b.open(address)
		b.waitSentence("")
		assert.Empty(t, b.findings(), address)
		b.resize(390, 800)
		b.waitFor(`$(".stage").clientWidth < 390`)
		assert.Zero(t, b.overflow(), address)
	}
	b.press("1" + kb.Enter) // This opens the menu of node S1.
	b.waitFor(`$(".acts")`)
	assert.Empty(t, b.findings(), "the menu")
}

// The playground must report first an unknown demo, and then a server that does not respond. Once the server is
// back, the playground must recover by itself.
func TestThePlaygroundSaysWhatIsWrong(t *testing.T) {
	var gone atomic.Bool
	b := newTab(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if gone.Load() {
			panic(http.ErrAbortHandler)
		}
		pages.ServeHTTP(w, r)
	}))
	b.open("/en/playground?demo=<b>")
	assert.Contains(t, b.text("[role=alert]"), `no demo "<b>"`)
	gone.Store(true)
	b.click("#pane button")
	b.waitFor(`$("[role=alert]").textContent.includes("is not responding")`)
	gone.Store(false)
	b.waitSentence("has just started")
	assert.NotContains(t, fmt.Sprint(b.takeErrors()), "Error:", "only requests have failed")
}
