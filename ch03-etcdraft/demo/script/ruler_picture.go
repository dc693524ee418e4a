package script

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A Ruler is one frame of the drawing named "ruler", which lays out a node's log by index, like the marks on a
// ruler. The frame also shows the Ready that the node's application is handling.
type Ruler struct {
	Storage  []Box             `json:"storage"` // the stored entries, starting with the dummy entry
	Snapshot uint64            `json:"snapshot,omitempty"`
	Terms    map[uint64]string `json:"terms,omitempty"` // the results of Storage.Term, by index
	Saved    string            `json:"saved,omitempty"` // the HardState in Storage

	Node      string `json:"node,omitempty"` // the node's name, or "" if it is not running
	HardState string `json:"hardState,omitempty"`
	Applied   uint64 `json:"applied"`
	Committed uint64 `json:"committed"`
	Offset    uint64 `json:"offset,omitempty"`
	Unstable  []Box  `json:"unstable,omitempty"`

	Ready    []Part `json:"ready,omitempty"`
	Done     int    `json:"done,omitempty"` // how many parts of Ready have been completed
	MustSync bool   `json:"mustSync,omitempty"`
	Broken   string `json:"broken,omitempty"` // what to mark as wrong: an entry ("storage 3") or a Part's name

	// Loop holds the node's whole log, saved or not. If it is set, a box for raft is drawn in place of the ruler.
	Loop []Box `json:"loop,omitempty"`

	// Counter describes a state machine that counts entries. It is drawn in place of the Ready.
	Counter map[string]any `json:"counter,omitempty"`

	// Votes says, for each candidate in an election, whether the node has sent its vote to that candidate.
	Votes map[string]bool `json:"votes,omitempty"`
}

// A Part is one step in handling a Ready, such as saving or sending.
type Part struct {
	Name   string      `json:"name"`
	Fields [][2]string `json:"fields,omitempty"` // the names and values of the nonempty fields involved
}

// RulerOf returns a frame that shows the contents of disk.
func RulerOf(disk *raft.MemoryStorage) Ruler {
	first, err := disk.FirstIndex()
	must(err)
	term, err := disk.Term(first - 1)
	must(err)
	entries, err := disk.EntriesAfter(first - 1)
	must(err)
	snap, err := disk.Snapshot()
	must(err)

	dummy := pb.Entry{Index: first - 1, Term: term}
	return Ruler{Storage: Boxes(append([]pb.Entry{dummy}, entries...)), Snapshot: snap.Metadata.Index}
}

// Running returns a copy of r that also shows a running node with the given status.
func (r Ruler) Running(s raft.BasicStatus) Ruler {
	r.Node = name(s.ID)
	r.Applied, r.Committed = s.Applied, s.Commit
	return r
}

// Parts returns the steps for handling rd in the simple order: save, send, apply, advance.
func Parts(rd raft.Ready) []Part {
	return []Part{
		saving(rd),
		part("send", "Messages", receivers(rd.Messages)),
		part("apply", "CommittedEntries", positions(rd.CommittedEntries)),
		advancing(rd),
	}
}

// PlannedParts returns the steps for handling rd in the order given by plan.
func PlannedParts(rd raft.Ready, plan raft.Plan) []Part {
	return []Part{
		part("now", "SendNow", receivers(plan.SendNow), "ApplyNow", positions(plan.ApplyNow)),
		saving(rd),
		part("after",
			"SendAfterSave", receivers(plan.SendAfterSave),
			"ApplyAfterSave", positions(plan.ApplyAfterSave)),
		advancing(rd),
	}
}

func saving(rd raft.Ready) Part {
	hardState := mark(!raft.IsEmptyHardState(rd.HardState), raft.DescribeHardState(rd.HardState))
	return part("save", "Entries", positions(rd.Entries), "HardState", hardState)
}

// advancing returns a Part that represents the call to Advance. The Part shows the last entry in rd.Entries,
// because Advance marks the log as saved up to that entry.
func advancing(rd raft.Ready) Part {
	return part("advance", "stableTo", positions(rd.Entries[max(0, len(rd.Entries)-1):]))
}

// part builds a Part from alternating field names and values, and leaves out the fields whose value is empty.
func part(name string, fields ...string) Part {
	p := Part{Name: name}
	for field := range slices.Chunk(fields, 2) {
		if field[1] != "" {
			p.Fields = append(p.Fields, [2]string(field))
		}
	}
	return p
}

func positions(entries []pb.Entry) string {
	var all []string
	for _, e := range entries {
		all = append(all, fmt.Sprintf("%d/t%d", e.Index, e.Term))
	}
	return strings.Join(all, " ")
}

// receivers summarizes messages by type and recipient, as in "MsgApp → S2 S3".
func receivers(messages []pb.Message) string {
	var all []string
	for i, m := range messages {
		if i == 0 || messages[i-1].Type != m.Type {
			all = append(all, m.Type.String(), mark(m.Reject, "Rejected ")+"→")
		}
		repeated := slices.ContainsFunc(messages[:i], func(earlier pb.Message) bool {
			return earlier.Type == m.Type && earlier.To == m.To
		})
		if !repeated {
			all = append(all, name(m.To))
		}
	}
	return strings.Join(all, " ")
}

