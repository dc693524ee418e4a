package companion

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/final/course/companion/playground"
	"insideetcd/final/course/walk"
)

// fetch requests the run that a query describes, as the playground page does.
func fetch(t *testing.T, query string) (r playground.Run) {
	t.Helper()
	response := visit(thesePages(), "/en/run.json?"+query)
	require.Equal(t, http.StatusOK, response.Code, response.Body.String())
	require.NoError(t, json.Unmarshal(response.Body.Bytes(), &r))
	return r
}

// A cue is a sentence of a walk that moves the picture to a certain moment. That moment must exist and, in a Raft
// demo, must contain the node or entry that the cue highlights. The rendered page must have a link for every cue.
func TestEveryCueIsPlayed(t *testing.T) {
	c := &companion{Options: Options{Project: thisProject()}}
	walks, err := walk.Read(c.Project, lang.English)
	require.NoError(t, err)
	for _, w := range walks {
		// Every walk of chapter 2 must have a cue.
		require.True(t, w.Chapter != "ch02-raft" || len(w.Cues) > 0, w.File())
		for _, written := range w.Cues {
			at := fmt.Sprint(w.File(), ":", written.Line)
			found, err := c.findCue(w, written)
			if !assert.NoError(t, err, at) || isFrames(found.Demo) {
				continue
			}
			run, err := c.run(url.Values{"demo": {found.Demo}})
			require.NoError(t, err, at)

			// A mark can end with the name of a view, as in "S1 lease".
			withoutView := strings.TrimRight(written.Mark, " abcdefghijklmnopqrstuvwxyz")
			require.Contains(t, marks(run, found.Step), withoutView, at)
		}

		if len(w.Cues) == 0 {
			continue
		}
		for _, l := range []lang.Language{lang.English, lang.Traditional} {
			page := visit(thesePages(), "/"+l.String()+"/"+w.FileIn(l)).Body.String()
			require.Equal(t, len(w.Cues), strings.Count(page, `<a class="cue"`),
				"%s lacks a cue, or a stop lacks the lines of its cue", w.FileIn(l))
		}
	}
}

// marks returns everything that a cue can mark at the given step.
func marks(run playground.Run, step int) []string {
	all := []string{""}
	for i, n := range run.Steps[step].Nodes {
		all = append(all, fmt.Sprint("S", i+1))
		for _, e := range run.Logs[n.Log] {
			all = append(all, fmt.Sprintf("%d/t%d", e.Index, e.Term))
		}
	}
	return all
}

// Walk 2.2 has a cue for the key moment in Figure 8 of the Raft paper: the leader of term 3 knows that a majority
// has entry 2, but must not commit it, because the entry is from term 1. The cue must point to that step of the
// demo, and to the line of code that compares the terms.
func TestFigure8HasItsDecisiveMoment(t *testing.T) {
	page := visit(thesePages(), "/en/ch02-raft/book/en/2.2.md").Body.String()
	cue := regexp.MustCompile(`data-demo="figure8" data-step="(\d+)" data-mark="2/t1" data-code="stop4" data-first="(\d+)"`).FindStringSubmatch(page)
	require.NotNil(t, cue)
	require.Regexp(t, `data-n="`+cue[2]+`"><span>[^\n]{0,60}term != s.currentTerm`, page)

	step, _ := strconv.Atoi(cue[1])
	moment := fetch(t, "demo=figure8").Steps[step]
	require.Equal(t, "Leaders 4 old term", moment.Rule.Name)
	require.Subset(t, moment.Rule.Values, map[string]string{
		"p.matchIndex":  "matchIndex = [3 2 2 0 0]",
		"s.log.term(n)": "term = 1",
		"s.currentTerm": "currentTerm = 3",
	})
	nodes := moment.Nodes
	require.Equal(t, "leader", nodes[0].Role)
	require.Equal(t, []uint64{2, 2, 1}, []uint64{nodes[1].Match, nodes[2].Match, nodes[0].Commit},
		"S1 knows of a majority, and has not committed")
}

// A walk of chapter 2 can show the same demo twice: with a planted bug that removes a rule, and with the rule.
// Only the run with the bug may end in a broken invariant. That run is a recording, so the reader cannot change it,
// which is what Fixed means.
func TestWithoutItsRuleEachWalkEndsInABrokenInvariant(t *testing.T) {
	walks, err := walk.Read(thisProject(), lang.English)
	require.NoError(t, err)
	for _, w := range walks {
		at := slices.IndexFunc(w.Runs, func(r walk.Run) bool {
			return w.SectionAt(r.Line).Kind == walk.Without && r.Planted() != ""
		})
		if w.Chapter == "ch02-raft" && at >= 0 {
			page := visit(thesePages(), "/en/"+w.File()).Body.String()

			// The page highlights the lines that the bug removes. Its JSON field "with" names the demo with the
			// rule.
			require.Contains(t, page, `class="now cut"`, w.File())
			with := regexp.MustCompile(`with&#34;:&#34;([a-z][\w-]+)`).FindStringSubmatch(page)[1]
			broken, whole := fetch(t, "demo="+w.Runs[at].Planted()), fetch(t, "demo="+with)
			require.True(t, broken.Fixed)
			require.NotZero(t, broken.Steps[len(broken.Steps)-1].Broken, w.File())
			require.Zero(t, whole.Steps[len(whole.Steps)-1].Broken, w.File())
		}
	}
}

