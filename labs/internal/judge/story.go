package judge

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/labs/internal/track"
	"insideetcd/labs/own/node"
)

const (
	maxLineBytes  = 400    // longer lines in a failure report are truncated
	maxValueBytes = 20     // longer values in a replay are truncated
	maxStoryTurns = 20_000 // a failure report shows at most this many events and notes
)

// A turn is one item in a run's story, the record of everything that has happened. A turn is either an
// event at a node together with everything that the node wrote in response, or a note from the judge.
// Turns are formatted as text only when needed.
type turn struct {
	at      int64
	move    int // the value of run.moves
	node    int // 0 for a note that is not about a single node
	term    int // the node's term before the event
	event   node.Event
	isLate  bool // whether the event is the arrival of an old message
	effects []node.Effect
	log     []byte

	note *sentence // nil for an event
}

// note adds a remark about the whole cluster to the run's record of events.
func (r *run) note(text lang.Text, args ...any) { r.noteAt(&member{}, text, args...) }

// noteAt adds a remark about one member to the run's record of events.
func (r *run) noteAt(m *member, text lang.Text, args ...any) {
	if !r.hasFailed() {
		r.story = append(r.story, turn{at: r.now(), move: r.moves, node: m.id, note: &sentence{text, args}})
	}
}

// noteCuts adds a remark about the state of the network to the run's record of events. Each element of
// cuts is a link that is cut, given as the IDs of the sender and the receiver.
func (r *run) noteCuts(cuts [][2]uint64) {
	isOpen := func(from, to *member) bool {
		return !slices.Contains(cuts, [2]uint64{uint64(from.id), uint64(to.id)})
	}
	var open []string
	for _, a := range r.members {
		for _, b := range r.members {
			if isOpen(a, b) && !isOpen(b, a) {
				open = append(open, fmt.Sprintf("S%d→S%d", a.id, b.id))
			} else if isOpen(a, b) && a.id < b.id {
				open = append(open, fmt.Sprintf("S%d↔S%d", a.id, b.id))
			}
		}
	}

	switch {
	case len(cuts) == 0:
		r.note(allOpen)
	case len(open) == 0:
		r.note(allCut)
	default:
		r.note(someOpen, strings.Join(open, " "))
	}
}

// Event implements [trace.Sink]. It records the simulator's events, except for the start of a node, which
// [member.start] has recorded already.
func (r *run) Event(e trace.Event) {
	if e.Kind != trace.Start {
		r.recordEvent(e)
	}
}

// recordEvent passes an event to the recorder, if this part of the run is being recorded.
func (r *run) recordEvent(e trace.Event) {
	if r.recorder != nil && r.recorded.first <= r.moves && r.moves <= r.recorded.last {
		r.recorder.Event(e)
		r.hasNews = true
		if e.Kind == trace.Deliver && r.members[e.Node-1].isReplaying {
			r.preface = sentence{oldArrival, []any{e.Term}}
		}
	}
}

// caption adds a text about the step that has just been recorded, preceded by the step's preface if it has one.
func (r *run) caption(text lang.Text) record.Text {
	text.EN = r.preface.in(lang.English) + text.EN
	text.ZH = r.preface.in(lang.Traditional) + text.ZH
	r.preface = sentence{}
	return r.recorder.Add(text)
}

// picture returns the cluster's current state for replay in a browser.
func (r *run) picture() sim.Frame {
	f := r.bench.Frame()
	f.Cuts = r.director.cuts()
	for i, m := range r.members {
		f.Servers[i] = m.picture()
	}
	return f
}

// picture returns the node's last status, as the failure report shows it. The simulator's own view will not do,
// because it knows nothing about a node that is down.
func (m *member) picture() sim.ServerFrame {
	s := m.written
	f := sim.ServerFrame{Role: s.Role, Term: uint64(s.Term), Commit: uint64(s.Commit), Snapshot: uint64(s.Snapshot)}
	if m.process == nil || m.process.HasExited() {
		f.Role = sim.Down
	}
	for i, term := range s.Terms {
		f.Log = append(f.Log, sim.EntryFrame{Index: uint64(s.Snapshot + 1 + i), Term: uint64(term), Synced: true})
	}
	return f
}

