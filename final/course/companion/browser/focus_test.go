package browser

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/companion"
	"insideetcd/final/course/drill/incident"
	"insideetcd/final/course/upstream"
)

// These are the sizes that a browser's toolbars leave to a page on two common laptops.
var (
	laptop    = screen{1366, 625}
	lowLaptop = screen{1280, 585}
)

// A focus describes the element that has the focus.
type focus struct {
	Name    string
	Problem string // why the reader cannot see the element, or "" if they can
	IsAtEnd bool   // whether it is the first or the last Tab stop of the page
}

// focusNow is an expression for the current focus, once the page has reacted to any scrolling. A control must be
// visible near its top and near its bottom. A region, such as a listing or a diagram, may be larger than the room
// that it has, so any part of it will do. The shapes of one drawing may overlap each other.
const focusNow = `new Promise(requestAnimationFrame).then(async () => {
	const sliding = $$(".bar, .pane").flatMap(e => e.getAnimations());
	await Promise.allSettled(sliding.map(animation => animation.finished));

	const nameOf = e => e.cloneNode().outerHTML.slice(0, 90) + e.textContent.replace(/\s+/g, " ").slice(0, 40);
	const e = document.activeElement;
	const focus = {Name: nameOf(e), IsAtEnd: e.matches(".skip, #end-of-page")};
	if (e === document.body) return {Name: "the body", Problem: "has the focus"};
	if (focus.IsAtEnd) return focus;

	const problemAt = (x, y) => {
		const hit = document.elementFromPoint(x, y);
		if (!hit) return "is off the screen";
		return (e.closest("svg") ?? e).contains(hit) ? "" : "is covered by " + nameOf(hit);
	};
	const box = [...e.getClientRects()].find(box => box.width > 0) ?? e.getBoundingClientRect();
	const x = (Math.max(box.left, 0) + Math.min(box.right, innerWidth)) / 2;
	const top = Math.max(box.top, 0), bottom = Math.min(box.bottom, innerHeight);
	if (box.height > 100) {
		const problems = [0.02, 0.25, 0.5, 0.75, 0.98].map(part => problemAt(x, top + part * (bottom - top)));
		return {...focus, Problem: problems.includes("") ? "" : problems[0]};
	}
	return {...focus, Problem: problemAt(x, box.top + box.height / 4) || problemAt(x, box.bottom - box.height / 4)};
})`

// checkFocus fails the test unless the reader can see what has the focus.
func (b *tab) checkFocus(after string) focus {
	b.t.Helper()
	f := eval[focus](b, focusNow)
	if f.Problem != "" {
		b.t.Errorf("after %s, %s %s", after, f.Name, f.Problem)
	}
	return f
}

// sweep presses Tab from the top of the page to its end, and then Shift+Tab all the way back. Leaving the page would
// look like losing the focus, so sweep adds a last stop at which it turns around.
func (b *tab) sweep() {
	b.t.Helper()
	eval[any](b, `(end => {
		end.style.position = "fixed";
		end.style.top = 0;
		document.body.append(end);
		$(".skip").focus();
	})(Object.assign(document.createElement("span"), {id: "end-of-page", tabIndex: 0}))`)

	const shift = 8
	for _, key := range []struct {
		name      string
		modifiers int64
	}{{"Tab", 0}, {"Shift+Tab", shift}} {
		for stops := 0; ; stops++ {
			require.Less(b.t, stops, 2000, "%s never reaches the end of the page", key.name)
			command(b, input.DispatchKeyEvent, input.DispatchKeyEventParams{
				Type: "keyDown", Key: "Tab", WindowsVirtualKeyCode: 9, Modifiers: key.modifiers,
			})
			if b.checkFocus(key.name).IsAtEnd {
				break
			}
		}
	}
	eval[any](b, `$("#end-of-page").remove()`)
}

// enterOn presses Enter on a button, waits for its effect, and checks where the focus has gone. It finds the button
// and focuses it in the same frame, because the live page may disable it during an election.
func (b *tab) enterOn(button, effect string) {
	b.t.Helper()
	b.press(kb.Shift) // The browser now shows the focus.
	b.waitFor(`$(%q)?.focus() || document.activeElement.matches(%[1]q)`, button)
	b.press(kb.Enter)
	b.waitFor("%s", effect)
	eval[any](b, twoFrames)
	b.checkFocus("Enter on " + button)
}

func useTheFirstPage(b *tab) {
	b.sweep()
	b.pressUntil("#welcome form button", "#kill")
	b.enterOn("#kill", `$("#read")`)
	b.sweep()
}

// messageButton selects the messages in flight, which have a menu.
const messageButton = ".stage > svg [data-message][role=button]"

func useThePlayground(b *tab) {
	b.sweep()
	for _, act := range []string{"drop", "deliver"} {
		for !eval[bool](b, fmt.Sprintf(`!!$(%q)`, messageButton)) {
			step := b.text(".count b")
			b.click("#next")
			b.waitFor(`$(".count b").textContent !== %q`, step)
		}
		step := b.text(".count b")
		b.enterOn(messageButton, `$(".acts[open]")`)
		b.enterOn(fmt.Sprintf(".acts [data-act^=%s]", act), fmt.Sprintf(`$(".count b").textContent !== %q`, step))
	}
}

