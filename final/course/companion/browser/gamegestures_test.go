package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/companion/game"
)

// The address bar of a winner holds the winning moves. It shows the win to anyone, but only making the last move
// counts as one.
func TestAWinnersAddressIsNotYourWin(t *testing.T) {
	testenv.Long(t)
	level := game.Levels[0]
	b := newGameTab(t)
	b.openGame("level=" + level.ID + "&moves=" + level.Solution)
	b.click("#read")
	assert.Contains(t, b.text("[data-phase=won] h2"), "This solution breaks Raft")
	assert.Equal(t, "1", b.text(".levels .primary"))
	assert.Nil(t, eval[any](b, `localStorage.getItem("game election")`))

	b.click("#tryIt")
	for move := range strings.SplitSeq(level.Solution, "-") {
		b.click(".moves [data-move=" + move + "]")
	}
	b.waitFor(`$("#read")`)
	b.open(b.address())
	b.click("#read")
	assert.Contains(t, b.text("[data-phase=won] h2"), "You broke Raft in 4 moves")
	assert.Equal(t, "1★", b.text(".levels .primary"))
}

// The number of the current level changes nothing. Another number leads to a new page, so Back returns to the moves.
func TestTheLevelsNumbersLoseNoMoves(t *testing.T) {
	testenv.Long(t)
	b := newGameTab(t)
	b.openGame("level=election&moves=write1-talk12")
	before := b.address()
	b.click(".levels .primary")
	b.waitFor(`$(".stage text")`)
	assert.Equal(t, before, b.address())
	assert.Contains(t, b.text(".notes"), "Moves: 2")

	b.click(".levels .primary + button")
	b.waitSentence(game.Levels[1].Opening.EN)
	eval[any](b, `history.back()`)
	b.waitFor(`$(".notes")?.textContent.includes("Moves: 2")`)
	assert.Equal(t, before, b.address())
	eval[any](b, `history.forward()`)
	b.waitSentence(game.Levels[1].Opening.EN)
}

// isUncovered reports whether an element is on the screen from its top to its bottom, with nothing lying on it.
func (b *tab) isUncovered(selector string) bool {
	b.t.Helper()
	return eval[bool](b, fmt.Sprintf(`(e => {
		const {x, top, bottom, width} = e.getBoundingClientRect();
		return [top + 2, bottom - 2].every(y => e.contains(document.elementFromPoint(x + width / 2, y)));
	})($(%q))`, selector))
}

// A new player sees the goal, what to do, and the button that does it, without scrolling. After that move, the
// sentence, the whole picture and the next move share the screen. The levels with the most nodes and the most kinds
// of move have to fit too.
func TestTheFirstMoveIsOnAPhonesFirstScreen(t *testing.T) {
	testenv.Long(t)
	b := newGameTab(t)
	for _, screen := range [][2]int64{{390, 720}, {360, 640}, {844, 340}} {
		b.resize(screen[0], screen[1])
		for _, language := range []string{"en", "zh-CN"} {
			name := fmt.Sprint(language, screen)
			b.open("/" + language + "/game?level=election")
			b.waitFor(`$(".stage text")`)
			for _, part := range []string{".goal", ".sentence", "[data-move=write1]"} {
				assert.True(t, b.isUncovered(part), "%s: %s", name, part)
			}

			b.click("[data-move=write1]")
			b.waitFor(`location.search.includes("write1")`)
			for _, part := range []string{".sentence", ".stage", "#undo", "[data-move=talk12]"} {
				assert.True(t, b.isUncovered(part), "%s, after a move: %s", name, part)
			}
		}

		for _, level := range []game.Level{game.Levels[1], game.Levels[8]} {
			moves := strings.Split(level.Solution, "-")
			lastThree := len(moves) - 3
			b.openGame("level=" + level.ID + "&moves=" + strings.Join(moves[:lastThree], "-"))
			for _, move := range moves[lastThree:] {
				name := fmt.Sprint(level.ID, screen, move)
				b.click("[data-move=" + move + "]")
				assert.True(t, b.isUncovered(".stage"), name)
				assert.True(t, b.isUncovered(".sentence"), name)
				assert.Empty(t, b.overlaps(".stage text"), name)
			}
			assert.True(t, b.isUncovered("#read"), screen)
			assert.Zero(t, b.overflow(), screen)
		}
	}
}

