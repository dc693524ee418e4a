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
		b.waitFor(`!$(".advice")?.textContent.includes("start again.")`) // a solution has no dead end
		b.click(".moves [aria-disabled=false][data-move=" + move + "]")
	}
	b.click("#read")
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
	caption := eval[string](b, `($("[data-move=talk12]").click(), $(".sentence").textContent)`)
	assert.Equal(t, "Exchange messages between S1 and S2…", caption)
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
	b.waitSentence("starts an election")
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

	for _, level := range []string{"disk", "twice"} {
		b.openGame("level=" + level + "&moves=write1-talk12")
		assert.Contains(t, b.text(".advice"), "before this bug could do any harm", level)
	}

	// This level teaches that a majority is not enough, so its advice must name the condition.
	b.openGame("level=figure8&moves=write1-talk12")
	assert.Contains(t, b.text(".advice"), "only because it reached a majority in its own term")
}

// A disabled button gives its reason as a tooltip, which a screen reader uses as the button's description. Pressing
// the button makes no move, and shows the reason until the next move.
func TestADisabledButtonSaysWhy(t *testing.T) {
	testenv.Long(t)
	b := newGameTab(t)
	for _, c := range []struct{ level, moves, button, want string }{
		{"figure8", "", "#undo", "There is no move to undo."},
		{"figure8", "", "[data-move=write2]", "Only a leader can do this, and S2 is not one."},
		{"figure8", "", "[data-move=timer1]", "S1 believes that it is the leader"},
		{"figure8", "write1", "[data-move=write1]", "Writes left: 0"},
		{"figure8", "write1", "[data-move=vote12]", "No messages for this move"},
		{"figure8", "timer3", "[data-move=beat13]", "S1 is the leader of term 1, but S3 is in term 2."},
		{"disk", "stall2", "[data-move=stall2]", "S2's disk is stalled."},
		{"disk", "stall2-write1-talk12", "[data-move=timer2]", "S2's disk is stalled."},
		{"half", "", "[data-move=heal]", "The network is not split"},
		{"half", "split12", "[data-move=split13]", "The network is already split."},
	} {
		b.openGame("level=" + c.level + "&moves=" + c.moves)
		before := b.address()
		b.click(c.button + "[aria-disabled=true]")
		assert.Contains(t, b.text(".desk [role=status]"), c.want)
		assert.Contains(t, eval[string](b, `document.activeElement.title`), c.want)
		assert.Equal(t, before, b.address())
	}

	b.click("#undo")
	assert.Contains(t, b.text(".desk [role=status]"), "Time stands still")
}

// A heading names a kind of move without any placeholder, and a button's tooltip describes its whole move.
func TestTheMovesHaveHeadingsAndNames(t *testing.T) {
	testenv.Long(t)
	b := newGameTab(t)
	b.openGame("level=figure8")
	assert.Equal(t, "Crash the receiver during a copy", b.text(".moves div:last-child span"))
	assert.Equal(t, "Start an election at S2", eval[string](b, `$("[data-move=timer2]").title`))

	b.open("/zh-CN/game?level=figure8")
	assert.NotRegexp(t, `[][{}…]|undefined`, b.text(".moves"))
}

// After a move on a phone, the whole picture and Undo must be on the screen, and the buttons must begin below the
// picture. Only the shorter screen may make the player scroll through the buttons.
func TestEveryLevelFitsAPhone(t *testing.T) {
	testenv.Long(t)
	b := newGameTab(t)
	edge := func(selector, side string) int64 {
		return eval[int64](b, fmt.Sprintf(`Math.round($(%q).getBoundingClientRect().%s) + 0`, selector, side))
	}

	for _, level := range game.Levels {
		b.openGame("level=" + level.ID)
		firstMove, _, _ := strings.Cut(level.Solution, "-")
		for _, screen := range []struct{ width, height int64 }{{390, 844}, {360, 640}} {
			name := fmt.Sprint(level.ID, screen)
			b.resize(screen.width, screen.height)
			b.click("[data-move=" + firstMove + "]")

			assert.GreaterOrEqual(t, edge(".sentence", "top"), int64(0), name)
			assert.LessOrEqual(t, edge(".stage", "bottom"), edge(".desk", "top"), name)
			assert.LessOrEqual(t, edge("#undo", "bottom"), screen.height, name)
			assert.LessOrEqual(t, edge(".moves", "bottom"), screen.height, name)
			if screen.height > 800 {
				assert.LessOrEqual(t, edge(".moves div:last-child", "bottom"), screen.height, name)
			}
			assert.Zero(t, eval[int](b, `$(".moves").scrollWidth - $(".moves").clientWidth`), name)
			assert.Empty(t, b.overlaps(".stage text"), name)
			b.click("#undo")
		}
	}
}

func TestTheGameLeadsToThePlayground(t *testing.T) {
	testenv.Long(t)
	b := newGameTab(t)
	b.openGame("level=election")
	b.click("#playground")
	b.waitFor(`$(".playground .stage text")`)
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
