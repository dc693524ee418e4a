package simcmd

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/ch02-raft/sim/record"
)

// forgetful is the paper's engine on a node that forgets to save its vote.
type forgetful struct{ paperengine.Engine }

func (e forgetful) Start(cfg sim.Config, disk sim.Stored) (sim.Node, error) {
	node, err := e.Engine.Start(cfg, disk)
	return forgetfulNode{node}, err
}

type forgetfulNode struct{ sim.Node }

func (n forgetfulNode) Ready() (sim.Ready, bool) {
	rd, ok := n.Node.Ready()
	if rd.Save.State != nil && rd.Save.State.Vote != 0 && rd.Save.State.Vote != n.Status().ID {
		state := *rd.Save.State
		state.Vote = 0
		rd.Save.State = &state
	}
	return rd, ok
}

// command runs the command and returns its status and what it wrote.
func command(t *testing.T, args ...string) (status int, stdout, stderr string) {
	t.Helper()
	var out, problems bytes.Buffer
	c := Command{Path: "./ch02-raft sim", Stdout: &out, Stderr: &problems,
		Engines: map[string]sim.Engine{"paper": paperengine.Engine{}, "forgetful": forgetful{}}}
	status = c.Main(context.Background(), args)
	return status, out.String(), problems.String()
}

// The test runs the paper's engine with up to 2,000 seeds on five servers, and with fewer seeds on
// clusters of other sizes.
func TestPaperHoldsEveryInvariant(t *testing.T) {
	for nodes, seeds := range map[int]int{5: 2000, 3: 200, 4: 100, 7: 50, 2: 50, 1: 20} {
		status, out, problems := command(t, "-engine", "paper", "-out", t.TempDir(),
			"-nodes", strconv.Itoa(nodes), "-seeds", strconv.Itoa(testenv.Size(seeds/20+1, seeds)))
		require.Zero(t, status, "%s\n%s", out, problems)
		require.Regexp(t,
			`^\d+ seeds × \d servers, .+ simulated, \d+ messages, \d+ crashes, \d+ partitions, .* 0 violations\n$`,
			out)
		t.Log(out)
	}
}

// The result does not depend on how many seeds run at a time.
func TestASweepIsDeterministic(t *testing.T) {
	sweep := func(workers int) string {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(workers))
		status, out, problems := command(t, "-engine", "paper", "-seeds", "40")
		require.Zero(t, status, problems)
		return out
	}
	require.Equal(t, sweep(1), sweep(2))
}

// The engine forgets to save its vote, and the report must show the seed, the violated invariant and how far
// the case was shrunk. The test then follows the report: it runs the replay command, and reads the recording
// and the trace that were written. Each must show the violation.
func TestAFailureShowsHowToReplayIt(t *testing.T) {
	dir := t.TempDir()
	status, out, _ := command(t, "-engine", "forgetful", "-seeds", "50", "-out", dir)
	require.Equal(t, 1, status)
	require.Regexp(t,
		`(?s)^seed (\d+): invariant 8, stable storage violated at [\d.]+ ms: S\d: it is in term \d+ and voted for S\d, its disk says`,
		out)

	// An election between two servers shows the bug, so the shrunk case needs no actions.
	require.Regexp(t, `shrunk in \d+ runs from \d+ actions on 5 servers to 0 on 2`, out)
	require.Regexp(t, `(\d) violations\n$`, out)

	replay := regexp.MustCompile(`replay: go run ./ch02-raft sim (.*)`).FindStringSubmatch(out)
	require.NotNil(t, replay, out)
	status, narrative, _ := command(t, strings.Fields(replay[1])...)
	require.Equal(t, 1, status)
	require.Contains(t, narrative, "RequestVote term")
	require.Contains(t, narrative, "VIOLATION: invariant 8, stable storage")
	require.Contains(t, narrative, "rule: ")

	watch := regexp.MustCompile(`watch:  go run ./final/cmd/companion -open (.*)`).FindStringSubmatch(out)
	file, err := os.ReadFile(strings.Trim(watch[1], `"`)) // a path with a space is quoted
	require.NoError(t, err)
	steps, err := record.Read(bytes.NewReader(file))
	require.NoError(t, err)

	// The recording opens at Start, which must be the first step with a broken invariant.
	require.Equal(t, "invariant 8, stable storage", steps.Texts[steps.Steps[steps.Start].Broken].EN)
	require.Zero(t, steps.Steps[steps.Start-1].Broken)

	files, err := filepath.Glob(filepath.Join(dir, "*.trace.jsonl"))
	require.NoError(t, err)
	require.Len(t, files, 1)
	f, err := os.Open(files[0])
	require.NoError(t, err)
	defer f.Close()
	events, err := trace.Read(f)
	require.NoError(t, err)
	require.Equal(t, trace.Violation, events[len(events)-1].Kind)

	status, again, _ := command(t, strings.Fields(replay[1]+" -format json")...)
	require.Equal(t, 1, status)
	data, err := os.ReadFile(files[0])
	require.NoError(t, err)
	require.Equal(t, string(data), again, "the replay gives the trace")
}

