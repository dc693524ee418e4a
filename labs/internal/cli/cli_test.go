package cli

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/track"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A learner runs the labs command as a student would, with a clone and a workspace.
type learner struct {
	t         *testing.T
	clone     string
	workspace string
}

func newLearner(t *testing.T) *learner {
	t.Setenv("LC_ALL", "C")
	clone, err := module.Find(".")
	require.NoError(t, err)
	return &learner{t: t, clone: clone, workspace: clone}
}

// starts creates a workspace for lab 2A, in which later commands run.
func (l *learner) starts(flags string) {
	dir := l.t.TempDir()
	require.Contains(l.t, l.runs("start 2A "+flags, dir), "is ready")
	l.workspace = dir
}

const election = "ch02-raft/paper/election.go"

func read(t *testing.T, dir, name string) []byte {
	content, err := os.ReadFile(filepath.Join(dir, name))
	require.NoError(t, err)
	return content
}

func write(t *testing.T, dir, name string, content []byte) {
	require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o644))
}

// runs runs a command in the workspace and returns what it printed. The command is split at its spaces, but
// the arguments after it are not, so they may be paths.
func (l *learner) runs(command string, args ...string) string {
	var out bytes.Buffer
	err := run(l.t.Context(), l.workspace, &out, append(strings.Fields(command), args...))
	if err != nil {
		out.WriteString(err.Error())
	}
	return out.String()
}

// solves copies the reference solution for one task into the workspace.
func (l *learner) solves(task string) {
	l.t.Helper()
	found, err := lab.Find(l.clone, "2A")
	require.NoError(l.t, err)
	files, err := found.Files(l.clone)
	require.NoError(l.t, err)
	for _, f := range files {
		names := f.FunctionsOf(task)
		mine, err := os.ReadFile(filepath.Join(l.workspace, f.Path))
		require.NoError(l.t, err)
		reference, err := os.ReadFile(filepath.Join(l.clone, f.Path))
		require.NoError(l.t, err)
		donor := onlyFunctions(l.t, reference, names)
		mine, err = cutter.Graft(mine, donor, names)
		require.NoError(l.t, err)
		require.NoError(l.t, os.WriteFile(filepath.Join(l.workspace, f.Path), mine, 0o644))
	}
}

// onlyFunctions returns a source file with only the named functions of src. It omits all other declarations,
// because Graft would add them to the workspace.
func onlyFunctions(t *testing.T, src []byte, names []string) []byte {
	all, err := cutter.Functions(src)
	require.NoError(t, err)
	donor := "package paper\n"
	for _, name := range all {
		if slices.Contains(names, name) {
			text, err := cutter.Text(src, name)
			require.NoError(t, err)
			donor += "\n" + text + "\n"
		}
	}
	return []byte(donor)
}

