package scenario

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/ch02-raft/sim/record"
)

func steps(t *testing.T, s Demo, acts ...Act) record.Recording {
	t.Helper()
	r, err := s.Record(paperengine.Engine{}, acts...)
	require.NoError(t, err)
	return r
}

// A demo can be recorded for an animation, or played as a script. Both must give the same lines of output.
func TestARecordingShowsWhatItsScriptPrints(t *testing.T) {
	for _, demo := range Demos() {
		r := steps(t, demo)
		var lines, recorded []string
		for _, p := range demo.Paragraphs {
			lines = append(lines, p.commands...)
			require.Equal(t, p.Comment.EN != "", p.Title.ZH != "",
				"%s %d: a paragraph with a comment needs a title", demo.Script, p.Number)
		}
		// The recording ends with a violation exactly if the script expects a history that is not linearizable.
		stale := slices.Contains(lines, "expect not linearizable")
		require.Equal(t, stale, r.Steps[len(r.Steps)-1].Broken != 0, demo.Name)
		require.False(t, r.Full, demo.Name) // The size limit must not have cut the recording short.

		// Leave out the commands that do not change the cluster, such as expectations.
		lines = slices.DeleteFunc(lines, func(line string) bool {
			return commands[strings.Fields(line)[0]].effect == noChange
		})
		script := lines[0] + "\nshow terms saves rules\n" + strings.Join(lines[1:], "\n")
		printed, err := NewPlayer(paperengine.Engine{}).Play(script)
		require.NoError(t, err)
		for _, step := range r.Steps {
			// Skip the steps that show a command, because a script does not print its commands.
			if !slices.Contains(lines, step.Lines[0]) {
				recorded = append(recorded, step.Lines...)
			}
			// No placeholder may be left in a caption.
			require.NotContains(t, r.Texts[step.Sentence].EN+r.Texts[step.Sentence].ZH, "{")
		}
		require.Equal(t, printed, strings.Join(recorded, "\n")+"\n", demo.Name)
	}
}

// A branch is a run into which the user has inserted a command (an Act). The test inserts a crash after each
// step in turn. The earlier steps must stay the same, and the step that is shown first (Start) must be the
// crash.
func TestABranchKeepsAllEarlierSteps(t *testing.T) {
	demo := NewDemo("nodes=3 heartbeat=5")
	whole := steps(t, demo)
	for i, step := range whole.Steps {
		branch := steps(t, demo, Act{step.Moves, "crash 2"})
		require.Equal(t, whole.Steps[:i+1], branch.Steps[:i+1])
		require.Equal(t, i+1, branch.Start)
		require.Equal(t, "S2 crashes. Only its disk remains.", branch.Texts[branch.Steps[i+1].Sentence].EN)
	}
}

// The user drops the second message of a demo just after it is sent. That message must be lost in the step
// of the command, and the first message must not be affected.
func TestAnActLosesOneMessage(t *testing.T) {
	demo := Demos()[0]
	whole := steps(t, demo)
	second := whole.Messages[1]
	branch := steps(t, demo, Act{whole.Steps[second.Sent].Moves, "drop seq=" + strconv.FormatUint(second.Seq, 10)})
	require.False(t, branch.Messages[0].Lost)
	require.True(t, branch.Messages[1].Lost)
	require.Equal(t, branch.Start, branch.Messages[1].Ended)
}

// RecordUntil keeps only a window at the end of a run, here the last windowMoves moves up to move 500. The steps
// in the window must be the same as in the full recording. A move is one small change, such as a tick or a
// delivery, and move n is recorded as step n-1.
func TestAWindowShowsTheSameRun(t *testing.T) {
	demo := NewDemo("nodes=5 heartbeat=3")
	acts := []Act{{50, "crash 3"}, {400, "restart 3"}, {900, "heal"}}
	whole := steps(t, demo, acts...)
	window, err := demo.RecordUntil(paperengine.Engine{}, 500, acts...)
	require.NoError(t, err)
	require.Len(t, window.Steps, windowMoves)
	for _, step := range window.Steps {
		require.Equal(t, whole.Steps[step.Moves-1].Lines, step.Lines)
	}
	// The window's first message is the oldest one that ends after the window's first step.
	require.Equal(t, whole.Messages[slices.IndexFunc(whole.Messages, func(m record.Message) bool {
		return m.Ended >= window.Steps[0].Moves
	})].Seq, window.Messages[0].Seq)
}

// The user delays the first message just after it is sent. It must still arrive, but in a later step (Ended)
// than the eleventh message.
func TestADelayedMessageIsOvertaken(t *testing.T) {
	demo := NewDemo("nodes=3")
	first := steps(t, demo).Messages[0]
	branch := steps(t, demo, Act{first.Sent + 1, "delay seq=" + strconv.FormatUint(first.Seq, 10)})
	require.False(t, branch.Messages[0].Lost)
	require.Greater(t, branch.Messages[0].Ended, branch.Messages[10].Ended)
}

// If the user inserts a command that would run almost forever, the recording is cut short and marked as Full.
// Record refuses inserted commands (acts) that are too many, too long, invalid or out of order.
func TestARecordingIsBounded(t *testing.T) {
	demo := NewDemo("nodes=3")
	// An Act holds the number of the move after which it is inserted, and the command.
	for _, endless := range []string{"run 2000000000", "tick 1 2000000000"} {
		require.True(t, steps(t, demo, Act{1, endless}).Full, endless)
	}
	for want, acts := range map[string][]Act{
		"at most 100":      make([]Act, 101),
		"is not an act":    {{1, "cluster nodes=63"}},
		"acts are short":   {{1, "propose 1 x=" + strings.Repeat("v", 100)}},
		"is no server":     {{1, "crash 4"}},
		"must follow move": {{5, "heal"}, {2, "heal"}},
		// The recording is already full when the second act is due.
		"an earlier step": {{1, "run 9000"}, {9000, "heal"}},
	} {
		_, err := demo.Record(paperengine.Engine{}, acts...)
		require.ErrorContains(t, err, want)
	}
}
