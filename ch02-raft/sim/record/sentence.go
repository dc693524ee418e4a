package record

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/sim"
)

// describe fills in the text fields of step from the events of the current move.
func (r *Recorder) describe(step *Step, command string, history []sim.Op) {
	// A stale read does not end the run, so there may have been one among the moves that were skipped.
	wasStale := func(op sim.Op) bool { return op.Outcome == sim.Answered && isStale(history, op.ID) }
	if len(r.Steps) == 0 && slices.ContainsFunc(history, wasStale) {
		step.Broken = r.Add(invariant(sim.Linearizability))
	}

	sentence, about, routine := r.sentence(command)
	for _, e := range r.events {
		switch {
		case e.Kind == trace.Send && (command != "" || len(r.events) > 1):
			// The animation already shows the message.
		case e.Kind == trace.Deliver && strings.Contains(e.Text, e.Msg) && !r.Opaque:
			// The engine's own text describes the whole message.
			step.Lines = append(step.Lines, e.Text)
		case e.Kind == trace.Start && r.Opaque:
			// The usual line says what the node has found on its disk.
			step.Lines = append(step.Lines, fmt.Sprintf("S%d starts", e.Node))
		case e.Kind == trace.Saved && r.Opaque:
			// Only the ID of the sync is known, and not what it has saved.
			step.Lines = append(step.Lines, fmt.Sprintf("S%d synced %d", e.Node, e.Value))
		default:
			step.Lines = append(step.Lines, Line(e))
		}

		switch {
		case e.Kind == trace.Rule && outranks(e.Text, step.Rule):
			step.Rule = &Rule{Name: e.Text, Node: e.Node, Values: e.Values}
		case e.Kind == trace.Return && isStale(history, e.Value):
			sentence, about = staleRead, e
			step.Broken = r.Add(invariant(sim.Linearizability))
		case e.Kind == trace.Violation:
			broken := sim.Invariant(e.Value)
			sentence, about = cmp.Or(violations[broken].sentence, violated), e
			step.Broken = r.Add(invariant(broken))
			step.Story = r.Add(lang.Text{EN: e.Text, ZH: e.Text})
			if broken == sim.StableStorage && e.Node != 0 {
				step.Nodes[e.Node-1].Writing = true // otherwise its vote would be drawn as saved
			}
		}
	}

	if step.Lines == nil {
		step.Lines = []string{cmp.Or(command, "tick")}
	}
	step.Sentence = r.Add(fill(sentence, about))
	step.Subject = about.Node
	step.Routine = routine
}

// Line formats an event the way a script prints it.
func Line(e trace.Event) string {
	switch {
	case e.Kind == trace.Deliver:
		what := strings.TrimPrefix(trace.Sentence(e), fmt.Sprintf("← S%d ", e.Peer))
		return fmt.Sprintf("S%d → S%d %s", e.Peer, e.Node, what)
	case e.Kind == trace.Drop:
		return fmt.Sprintf("S%d ✗ S%d %s term %d: %s", e.Peer, e.Node, e.Msg, e.Term, e.Text)
	case e.Kind == trace.Apply && e.Text == "":
		return fmt.Sprintf("S%d applies %d: nothing, the leader's first entry", e.Node, e.Index)
	case e.Node == 0:
		return trace.Sentence(e)
	default:
		return fmt.Sprintf("S%d %s", e.Node, trace.Sentence(e))
	}
}

// commonRules lists the Raft rules that usually accompany a more interesting rule. A step of the
// animation shows one of these common rules only if no other rule was followed.
var commonRules = []string{"All servers 1", "All servers 2", "Leaders 3", "Leaders 3 success"}

// outranks reports whether the named rule should be shown instead of current, which may be nil.
func outranks(name string, current *Rule) bool {
	return current == nil || slices.Contains(commonRules, current.Name) && !slices.Contains(commonRules, name)
}