// TestAStudentSolvesATask follows the README from starting lab 2A to solving its first task, with some wrong commands
// along the way. It then breaks the solution, to check how a wrong result, a panic and a compile error are reported.
func TestAStudentSolvesATask(t *testing.T) {
	testenv.Long(t)
	l := newLearner(t)
	require.Contains(t, l.runs("list"), "2A  Leader election")
	require.Contains(t, l.runs("-lang=zh-TW list"), "2A  Leader選舉")
	require.Contains(t, l.runs("list -lang fr"), `"fr" is not one of en, zh-CN and zh-TW`)
	require.Contains(t, l.runs("check"), "This is not a workspace")
	dir := filepath.Join(t.TempDir(), "raft-lab")
	require.Contains(t, l.runs("start 2A", dir), "ch02-raft/paper/election.go")
	require.Contains(t, l.runs("start 2A", dir), "is not empty")
	require.Regexp(t, `outside\s+the\s+clone`, l.runs("start 2A", filepath.Join(l.clone, "inside")))
	require.Contains(t, l.runs("start 9.9 x"), "There is no lab")
	require.Contains(t, l.runs("without"), "\n  ch02-vote-without-up-to-date-check\n")
	require.Contains(t, l.runs("without ch02-up-to-date-by-length-only"),
		"There is no rule \"ch02-up-to-date-by-length-only\"")
	l.workspace = dir

	require.Contains(t, l.runs("next"), "write     Server.electionTimeout in ch02-raft/paper")
	require.Contains(t, l.runs("check"), "task      2A.1  Starting an election")
	require.Contains(t, l.runs("next -h"), "start LAB DIR", "the list of commands")
	require.Contains(t, l.runs("hint -h"), "usage: go run ./labs hint [TASK]")
	require.Contains(t, l.runs("hint 7"), `no task "7"`)
	require.Regexp(t, "(?s)Your ID is now s1.*yet: 2A.1", l.runs("pack -student s1"))
	require.NotContains(t, l.runs("pack"), "Your ID is now", "the workspace remembers the ID")
	for _, want := range []string{"hint 1 of 3", "hint 2 of 3", "hint 3 of 3", "hint 3 of 3"} {
		require.Contains(t, l.runs("hint"), want)
	}
	require.Contains(t, l.runs("reveal"), "2A.1  Starting an election: not shown until")

	l.solves("2A.1")
	said := l.runs("check")
	require.Contains(t, said, "✓ 2A.1")
	require.Contains(t, said, "task      2A.2  Granting a vote")
	require.Contains(t, l.runs("hint"), "2A.2  Granting a vote, hint 1 of 3", "hints are for the first open task")
	require.Regexp(t, `(?s)hint 3 of 3.*\n1\. .*\n3\. `, l.runs("hint 2A.1"))
	require.Contains(t, l.runs("list"), "✓ 2A.1")
	require.Contains(t, l.runs("reveal"), "are identical to the reference")

	l.replaces("s.startElection(false)", "s.becomeFollower(s.currentTerm)")
	said = l.runs("reveal")
	require.Contains(t, said, "+\ts.startElection(false)", "the solution of a task that has passed is shown")
	require.NotContains(t, said, "s.termStart", "the solutions of the other tasks are not shown")
	said = l.runs("check")
	for _, want := range []string{
		"failed ", "given     server 1 of 3", "expected  role: candidate", "got       role: follower",
		"rule      election timeout: ", "Followers 2; §5.2; book §2.1)",
		"replay    go run ./labs check -run TestAFollowerWithoutALeaderCampaigns",
	} {
		require.Contains(t, said, want)
	}
	said = l.runs("check -lang zh-TW")
	for _, want := range []string{
		"未通過    TestAFollower", "情況      節點1啟動（共3個節點）", "預期      角色：candidate", "實際      角色：follower",
		"規則      選舉逾時：", "重新執行  go run ./labs check",
	} {
		require.Contains(t, said, want)
	}
	said = l.runs("trace")
	require.Equal(t, 1, strings.Count(said, "after 13 ticks: as follower"))
	require.Regexp(t, `\n\n.*server 1 of 3`, said, "an empty line begins each story")
	l.replaces("s.becomeFollower(s.currentTerm)\n}", "_ = s.peers[9]\n}")
	require.Regexp(t, `(?s)index out of range.*where     `+election+`:\d+`, l.runs("check"))
	l.replaces("_ = s.peers[9]", "return 1")
	said = l.runs("check")
	require.Contains(t, said, "Your code does not compile")
	require.Regexp(t, `(?m)^ch02-raft/paper/election.go:\d+`, filepath.ToSlash(said),
		"the error refers to the learner's own file")
}

func TestAWorkspaceContainsNoSolutions(t *testing.T) {
	l := newLearner(t)
	l.starts("")
	for _, name := range []string{
		"2a-election/alt_election.go", "2a-election/lab.json", "2a-election/trace_test.go", "bugs/ch02-labs.json",
	} {
		require.FileExists(t, filepath.Join(l.clone, "labs", name))
		require.NoFileExists(t, filepath.Join(l.workspace, "labs", name), "solutions and answers stay in the clone")
	}
	require.FileExists(t, filepath.Join(l.workspace, answers))
	const walk, solution = "ch02-raft/book/zh-CN/2.1.md", "func (s *Server) onRequestVote("
	require.Contains(t, string(read(t, l.clone, walk)), solution)
	require.NotContains(t, string(read(t, l.workspace, walk)), solution, "the walks show no solution")
	require.Contains(t, string(read(t, l.workspace, walk)), "```go", "the walks still show other code")
	require.Contains(t, l.runs("without"), "\n  ch02-vote-without-up-to-date-check\n")
}

// Commands use the language with which the workspace was started, unless -lang overrides it. The test also checks
// that a task can be named as "2" or as "2a.3".
func TestAWorkspaceRemembersItsLanguage(t *testing.T) {
	l, dir := newLearner(t), t.TempDir()
	l.runs("start 2a -lang zh-TW", dir)
	l.workspace = dir
	require.Contains(t, l.runs("hint"), "提示1")
	require.Contains(t, l.runs("next"), "ch02-raft/README.zh-TW.md\n延伸閱讀  ch02-raft/book/zh-TW/2.1.md")
	require.NotRegexp(t, "[`*]", l.runs("next"), "the task is not shown as Markdown")
	require.Contains(t, l.runs("hint -lang en"), "hint 2")
	require.Contains(t, l.runs("hint 2"), "2A.2")
	require.Contains(t, l.runs("hint 2a.3"), "2A.3")
	require.Contains(t, l.runs("check -h"), "用法：go run ./labs check")
}

