package browser

import (
	"testing"

	"insideetcd/ch02-raft/demo/scenario"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// openRunning opens the playground for a reader who has not asked for reduced motion.
func (b *tab) openRunning(query string) {
	b.t.Helper()
	command(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{})
	b.open("/en/playground" + query)
	b.waitSentence("")
}

func (b *tab) setSpeed(speed string) {
	b.t.Helper()
	eval[any](b, `($("[name=speed]").value = "`+speed+`") && $("[name=speed]").dispatchEvent(new Event("change"))`)
}

// The test writes a value, crashes the leader and restarts it, all while the simulation is playing. The nodes and
// the buttons must stay in place, and the restarted node must have the value.
func TestThePlaygroundKeepsRunningDuringActions(t *testing.T) {
	const layout = `JSON.stringify($$("[data-node] > .anchor, .actions button").map(e => e.getBoundingClientRect()))`
	b := newTab(t, pages)
	b.resize(390, 844)
	b.openRunning("")
	b.setSpeed("4")
	before := eval[string](b, layout)

	leader := b.text(".stage .leader text")
	b.click("#write")
	b.waitFor(`$$("[data-state]").length === 5`) // All five nodes have applied the write.
	b.click("#crash")
	b.waitFor(`$(".stage .down") && $(".stage .leader")`)
	assert.Equal(t, before, eval[string](b, layout))
	assert.Zero(t, b.overflow())

	b.click("#restart")
	b.waitFor(`!$(".stage .down")`)
	b.click("[data-node=" + leader + "] text")
	b.waitFor(`$(".acts dl")?.textContent.includes("Datax=1")`) // This is the label "Data" and the value "x=1".
}

// Restart and Undo become disabled when there is nothing left to restart or to undo. The buttons that follow them
// would partition the cluster and start it again.
func TestOneEnterTooManyDoesNothingInThePlayground(t *testing.T) {
	b := newTab(t, pages)
	for _, button := range []string{"restart", "undo"} {
		b.open("/en/playground")
		b.click("#crash")
		b.waitFor(`!$("#restart").disabled`)
		eval[any](b, `$("#`+button+`").focus()`)
		b.press(kb.Enter)
		b.waitFor(`$("#%s").disabled`, button)
		assert.Equal(t, "pane", eval[string](b, `document.activeElement.id`), "after %s", button)

		eval[any](b, `addEventListener("click", () => window.wasClicked = true, true)`)
		b.press(kb.Enter)
		assert.False(t, eval[bool](b, `"wasClicked" in window`), "after %s", button)
	}
}

// While the clock runs, a message would arrive and take the focus with it.
func TestMessagesAreTabStopsOnlyWhileTheClockIsPaused(t *testing.T) {
	const messages = `$$(".stage > svg [data-message][role=button]")`
	b := newTab(t, pages)
	b.openRunning("")
	b.waitFor(`%s.length > 0 && document.getAnimations().map(a => a.playbackRate = 0)`, messages)
	assert.False(t, eval[bool](b, messages+`.some(e => e.tabIndex === 0)`))

	b.press(" ")
	b.waitFor(`$("#play").ariaLabel === "Play"`)
	assert.True(t, eval[bool](b, messages+`.every(e => e.tabIndex === 0)`))

	// Dropping the messages removes them too.
	for eval[bool](b, messages+`.length > 0`) {
		key := eval[string](b, `(e => (e.focus(), e.dataset.message))(`+messages+`[0])`)
		b.press(kb.Enter)
		b.waitFor(`$("[data-act^=drop]:focus")`)
		b.press(kb.Enter)
		b.waitFor(`!$("[data-message='%s'][role=button]")`, key)
		b.waitFor(`$("#pane:focus, #pane :focus")`)
	}
}

func TestAMovingMessageCanBeDelayedAndDropped(t *testing.T) {
	b := newTab(t, pages)
	b.openRunning("")

	// Freeze the four vote requests in the middle of their animation, at 720 ms, so that the click has to hit a
	// moving message.
	b.waitFor(`$$("[data-message] > g").filter(e => e.getAnimations().length).length >= 4 &&
		document.getAnimations().map(a => { a.playbackRate = 0; a.currentTime = 720; })`)
	b.click("[data-message] .reach")
	b.click("[data-act^=delay]")
	b.waitFor(`$(".stage .leader") && $("[data-message][aria-label$=delayed]")`)

	eval[any](b, `$("[aria-label$=delayed]").dispatchEvent(new Event("click"))`)
	b.click("[data-act^=drop]")

	// The button offers to pause, which shows that the simulation is still playing.
	b.waitFor(`location.search.includes("drop") && !$("[aria-label$=delayed]") && $("#play").ariaLabel === "Pause"`)
}

// The reader can partition the cluster by dragging a line across the picture, or by pressing Enter on a button.
// The partition is drawn as a wall.
func TestPartitioningByDraggingAndByKeyboard(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/playground?step=40")
	b.waitStep(40)

	// Drag a horizontal line just above S3. It separates S1, S2 and S5 from the two nodes at the bottom.
	eval[any](b, `["pointerdown", "pointermove", "pointerup"].forEach((type, i) => {
		const clientY = $("[data-node=S3]").getBoundingClientRect().y - 20;
		$(".stage").dispatchEvent(new PointerEvent(type,
			{bubbles: true, isPrimary: true, clientX: 50 + 150 * i, clientY}));
	})`)
	b.waitFor(`$(".stage .wall") && location.search.includes("partition+1+2+5&")`)

	// The same button first heals the partition, and then makes a new one.
	eval[any](b, `$("#wall").focus()`)
	b.press(kb.Enter)
	b.waitFor(`!$(".stage .wall")`)
	b.press(kb.Enter)
	b.waitFor(`$(".stage .wall")`)
}

// The URL opens a run that is just short of the limit of 6,000 steps. Playing must stop at the last step with a
// message, and the reader must still be able to return to the start.
func TestALongRunContinuesToItsLimit(t *testing.T) {
	b := newTab(t, pages)

	// Only the 240 steps before "until" are loaded, and "step" counts from the first of those.
	b.open("/en/playground?until=5990&step=239")
	b.click("#play")
	assert.Contains(t, b.text("#pane [role=alert]"), "maximum length")
	assert.Equal(t, "5999", b.text(".count b"))
	b.press(kb.Home)
	b.waitStep(0)
}

// At first, the playground shows no technical terms outside its list of demos. It plays without animations,
// because a new tab asks for reduced motion. The rules of Raft appear once the reader asks for the internals.
func TestThePlaygroundStartsPlainAndRespectsReducedMotion(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/playground")
	b.waitStep(0)
	assert.NotRegexp(t, "PreVote|matchIndex|invariants|paper", eval[string](b, `$("main").innerText.replace($("[name=demo]").innerText, "")`))
	assert.Equal(t, len(scenario.Demos()), eval[int](b, `$$("optgroup option").length`))

	b.click("#play")
	b.waitFor(`$("[data-message]") && $(".stage svg").getAnimations({subtree: true}).length === 0`)
	b.click(".choices summary")
	b.click("#internals")
	b.waitFor(`$("#code .rule").checkVisibility()`)
}

// A node's menu has other items once that node leads. The test steps through an election while the menu is open.
func TestAnItemOfAMenuNeverBecomesAnother(t *testing.T) {
	b := newTab(t, pages)
	for item, focused := range map[string]string{"compact": `[data-act="compact 2"]`, "campaign": "dialog.acts"} {
		b.open("/en/playground?nodes=5&step=1&do=1+campaign+2")
		b.waitSentence("")
		b.press("2" + kb.Enter)
		b.waitFor(`$("[data-act^=campaign]") && !$("[data-act^=%s]").focus()`, item)
		b.waitFor(`$("[data-act^=transfer]") || $("#next").click()`)
		assert.True(t, eval[bool](b, "document.activeElement.matches('"+focused+"')"), item)
	}
}

// checkLogsHaveRoom checks that each log is at least 18 pixels high, and that scrolling reveals the last log and the
// controls below it.
func (b *tab) checkLogsHaveRoom(name any) {
	b.t.Helper()
	b.waitFor(`$("[data-log=S2]") && %s`, isDrawnAtItsSize)
	height := eval[float64](b, `$("[data-log=S2]").getScreenCTM().f - $("[data-log=S1]").getScreenCTM().f`)
	assert.Greater(b.t, height, 17.99, "the height of a log: %v", name)

	eval[any](b, `scrollTo(0, document.documentElement.scrollHeight)`)
	assert.True(b.t, eval[bool](b, `(controls => controls.top >= $(".stage").getBoundingClientRect().bottom &&
		controls.bottom <= innerHeight)($(".pane > .transport").getBoundingClientRect())`), "the controls: %v", name)
}

func TestALowWindowScrollsInsteadOfCrushingTheLogs(t *testing.T) {
	b := newTab(t, pages)
	for _, nodes := range []string{"7", "9"} {
		b.open("/en/playground?step=60&nodes=" + nodes)
		b.waitStep(60)
		for _, s := range []screen{lowLaptop, small, landscape, {568, 320}} {
			b.use(s)
			b.waitFor(`innerWidth === %d`, s.width)
			b.checkLogsHaveRoom([]any{nodes, s})
		}
	}
}

// A laptop has no room for most explanations, but two leaders would look like a bug without theirs.
func TestALaptopExplainsTwoLeaders(t *testing.T) {
	const (
		layout  = `JSON.stringify($$(".actions, .stage").map(e => e.getBoundingClientRect()))`
		isShown = `$(".spare").checkVisibility()`
		isWhole = `(p => p.scrollHeight <= p.clientHeight &&
			p.getBoundingClientRect().bottom <= $(".actions").getBoundingClientRect().top)($(".spare"))`
	)
	b := newTab(t, pages)
	for language, sentence := range map[string]string{"en": "S3 still believes", "zh-CN": "S3已经被取代"} {
		b.use(lowLaptop)
		b.open("/" + language + "/playground?do=41+partition+3+4&until=282&step=190")
		b.waitFor(`$$(".stage .leader").length === 2`)
		assert.Contains(t, b.text(".spare"), sentence)
		require.True(t, eval[bool](b, isShown), language)
		assert.True(t, eval[bool](b, isWhole) && b.isUncovered(".spare"), language)
		before := eval[string](b, layout)

		b.use(small)
		assert.False(t, eval[bool](b, isShown), "on a phone")

		b.use(lowLaptop)
		b.press(kb.Home)
		b.waitFor("!" + isShown)
		assert.Equal(t, before, eval[string](b, layout))
	}
}
