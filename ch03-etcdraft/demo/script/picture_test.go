package script

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// lastFrames plays a script line by line. After each line that begins with verb, it calls compare with
// the latest frame and the line's output. It also checks that no frame is marked as broken.
func lastFrames[State any](t *testing.T, name, verb string, compare func(state State, printed string)) {
	text := scriptText(t, name, lang.English)
	picture, p, compared := &lang.Picture{}, newPlayer(), 0
	p.painter = newPainter(lang.Story{Picture: picture}, name)
	for paragraph := range strings.SplitSeq(text, "\n\n") {
		commands, _, _ := strings.Cut(paragraph, "----")
		for line := range strings.Lines(commands) {
			if strings.HasPrefix(line, "#") {
				continue
			}
			printed, err := p.play(line)
			require.NoError(t, err)
			if strings.HasPrefix(line, verb) {
				var state State
				require.NoError(t, json.Unmarshal(picture.Frames[len(picture.Frames)-1].State, &state))
				compare(state, printed)
				compared++
			}
		}
	}
	require.Positive(t, compared)
	for _, f := range picture.Frames {
		require.NotContains(t, string(f.State), `"broken"`, "%s, %s", name, f.Name)
	}
}

// The ruler is the drawing of a log, and must agree with what the script command "log" prints. That command
// shows a stored entry as ■ and an unstable one as □. Its fifth line marks the applied index with A and the
// commit index with C, in columns that are four characters wide.
func TestTheRulerMatchesTheLogCommand(t *testing.T) {
	for _, name := range []string{"unstable", "raftlog"} {
		lastFrames(t, name, "log", func(r Ruler, printed string) {
			// Storage starts with a dummy entry, which is not printed as ■.
			require.Equal(t, strings.Count(printed, "■"), len(r.Storage)-1, printed)
			require.Equal(t, strings.Count(printed, "□"), len(r.Unstable), printed)
			marks := strings.Split(printed, "\n")[4]
			index := func(letter string) uint64 { return 1 + uint64(strings.Index(marks, letter)-len("in Storage"))/4 }
			require.Equal(t, [2]uint64{index("A"), index("C")}, [2]uint64{r.Applied, r.Committed}, printed)
		})
	}
}

// The script command "progress" prints a line with the leader's view of each member. The drawing must show
// the same values, and its Acked must list exactly the members that have the leader's whole log.
func TestTheProgressMatchesTheProgressCommand(t *testing.T) {
	for _, name := range []string{"lost_messages", "snapshot_catch_up"} {
		lastFrames(t, name, "progress", func(o overview, printed string) {
			for i, line := range strings.Split(strings.TrimSpace(printed), "\n") {
				pr := o.Rows[i].Progress
				inflight := len(pr.Inflights)
				want := fmt.Sprintf("%d: %s match=%d next=%d", i+1, pr.State, pr.Match, pr.Next)
				want += mark(pr.Paused, " paused") + mark(inflight > 0, fmt.Sprint(" inflight=", inflight))
				require.Contains(t, line, want)
				hasWholeLog := pr.Match == o.Rows[o.Leader].Progress.Match
				require.Equal(t, hasWholeLog, slices.Contains(o.Rows[o.Leader].Acked, uint64(i+1)), line)
				require.Equal(t, inflight > 0, strings.Contains(line, "inflight"), line)
			}
		})
	}
}

// The script command "members" prints each member's term and log, with "|" after the last committed entry.
// The test builds the same text from the drawing, in which an entry begins with its index and its term.
func TestTheLogsMatchTheMembersCommand(t *testing.T) {
	for _, name := range []string{"log_conflict", "election", "read_index_rounds", "learner_promotion", "transfer"} {
		lastFrames(t, name, "members", func(o overview, printed string) {
			for i, line := range strings.Split(strings.TrimSpace(printed), "\n") {
				r := o.Rows[i]
				log := fmt.Sprintf("[..%d]", r.Snapshot) + mark(r.Snapshot == r.Commit, " |")
				for _, e := range r.Log {
					log += fmt.Sprintf(" %v/t%v", e[0], e[1]) + mark(e[0] == float64(r.Commit), " |")
				}
				_, got, _ := strings.Cut(line, " log ")
				require.Equal(t, got, log, name)
				require.Contains(t, line, fmt.Sprint(" term ", r.Term, " "), name)
			}
		})
	}
}

func TestAKilledMemberIsDrawnAsDown(t *testing.T) {
	lastFrames(t, "dead_machine", "logs", func(o overview, _ string) {
		require.Equal(t, "down", o.Rows[2].Role)
	})
}
