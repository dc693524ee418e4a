package scenario

import (
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
)

// Every script must print the output that is recorded in it. After a change, read the diff before you accept it
// with -rewrite, because each line describes something that Raft does.
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		p := NewPlayer(paperengine.Engine{})
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			output, err := p.Play(d.FullCmd() + "\n" + d.Input)
			if err != nil {
				t.Errorf("%s: %v", d.Pos, err)
			}
			// A script marks some expected lines as details with the prefix "~ ", which Play does not print. If
			// that is the only difference, return the expected text, so that the marks are kept.
			if output == strings.ReplaceAll("\n"+d.Expected, "\n"+detail, "\n")[1:] {
				return d.Expected
			}
			return output
		})
	})
}

// `go run ./ch02-raft NAME` prints exactly what the tests check.
func TestRunReproducesTheRecordedScript(t *testing.T) {
	require.Contains(t, Names(), "election")
	for _, name := range Names() {
		text, err := Text(name)
		require.NoError(t, err)
		output, err := Run(paperengine.Engine{}, text)
		require.NoError(t, err, name)
		text = strings.ReplaceAll(text, "\n"+detail, "\n")
		require.Equal(t, strings.TrimRight(text, "\n"), strings.TrimRight(output, "\n"), name)
	}
	_, err := Text("nothing")
	require.ErrorContains(t, err, `there is no script "nothing"; there are `)
}

// In a script, "~ " marks a line of output as a detail. A brief story omits such lines, and also the comments
// and commands.
func TestABriefStoryPrintsOnlyTheMainEvents(t *testing.T) {
	const script = "# Two nodes fail.\ncrash 2\ncrash 3\n----\n~ S2 crashes\nS3 crashes\n"
	output, err := Run(paperengine.Engine{}, script)
	require.NoError(t, err)

	var brief, whole strings.Builder
	Print(lang.Story{Out: &brief, Brief: true}, script, output)
	Print(lang.Story{Out: &whole}, script, output)
	require.Equal(t, "S3 crashes\n\n", brief.String())
	require.Equal(t, "# Two nodes fail.\ncrash 2\ncrash 3\n----\nS2 crashes\nS3 crashes\n\n", whole.String())
}

// A block of a script must have a comment either in both languages or in neither, and no comment may be wider
// than 98 columns.
func TestEachStepHasCommentsInBothLanguages(t *testing.T) {
	for _, name := range Names() {
		text, err := Text(name)
		require.NoError(t, err)
		english, chinese := blocks(In(text, lang.English)), blocks(In(text, lang.Traditional))
		require.Len(t, chinese, len(english), name)
		for i := range english {
			require.Equal(t, english[i].command, chinese[i].command, name)
			require.Equal(t, strings.Contains(english[i].comment, "#"), strings.Contains(chinese[i].comment, "#"),
				"%s: %s", name, english[i].comment)
			for line := range strings.Lines(english[i].comment + chinese[i].comment) {
				require.LessOrEqual(t, lang.Width(strings.TrimSpace(line)), 98, line)
			}
		}
	}
	// The function In keeps only the comments of one language.
	require.Equal(t, "# one\nrun 1\n", In("# one\n#zh 一\nrun 1\n", lang.English))
	require.Equal(t, "# 一\nrun 1\n", In("# one\n#zh 一\nrun 1\n", lang.Traditional))
}

// play runs the given script lines and returns the output of the last one.
func play(t *testing.T, lines ...string) (string, error) {
	t.Helper()
	p := NewPlayer(paperengine.Engine{})
	for _, line := range lines[:len(lines)-1] {
		_, err := p.Play(line)
		require.NoError(t, err, line)
	}
	return p.Play(lines[len(lines)-1])
}

// The messages of a campaign stay in flight, where the command "wire" lists them, until a command delivers or
// drops them. Delivering or dropping one message must not affect the other.
func TestNothingHappensWithoutACommand(t *testing.T) {
	out, err := play(t, "campaign 2", "wire")
	require.NoError(t, err)
	require.Equal(t, "S2 → S1 RequestVote term 1 (last 0/t0)\nS2 → S3 RequestVote term 1 (last 0/t0)\n", out)

	out, err = play(t, "campaign 2", "deliver to=3", "status")
	require.NoError(t, err)
	require.Contains(t, out, "S1 follower      term 0")
	require.Contains(t, out, "S3 follower      term 1 vote S2")

	out, err = play(t, "campaign 2", "drop n=1", "wire")
	require.NoError(t, err)
	require.Equal(t, "S2 → S3 RequestVote term 1 (last 0/t0)\n", out)
}

