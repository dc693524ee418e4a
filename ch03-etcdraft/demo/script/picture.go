package script

import (
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A view selects how a script is drawn: either as the log of one member in detail (ruler_picture.go), or as an
// overview of the whole cluster (cluster_picture.go).
type view struct {
	member uint64 // the member to show in detail, or 0 for the overview

	// topic selects what the overview is about: "progress", "votes", "voters", "reads", "leases" or "inputs".
	// For a single member, the topic "loop" shows how Ready and Advance connect raft with its application.
	topic string
}

// views holds the view for each script that has a drawing.
var views = map[string]view{
	"unstable":              {member: 3},
	"raftlog":               {member: 1},
	"ready_loop":            {member: 1, topic: "loop"},
	"log_conflict":          {topic: "progress"},
	"slow_follower":         {topic: "progress"},
	"lost_messages":         {topic: "progress"},
	"snapshot_catch_up":     {topic: "progress"},
	"roles":                 {topic: "inputs"},
	"election":              {topic: "votes"},
	"election_prevote":      {topic: "leases"},
	"read_index_rounds":     {topic: "reads"},
	"late_response":         {topic: "reads"},
	"dead_machine":          {topic: "voters"},
	"two_lists":             {topic: "voters"},
	"two_changes":           {topic: "voters"},
	"learner_promotion":     {topic: "voters"},
	"joint_change_explicit": {topic: "voters"},
	"transfer":              {topic: "voters"},
}

// A painter draws a frame after each script command that changes something. Frames are named after their position
// in the script. For example, "4.2 deliver" belongs to the second command of the fourth paragraph. A nil painter
// draws nothing.
type painter struct {
	view
	story           lang.Story
	paragraph, line int // the position of the current command
	command         scenario.Words
	names           map[string]int // how many frames have been given each name

	ruler    Ruler             // the previous frame, if the view shows one member
	overview overview          // the previous frame, if the view shows the cluster
	asked    map[uint64][]read // each member's unanswered reads
}

func newPainter(story lang.Story, script string) *painter {
	view, found := views[script]
	switch {
	case !found || story.Picture == nil:
		return nil
	case view.member != 0:
		story.Drawing("ruler", RulerWords)
	default:
		story.Drawing("progress", overviewWords)
	}
	return &painter{view: view, story: story, names: map[string]int{}, asked: map[uint64][]read{}}
}

func (p *painter) beginParagraph() {
	if p != nil {
		p.paragraph++
		p.line = 0
	}
}

func (p *painter) beginCommand(command scenario.Words) {
	if p != nil {
		p.command = command
		p.line++
	}
}

// paintRound draws the cluster after the "settle" command has delivered one round of messages.
func (p *painter) paintRound(c *cluster) {
	if p != nil && !slices.Contains(p.command, "quietly") {
		p.paint(c, nil)
	}
}

// paint draws the state of the cluster after a script command. The err argument is the error that the command
// returned.
func (p *painter) paint(c *cluster, err error) {
	switch {
	case p == nil:
	case p.member != 0:
		p.paintMember(c)
	default:
		p.paintCluster(c, err)
	}
}

// draw adds a frame. If the current command has already produced a frame with the same name, draw appends a number
// to the name to make it unique.
func (p *painter) draw(what string, state any, sentence lang.Text) {
	name := fmt.Sprintf("%d.%d %s", p.paragraph, p.line, what)
	p.names[name]++
	if p.names[name] > 1 {
		name = fmt.Sprint(name, " ", p.names[name])
	}
	p.story.Draw(name, state, sentence)
}

// A Box represents a log entry in a frame of a drawing, and holds the entry's index, term and text. A frame
// contains many boxes, so Box is an array rather than a struct to keep the JSON small.
type Box [3]any

// Boxes converts entries to the form used in frames.
func Boxes(entries []pb.Entry) []Box {
	all := []Box{}
	for _, e := range entries {
		all = append(all, Box{e.Index, e.Term, label(e)})
	}
	return all
}

// label returns the data of an ordinary entry. An entry that makes S4 a voter is labeled "+S4", one that adds it as a
// learner "+L4", and one that removes it "−S4". Any other configuration change is labeled "conf".
func label(e pb.Entry) string {
	if e.Type == pb.EntryNormal {
		return string(e.Data)
	}

	changes := strings.Fields(raft.DescribeEntry(e))[2:] // skip the position and the type
	if len(changes) != 1 {
		return "conf"
	}
	return strings.NewReplacer("v", "+S", "l", "+L", "r", "−S").Replace(changes[0])
}

// entriesFrom returns the entries of a node's log from index on, whether or not they have been saved.
func entriesFrom(node *raft.RawNode, index uint64) (all []pb.Entry) {
	for e, ok := node.EntryAt(index); ok; e, ok = node.EntryAt(e.Index + 1) {
		all = append(all, e)
	}
	return all
}
