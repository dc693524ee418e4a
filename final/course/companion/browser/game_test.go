package browser

import (
	"fmt"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/companion/game"

	"github.com/stretchr/testify/assert"
)

// openGame opens the game, and waits for its picture.
func (b *tab) openGame(query string) {
	b.open("/en/game?" + query)
	b.waitFor(`$(".stage text")`)
}

// win clicks through a level's solution, and then through the replay.
func (b *tab) win(level game.Level) {
	moves := strings.Split(level.Solution, "-")
	for _, move := range moves {
		b.waitFor(`!$(".advice")?.textContent.includes("start over.")`) // a solution has no dead end
		b.click(".moves [aria-disabled=false][data-move=" + move + "]")
	}
	b.click("#readBack")
	assert.Contains(b.t, b.text("[data-phase=won] h2"), fmt.Sprintf("in %d moves", len(moves)))
	b.waitFor(`$(".receipt") && $(".request.stale") && $(".levels .primary").textContent.includes("★")`)
	assert.Zero(b.t, b.overflow())

	b.click("#putBack")
	assert.Regexp(b.t, strings.Replace(level.Stopped.EN, "{}", `S\d`, 1), b.text("[data-phase=stopped] .sentence"))
	b.click("#resume")
	assert.Contains(b.t, b.text("[data-phase=finished] .verdict"), level.Why.EN)
	b.waitFor(`!$(".request.stale")`)
}

// Both levels must fit the window without scrolling. After they are won, the final screen must count two wins, and
// lead to the drills and the labs.
func TestWinningTheFirstAndTheLastLevel(t *testing.T) {
	testenv.Long(t)
	b := newGameTab(t)
	b.resize(1280, 720)
	for _, level := range []game.Level{game.Levels[0], game.Levels[len(game.Levels)-1]} {
		b.openGame("level=" + level.ID)
		assert.Equal(t, 720, eval[int](b, `document.documentElement.scrollHeight`))
		b.win(level)
	}

	b.click("#end")
	assert.Contains(t, b.text(".sentence"), "in 2 of 9 ways")
	assert.Equal(t, "drills", eval[string](b, `document.activeElement.id`))
	assert.Empty(t, b.findings())
	b.click("#labs")
	assert.Contains(t, b.text(".sheet h1"), "2A")
}

// The test plays the solutions of the two hardest levels, up to the last move, which would end the game. After each
// move, the clicked button must still have the focus, no button may have moved, and no labels may overlap.
func TestTheButtonsKeepTheirPlacesAndTheFocus(t *testing.T) {
	testenv.Long(t)
	const places = `$$(".moves button").map(button => JSON.stringify(button.getBoundingClientRect()))`
	b := newGameTab(t)
	b.resize(1280, 720)
	for _, level := range game.Levels[7:] {
		b.openGame("level=" + level.ID)
		before := eval[[]string](b, places)
		moves := strings.Split(level.Solution, "-")
		for _, move := range moves[:len(moves)-1] {
			b.click("[data-move=" + move + "]")
			assert.Equal(t, move, eval[string](b, `document.activeElement.dataset.move`))
			assert.Equal(t, before, eval[[]string](b, places), "after %s", move)
			assert.Empty(t, b.overlaps(".stage text"), "level %s, after %s", level.ID, move)
		}
	}
}

// S1 has received a write, and the player lets S1 and S2 talk. Immediately after the click, the sentence next to
// the picture may only name that move. It reports the outcome later, when the animation gets there.
func TestACaptionWaitsForItsEvent(t *testing.T) {
	testenv.Long(t)
	b := newGameTab(t)
	b.openGame("level=election&moves=write1")
	b.allowMotion()
	assert.Equal(t, "Let S1 and S2 talk…", eval[string](b, `($("[data-move=talk12]").click(), $(".sentence").textContent)`))
	b.waitSentence("The client gets its answer")
}

// The game must be fully playable on a phone. The player can move by tapping a node, undo the move, ask for a
// hint, win, get a link to the solution, and continue to the next level.
func TestWinningOnAPhone(t *testing.T) {
	testenv.Long(t)
	level := game.Levels[0]
	b := newGameTab(t)
	b.resize(390, 844)
	b.openGame("level=" + level.ID)
	assert.Empty(t, b.findings())

	b.click("[data-node=S2]")
	b.click(".acts [data-move=timer2]")
	b.waitSentence("asks for votes")
	b.click("#undo")
	b.click("#hint")
	assert.Equal(t, level.Hints[0].EN, b.text(".tip"))
	b.win(level)

	b.click("#share")
	assert.Contains(t, b.text(".boast"), "?level="+level.ID+"&solution="+level.Solution)
	b.click("#nextLevel")
	b.waitSentence(game.Levels[1].Opening.EN)
}

// The player wins by making the cluster lose a write that it has acknowledged, so the game warns when that has
// become impossible. In the URLs, write1 sends a write to S1, talk12 lets S1 and S2 exchange messages, and timer2
// starts an election at S2.
func TestDeadEndsArePointedOut(t *testing.T) {
	testenv.Long(t)
	b := newGameTab(t)

	b.openGame("level=election&moves=write1-talk12-talk13")
	assert.Contains(t, b.text(".advice"), "can no longer be lost")

	b.openGame("level=election&moves=write1-timer2-talk12")
	assert.Contains(t, b.text(".advice"), "never got an OK")

	for _, level := range []string{"disk", "twice", "figure8"} {
		b.openGame("level=" + level + "&moves=write1-talk12")
		assert.Contains(t, b.text(".advice"), "safely on a majority", level)
	}
}

// A link with a valid solution opens the level as won. A damaged link shows a warning, and the game remains
// playable.
func TestLinksToSolutions(t *testing.T) {
	testenv.Long(t)
	b := newGameTab(t)
	link := "level=" + game.Levels[0].ID + "&solution="
	b.openGame(link + game.Levels[0].Solution)
	assert.Contains(t, b.text("[data-phase=won] h2"), "This solution breaks Raft")

	for _, query := range []string{
		link + "write1-ta%3Cb",
		link + strings.Repeat("timer2-", 1000),
		link + game.Levels[1].Solution,
		"level=none",
	} {
		b.openGame(query)
		assert.Contains(t, b.text(".board [role=alert]"), "This link is damaged")
		b.waitFor(`$("[data-move]")`)
	}
}