// The sentence explains the result, so it must be in view even if the player has scrolled down to the button.
func TestAPhoneShowsTheSentenceOfAResult(t *testing.T) {
	testenv.Long(t)
	b := newGameTab(t)
	b.resize(360, 640)
	for _, level := range []game.Level{game.Levels[0], game.Levels[3]} {
		b.open("/zh-CN/game?level=" + level.ID + "&moves=" + level.Solution)
		for _, step := range []struct{ button, phase string }{
			{"#read", "won"}, {"#putBack", "stopped"}, {"#resume", "finished"},
		} {
			b.waitFor(`$(%q)`, step.button)
			eval[any](b, `$("`+step.button+`").scrollIntoView({block: "center"})`)
			b.click(step.button)
			b.waitFor(`$("[data-phase=%s]")`, step.phase)

			if step.phase == "stopped" {
				b.waitFor(`!$(".bar.shown") && !document.getAnimations().length`)
				assert.True(t, b.isUncovered(".stage"), "%s: the picture of the replay", level.ID)
			}

			// Whether the top bar is shown depends on how the page has scrolled.
			for _, isShown := range []bool{true, false} {
				b.waitFor(`$(".bar").classList.toggle("shown", %t) === %[1]t && !document.getAnimations().length`, isShown)
				assert.True(t, b.isUncovered(".sentence"), "%s, %s, top bar: %t", level.ID, step.phase, isShown)
			}
		}
	}
}

// Each of these buttons goes away or becomes disabled when it is pressed.
func TestOneEnterTooManySpendsNoMove(t *testing.T) {
	testenv.Long(t)
	level := game.Levels[0]
	b := newGameTab(t)
	for _, c := range []struct {
		query, button string
		presses       int
		done          string
	}{
		{"", "#hint", len(level.Hints) + 1, `$$(".tip p").length > 4`},
		{"", "[data-node=S2]", 2, `!location.search.endsWith("=")`}, // chooses a move from the node's menu
		{"&solution=" + level.Solution, "#tryIt", 1, `$(".moves")`},
		{"&solution=" + level.Solution, "#nextLevel", 1, `$(".moves")`},
	} {
		b.openGame("level=" + level.ID + c.query)
		b.waitFor(`$(%q)`, c.button)
		eval[any](b, `$("`+c.button+`").focus()`)
		b.press(strings.Repeat(kb.Enter, c.presses))
		b.waitFor("%s", c.done)
		assert.True(t, eval[bool](b, `$("main").contains(document.activeElement)`), c.button)

		before := b.address()
		b.press(kb.Enter)
		assert.Equal(t, before, b.address(), c.button)
	}
}

// Each sentence has to stay true in a game that strays from the solution.
func TestTheGameSaysOnlyWhatIsTrue(t *testing.T) {
	testenv.Long(t)
	b := newGameTab(t)

	// S2 cannot ask for votes until its own vote is on its disk.
	b.openGame("level=disk&moves=stall2-timer2")
	assert.Zero(t, eval[int](b, `$$("[data-message]").length`))
	assert.Equal(t, "S2 enters term 2, and starts an election.", b.text(".sentence"))

	// S2 and S3 both win term 2, and then the election at S1 makes S3 step down.
	b.openGame("level=twice&moves=timer2-timer3-vote12-vote13-timer1-vote13")
	assert.Equal(t, 1, eval[int](b, `$$(".stage .leader").length`))
	assert.Contains(t, b.text(".advice"), `no client has noticed yet: "A term has a second leader: S3."`)
}

// The levels that are won with a crash have five kinds of move, and a phone must show them all.
func TestAPhoneShowsTheButtonsForACrash(t *testing.T) {
	testenv.Long(t)
	b := newGameTab(t)
	b.resize(360, 640)
	for _, language := range []string{"en", "zh-CN"} {
		for _, level := range []string{"disk", "amnesia"} {
			b.open("/" + language + "/game?level=" + level)
			b.waitFor(`$(".stage text")`)
			for _, move := range eval[[]string](b, `$$("[data-move]").map(button => button.dataset.move)`) {
				assert.True(t, b.isUncovered("[data-move="+move+"]"), "%s, %s: %s", language, level, move)
			}
		}
	}
}