// rulerOf returns a frame that shows the member selected by the painter's view. If that member has violated one of
// raft's rules, rulerOf marks the entry involved and also returns a caption for the violation.
func (p *painter) rulerOf(c *cluster) (r Ruler, fault lang.Text) {
	m := c.members[p.member]
	r = RulerOf(m.disk).Running(m.node.BasicStatus())
	r.Snapshot = 0 // not worth showing, because it is merely the script's starting point
	r.Offset = m.node.LogStatus().Unstable
	r.Unstable = Boxes(entriesFrom(m.node, r.Offset))
	if p.topic == "loop" {
		r.Loop = Boxes(entriesFrom(m.node, m.node.LogStatus().First))
	}
	if p.ruler.Done < len(p.ruler.Ready) { // the previous frame's Ready is still being handled
		r.Ready, r.Done, r.MustSync = p.ruler.Ready, p.ruler.Done, p.ruler.MustSync
	}

	broken := func(index uint64, sentence lang.Text) {
		r.Broken = fmt.Sprint("storage ", index)
		fault = sentence
	}

	// An entry may leave the unstable part of the log only after it has been saved.
	for _, e := range p.ruler.Unstable {
		if index := e[0].(uint64); index < r.Offset && !slices.Contains(r.Storage, e) {
			broken(index, isNeverSaved.With(index, e[1]))
		}
	}

	// Members must agree on committed entries.
	for _, id := range c.ids {
		own, _ := m.node.EntryAt(r.Committed)
		if other := c.members[id].node; other.BasicStatus().Commit >= r.Committed {
			if e, kept := other.EntryAt(r.Committed); kept && e.Term != own.Term {
				broken(e.Index, isAnother.With(r.Node, e.Index, own.Term, e.Term))
			}
		}
	}

	// Raft must not count an entry as applied if the state machine has never seen it.
	if r.Applied > m.applied {
		broken(m.applied+1, isSkipped.With(m.applied+1))
	}
	return r, fault
}

func (p *painter) drawRuler(what string, r Ruler, sentence, fault lang.Text) {
	p.ruler = r
	if r.Broken != "" {
		sentence = fault
	}
	p.draw(what, r, sentence)
}

// paintMember draws a frame if the last command has changed the selected member's log.
func (p *painter) paintMember(c *cluster) {
	if p.command[0] == "cluster" {
		c.members[p.member].did = func(what string, rd raft.Ready) { p.paintReady(c, what, rd) }
		return
	}

	before := p.ruler
	r, fault := p.rulerOf(c)
	switch {
	case before.Node == "":
		p.drawRuler(p.command[0], r, isAllStored.With(r.Node), fault)
	case len(r.Unstable) > len(before.Unstable):
		p.drawRuler(p.command[0], r, isUnstable.With(r.Offset), fault)
	case len(r.Unstable) > 0 && !reflect.DeepEqual(r.Unstable, before.Unstable):
		p.drawRuler(p.command[0], r, isReplaced.With(r.Offset, r.Unstable[0][1]), fault)
	case r.Committed > before.Committed:
		p.drawRuler(p.command[0], r, isCommitted.With(r.Committed), fault)
	}
}

// paintReady draws one stage in the handling of rd, unless that stage had no work to do. The what argument names
// the stage: "ready" when the application receives rd, and after that the name of the Part just completed.
func (p *painter) paintReady(c *cluster, what string, rd raft.Ready) {
	r, fault := p.rulerOf(c)
	// Skip the "elect" command, and any Ready that an earlier "ready" command has already drawn.
	if p.command[0] == "elect" || what == "ready" && r.Ready != nil {
		return
	}

	if what == "ready" {
		r.Ready, r.MustSync = Parts(rd), rd.MustSync
	}
	r.Done = 1 + slices.IndexFunc(r.Ready, func(part Part) bool { return part.Name == what })

	saves, applies := len(rd.Entries) > 0, len(rd.CommittedEntries) > 0
	var sentence lang.Text
	switch {
	case what == "ready" && applies:
		sentence = handsOutCommitted.With(positions(rd.CommittedEntries))
	case what == "ready" && saves:
		sentence = handsOutEntries.With(positions(rd.Entries))
	case what == "ready":
		sentence = handsOutNoEntry
	case what != "advance" && r.Ready[r.Done-1].Fields == nil:
		return
	case what == "save" && saves:
		sentence = hasSaved.With(positions(rd.Entries))
	case what == "save":
		sentence = hasSavedState
	case what == "send":
		sentence = hasSent
	case what == "apply":
		sentence = hasApplied.With(positions(rd.CommittedEntries))
	case saves && r.Offset == p.ruler.Offset:
		sentence = keepsUnstable.With(positions(rd.Entries))
	case applies:
		sentence = movesApplied.With(r.Applied)
	case saves:
		sentence = movesOffset.With(r.Offset)
	default:
		sentence = movesNothing
	}
	p.drawRuler(what, r, sentence, fault)
}