// useTheRunningPlayground checks that Tab does not stop at a message, which would take the focus away when it arrives.
func useTheRunningPlayground(b *tab) {
	b.allowMotion()
	b.enterOn("#play", "true")
	b.waitFor(`$(%q)?.tabIndex < 0`, messageButton)
	b.sweep()
}

func useTheGame(b *tab) {
	b.sweep()
	b.enterOn(".moves [aria-disabled=false]", `$("#undo[aria-disabled=false]")`)
	b.sweep()
	b.enterOn("#undo", `$("#undo[aria-disabled=true]")`)
}

func useTheLivePage(b *tab) {
	// The command line is the first thing to try, so a laptop shows it without scrolling.
	if eval[bool](b, `innerWidth >= 1100`) {
		assert.True(b.t, b.isUncovered(".console input"), "the command line is visible")
		b.click("[role=log] > button")
		b.waitFor(`$(".console input:focus")`)
		assert.True(b.t, b.isUncovered("h1"), "choosing an example does not scroll the page")
	}
	b.sweep()

	live := &liveTab{tab: b}
	live.insist("watch greeting")
	b.enterOn(".watching button", `!$(".watching")`)
	b.enterOn("header > button:not(#record)", `$(".experiments")`)

	b.enterOn("[data-experiment=forward] button", `$(".guide")`)
	b.waitFor(`$(".guide").dataset.position === "1" || $(".guide .primary").click()`)
	b.waitFor(`$(".followed svg")`)
	b.sweep()
	b.enterOn(".guide > button:last-child", `!$(".guide")`)
}

// drillInProgress returns the report of a drill in which one of three members is down.
func drillInProgress() incident.Report {
	report := incident.Report{
		Incident: incident.Find("all-down"),
		Command:  ". ./env",
		Sentence: lang.Text{EN: "m3 is down."},
		Elapsed:  time.Minute,
	}
	for i, role := range []string{"leader", "follower", "down"} {
		spans := []incident.Span{{Role: role, Term: 2, To: time.Minute}}
		report.Lanes = append(report.Lanes, incident.Lane{Name: fmt.Sprint("m", i+1), Spans: spans})
	}
	return report
}

// A reader who uses only the keyboard must always see where they are. The test goes through each kind of page with Tab
// and with Shift+Tab, and presses Enter on the buttons that then go away. The full suite does that at each size and in
// two languages. Otherwise, each page gets one size.
func TestTheFocusIsAlwaysVisible(t *testing.T) {
	require.NoError(t, fillBuildCache())
	cluster, _ := startCluster(t)
	recording := readReplay(t)
	replay := companion.New(companion.Options{Project: project, File: &recording})
	drill := companion.New(companion.Options{Project: project, Drill: drillInProgress})
	texts := companion.New(companion.Options{Project: project, ShowEtcd: upstream.Cached(project) != nil})

	const picture = `$(".stage text")`
	for _, page := range []struct {
		name    string
		handler http.Handler
		path    string
		isReady string
		use     func(*tab)
		sample  screen
	}{
		{"first page", pages, "/en/", picture, useTheFirstPage, small},
		{"lesson", texts, "/en/ch02-raft/README.md", `$(".here")`, (*tab).sweep, small},
		{"walk", texts, "/en/ch07-server/book/en/7.1.md", `$(".here")`, (*tab).sweep, laptop},
		{"path", texts, "/en/final/course/paths/get.md", `$(".here")`, (*tab).sweep, lowLaptop},
		{"code", texts, "/en/ch02-raft/paper/election.go", `$(".lines")`, (*tab).sweep, small},
		{"handout", texts, "/en/labs/2a-election/README.md", `$(".prose")`, (*tab).sweep, lowLaptop},
		{"contents", texts, "/en/contents", `$(".contents")`, (*tab).sweep, laptop},
		{"playground", pages, "/en/playground", picture, useThePlayground, small},
		{"running playground", pages, "/en/playground", picture, useTheRunningPlayground, laptop},
		{"game", pages, "/en/game", picture, useTheGame, small},
		{"replay", replay, "/", picture, (*tab).sweep, lowLaptop},
		{"live page", cluster, "/en/live", `$("[data-role=leader]")`, useTheLivePage, lowLaptop},
		{"drill", drill, "/en/live", `$("#lanes svg")`, (*tab).sweep, small},
	} {
		languages, screens := []lang.Language{lang.English}, []screen{page.sample}
		if testenv.All() {
			languages, screens = append(languages, lang.Simplified), []screen{laptop, lowLaptop, small}
		}
		for _, l := range languages {
			for _, s := range screens {
				t.Run(fmt.Sprintf("%s/%s/%d", page.name, l, s.width), func(t *testing.T) {
					// A sweep mostly waits for frames. The cluster, however, traces one request at a time.
					if page.handler != cluster {
						t.Parallel()
					}
					b := newTab(t, page.handler)
					b.use(s)
					b.open(page.path)
					if l != lang.English {
						b.open(eval[string](b, `$("#languages a[href*=zh-CN]").pathname + location.search`))
					}
					b.waitFor("%s", page.isReady)
					page.use(b)
				})
			}
		}
	}
}