// ticks converts a simulated time to a number of ticks.
func ticks(at int64) float64 { return float64(at) / sim.Tick }

// toJSON returns a value as a single line of JSON.
func toJSON(value any) string {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // cannot fail for the types of the protocol
	return strings.TrimSpace(text.String())
}

// names returns the names of the given members, sorted and separated by spaces, as in "S1 S3".
func names(members []*member) string {
	var all []string
	for _, m := range members {
		all = append(all, fmt.Sprint("S", m.id))
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

// statuses describes the last status of each node, one per line.
func (r *run) statuses() string {
	var lines []string
	for _, m := range r.members {
		if m.status.Role == "" {
			continue
		}
		line := fmt.Sprintf(" S%d  %s", m.id, describe(m.status))
		if m.process == nil {
			line += " (down)"
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

// describe formats a status as one line. Consecutive entries with the same term are grouped, so that
// "3-5/t2" means that entries 3 to 5 have term 2.
func describe(s node.Status) string {
	text := fmt.Sprintf("%s, term %d, leader %d, commit %d", s.Role, s.Term, s.Leader, s.Commit)
	if s.Snapshot > 0 {
		text += fmt.Sprintf(", snapshot %d/t%d", s.Snapshot, s.SnapshotTerm)
	}
	if len(s.Terms) > 0 {
		text += ", log"
	}

	first := 0
	for first < len(s.Terms) && len(text) < maxLineBytes {
		term := s.Terms[first]
		last := first
		for last+1 < len(s.Terms) && s.Terms[last+1] == term {
			last++
		}

		text += fmt.Sprint(" ", s.Snapshot+1+first)
		if last > first {
			text += fmt.Sprint("-", s.Snapshot+1+last)
		}
		text += fmt.Sprint("/t", term)
		first = last + 1
	}
	return text
}

// lines formats a turn as one line for the event, followed by one line for each of the node's effects.
// The result does not include the node's log output.
func (t turn) lines(in lang.Language) []string {
	lines := []string{"tick"}
	switch e := t.event; {
	case t.note != nil:
		lines[0] = t.note.in(in)
	case e.Start != nil:
		start := *e.Start
		start.Files = nil
		lines[0] = "start " + strings.Replace(toJSON(start), `,"files":null`, "", 1)
		for _, name := range slices.Sorted(maps.Keys(e.Start.Files)) {
			file := e.Start.Files[name]
			lines = append(lines, fmt.Sprintf("file %s: %d bytes, ending %q", name, len(file), tail(file)))
		}
	case e.Message != nil && t.isLate:
		lines[0] = fmt.Sprintf(lateMessage.In(in), e.Message.From, e.Message.Body)
	case e.Message != nil:
		lines[0] = fmt.Sprintf("← S%d %s", e.Message.From, e.Message.Body)
	case e.Request != nil:
		lines[0] = "request " + toJSON(e.Request)
	case e.Cancel != nil:
		lines[0] = fmt.Sprint("cancel ", *e.Cancel)
	case e.Synced != nil:
		lines[0] = fmt.Sprint("synced ", *e.Synced)
	}

	for _, e := range t.effects {
		switch {
		case e.Send != nil:
			lines = append(lines, fmt.Sprintf("→ S%d %s", e.Send.To, e.Send.Body))
		case e.Respond != nil:
			lines = append(lines, "respond "+toJSON(e.Respond))
		case e.Status != nil:
			lines = append(lines, "status "+describe(*e.Status))
		case len(e.Disk.Data) > 0:
			lines = append(lines, fmt.Sprintf("disk %s %s, %d bytes", e.Disk.Op, e.Disk.File, len(e.Disk.Data)))
		case e.Disk.Op == "sync":
			lines = append(lines, fmt.Sprintf("disk sync %s, id %d", e.Disk.File, e.Disk.ID))
		default:
			lines = append(lines, "disk "+toJSON(e.Disk))
		}
	}
	return lines
}

func tail(file []byte) []byte { return file[max(0, len(file)-40):] }

// changesNothing reports whether the node logged nothing, and did nothing other than send messages or reject a
// request with "not_leader".
func (t turn) changesNothing() bool {
	matters := func(e node.Effect) bool {
		return e.Status != nil || e.Disk != nil || (e.Respond != nil && e.Respond.Error != node.NotLeader)
	}
	return t.note == nil && t.event.Start == nil && len(t.log) == 0 && !slices.ContainsFunc(t.effects, matters)
}

// respondsTo reports whether the node responded to the given request, which may be nil, in this turn.
func (t turn) respondsTo(request *node.Request) bool {
	isResponse := func(e node.Effect) bool { return e.Respond != nil && e.Respond.ID == request.ID }
	return request != nil && slices.ContainsFunc(t.effects, isResponse)
}

// truncate shortens a line to at most limit bytes, and adds an ellipsis if it removed anything.
func truncate(line string, limit int) string {
	if len(line) > limit {
		return strings.ToValidUTF8(line[:limit], "") + "…"
	}
	return line
}

// padding matches the dots with which the judge makes a value long. It leaves shorter runs alone, because some messages
// quote only the first 300 characters of a node's output, and a count of their dots would be wrong.
var padding = regexp.MustCompile(`\.{300,}`)

var dotCount = lang.Text{EN: "(%d dots)", ZH: "（%d個點）"}

// explain says how the rule was broken, and by which node. It replaces the padding of a value with the number of its
// dots, because a wrong length may be the mistake.
func (f *failure) explain(in lang.Language) (detail string) {
	count := func(dots string) string { return fmt.Sprintf(dotCount.In(in), len(dots)) }
	for line := range strings.Lines(f.detail.in(in)) {
		line = padding.ReplaceAllStringFunc(line, count)
		detail += truncate(strings.TrimSuffix(line, "\n"), 5*maxLineBytes) + "\n"
	}
	detail = strings.TrimSpace(detail)
	if f.node != 0 {
		detail = fmt.Sprintf("S%d: %s", f.node, detail)
	}
	return detail
}

// report describes the run's failure in the student's language.
func (r *run) report() *track.Failure {
	f := r.failure
	return &track.Failure{
		Rule:      f.rule.name.In(r.In),
		Meaning:   f.rule.meaning.In(r.In),
		Safety:    f.rule.safety,
		Detail:    f.explain(r.In),
		Hints:     r.hints(),
		Seed:      r.seed,
		Nodes:     r.plan.Nodes,
		Story:     r.steps(),
		Recording: r.recording,
	}
}

// numbers matches all numbers except those in names such as S2.
var numbers = regexp.MustCompile(`\b\d+|/t\d+`)

// steps formats the last events of a failed run. It leaves out the ticks on which a node did nothing.
func (r *run) steps() (steps []track.Step) {
	story := r.story[max(0, len(r.story)-maxStoryTurns):]
	seen := map[string]int{} // how often each step has occurred, ignoring its numbers
	for i, t := range story {
		isLast := i == len(story)-1
		isIdleTick := t.event.Tick && len(t.effects) == 0 && len(t.log) == 0
		if isIdleTick && !isLast {
			continue
		}

		lines := t.lines(r.In)
		for line := range bytes.Lines(t.log) {
			lines = append(lines, track.LogMark+strings.TrimRight(string(line), "\r\n"))
		}
		for j, line := range lines {
			lines[j] = truncate(line, maxLineBytes)
		}

		// A step in which a node only sends something may be a decisive vote, or just another heartbeat. It is
		// routine if the node has already done the same in this term. Before a liveness failure, the cluster may have
		// gone around in circles for a long time, so other steps that keep recurring are routine too.
		shape := numbers.ReplaceAllString(strings.Join(lines, ""), "")
		shapeInTerm := fmt.Sprint(t.node, t.term, shape)
		seen[shape]++
		seen[shapeInTerm]++
		routine := t.changesNothing() && (len(t.effects) == 0 || seen[shapeInTerm] > 1)
		if r.failure.rule == liveness {
			routine = routine || t.note == nil && seen[shape] > 3
		} else if isLast || story[len(story)-1].respondsTo(t.event.Request) {
			routine = false // This is the step that broke the rule, or the request that led to it.
		}
		steps = append(steps, track.Step{Tick: ticks(t.at), Node: t.node, Lines: lines, Routine: routine})
	}
	return steps
}

// difference describes the first line in which two runs of the same plan differ. It returns "" if
// there is no such line.
func difference(a, b *run) string {
	for i := range min(len(a.story), len(b.story)) {
		t := a.story[i]
		first := append(t.lines(a.In), "done")
		second := append(b.story[i].lines(a.In), "done")
		for n := range min(len(first), len(second)) {
			if first[n] != second[n] {
				return fmt.Sprintf(differs.In(a.In), a.seed, t.node, ticks(t.at),
					truncate(first[0], maxLineBytes),
					truncate(first[n], maxLineBytes),
					truncate(second[n], maxLineBytes))
			}
		}
	}
	return ""
}

// These are the notes that the judge adds to a run's record of events.
var (
	allOpen       = lang.Text{EN: "All links are open.", ZH: "所有節點之間的網路都已連通。"}
	allCut        = lang.Text{EN: "All links are cut.", ZH: "所有節點之間的網路都已斷開。"}
	someOpen      = lang.Text{EN: "Only these links are open: %s", ZH: "只有這些節點之間的網路是通的：%s"}
	clocksRun     = lang.Text{EN: "Only these clocks are running: %s", ZH: "只有這些節點的時鐘在走：%s"}
	lateMessage   = lang.Text{EN: "← S%d (late) %s", ZH: "← S%d（遲到）%s"}
	oldArrival    = lang.Text{EN: "An old message from term %d arrives. ", ZH: "網路送來任期%d的舊訊息。"}
	faultsEnd     = lang.Text{EN: "All faults end.", ZH: "所有故障都結束了。"}
	diskResumes   = lang.Text{EN: "its syncs complete again", ZH: "sync恢復正常"}
	crashes       = lang.Text{EN: "power failure", ZH: "斷電"}
	diskStalls    = lang.Text{EN: "from now on, its syncs do not complete", ZH: "從現在起，sync一直卡住，無法完成"}
	sizeUnlimited = lang.Text{EN: "large messages reach it again", ZH: "又能收到大訊息了"}
	sizeLimited   = lang.Text{
		EN: "from now on, messages of more than %d bytes do not reach it",
		ZH: "從現在起，收不到超過%d位元組的訊息",
	}
	responseLost = lang.Text{
		EN: "Client %d will send its write again, as if the response had been lost.",
		ZH: "客戶端%d假裝沒有收到回應，將重發同一個寫請求。",
	}
	lateCopy = lang.Text{
		EN: "A late copy of an earlier write of client %d arrives.",
		ZH: "客戶端%d以前發過的一個寫請求，現在又到達了一次。",
	}

	differs = lang.Text{
		EN: "Two runs with seed %d differ, starting at S%d, tick %.2f:\n event   %s\n first   %s\n second  %s\nThe most likely cause is iterating over a map or a set. Other causes are reading a real clock or a real file, and random numbers that do not come from the seed. This costs no points, but failures cannot be shrunk and may not be reproducible.",
		ZH: "用種子%d跑了兩遍，節點的行為卻不一樣。第一處差異出現在S%d，tick %.2f：\n 事件    %s\n 第一遍  %s\n 第二遍  %s\n最常見的原因是走訪map或set時順序不固定。也可能是讀了真正的時鐘或檔案，或者亂數沒有用seed做種子。這不會扣分，但評測程式無法精簡失敗的過程，失敗也不一定能重現。",
	}
)