// isStale reports whether a request is a read that missed a write which was acknowledged before the
// read began. Unlike the full search in sim.Linearizable, this check is fast for any history.
func isStale(history []sim.Op, request uint64) bool {
	if request == 0 || request > uint64(len(history)) {
		return false
	}
	read := history[request-1]
	return read.Kind == "get" && slices.ContainsFunc(history, func(w sim.Op) bool {
		return w.Kind == "put" && w.Key == read.Key && w.Outcome == sim.Answered &&
			w.Return < read.Call && w.Index > read.Index
	})
}

// sentence picks the most important event of the current step, and returns the template of a sentence
// that describes the event. If no event has a template, the sentence describes the command instead.
func (r *Recorder) sentence(command string) (text lang.Text, about trace.Event, routine bool) {
	for _, s := range eventSentences {
		for _, e := range r.events {
			if e.Kind == s.kind && (s.only == nil || s.only(r, e)) {
				isMessage := e.Kind == trace.Send || e.Kind == trace.Deliver || e.Kind == trace.Drop
				return s.text, e, isMessage && s.only == nil
			}
		}
	}

	verb, _, _ := strings.Cut(command, " ")
	text = cmp.Or(commandSentences[verb], nothingChanges)
	return text, about, text == timePasses || text == nothingChanges
}

// fill replaces the placeholders in a template, such as {node}, with the fields of an event.
func fill(text lang.Text, e trace.Event) lang.Text {
	fields := [...]struct {
		name  string
		value any
	}{
		{"{node}", e.Node},
		{"{peer}", e.Peer},
		{"{term}", e.Term},
		{"{index}", e.Index},
		{"{last}", e.Last},
		{"{request}", e.Value},
		{"{message}", e.Msg},
		{"{text}", e.Text},
	}
	in := func(sentence string) string {
		for _, field := range fields {
			if strings.Contains(sentence, field.name) {
				sentence = strings.ReplaceAll(sentence, field.name, fmt.Sprint(field.value))
			}
		}
		return sentence
	}
	return lang.Text{EN: in(text.EN), ZH: in(text.ZH)}
}

func invariant(i sim.Invariant) lang.Text {
	return lang.Text{EN: i.String(), ZH: fmt.Sprintf("違反不變量%d：%s", int(i), cmp.Or(violations[i].chinese, "引擎的約定"))}
}

func becomes(role sim.Role) func(*Recorder, trace.Event) bool {
	return func(_ *Recorder, e trace.Event) bool { return e.Text == role.String() }
}

func fires(rule string) func(*Recorder, trace.Event) bool {
	return func(_ *Recorder, e trace.Event) bool { return e.Text == rule }
}

func campaigns(_ *Recorder, e trace.Event) bool  { return e.Peer == e.Node }
func hasPeer(_ *Recorder, e trace.Event) bool    { return e.Peer != 0 }
func hasEntries(_ *Recorder, e trace.Event) bool { return e.Last != 0 }
func hasText(_ *Recorder, e trace.Event) bool    { return e.Text != "" }

func isFirstStep(r *Recorder, _ trace.Event) bool { return len(r.Steps) == 0 }

// hasUnknownDisk reports whether nothing may be said about a node's disk, or even that the node has one.
func hasUnknownDisk(r *Recorder, _ trace.Event) bool { return r.Opaque }

// mayLackVotes reports whether a node has become the leader, which a bug may let it do without a majority.
func mayLackVotes(r *Recorder, e trace.Event) bool {
	return r.Suspect && e.Text == sim.Leader.String()
}

// mayBeOldVote reports whether a follower's vote may be left over from an earlier term, because of a bug.
func mayBeOldVote(r *Recorder, e trace.Event) bool {
	return r.Suspect && e.Peer != 0 && r.current[e.Node-1].Role == sim.Follower.String()
}

func isRefused(r *Recorder, e trace.Event) bool { return r.ended.Seq == e.Value && r.ended.Refusal }

func isVote(r *Recorder, e trace.Event) bool {
	return r.ended.Seq == e.Value && r.ended.Reply &&
		strings.Contains(e.Msg, "Vote") && !strings.Contains(e.Msg, "Pre")
}

