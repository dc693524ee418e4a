package browser

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/final/course/companion"
	"insideetcd/final/course/walk"
)

func readReplay(t *testing.T) record.Recording {
	file, err := project.Open(walk.RecordingFile("ch02-raft", "ch02-commits-old-term-by-count"))
	require.NoError(t, err)
	defer file.Close()
	replay, err := record.Read(file)
	require.NoError(t, err)
	return replay
}

// openReplay opens a recording as `labs trace -open` does, and waits for its picture.
func openReplay(t *testing.T, replay record.Recording) *tab {
	b := newTab(t, companion.New(companion.Options{Project: project, File: &replay}))
	b.open("/")
	b.waitStep(replay.Start)
	b.waitFor(`$(".stage [data-node]")`)
	return b
}

// The judge of the track can see neither a node's disk nor its state machine.
func TestAnOpaqueReplayShowsNoDisksAndNoStates(t *testing.T) {
	replay := readReplay(t)
	replay.Start = len(replay.Steps) - 1

	for _, isOpaque := range []bool{false, true} {
		replay.Opaque = isOpaque
		b := openReplay(t, replay)
		assert.Equal(t, isOpaque, eval[bool](b, `!$(".key .disk")`))
		assert.Equal(t, isOpaque, eval[bool](b, `!$(".all-logs .slot")`))
	}
}

// A recording does not say which nodes are voters, so "It takes 3 of 5 votes" could be false.
func TestAReplayWithMembershipChangesCountsNoVotes(t *testing.T) {
	replay := readReplay(t)
	replay.Start = slices.IndexFunc(replay.Steps, func(s record.Step) bool { return s.Nodes[0].Role == "candidate" })

	for _, changes := range []bool{false, true} {
		replay.ChangesMembers = changes
		b := openReplay(t, replay)
		assert.Equal(t, changes, eval[bool](b, `!$(".votes")`))
	}
}

// A node that has saved its vote can be writing something else, such as its first entry as the leader.
func TestASavedVoteStaysOnDisk(t *testing.T) {
	replay := readReplay(t)
	vote := slices.IndexFunc(replay.Steps, func(s record.Step) bool { return s.Nodes[0].Role == "candidate" })
	replay.Start = vote + 1
	replay.Steps[vote+1].Nodes[0].Writing = true

	for state, isWritingVote := range map[string]bool{"disk": false, "memory": true} {
		replay.Steps[vote].Nodes[0].Writing = isWritingVote
		b := openReplay(t, replay)
		assert.Contains(t, eval[string](b, `$("[data-tag=S1]").getAttribute("class")`), state)
	}
}

// In a replay of the track, the broken rule and the details of the failure can each take several lines.
func TestAReplayShowsAllOfItsFailure(t *testing.T) {
	replay := readReplay(t)
	replay.Start = slices.IndexFunc(replay.Steps, func(s record.Step) bool { return s.Broken != 0 })
	failure := &replay.Steps[replay.Start]
	failure.Sentence, failure.Story = record.Text(len(replay.Texts)), record.Text(len(replay.Texts)+1)
	replay.Texts = append(replay.Texts,
		lang.Text{EN: strings.Repeat("Your program must not get stuck. ", 4)},
		lang.Text{EN: strings.Repeat("S1 follower, term 1, leader 3, commit 0, log 1/t1; ", 5)})

	b := openReplay(t, replay)
	for _, s := range []screen{laptop, lowLaptop, small} {
		b.use(s)
		b.waitFor(`innerWidth === %d && $(".words > p").textContent.startsWith("S1 follower")`, s.width)
		hidden := eval[int](b, `Math.max(...$$(".words, .words > p").map(e => e.scrollHeight - e.clientHeight))`)
		assert.Zero(t, hidden, "pixels of hidden text at a width of %d", s.width)
	}
}

// From stage 4 on, the details of a failure can quote a value of more than 1,000 characters.
func TestAReplayWrapsALongValue(t *testing.T) {
	replay := readReplay(t)
	replay.Start = slices.IndexFunc(replay.Steps, func(s record.Step) bool { return s.Broken != 0 })
	replay.Steps[replay.Start].Story = record.Text(len(replay.Texts))
	replay.Texts = append(replay.Texts, lang.Text{EN: "put a=v1" + strings.Repeat(".", 1100)})

	b := openReplay(t, replay)
	for _, s := range []screen{lowLaptop, small} {
		b.use(s)
		b.waitFor(`innerWidth === %d`, s.width)
		assert.Zero(t, b.overflow(), s)
		assert.Zero(t, eval[int](b, `Math.max(...$$(".words > *").map(e => e.scrollWidth - e.clientWidth))`), s)
	}
}

// The details end with the node's actual response. A phone scrolls the whole page, so it has no need to hide that.
// On a laptop, these details take eight lines, and the page scrolls to keep the five logs apart.
func TestAReplayScrollsToMakeRoomForLongDetails(t *testing.T) {
	replay := readReplay(t)
	replay.Start = slices.IndexFunc(replay.Steps, func(s record.Step) bool { return s.Broken != 0 })
	replay.Steps[replay.Start].Story = record.Text(len(replay.Texts))
	replay.Texts = append(replay.Texts, lang.Text{EN: strings.Repeat(`{"key":"a","value":"v1(1100 dots)"},`, 30)})

	b := openReplay(t, replay)
	b.use(small)
	b.waitFor(`innerWidth === %d`, small.width)
	assert.Zero(t, eval[int](b, `Math.max(...$$(".words, .words > p").map(e => e.scrollHeight - e.clientHeight))`))

	b.use(lowLaptop)
	b.waitFor(`innerWidth === %d`, lowLaptop.width)
	b.checkLogsHaveRoom(lowLaptop)

	// The step before has no details, but the button must stay under the pointer.
	const buttonTop = `$("#previous").getBoundingClientRect().top`
	before := eval[float64](b, buttonTop)
	b.click("#previous")
	b.waitStep(replay.Start - 1)
	assert.InDelta(t, before, eval[float64](b, buttonTop), 1)
}
