package browser

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The scenarios in this file are run by TestTheLiveCluster.

// results selects the lines with which the console has responded to commands.
const results = `$$("[data-line=output], [data-line=error]")`

// A result is the console's response to a command.
type result struct {
	Text, Member, Revision string
	Failed                 bool
}

// lastResult returns the console's most recent response.
func (b *liveTab) lastResult() result {
	b.t.Helper()
	b.discardErrors("/members/console")
	return eval[result](b.tab, `(line => {
	const [Member, Revision] = line.querySelector("small")?.textContent.split(", revision ") ?? [];
	return {Member, Revision, Text: line.querySelector("samp").textContent, Failed: line.dataset.line === "error"};
})(`+results+`.at(-1))`)
}

// enter runs a line in the console.
func (b *liveTab) enter(line string) result {
	b.t.Helper()
	before := eval[int](b.tab, results+".length")
	b.waitFor(`$(".console input") && ($(".console input").value = %q)`, line)
	b.click(".console form button")
	b.waitFor(`%s.length > %d`, results, before)
	b.waitFor(`!document.activeElement.blur()`) // otherwise, Space would press the button again
	return b.lastResult()
}

// insist is like enter, but tries again if the request fails, as it may during an election.
func (b *liveTab) insist(line string) result {
	b.t.Helper()
	for begin := time.Now(); ; {
		r := b.enter(line)
		if !r.Failed {
			return r
		}
		require.Less(b.t, time.Since(begin), actionTimeout, "%s: %s", line, r.Text)
	}
}

// badInputIsRejected enters invalid commands. None may start a watch, inject markup or change the revision, and the
// Chinese page must report the error in Chinese.
func badInputIsRejected(t *testing.T, b *liveTab) {
	before := b.insist("put kept 1")
	assert.Contains(t, b.enter("watch k -- ls").Text, `"--" is not supported`)
	assert.Contains(t, b.enter("del kept --endpoints=example.com").Text, `"--endpoints" is not supported`)
	assert.Contains(t, b.enter("<img src=x>").Text, `There is no request "<img"`)
	assert.Contains(t, b.enter("put kept "+strings.Repeat("x", 1000)).Text, "limited to 1000 bytes")
	assert.Zero(t, eval[int](b.tab, `$$(".watching, .console img").length`))

	b.open("/zh-CN/live")
	assert.Contains(t, b.enter("put kept").Text, "请求没有")
	assert.Contains(t, b.enter("put 名字 “张 三”").Text, "英文引号")
	assert.Contains(t, b.enter("put 名字　张三").Text, "半角空格")
	assert.Contains(t, b.enter("get 配置/　--prefix").Text, "半角空格")
	assert.Contains(t, b.enter("PUT a 1").Text, "小写")
	assert.Equal(t, before.Revision, b.insist("get kept").Revision)
}

// keysCanBeWrittenReadAndDeleted checks the output of put, get and del, which prints how many keys it has deleted.
// It then selects one member after another, and checks that the selected member serves the read.
func keysCanBeWrittenReadAndDeleted(t *testing.T, b *liveTab) {
	first := b.insist(`put k/a "one two"`)
	assert.Equal(t, "OK\n", first.Text)

	for _, step := range []struct{ line, want string }{
		{"put k/a 1", "OK\n"},
		{"put k/b 2", "OK\n"},
		{"get k/a", "k/a\n1\n"},
		{"get k/a --consistency=l", "k/a\n1\n"},
		{"get k/a --rev " + first.Revision, "k/a\none two\n"},
		{"get k/ --prefix", "k/a\n1\nk/b\n2\n"},
		{"del k/", "0\n"},
		{"del k/a", "1\n"},
		{"del --prefix k/", "1\n"},
		{"get k/ --prefix", "No key was found."},
	} {
		assert.Equal(t, step.want, b.insist(step.line).Text, step.line)
	}

	for _, member := range []string{"m1", "m2"} {
		b.waitFor(`Object.assign($(".console select"), {value: %q}).dispatchEvent(new Event("change"))`, member)
		b.waitFor(`$("[data-member=%s][aria-current]")`, member)
		assert.Equal(t, member, b.insist("get k/a --consistency=s").Member)
	}
}

func aLeaseOwnsAKey(t *testing.T, b *liveTab) {
	output := b.insist("lease grant 600").Text
	granted := regexp.MustCompile(`^lease (\w+) granted with TTL\(600s\)`).FindStringSubmatch(output)
	require.NotNil(t, granted)
	id := granted[1]

	b.insist("put leased 1 --lease=" + id)
	assert.Contains(t, b.insist("lease timetolive "+id).Text, "TTL(600s), remaining(")
	assert.Equal(t, "lease "+id+" revoked\n", b.insist("lease revoke "+id).Text)
	assert.Equal(t, "No key was found.", b.insist("get leased").Text)
	assert.Contains(t, b.insist("lease timetolive "+id).Text, "already expired")
}

