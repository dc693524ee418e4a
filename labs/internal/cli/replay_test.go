package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/final/course/planted"
	"insideetcd/labs/internal/bugs"
	"insideetcd/labs/internal/track"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCheckOffersOnlyAReplayThatExists(t *testing.T) {
	testenv.Long(t)
	l := newLearner(t)
	l.starts("")
	l.solves("2A.1")
	l.solves("2A.2")

	// The mistake fails a test, but it breaks none of Raft's guarantees.
	l.replaces("s.votedFor = m.From\n\t\ts.resetElectionTimer()", "s.votedFor = m.From")
	said := l.runs("check")
	require.Contains(t, said, "TestGrantingAVoteResetsTheTimer")
	assert.NotContains(t, said, replayCommand)
	assert.Regexp(t, `nothing to replay.*not\s+written`, l.runs("trace -open"))

	l.solves("2A.3")
	said = l.runs("check")
	require.Contains(t, said, "TestGrantingAVoteResetsTheTimer")
	assert.NotContains(t, said, replayCommand)
	assert.Regexp(t, `(?s)nothing to replay.*labs\s+trace`, l.runs("trace -open"))
	assert.NotContains(t, l.runs("trace -open"), "written")
}

// Task 2 has a mistake that would lead to a replay, but the simulation is stuck in task 3. The stall stands for an
// endless loop. It ends after half a minute, so a check that waited that long would offer the replay.
func TestCheckDoesNotWaitForAStuckSimulation(t *testing.T) {
	testenv.Long(t)
	l := newLearner(t)
	l.starts("")
	l.solves("2A.1")
	l.solves("2A.2")
	l.solves("2A.3")
	l.replaces("s.votedFor = m.From\n", "\n")
	require.Contains(t, l.runs("check"), replayCommand)

	const task3 = "func (s *Server) becomeLeader() {"
	l.replaces("package paper\n", "package paper\n\nimport (\n\"sync\"\n\"time\"\n)\n")
	l.replaces(task3, "var stall = sync.OnceFunc(func() { time.Sleep(30 * time.Second) })\n\n"+task3+"\nstall()")
	said := l.runs("check")
	require.Regexp(t, `(?s)▶ 2A\.2.*expected.*labs hint`, said)
	assert.NotContains(t, said, replayCommand)
}

// The page shows the reference's code for each step that names a rule.
func TestALabsReplayClaimsNothingThatOnlyHoldsForTheReference(t *testing.T) {
	testenv.Long(t)
	l := newLearner(t)
	l.starts("")
	l.solves("2A.1")
	l.solves("2A.2")
	l.solves("2A.3")

	l.replaces("granted := free && s.upToDate(request.LastLogIndex, request.LastLogTerm)", "granted := free")
	replay := fetch(t, l.watches(l.runs("check"))+"en/run.json?demo=file")
	require.True(t, strings.Contains(replay, "VIOLATION"))
	for _, claim := range []string{`"rule"`, "rule: ", "denies its vote", "has a majority"} {
		assert.False(t, strings.Contains(replay, claim), claim)
	}
}

// recordWithout returns the recording of a demo with a planted bug.
func recordWithout(t *testing.T, clone string, b planted.Bug, demo string) record.Recording {
	var file bytes.Buffer
	command := []string{"./ch02-raft", "record", "-suspect", demo}
	require.NoError(t, bugs.Run(t.Context(), clone, b, command, lang.English, &file))
	recording, err := record.Read(&file)
	require.NoError(t, err)
	return recording
}

func TestARemovedRulesDemoOpensWhereSomethingBreaks(t *testing.T) {
	testenv.Long(t)
	clone := newLearner(t).clone
	all, err := planted.All(os.DirFS(clone))
	require.NoError(t, err)

	for _, b := range all {
		if b.Demo == "" {
			continue
		}
		t.Run(b.ID, func(t *testing.T) {
			recording := recordWithout(t, clone, b, b.Demo)
			first := recording.Steps[recording.Start]
			assert.NotZero(t, first.Broken)
			assert.Contains(t, recording.Texts[first.Sentence].EN, b.ID)
			assert.NotContains(t, recording.Texts[first.Story].EN, "S0", "the servers are numbered from 1")
			if b.ID == "ch02-vote-not-persisted" {
				assert.True(t, first.Nodes[first.Subject-1].Writing, "the vote must not be drawn as saved")
			}
			for _, step := range recording.Steps {
				require.Nil(t, step.Rule, "the page would show the code that has the rule")
				require.Zero(t, step.Title, "the script's titles describe the run with the rule")
			}
		})
	}
}

// With this bug, a follower that enters a new term still has its vote of the old one.
func TestAnOldVoteIsNotCalledAnElection(t *testing.T) {
	testenv.Long(t)
	clone := newLearner(t).clone
	all, err := planted.ByID(os.DirFS(clone))
	require.NoError(t, err)

	recording := recordWithout(t, clone, all["ch02-vote-kept-across-terms"], "election-2")
	for _, step := range recording.Steps {
		sentence := recording.Texts[step.Sentence].EN
		if strings.Contains(sentence, "starts an election") {
			assert.Equal(t, "candidate", step.Nodes[step.Subject-1].Role, sentence)
		}
		if strings.Contains(sentence, "votes for") {
			assert.NotContains(t, step.Lines[0], "AppendEntries", sentence)
		}
	}
}

func TestARuleWithoutAPictureIsExplainedInText(t *testing.T) {
	testenv.Long(t)
	l := newLearner(t)
	assert.Regexp(t, `(?s)^No picture.*go run ./ch01-intro`, l.runs("without ch01-read-one-revision-back -open"))
	assert.Contains(t, l.runs("without no-such-rule -open"), "There is no rule")
}

func TestTheTrackSaysWhyAFailureHasNoReplay(t *testing.T) {
	for _, f := range []track.Failure{
		{Nodes: 3},
		{Nodes: 1, Recording: json.RawMessage("{}")},
	} {
		var out strings.Builder
		o := &own{program: &program{root: t.TempDir(), out: &out}}
		require.NoError(t, o.failed("own.2", "calm", track.Verdict{Failure: &f}))
		assert.NotContains(t, out.String(), replayCommand)

		out.Reset()
		assert.NoError(t, o.trace(t.Context(), []string{"-open"}))
		assert.Regexp(t, `(?s)nothing to replay.*labs\s+trace`, out.String())
	}
}