// A follower acknowledges an entry only after its disk has synced it, so the proposal succeeds once one of the
// two slow followers syncs. The "log" command shows an unsynced entry in parentheses. A crash loses such an
// entry, unless keep=1 lets one record reach the disk.
func TestASlowDiskDelaysReplies(t *testing.T) {
	steps := []string{"elect 1", "run 1", "slow 2", "slow 3", "propose 1 x=5", "deliver"}
	out, err := play(t, append(steps, "log")...)
	require.NoError(t, err)
	require.Equal(t, "S1 1/t1 | 2/t1:x=5\nS2 1/t1 | (2/t1:x=5)\nS3 1/t1 | (2/t1:x=5)\n", out)

	_, err = play(t, append(steps, "sync 2", "deliver", "expect answer 1 ok")...)
	require.NoError(t, err, "the leader and one follower are a majority")

	out, err = play(t, append(steps, "crash 2", "crash 3 keep=1", "restart 2", "restart 3", "log")...)
	require.NoError(t, err)
	require.Equal(t, "S1 1/t1 | 2/t1:x=5\nS2 1/t1 |\nS3 1/t1 | 2/t1:x=5\n", out,
		"a crash loses what was not synced, except for the records that reached the disk")
}

// A script must detect a stale read. The old leader S1 is in the minority of a partition, while the new leader
// S3 writes x=6. The history is linearizable until S1 serves a read from its own state. After the partition
// heals, all five servers have the new value.
func TestPartitionsAndHistories(t *testing.T) {
	steps := []string{"cluster nodes=5", "elect 1", "propose 1 x=5", "run 1",
		"partition 1 2 | 3 4 5", "elect 3", "propose 3 x=6", "run 1"}
	_, err := play(t, append(steps, "expect linearizable")...)
	require.NoError(t, err)
	_, err = play(t, append(steps, "read 1 x local", "expect not linearizable")...)
	require.NoError(t, err, "the old leader does not know of the new value")
	_, err = play(t, append(steps, "read 1 x local", "expect linearizable")...)
	require.ErrorContains(t, err, "no order of the requests of key x")
	out, err := play(t, append(steps, "heal", "run 3", "state")...)
	require.NoError(t, err)
	require.Equal(t, 5, strings.Count(out, "x=6"))
}

// A false expectation or an invalid command must fail with an error that says what is wrong. Before each line of
// the table is played, S1 wins term 1, and commits its empty entry and x=5 as entries 1 and 2.
func TestExpectationsCanFail(t *testing.T) {
	for line, problem := range map[string]string{
		"expect leader 2":         "expected leader: 2, got: 1",
		"expect no leader":        "expected leader: 0, got: 1",
		"expect role 1 follower":  "expected role of S1: follower, got: leader",
		"expect term 1 2":         "expected term of S1: 2, got: 1",
		"expect commit 1 7":       "expected commit of S1: 7, got: 2",
		"expect applied 1 7":      "expected applied of S1: 7, got: 2",
		"expect first 1 7":        "expected first of S1: 7, got: 1",
		"expect last 1 7":         "expected last of S1: 7, got: 2",
		"expect value 1 x=6":      "expected value of S1: x=6, got: x=5",
		"expect answer 1 no":      "expected answer to #1: no, got: ok",
		"expect wire 1":           "expected messages under way: 1, got: 0",
		"expect not linearizable": "the requests are linearizable",
		"expect weather 1 fine":   `"weather" cannot be expected`,
		"expect role 9 leader":    "there is no server 9",
		"dance":                   `unknown command "dance"`,
		"propose 1 x":             `"x" is not KEY=VALUE`,
		"propose":                 "an argument is missing",
		"deliver loudly":          "there is no option loudly",
		"cluster size=3":          "there is no option size",
		"timeout 9":               "there was no request 9",
	} {
		out, err := play(t, "elect 1", "propose 1 x=5", "run 1", line)
		require.ErrorContains(t, err, problem, line)
		require.Contains(t, out, problem, "the output shows it, too")
	}
}

// In a script, the expected output follows "----". The second command expects "many" but prints "ok", so Run
// must report the difference and return the script with the actual output.
func TestRunReportsDifferences(t *testing.T) {
	output, err := Run(paperengine.Engine{}, "# why\nexpect no leader\n----\nok\n\nexpect wire 0\n----\nmany\n")
	require.ErrorContains(t, err, "\"expect wire 0\" led to\nok\n\ninstead of\nmany")
	require.Equal(t, "# why\nexpect no leader\n----\nok\n\nexpect wire 0\n----\nok\n", output)
}

// unfinishedEngine panics, as the code of a lab does before the learner has written it.
type unfinishedEngine struct{ sim.Engine }

func (unfinishedEngine) Name() string { panic("not written yet") }

// If the engine panics, Run returns the panic as an error and skips the remaining commands. The output therefore
// shows only the panic of "elect 1".
func TestAPanicEndsTheScript(t *testing.T) {
	output, err := Run(unfinishedEngine{}, "elect 1\nlog\n\nelect 2\n")
	require.ErrorContains(t, err, "elect 1: panic: not written yet")
	require.Equal(t, 1, strings.Count(output, "error: panic"))
}