func isRefusal(r *Recorder, e trace.Event) bool {
	at, known := r.sent[e.Seq]
	return known && r.Messages[at].Refusal
}

// eventSentences holds the sentence templates that describe events, most important first. A template
// applies to all events of its kind, unless the "only" field holds a function that narrows them down.
var eventSentences = []struct {
	kind trace.Kind
	only func(*Recorder, trace.Event) bool
	text lang.Text
}{
	{trace.Crash, hasUnknownDisk, lang.Text{
		EN: "S{node} crashes. The picture shows its last status.",
		ZH: "S{node}當機，圖中是它最後一次報告的狀態。",
	}},
	{trace.Crash, nil, lang.Text{EN: "S{node} crashes. Only its disk remains.", ZH: "S{node}當機，只剩下磁碟上的資料。"}},
	{trace.Start, isFirstStep, lang.Text{EN: "S{node} starts.", ZH: "S{node}啟動。"}},
	{trace.Start, hasUnknownDisk, lang.Text{EN: "S{node} restarts.", ZH: "S{node}重新啟動。"}},
	{trace.Start, nil, lang.Text{EN: "S{node} restarts from its disk.", ZH: "S{node}用磁碟上的資料重新啟動。"}},
	{trace.Role, mayLackVotes, lang.Text{
		EN: "S{node} becomes the leader of term {term}.",
		ZH: "S{node}成為任期{term}的Leader。",
	}},
	{trace.Role, becomes(sim.Leader), lang.Text{
		EN: "S{node} has a majority of the votes, and leads term {term}.",
		ZH: "S{node}得到多數選票，成為任期{term}的Leader。",
	}},
	{trace.Fault, nil, lang.Text{EN: "The simulator acts: {text}.", ZH: "模擬器的動作：{text}。"}},
	{trace.Run, nil, lang.Text{EN: "The trace of {text} begins.", ZH: "{text}的軌跡由此開始。"}},
	{trace.Install, nil, lang.Text{
		EN: "S{node} replaces its state with the snapshot up to {index}.",
		ZH: "S{node}用到索引{index}為止的快照取代自己的狀態。",
	}},
	{trace.Compact, nil, lang.Text{
		EN: "S{node} replaces its log up to {index} with a snapshot.",
		ZH: "S{node}用快照取代到索引{index}為止的日誌。",
	}},
	{trace.Refuse, nil, lang.Text{EN: "S{node} refuses request #{request}.", ZH: "S{node}拒絕請求#{request}。"}},
	{trace.Timeout, nil, lang.Text{EN: "The client stops waiting for request #{request}.", ZH: "客戶端不再等待請求#{request}。"}},
	{trace.Commit, nil, lang.Text{EN: "S{node} commits up to entry {last}.", ZH: "S{node}提交到條目{last}。"}},
	{trace.Return, hasText, lang.Text{
		EN: "S{node} answers request #{request}: {text}.",
		ZH: "S{node}回覆請求#{request}：{text}。",
	}},
	{trace.Return, nil, lang.Text{EN: "S{node} answers request #{request}.", ZH: "S{node}回覆請求#{request}。"}},
	{trace.Call, hasText, lang.Text{
		EN: "A client sends S{node} a request: {message} {text}.",
		ZH: "客戶端向S{node}送出請求：{message} {text}。",
	}},
	{trace.Call, nil, lang.Text{EN: "A client sends S{node} a request: {message}.", ZH: "客戶端向S{node}送出請求：{message}。"}},
	{trace.Term, mayBeOldVote, lang.Text{
		EN: "S{node} is a follower in term {term}, and its vote is for S{peer}.",
		ZH: "S{node}是任期{term}的Follower，它記錄的投票對象是S{peer}。",
	}},
	{trace.Term, campaigns, lang.Text{
		EN: "S{node} enters term {term}, and starts an election.",
		ZH: "S{node}進入任期{term}，發起選舉。",
	}},
	{trace.Role, becomes(sim.PreCandidate), lang.Text{
		EN: "S{node} asks whether it could win, and stays in term {term}.",
		ZH: "S{node}先詢問自己能不能當選，任期仍然是{term}。",
	}},
	{trace.Term, hasPeer, lang.Text{
		EN: "S{node} votes for S{peer} in term {term}.",
		ZH: "S{node}在任期{term}投票給S{peer}。",
	}},
	{trace.Rule, fires("RequestVote receiver 2 voted"), lang.Text{
		EN: "S{node} denies its vote: it has already voted in this term, or still hears from a leader.",
		ZH: "S{node}不投票：這個任期已經投過票，或是還連得上Leader。",
	}},
	{trace.Rule, fires("RequestVote receiver 2 old log"), lang.Text{
		EN: "S{node} denies its vote: the candidate's log is behind its own.",
		ZH: "S{node}不投票：Candidate的日誌比自己的舊。",
	}},
	{trace.Rule, fires("Leaders 4 old term"), lang.Text{
		EN: "A majority has an entry of an earlier term. S{node} does not commit it.",
		ZH: "多數節點有較早任期的條目，但是S{node}不提交它。",
	}},
	{trace.Send, isRefusal, lang.Text{EN: "S{node} rejects the message from S{peer}.", ZH: "S{node}拒絕S{peer}的訊息。"}},
	{trace.Save, hasEntries, lang.Text{
		EN: "S{node} writes the entries up to {last} to its disk.",
		ZH: "S{node}把到索引{last}為止的條目寫入磁碟。",
	}},
	{trace.Append, nil, lang.Text{EN: "S{node} appends entry {index}.", ZH: "S{node}加入條目{index}。"}},
	{trace.Role, becomes(sim.Candidate), lang.Text{
		EN: "S{node} is a candidate in term {term}.",
		ZH: "S{node}是任期{term}的Candidate。",
	}},
	{trace.Role, hasPeer, lang.Text{
		EN: "S{node} follows S{peer} in term {term}.",
		ZH: "S{node}得知S{peer}是任期{term}的Leader。",
	}},
	{trace.Role, nil, lang.Text{
		EN: "S{node} is a follower in term {term}, and does not know of a leader.",
		ZH: "S{node}是任期{term}的Follower，不知道誰是Leader。",
	}},
	{trace.Drop, nil, lang.Text{
		EN: "{message} from S{peer} does not reach S{node}.",
		ZH: "S{peer}的{message}沒有送達S{node}。",
	}},
	{trace.Deliver, isRefused, lang.Text{EN: "S{node} learns that S{peer} has refused.", ZH: "S{node}得知S{peer}拒絕了。"}},
	{trace.Deliver, isVote, lang.Text{EN: "S{node} receives a vote from S{peer}.", ZH: "S{node}收到S{peer}的一票。"}},
	{trace.Deliver, nil, lang.Text{EN: "S{node} receives {message} from S{peer}.", ZH: "S{node}收到S{peer}的{message}。"}},
	{trace.Term, nil, lang.Text{EN: "S{node} enters term {term}.", ZH: "S{node}進入任期{term}。"}},
	{trace.Apply, nil, lang.Text{EN: "S{node} applies entry {index}.", ZH: "S{node}套用條目{index}。"}},
	{trace.Saved, hasUnknownDisk, lang.Text{
		EN: "S{node}'s sync with ID {request} has completed.",
		ZH: "S{node}的sync（ID為{request}）完成了。",
	}},
	{trace.Saved, nil, lang.Text{EN: "S{node}'s disk has finished writing.", ZH: "S{node}的磁碟寫完了。"}},
	{trace.Send, nil, lang.Text{EN: "S{node} sends {message}.", ZH: "S{node}送出{message}。"}},
	{trace.Save, nil, lang.Text{EN: "S{node} writes to its disk.", ZH: "S{node}寫入磁碟。"}},
}