var (
	isAllStored = lang.Text{
		EN: "The whole log of %s is in Storage; unstable is empty.",
		ZH: "%s的整份日誌都在Storage裡，unstable是空的。",
	}
	isUnstable = lang.Text{EN: "From index %d on, the log is only in unstable.", ZH: "從索引%d起，日誌只在unstable裡。"}
	isReplaced = lang.Text{
		EN: "A new leader's %d/t%d replaces the entry in unstable.",
		ZH: "新Leader的%d/t%d取代了unstable裡的條目。",
	}
	isCommitted       = lang.Text{EN: "The log is committed up to %d, but not applied yet.", ZH: "日誌已提交到%d，但還沒有套用。"}
	handsOutEntries   = lang.Text{EN: "A Ready hands out %s to be saved.", ZH: "Ready交出%s，等待保存。"}
	handsOutCommitted = lang.Text{EN: "A Ready hands out %s to be applied.", ZH: "Ready交出%s，等待套用。"}
	handsOutNoEntry   = lang.Text{EN: "This Ready has no entries.", ZH: "這個Ready沒有條目。"}
	hasSaved          = lang.Text{EN: "Storage has %s. Raft does not know it yet.", ZH: "Storage有了%s，raft還不知道。"}
	hasSavedState     = lang.Text{EN: "The HardState is saved.", ZH: "HardState已經保存。"}
	hasSent           = lang.Text{EN: "Nothing is left to save, so the messages may be sent.", ZH: "該保存的都保存了，訊息可以送出。"}
	hasApplied        = lang.Text{
		EN: "The state machine has applied %s. Raft does not know it yet.",
		ZH: "狀態機套用了%s，raft還不知道。",
	}
	keepsUnstable = lang.Text{
		EN: "Advance calls stableTo for %s. Unstable holds a different entry, and keeps it.",
		ZH: "Advance為%s呼叫stableTo。unstable裡是另一個條目，所以留著。",
	}
	movesApplied = lang.Text{EN: "Advance moves applied to %d.", ZH: "Advance把applied移到%d。"}
	movesOffset  = lang.Text{
		EN: "Advance calls stableTo. The saved entries leave unstable, and offset becomes %d.",
		ZH: "Advance呼叫stableTo：已保存的條目離開unstable，offset移到%d。",
	}
	movesNothing = lang.Text{
		EN: "After Advance, raft may hand out the next Ready.",
		ZH: "Advance之後，raft才能交出下一個Ready。",
	}

	isNeverSaved = lang.Text{EN: "%d/t%d has left unstable without ever being saved.", ZH: "%d/t%d離開了unstable，卻從未保存。"}
	isAnother    = lang.Text{
		EN: "%s believes that %d/t%d is committed, but the committed entry has term %d.",
		ZH: "%s以為%d/t%d已提交，提交的條目卻屬於任期%d。",
	}
	isSkipped = lang.Text{
		EN: "Entry %d counts as applied, but the state machine never received it.",
		ZH: "條目%d被當成已套用，狀態機卻從未收到。",
	}
)

// RulerWords holds the labels of the "ruler" drawing.
var RulerWords = map[string]lang.Text{
	"hint": {
		EN: "Step through it. A dashed entry is only in memory, a tinted one is saved, a solid one is committed too.",
		ZH: "逐步查看。虛線的條目只在記憶體中，淺色的已保存，實心的也已提交。",
	},
	"index":     {EN: "Index", ZH: "索引"},
	"of":        {EN: "at {}", ZH: "節點{}"},
	"memory":    {EN: "in memory", ZH: "在記憶體中"},
	"saved":     {EN: "saved", ZH: "已保存"},
	"counted":   {EN: "Counted", ZH: "已經計入"},
	"delivered": {EN: "Delivered", ZH: "本次交付"},
	"counter":   {EN: "counter = {}", ZH: "計數器 = {}"},
	"twice":     {EN: "twice", ZH: "兩次"},
	"asks":      {EN: "Raft asks", ZH: "raft的查詢"},
	"voted":     {EN: "vote sent", ZH: "選票已送出"},
	"unsent":    {EN: "no vote", ZH: "沒有選票"},
	"snapshot":  {EN: "Snapshot", ZH: "快照"},
	"upTo":      {EN: "the state up to {}", ZH: "到{}為止的狀態"},
	"none":      {EN: "none outstanding", ZH: "目前沒有交出Ready"},
	"down":      {EN: "lost with the power", ZH: "因斷電而遺失"},
	"nothing":   {EN: "nothing", ZH: "沒有"},
	"now":       {EN: "Right away", ZH: "立刻"},
	"save":      {EN: "Save", ZH: "保存"},
	"after":     {EN: "After the save", ZH: "保存之後"},
	"sendNow":   {EN: "Send right away", ZH: "立刻發送"},
	"sendAfter": {EN: "Send after save", ZH: "保存之後發送"},
	"send":      {EN: "Send", ZH: "送出"},
	"apply":     {EN: "Apply", ZH: "套用"},
	"inputs":    {EN: "proposals, messages, ticks", ZH: "提案、訊息、tick"},
	"caller":    {EN: "application", ZH: "上層"},
}