func TestEachKindOfRefusedVoteHasADemo(t *testing.T) {
	for demo, rule := range map[string]string{
		"election-2": "RequestVote receiver 2 voted",
		"election-3": "RequestVote receiver 2 old log",
		"prevote-3":  "PreVote 2 refused",
	} {
		firesRule := func(s record.Step) bool { return s.Rule != nil && s.Rule.Name == rule }
		require.True(t, slices.ContainsFunc(fetch(t, "demo="+demo).Steps, firesRule), rule)
	}
}

// A recording from a file is marked as fixed, which means that the reader can watch it but cannot change the run.
func TestARecordingFileOpensInThePlayground(t *testing.T) {
	recording := fetch(t, "demo=election").Recording
	pages := New(Options{File: &recording})
	require.Equal(t, "/en/playground?demo=file", visit(pages, "/").Header().Get("Location"))
	require.Contains(t, visit(pages, "/en/run.json?demo=file").Body.String(), `"fixed":true`)
}

func TestEveryRuleHasCodeAndAChineseText(t *testing.T) {
	places := findRules(thisProject())
	require.Len(t, places, len(paper.Rules()))
	require.Len(t, chineseRules, len(places))
	for _, p := range places {
		require.NotEmpty(t, chineseRules[p.Name], p.Name)
		lines := strings.Split(p.function.Source, "\n")[p.First-p.function.FirstLine : p.Last-p.function.FirstLine+1]

		// The lines shown for a rule must record that it fires, or compute the decision on a vote or a pre-vote.
		require.Regexp(t, `fire\(Rule|= Rule|granted :=|yes :=`, strings.Join(lines, "\n"), p.Name)
	}
}

// The test writes x=7, crashes the leader, and reads x from the new leader. The read is the second request of the
// run, and must return 7.
func TestBothEnginesSurviveTheCrashOfTheirLeader(t *testing.T) {
	leads := func(n record.Node) bool { return n.Role == "leader" }
	for _, engine := range []string{"paper", "raft"} {
		for _, settings := range []string{"nodes=3", "nodes=9&prevote=1&checkquorum=1"} {
			query, acts := "engine="+engine+"&"+settings, ""
			run := fetch(t, query)
			// act applies a command to the node that leads at the end of the run, and returns the new
			// last step.
			act := func(command string) record.Step {
				end := run.Steps[len(run.Steps)-1]
				acts += fmt.Sprintf("%d "+command+",", end.Moves, 1+slices.IndexFunc(end.Nodes, leads))
				run = fetch(t, query+"&do="+url.QueryEscape(acts))
				return run.Steps[len(run.Steps)-1]
			}
			act("propose %d x=7")

			// Replies must also appear in the later half of the recorded messages, and not only at the start.
			isReply := func(m record.Message) bool { return m.Reply }
			require.True(t, slices.ContainsFunc(run.Messages[len(run.Messages)/2:], isReply), query)
			act("crash %d")
			end := act("read %d x")
			require.Equal(t, "get x", end.Requests[1].Command, query)
			require.Equal(t, "7", end.Requests[1].Response, query)
			require.Empty(t, end.Broken, query)
		}
	}
}

// An invalid query for a run must get status 400 and an error that stays short, even if the query is huge.
//
// The parameter "do" lists acts, which are commands that the reader adds to a run. For example, "1+crash+2"
// crashes S2 after the first move.
func TestABadRunIsRefused(t *testing.T) {
	for query, want := range map[string]string{
		"demo=../go.mod":                        "no demo",
		"demo=../../../labs/bugs/ch02":          "no demo",
		"demo=file":                             "no demo",
		"engine=etcd":                           "paper or raft",
		"nodes=63":                              "1 to 9",
		"nodes=0":                               "1 to 9",
		"do=crash":                              "is not an act",
		"do=1":                                  "is not an act",
		"do=-1+heal":                            "must follow move",
		"do=1+crash":                            "an argument is missing",
		"do=1+crash+1,2+propose+1+x=1":          "not running",
		"do=1+expect+linearizable":              "is not an act",
		"do=" + strings.Repeat("1+heal,", 1000): "at most 100",
		"do=1+heal+" + strings.Repeat("x", 1e6): "acts are short",
		"demo=" + strings.Repeat("%3Cb%3E", 99): "no demo",
	} {
		response := visit(thesePages(), "/en/run.json?"+query)
		require.Equal(t, http.StatusBadRequest, response.Code, want)
		require.Contains(t, response.Body.String(), want)
		require.Less(t, response.Body.Len(), 400, want)
	}
}

func TestThePlaygroundNeedsNoSources(t *testing.T) {
	require.Equal(t, http.StatusOK, visit(New(Options{}), "/zh-TW/playground").Code)
}

// Lesson 2 must link to the playground in the reader's language, and a lesson that does not ask for it must not.
func TestLesson2LeadsToThePlayground(t *testing.T) {
	const button = `class="button" href="/zh-CN/playground"`
	require.Contains(t, visit(thesePages(), "/zh-CN/ch02-raft/README.zh-CN.md").Body.String(), button)
	require.NotContains(t, visit(thesePages(), "/zh-CN/ch06-storage/README.zh-CN.md").Body.String(), button)
}