var (
	staleRead = lang.Text{
		EN: "S{node} answers {text}, although a newer write was acknowledged.",
		ZH: "較新的寫入已經確認，S{node}卻回覆{text}。",
	}
	violated       = lang.Text{EN: "An invariant is violated, and the run ends.", ZH: "不變量被破壞，執行到此結束。"}
	nothingChanges = lang.Text{EN: "Nothing changes.", ZH: "沒有任何變化。"}
	timePasses     = lang.Text{EN: "Time passes.", ZH: "時間過去了。"}
	networkSplits  = lang.Text{EN: "The network is cut, and no node is told.", ZH: "網路斷了，節點不會收到任何通知。"}
)

// commandSentences maps the name of a script command to the sentence that is shown when the command
// produces no events.
var commandSentences = map[string]lang.Text{
	"tick": timePasses, "run": timePasses, "campaign": timePasses, "elect": timePasses,
	"partition": networkSplits, "isolate": networkSplits, "cut": networkSplits,

	"cluster": {EN: "The cluster has just started, and has no leader.", ZH: "叢集剛啟動，還沒有Leader。"},
	"delay":   {EN: "The message is held up for 10 ticks, so later ones can overtake it.", ZH: "這則訊息被延遲10個tick，後發的訊息可能比它先到。"},
	"heal":    {EN: "The network works again.", ZH: "網路恢復了。"},
	"slow":    {EN: "A disk becomes slow: its writes do not finish.", ZH: "有個磁碟變慢了，寫入遲遲無法完成。"},
	"fast":    {EN: "The disk is fast again.", ZH: "磁碟恢復正常。"},

	"transfer": {EN: "A transfer of leadership is requested.", ZH: "請求轉移Leader。"},
}

