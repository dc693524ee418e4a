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
	"insideetcd/final/node"
	"insideetcd/labs/internal/track"
)

const (
	lineBytes = 400
	toldTurns = 20_000
)

// turn is an event at a node with all that it has caused, or a note of the judge. It is put into words only after a failure.
type turn struct {
	at      int64
	node    int
	event   node.Event
	effects []node.Effect
	log     []byte

	note *sentence
}

func (r *run) note(text lang.Text, args ...any) { r.noteAt(&member{}, text, args...) }

func (r *run) noteAt(m *member, text lang.Text, args ...any) {
	if !r.isOver() {
		r.story = append(r.story, turn{at: r.now(), node: m.id, note: &sentence{text, args}})
	}
}

func (r *run) noteCuts(cuts [][2]uint64) {
	var open []string
	for _, a := range r.members {
		for _, b := range r.members {
			there, back := !slices.Contains(cuts, [2]uint64{uint64(a.id), uint64(b.id)}), !slices.Contains(cuts, [2]uint64{uint64(b.id), uint64(a.id)})
			if there && !back {
				open = append(open, fmt.Sprintf("S%d→S%d", a.id, b.id))
			} else if there && a.id < b.id {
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

// Event makes a run the sink of the simulator.
func (r *run) Event(e trace.Event) {
	if r.recorder != nil && r.moves >= r.recordFrom {
		r.recorder.Event(e)
		r.hasNews = true
	}
	if e.Kind == trace.Fault && e.Msg == "calm" && r.check.faults {
		r.note(faultsEnd)
	}
}

// picture returns the simulator's frame, which knows nothing of a node's disk. An entry is drawn as on it if no sync is under way.
func (r *run) picture() sim.Frame {
	f := r.frame()
	for _, s := range f.Servers {
		for i := range s.Log {
			s.Log[i].Synced = r.Stage >= 4 && s.Writing == 0
		}
	}
	return f
}

func ticks(at int64) float64 { return float64(at) / sim.Tick }

// compact returns a value as JSON.
func compact(value any) string {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // all values here have come from JSON
	return strings.TrimSpace(text.String())
}

func names(members []*member) string {
	var all []string
	for _, m := range members {
		all = append(all, fmt.Sprint("S", m.id))
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

func (r *run) statuses() (text string) {
	for _, m := range r.members {
		if m.status.Role != "" {
			text += fmt.Sprintf(" S%d  %s%s\n", m.id, describe(m.status), map[bool]string{true: " (down)"}[m.process == nil])
		}
	}
	return strings.TrimSuffix(text, "\n")
}

// describe returns a status in one line. 3-5/t2 are the entries 3 to 5, of term 2.
func describe(s node.Status) string {
	text := fmt.Sprintf("%s, term %d, leader %d, commit %d", s.Role, s.Term, s.Leader, s.Commit)
	if s.Snapshot > 0 {
		text += fmt.Sprintf(", snapshot %d/t%d", s.Snapshot, s.SnapshotTerm)
	}
	if len(s.Terms) > 0 {
		text += ", log"
	}
	for first, i := 0, 0; i < len(s.Terms) && len(text) < lineBytes; i++ {
		if i+1 < len(s.Terms) && s.Terms[i+1] == s.Terms[i] {
			continue
		}
		if text += fmt.Sprint(" ", s.Snapshot+first+1); first < i {
			text += fmt.Sprint("-", s.Snapshot+i+1)
		}
		text, first = text+fmt.Sprint("/t", s.Terms[i]), i+1
	}
	return text
}

// lines returns a turn in the words of the protocol, without the node's log.
func (t turn) lines(in lang.Language) []string {
	lines := []string{"tick"}
	switch e := t.event; {
	case t.note != nil:
		lines[0] = t.note.in(in)
	case e.Start != nil:
		start := *e.Start
		start.Files = nil
		lines[0] = "start " + strings.Replace(compact(start), `,"files":null`, "", 1)
		for _, name := range slices.Sorted(maps.Keys(e.Start.Files)) {
			lines = append(lines, fmt.Sprintf("file %s: %d bytes, ending %q", name, len(e.Start.Files[name]), tail(e.Start.Files[name])))
		}
	case e.Message != nil:
		lines[0] = fmt.Sprintf("← S%d %s", e.Message.From, e.Message.Body)
	case e.Request != nil:
		lines[0] = "request " + compact(e.Request)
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
			lines = append(lines, "respond "+compact(e.Respond))
		case e.Status != nil:
			lines = append(lines, "status "+describe(*e.Status))
		case len(e.Disk.Data) > 0:
			lines = append(lines, fmt.Sprintf("disk %s %s, %d bytes", e.Disk.Op, e.Disk.File, len(e.Disk.Data)))
		case e.Disk.Op == "sync":
			lines = append(lines, fmt.Sprintf("disk sync %s, id %d", e.Disk.File, e.Disk.ID))
		default:
			lines = append(lines, "disk "+compact(e.Disk))
		}
	}
	return lines
}

func tail(file []byte) []byte { return file[max(0, len(file)-40):] }

func (t turn) isRoutine() bool {
	matters := func(e node.Effect) bool {
		return e.Status != nil || e.Respond != nil && e.Respond.Error != node.NotLeader || e.Disk != nil
	}
	return t.note == nil && t.event.Start == nil && len(t.log) == 0 && !slices.ContainsFunc(t.effects, matters)
}

func cut(line string, most int) string {
	if len(line) > most {
		return strings.ToValidUTF8(line[:most], "") + "…"
	}
	return line
}

var numbers = regexp.MustCompile(`\d+`)

func (r *run) report() *track.Failure {
	f, in := r.failure, r.In
	told := &track.Failure{Rule: f.rule.name.In(in), Meaning: f.rule.meaning.In(in), Safety: f.rule.safety, Seed: r.seed, Nodes: r.plan.Nodes, Recording: r.recording}
	for line := range strings.Lines(f.detail.in(in)) {
		told.Detail += cut(strings.TrimSuffix(line, "\n"), 5*lineBytes) + "\n"
	}
	if told.Detail = strings.TrimSpace(told.Detail); f.node != 0 {
		told.Detail = fmt.Sprintf("S%d: %s", f.node, told.Detail)
	}
	shapes := map[string]int{}
	for i, t := range r.story {
		isLast := i == len(r.story)-1
		if i < len(r.story)-toldTurns || t.event.Tick && len(t.effects)+len(t.log) == 0 && !isLast {
			continue
		}
		step := track.Step{Tick: ticks(t.at), Node: t.node, Lines: t.lines(in), Routine: t.isRoutine() && !isLast}
		for line := range bytes.Lines(t.log) {
			step.Lines = append(step.Lines, track.LogMark+strings.TrimRight(string(line), "\r\n"))
		}
		for i, line := range step.Lines {
			step.Lines[i] = cut(line, lineBytes)
		}
		if shape := numbers.ReplaceAllString(strings.Join(step.Lines, ""), ""); f.rule == liveness && t.note == nil { // it may have gone round in circles
			shapes[shape]++
			step.Routine = step.Routine || shapes[shape] > 3 || isLast && t.isRoutine()
		}
		told.Story = append(told.Story, step)
	}
	return told
}

// difference returns the first line in which two runs of one case differ, or "".
func difference(a, b *run) string {
	for i := range min(len(a.story), len(b.story)) {
		first, second := append(a.story[i].lines(a.In), "done"), append(b.story[i].lines(a.In), "done")
		for n := range min(len(first), len(second)) {
			if first[n] != second[n] {
				return fmt.Sprintf(differs.In(a.In), a.seed, a.story[i].node, ticks(a.story[i].at), cut(first[0], lineBytes), cut(first[n], lineBytes), cut(second[n], lineBytes))
			}
		}
	}
	return ""
}

var (
	allOpen        = lang.Text{EN: "All links are open.", ZH: "所有連線都通了。"}
	allCut         = lang.Text{EN: "All links are cut.", ZH: "所有連線都斷了。"}
	someOpen       = lang.Text{EN: "Only these links are open: %s", ZH: "只有這些連線是通的：%s"}
	clocksRun      = lang.Text{EN: "These clocks run: %s", ZH: "這些節點的時鐘在走：%s"}
	messagesWait   = lang.Text{EN: "Messages from %s to %s are delayed.", ZH: "從%s到%s的訊息被延遲。"}
	messagesArrive = lang.Text{EN: "The delayed messages arrive.", ZH: "被延遲的訊息送達。"}
	faultsEnd      = lang.Text{EN: "All faults end.", ZH: "所有故障都結束了。"}
	isPaused       = lang.Text{EN: "paused until another node leads", ZH: "暫停，直到其他節點成為Leader"}
	goesOn         = lang.Text{EN: "goes on", ZH: "繼續執行"}
	crashes        = lang.Text{EN: "power failure", ZH: "斷電"}
	diskStalls     = lang.Text{EN: "from now on its syncs do not end", ZH: "從現在起sync不會完成"}
	responseLost   = lang.Text{EN: "Client %d will send its write again, as if the response had been lost.", ZH: "客戶端%d會再送一次同樣的寫入，就像回覆遺失了一樣。"}
	lateCopy       = lang.Text{EN: "A late copy of an earlier write of client %d arrives.", ZH: "客戶端%d較早的一次寫入，有一份遲到的副本送達。"}

	differs = lang.Text{
		EN: "Two runs of seed %d differ, first at S%d, tick %.2f:\n event   %s\n once    %s\n then    %s\nThe likely cause is the order of a map or set; others are a real clock, randomness that is not from the seed, and a real file. It costs no points, but failures cannot be shrunk, and may not repeat.",
		ZH: "種子%d的兩次執行不一樣，最早的差異在S%d，tick %.2f：\n 事件    %s\n 第一次  %s\n 第二次  %s\n最可能的原因是map或set的順序；也可能是用了真正的時鐘、不是來自seed的亂數，或真正的檔案。這不會扣分，但是失敗的案例無法縮小，也不一定能重現。",
	}
)