// TestAStudentIsGuidedThroughTheWholeLab begins with a correct solution that is not the reference, which must pass
// and lead on to the student's own test. It then adds a forbidden import, a bug and a call to a missing helper, and
// checks that the commands explain each of them.
func TestAStudentIsGuidedThroughTheWholeLab(t *testing.T) {
	testenv.Long(t)
	l := newLearner(t)
	l.starts("")
	functions := []string{
		"Server.electionTimeout", "Server.onRequestVote", "Server.onRequestVoteReply", "Server.becomeLeader",
	}
	alternative := "labs/2a-election/alt_election.go"
	solution, err := cutter.Graft(read(t, l.workspace, election), read(t, l.clone, alternative), functions)
	require.NoError(t, err)
	write(t, l.workspace, election, solution)
	require.Contains(t, l.runs("check"), "✓ 2A.c  Checkpoint\n\nAll tests pass")
	require.Contains(t, l.runs("hint"), "2A.m  Your own test, hint 1 of 3")
	require.Contains(t, l.runs("check -run TestMutant"), "todo      TestMutant",
		"the learner's test runs, not the reference's")
	require.Regexp(t, `(?s)has no test.*go test ./labs/2a-election -run "TestNothing" -v`, l.runs("check -run TestNothing"))

	out, err := exec.Command("go", "-C", l.workspace, "test", "./ch02-raft/paper").CombinedOutput()
	require.NoError(t, err, "the tests of the package demand no more than the lab:\n%s", out)

	l.replaces("package paper\n", "package paper\n\nimport \"log\"\nimport _ \"os\"\n")
	l.replaces("s.termStart = next", `log.Print("elected")`)
	said := l.runs("check -run TestElections")
	for _, want := range []string{
		`imports "os"`, "Your code printed this in TestElections", " elected\n", "failed    TestElections",
	} {
		require.Contains(t, said, want)
	}
	require.Contains(t, l.runs("pack -student s1"), `imports "os"`)
	require.Contains(t, l.runs("trace"), "the last 60 of ")
	require.Contains(t, l.runs("hint -lang zh-TW"), "2A.c  綜合測試，提示1")
	require.Contains(t, l.runs("check"), "rule      reads wait for the empty entry: s.termStart")
	err = run(t.Context(), l.workspace, io.Discard, []string{"check"})
	require.NoError(t, err, "a failed check is not an error, because go run would print the exit status")

	l.replaces("2*marks > len(s.peers)", "marks > half(s)")
	require.Regexp(t, `(?s)undefined: half.*helper functions.*`+election, l.runs("check"))
}

func TestAnUnknownCommandSuggestsTheNearest(t *testing.T) {
	l := newLearner(t)
	require.Regexp(t, `(?s)start LAB DIR.*no command "chekc". Did you mean check\?$`, l.runs("chekc"))
	require.Regexp(t, `(?s)start LAB DIR.*no command "solve".$`, l.runs("solve"))
	require.Contains(t, l.runs("chekc -lang zh-TW"), "你要找的是check嗎？")
}

// In the track named "own", students build their own etcd in stages such as own.3. Commands that are only for the
// labs must say so. The other commands need a workspace, and must say how to start one.
func TestTheCommandsRecognizeTheOwnTrack(t *testing.T) {
	l := newLearner(t)
	require.Contains(t, l.runs("list"), "own.3  Replication")
	for _, id := range []string{" own", " own.3"} {
		for _, name := range []string{"doctor", "verify", "run", "question", "reveal"} {
			require.Contains(t, l.runs(name+id), "`"+name+"` is only for the labs")
		}
		for _, name := range []string{"next", "check", "hint", "trace", "cluster", "grade", "pack"} {
			require.Contains(t, l.runs(name+id), "go run ./labs start own DIR", name)
		}
	}

	dir := t.TempDir()
	require.Contains(t, l.runs("start own.3", dir), "is ready")
	l.workspace = dir
	require.Contains(t, l.runs("reveal"), "only for the labs")
}