// violations holds the Chinese name of each invariant, and a sentence that describes its violation.
var violations = map[sim.Invariant]struct {
	chinese  string
	sentence lang.Text
}{
	sim.ElectionSafety: {"選舉安全性", lang.Text{
		EN: "A term has a second leader: S{node}.",
		ZH: "同一個任期出現了第二個Leader：S{node}。",
	}},
	sim.LeaderAppendOnly: {"Leader只追加", lang.Text{
		EN: "The leader S{node} has lost an entry of its own log.",
		ZH: "Leader S{node}的日誌少了一個條目。",
	}},
	sim.LogMatching: {"日誌匹配", lang.Text{
		EN: "Two logs have the same entry, and yet they differ.",
		ZH: "兩份日誌有相同的條目，內容卻不一致。",
	}},
	sim.LeaderCompleteness: {"Leader完整性", lang.Text{
		EN: "S{node} is the leader, but lacks a committed entry.",
		ZH: "S{node}是Leader，卻缺少已提交的條目。",
	}},
	sim.StateMachineSafety: {"狀態機安全性", lang.Text{
		EN: "S{node} commits or applies a wrong entry.",
		ZH: "S{node}提交或套用了不該有的條目。",
	}},
	sim.Monotonic: {"任期與提交不倒退", lang.Text{
		EN: "S{node} has gone back on a term, a vote or a commit.",
		ZH: "S{node}的任期、投票或提交倒退了。",
	}},
	sim.NothingAcknowledgedLost: {"已確認的寫入不遺失", lang.Text{
		EN: "A committed entry is lost, or can still be lost.",
		ZH: "已提交的條目已經遺失，或者可能遺失。",
	}},
	sim.StableStorage: {"狀態的持久化", lang.Text{
		EN: "S{node} has not saved everything that must survive a crash.",
		ZH: "S{node}沒有把必須保留的狀態全部寫入磁碟。",
	}},
	sim.Liveness: {"活性", lang.Text{
		EN: "All faults have ended, but the cluster does not recover.",
		ZH: "所有故障都結束了，叢集卻沒有恢復。",
	}},
	sim.Linearizability: {"線性一致性", lang.Text{
		EN: "No order of the requests explains their answers.",
		ZH: "請求的任何順序都無法解釋這些回覆。",
	}},
}
