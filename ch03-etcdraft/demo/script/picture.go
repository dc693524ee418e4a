package script

import (
	"fmt"
	"slices"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// view says what the picture of a script shows: one member (ruler_picture.go), or all (cluster_picture.go).
type view struct {
	member  uint64
	columns []string // of the table beside the logs of all: state, match, next, inflights, vote, lead, voters, reads
}

var views = map[string]view{
	"unstable":              {member: 3},
	"raftlog":               {member: 1},
	"log_conflict":          {columns: []string{"state", "match", "next"}},
	"lost_messages":         {columns: []string{"state", "match", "next", "inflights"}},
	"snapshot_catch_up":     {columns: []string{"state", "match", "next", "inflights"}},
	"roles":                 {columns: []string{"vote", "lead"}},
	"election":              {columns: []string{"vote", "lead"}},
	"election_prevote":      {columns: []string{"vote", "lead"}},
	"read_index_rounds":     {columns: []string{"reads"}},
	"late_response":         {columns: []string{"reads"}},
	"two_changes":           {columns: []string{"voters"}},
	"learner_promotion":     {columns: []string{"voters"}},
	"joint_change_explicit": {columns: []string{"voters"}},
	"transfer":              {columns: []string{"voters", "match"}},
}

// painter draws a frame after each command that changes something. The frame "4.2 deliver" is of the second
// command of the fourth paragraph. A nil painter draws nothing.
type painter struct {
	view
	story           lang.Story
	paragraph, line int
	command         scenario.Words
	names           map[string]int // how often each was used

	ruler    Ruler // as drawn last, if the view has a member
	overview overview
	asked    map[uint64][]read // by each member, and not answered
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

// paintRound is called after each round of "settle".
func (p *painter) paintRound(c *cluster) {
	if p != nil && !slices.Contains(p.command, "quietly") {
		p.paint(c, nil)
	}
}

// paint is called after a command, with its error.
func (p *painter) paint(c *cluster, err error) {
	switch {
	case p == nil:
	case p.member != 0:
		p.paintMember(c)
	default:
		p.paintCluster(c, err)
	}
}

func (p *painter) draw(what string, state any, sentence lang.Text) {
	name := fmt.Sprintf("%d.%d %s", p.paragraph, p.line, what)
	p.names[name]++
	if p.names[name] > 1 {
		name = fmt.Sprint(name, " ", p.names[name])
	}
	p.story.Draw(name, state, sentence)
}

// Box is an entry in a frame: index, term and text. A frame has many, so they have no names.
type Box [3]any

// Boxes returns entries as a frame has them.
func Boxes(entries []pb.Entry) []Box {
	all := []Box{}
	for _, e := range entries {
		text := string(e.Data)
		if e.Type != pb.EntryNormal {
			text = "conf"
		}
		all = append(all, Box{e.Index, e.Term, text})
	}
	return all
}

// entriesFrom returns the end of a node's log, stored or not.
func entriesFrom(node *raft.RawNode, index uint64) (all []pb.Entry) {
	for e, ok := node.EntryAt(index); ok; e, ok = node.EntryAt(e.Index + 1) {
		all = append(all, e)
	}
	return all
}