// If a workspace from an earlier commit no longer compiles or lacks a file, the commands suggest switching the
// clone back to that commit. They do not if the recorded commit is the current one, or is not a valid hash.
func TestAWorkspaceFromAnEarlierCommitGetsAdvice(t *testing.T) {
	testenv.Long(t)
	l := newLearner(t)
	current, earlier := module.Commit(l.clone), strings.Repeat("1", 40)
	if current == "" {
		t.Skip("the clone has no history")
	}
	l.starts("")
	madeAt := func(commit string) {
		state, err := lab.ReadState(os.DirFS(l.workspace))
		require.NoError(t, err)
		state.Commit = commit
		require.NoError(t, state.Write(l.workspace))
	}
	isTold := func(command, problem string) {
		said := l.runs(command)
		require.Contains(t, said, problem)
		require.Regexp(t, `(?s)renamed\s+since\s+commit\s+1111111.*git switch --detach `+earlier, said)
	}

	madeAt(earlier)
	require.NotContains(t, l.runs("check"), "renamed", "a workspace that still compiles needs no advice")
	l.replaces("package paper\n", "package paper\n\nvar _ = formerName\n")
	for _, command := range []string{"check", "grade"} {
		isTold(command, "undefined: formerName")
	}
	for _, commit := range []string{current, "; echo no commit"} {
		madeAt(commit)
		require.NotContains(t, l.runs("check"), "renamed")
	}
	madeAt(earlier)
	require.NoError(t, os.Remove(filepath.Join(l.workspace, election)))
	isTold("grade", "is missing")
	require.Contains(t, l.runs("check"), "is missing")
	require.Contains(t, l.runs("pack -student s1"), "is missing")

	// On the track, only a node that imports the project's packages depends on the clone.
	judge = lenientJudge{}
	t.Cleanup(func() { judge = nil })
	l.workspace = t.TempDir()
	require.NoError(t, track.Start(t.Context(), l.workspace, "go", lab.State{Clone: l.clone}))
	require.NoError(t, lab.State{Clone: l.clone, Lab: track.ID, Commit: earlier}.Write(l.workspace))
	write(t, l.workspace, "main.go", []byte("package main\nvar _ = typo\n"))
	require.NotContains(t, l.runs("check"), "renamed")
	write(t, l.workspace, "main.go", []byte("package main\nimport _ \"insideetcd/former\"\n"))
	isTold("check", "does not build")
}

// replaces replaces the first occurrence of old in the learner's election.go.
func (l *learner) replaces(old, new string) {
	l.t.Helper()
	p := filepath.Join(l.workspace, "ch02-raft", "paper", "election.go")
	src, err := os.ReadFile(p)
	require.NoError(l.t, err)
	require.Contains(l.t, string(src), old)
	require.NoError(l.t, os.WriteFile(p, []byte(strings.Replace(string(src), old, new, 1)), 0o644))
}

func TestTheFirstFailingSubtestIsNamed(t *testing.T) {
	out := "=== RUN   TestX\n--- PASS: TestX/a (0.00s)\n--- FAIL: TestX/b (0.00s)\n--- FAIL: TestX/a_longer_name (0.00s)\n--- FAIL: TestX (0.00s)\n"
	require.Equal(t, "TestX/b", failing("TestX", out))
	require.Equal(t, "TestY", failing("TestY", out))
}

// The verify command runs numbered checks on a lab, which it calls proofs. This test runs proof 7, which checks the
// lab's texts and is the only one that does not build anything. CI runs all of the proofs, but only for one lab.
func TestTheTextsOfAllLabsAreSound(t *testing.T) {
	l := newLearner(t)
	labs, err := lab.Load(l.clone)
	require.NoError(t, err)
	for _, one := range labs {
		assert.Contains(t, l.runs("verify -proof 7 "+one.ID), "ok     7  both languages agree")
		for _, task := range one.Tasks {
			assert.NotEmpty(t, task.Lessons, task.ID)
		}
	}
	require.Contains(t, l.runs("verify"), "Specify a lab")
}

func TestTheGuidesListEveryLab(t *testing.T) {
	labs, err := lab.Load("../../..")
	require.NoError(t, err)
	for in, ending := range map[lang.Language]string{lang.English: ".md", lang.Traditional: ".zh-TW.md"} {
		for _, l := range labs {
			link := regexp.QuoteMeta(fmt.Sprintf("[%s %s](%s)", l.ID, l.Title.In(in), strings.TrimPrefix(l.ReadmeFile(in), "labs/")))
			require.Regexp(t, link, string(read(t, "../..", "README"+ending)))
			require.Regexp(t, `\b`+l.ID+`\b`, string(read(t, "../..", "TEACHERS"+ending)))
		}
	}
}

// Each commit selects one lab by its hash. Over 50 commits, each of 6 labs must be selected at least once.
func TestEveryLabIsChosenBySomeCommit(t *testing.T) {
	chosen := map[int]bool{}
	for commit := range 50 {
		chosen[choose(fmt.Sprint(commit), 6)] = true
	}
	require.Len(t, chosen, 6)
}