func watchesStreamUntilTheyAreStopped(t *testing.T, b *liveTab) {
	const events = `$$("[data-line=event] samp").map(event => event.textContent)`
	past := b.insist("put w/a 1")
	assert.Equal(t, past.Revision, b.insist("watch w/ --prefix").Revision, "a watch writes nothing")
	b.insist("put w/b 2")
	b.waitFor(`%s[0] === "PUT\nw/b\n2\n"`, events)
	b.insist("watch w/a --rev=" + past.Revision)
	b.waitFor(`%s.at(-1) === "PUT\nw/a\n1\n"`, events)

	b.insist("watch other")
	assert.Contains(t, b.enter("watch w/b").Text, "3 watches are already running")
	b.click(".watching button") // stops the watch of the prefix
	b.insist("watch w/b")
	b.insist("del w/b")
	b.waitFor(`%s.filter(text => text.startsWith("DELETE\nw/b")).length === 1`, events)

	b.open("/en/live") // leaving the page ends its watches
	b.insist("watch other")
	b.click(".watching button")
	b.waitFor(`!$(".watching")`)
}

func arrowKeysRecallCommands(t *testing.T, b *liveTab) {
	b.enter("get first")
	b.enter("get second")
	b.click(".console input")
	for _, step := range []struct{ keys, want string }{
		{"draft" + kb.ArrowUp, "get second"},
		{kb.ArrowUp + kb.ArrowUp, "get first"},
		{kb.ArrowDown + kb.ArrowDown, "draft"},
		{kb.Enter + kb.ArrowUp, "draft"},
	} {
		b.press(step.keys)
		b.waitFor(`$(".console input").value === %q`, step.want)
	}
	b.waitFor(`%s.length === 3`, results)
	assert.Contains(t, b.lastResult().Text, `There is no request "draft"`)
}

// sendPassesTheFocusToThePrompt presses Send, which is disabled until the response arrives. After a click or a tap,
// the prompt must not get the focus, because a phone would then cover the response with its keyboard.
func sendPassesTheFocusToThePrompt(t *testing.T, b *liveTab) {
	const isAtPrompt = `document.activeElement === $(".console input")`
	b.click(".console form button")
	b.waitFor(`%s.length === 1 && !$(".console form button").disabled`, results)
	assert.False(t, eval[bool](b.tab, isAtPrompt), "after a click")

	b.click(".console input")
	b.press("get greeting" + kb.Tab + kb.Enter)
	b.waitFor(`%s.length === 2`, results)
	assert.True(t, eval[bool](b.tab, isAtPrompt), "after Enter")
}

// buttonsThatGoAwayPassTheFocus presses "Three experiments", an experiment's Close and a watch's Stop. The focus must
// move to something nearby on which another Enter does nothing.
func buttonsThatGoAwayPassTheFocus(t *testing.T, b *liveTab) {
	press := func(button, next string) {
		b.waitFor(`$(%q)`, button)
		eval[any](b.tab, fmt.Sprintf(`$(%q).focus()`, button))
		b.press(kb.Enter)
		b.waitFor(`document.activeElement.matches(%q)`, next)
	}

	b.insist("watch focus")
	press(".watching button", "[role=log]")
	b.insist("put focus 1")
	press("main > header > button:not(#record)", ".experiments h2")
	press("[data-experiment=forward] button:enabled", ".guide p")
	press(".guide > button:last-child", ".experiments h2")
}

// startExperiment starts an experiment, and returns the name of the member that it is about.
func (b *liveTab) startExperiment(name string) string {
	b.t.Helper()
	b.pressButton(fmt.Sprintf("[data-experiment=%s] button", name), "true")
	return b.text("[data-member][aria-current] b")
}

// advanceTo performs the experiment's steps until it has reached a position, repeating any step that fails.
func (b *liveTab) advanceTo(position int) result {
	b.t.Helper()
	b.waitFor(`$(".guide").dataset.position === "%d" || $(".guide .primary").click()`, position)
	return b.lastResult()
}

func aFollowerForwardsAPut(t *testing.T, b *liveTab) {
	follower := b.startExperiment("forward")
	assert.NotContains(t, b.text("h1"), follower+" leads")

	put := b.advanceTo(1)
	assert.Equal(t, "OK\n", put.Text)
	assert.Equal(t, follower, put.Member)
	b.waitFor(`$$("[data-log]").every(log => log.textContent.includes("put hello"))`)
}

// aCutOffLeaderLosesAPut sends a put to a leader that is cut off. At first, only that leader has the entry in its
// log. At the end of the experiment, the key does not exist and no log has the entry.
func aCutOffLeaderLosesAPut(t *testing.T, b *liveTab) {
	const holders = `$$("[data-log]").filter(log => log.textContent.includes("put doomed")).map(log => log.dataset.log).join()`
	leader := b.startExperiment("isolate")

	assert.Contains(t, b.advanceTo(1).Text, "may still take effect")
	b.waitFor(`%s === %q`, holders, leader)

	assert.Equal(t, "No key was found.", b.advanceTo(3).Text)
	b.waitFor(`%s === ""`, holders)
}

// aCutOffFollowerServesAStaleRead changes a key while a follower is cut off. A serializable read from that follower
// returns the old value, and a linearizable read fails. After the follower has rejoined, a read returns the new
// value.
func aCutOffFollowerServesAStaleRead(t *testing.T, b *liveTab) {
	follower := b.startExperiment("stale")
	assert.Equal(t, "news\nold\n", b.advanceTo(3).Text)

	// Without heartbeats, the follower's election timer runs down.
	b.waitFor(`parseFloat($("[data-node=%s] .timer")?.getAttribute("stroke-dasharray")) < 0.5`, follower)
	assert.True(t, b.advanceTo(4).Failed)

	b.advanceTo(5)
	assert.Equal(t, "news\nnew\n", b.insist("get news").Text)
}