// A seed without a violation can be replayed in each of the three formats: text, table and JSON.
func TestReplayOfAGoodSeed(t *testing.T) {
	status, out, _ := command(t, "-engine", "paper", "-seed", "3", "-replay")
	require.Zero(t, status)
	require.Contains(t, out, "every invariant held")
	status, table, _ := command(t, "-engine", "paper", "-seed", "3", "-replay", "-format", "table", "-nodes", "3")
	require.Zero(t, status)
	require.Regexp(t, `^ +S1 +S2 +S3\n`, table)
	status, lines, _ := command(t, "-engine", "paper", "-seed", "3", "-replay", "-format", "json")
	require.Zero(t, status)
	var e trace.Event
	require.NoError(t, json.Unmarshal([]byte(lines[:strings.IndexByte(lines, '\n')]), &e))
	require.Equal(t, trace.Run, e.Kind)
}

func TestMistakesAreExplained(t *testing.T) {
	for args, problem := range map[string]string{
		"-engine best":              `unknown engine "best"; there are forgetful, paper`,
		"-engine paper -nodes 0":    "1 to 63 servers",
		"-engine paper -replay":     "-replay needs -seed N",
		"-engine paper -format xml": "text, table or json",
		"-engine paper now":         "unexpected arguments",
	} {
		status, _, problems := command(t, strings.Fields(args)...)
		require.Equal(t, 2, status, args)
		require.Contains(t, problems, problem, args)
	}
}

// A sweep is a run of many seeds. A sweep that reaches its time limit reports the seeds that it has finished
// and does not count as a failure.
func TestASweepCanBeInterrupted(t *testing.T) {
	status, out, _ := command(t, "-engine", "paper", "-nodes", "3", "-for", "50ms")
	require.Zero(t, status)
	require.Regexp(t, `^\d+ seeds .* 0 violations\n$`, out)
}

// BenchmarkIdleTicks runs the paper's engine on three servers without clients. One core should simulate
// at least 50,000 cluster ticks per second.
func BenchmarkIdleTicks(b *testing.B) {
	c := sim.Case{Engine: "paper", Nodes: 3, Seed: 1, Rates: sim.Rates{
		Ticks: 1 << 40, ElectionTicks: 10, HeartbeatTicks: 1,
		DelayMin: 500, DelayMax: 1000, SyncMin: 100, SyncMax: 200, TimeoutTicks: 10,
	}}
	s, err := sim.New(paperengine.Engine{}, c)
	require.NoError(b, err)
	b.ReportAllocs()
	for from := s.Stats().Ticks; s.Stats().Ticks < from+3*int64(b.N); {
		s.Step()
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "clusterticks/s")
}
