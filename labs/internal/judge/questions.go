package judge

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/node"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/texts"
	"insideetcd/labs/internal/track"
)

const (
	shownSteps    = 2 // how many of a node's earlier steps a question shows
	shownRequests = 8 // the most requests that a question about stage 1 shows
)

// A situation is a turn, together with the node's status before and after it.
type situation struct {
	turn
	before, after node.Status
	request       node.Request // the request that arrived in this turn, if any
}

// is reports whether the situation is of the given kind. The kinds rely only on the protocol, so they apply
// to a node of any design, in any language.
func (s situation) is(kind string) bool {
	before, after := s.before, s.after
	leads := after.Role == "leader"
	follows := after.Role == "follower" && s.event.Message != nil
	switch kind {
	case "campaign":
		return after.Role == "candidate" && after.Term > before.Term
	case "victory":
		return leads && before.Role == "candidate"
	case "new term":
		return follows && after.Term > before.Term
	case "leader commits":
		return leads && after.Commit > before.Commit
	case "follower commits":
		return follows && after.Commit > before.Commit
	case "follower appends":
		return follows && len(after.Terms) > len(before.Terms)
	case "snapshot taken":
		return leads && after.Snapshot > before.Snapshot
	case "snapshot received":
		return follows && after.Snapshot > before.Snapshot+len(before.Terms)
	case "restart with log":
		return s.event.Start != nil && len(after.Terms) > 0
	case "restart with snapshot":
		return s.event.Start != nil && after.Snapshot > 0
	case "transaction":
		return len(s.request.Compare) > 0
	case "serializable range":
		return after.Role == "follower" && s.request.Serializable
	case s.request.Op + " at leader":
		return leads && !s.request.Serializable
	}
	return kind == s.request.Op
}

// A topic is an exam question that can be asked about any situation of a certain kind.
type topic struct {
	When          string // the kind of situation; see [situation.is]
	Asked, Answer lang.Text
}

// topicsJSON maps each stage to its topics.
//
//go:embed topics.json
var topicsJSON []byte

// Questions runs the stage's checks until it has found a situation for each of the stage's topics, or has
// used up the trial's seeds. If a run fails before then, the last question is about that failure.
func (Judge) Questions(ctx context.Context, request track.Trial) (questions []report.ExamQuestion, _ error) {
	var topics map[int][]topic
	if err := json.Unmarshal(topicsJSON, &topics); err != nil {
		return nil, err
	}

	open := topics[request.Stage]
	stage := checks[request.Stage]
	t := trial{Trial: request, ctx: ctx}
	stop := t.startSpares()
	defer stop()

	for i := 0; i < request.Runs*len(stage) && len(open) > 0; i++ {
		t.check = stage[i%len(stage)]
		r := t.play(t.drawPlan(t.Seed+uint64(i)), 0)
		if r.err != nil {
			return nil, r.err
		}
		if r.failure != nil {
			f := r.report()
			return append(questions, report.ExamQuestion{
				Asked:  whatWentWrong.In(t.In),
				Shown:  track.Tell(f.Short()),
				Answer: f.Summary(t.In),
			}), nil
		}

		// Ask only one question about each run, because one excerpt could give away the answer to another.
		for j, topic := range open {
			if q, found := r.question(topic); found {
				questions = append(questions, q)
				open = slices.Delete(open, j, j+1)
				break
			}
		}
	}
	return questions, nil
}

// question returns a question about the last situation of the run that fits the topic, if there is one. The
// question shows what led up to that situation, and the answer shows what the node then did.
func (r *run) question(about topic) (q report.ExamQuestion, found bool) {
	story, shown := r.story, shownSteps
	if r.Stage == 1 { // to predict a response of the store, the student has to see all earlier requests
		story, shown = r.firstRequests(), shownRequests
	}

	statuses := map[int]node.Status{}
	steps := map[int][]track.Step{}
	for _, t := range story {
		s := situation{turn: t, before: statuses[t.node]}
		for _, e := range t.effects {
			if e.Status != nil {
				statuses[t.node] = *e.Status
			}
		}
		s.after = statuses[t.node]
		if t.event.Request != nil {
			s.request = *t.event.Request
		}
		if t.changesNothing() && !s.is(about.When) {
			continue
		}

		earlier := steps[t.node]
		steps[t.node] = append(earlier, r.step(t))
		if !s.is(about.When) {
			continue
		}

		s.effects = nil
		excerpt := append(slices.Clone(earlier[max(0, len(earlier)-shown):]), r.step(s.turn))
		q.Asked = about.Asked.In(r.In)
		q.Shown = track.Tell(excerpt)
		if r.Stage > 1 {
			q.Shown += fmt.Sprintf(statusBefore.In(r.In), len(r.members), t.node, describe(s.before))
		}
		q.Answer = track.Tell(steps[t.node][len(earlier):]) + "\n" + texts.Page(about.Answer.In(r.In))
		found = true
	}
	return q, found
}

// firstRequests returns a turn for each of the first requests that were executed, with the response as its
// only effect. This hides the election and the log of a node that already implements later stages.
func (r *run) firstRequests() (turns []turn) {
	arrivals := map[int]turn{}
	for _, t := range r.story {
		if t.event.Request != nil {
			arrivals[t.event.Request.ID] = t
		}
		for _, e := range t.effects {
			if e.Respond != nil && e.Respond.Error != node.NotLeader && len(turns) < shownRequests {
				arrival := arrivals[e.Respond.ID]
				arrival.effects = []node.Effect{e}
				turns = append(turns, arrival)
			}
		}
	}
	return turns
}

// encodedData matches a long string of base64, which would only clutter an exam sheet.
var encodedData = regexp.MustCompile(`[\w+/=]{40,}`)

// step formats a turn without the node's log output.
func (r *run) step(t turn) track.Step {
	lines := t.lines(r.In)
	for i, line := range lines {
		lines[i] = truncate(encodedData.ReplaceAllString(line, "…"), 5*maxLineBytes)
	}
	return track.Step{Tick: ticks(t.at), Node: t.node, Lines: lines}
}

var (
	whatWentWrong = lang.Text{
		EN: "The node broke a rule in this run. Which rule was it, and how would you find the cause?",
		ZH: "節點在這次執行中違反了一條規則。是哪一條？你會怎樣查找原因？",
	}
	statusBefore = lang.Text{
		EN: "\nThe cluster has %d nodes. Before the last event, the status of S%d was:\n  %s",
		ZH: "\n叢集共有%d個節點。最後一個事件發生之前，S%d的狀態是：\n  %s",
	}
)
