package scenario

import (
	"fmt"
	"strings"

	"insideetcd/ch02-raft/sim"
)

// This file implements the commands that print the state of the cluster or check it.

func (p *Player) wire(Words) {
	for _, m := range p.bench.Wire() {
		fmt.Fprintf(&p.out, "S%d → S%d %s term %d (%v)\n", m.From, m.To, m.Kind, m.Term, m.Body)
	}
	if len(p.bench.Wire()) == 0 {
		fmt.Fprintln(&p.out, "no message is under way")
	}
}

// log prints each server's log. An entry is shown as its index, its term and its command, as in
// "2/t1:x=5", and is enclosed in parentheses if it is not on disk yet. A vertical bar follows the last
// committed entry.
func (p *Player) log(Words) {
	for _, s := range p.bench.Frame().Servers {
		fmt.Fprintf(&p.out, "S%d", s.ID)
		if s.Snapshot > 0 {
			fmt.Fprintf(&p.out, " [snapshot up to %d]", s.Snapshot)
		}
		for _, e := range s.Log {
			p.out.WriteString(" " + entry(e))
			if s.Up && e.Index == s.Commit {
				p.out.WriteString(" |")
			}
		}
		if !s.Up {
			p.out.WriteString(" (down)")
		}
		p.out.WriteString("\n")
	}
}

func entry(e sim.EntryFrame) string {
	text := strings.TrimSuffix(fmt.Sprintf("%d/t%d:%s", e.Index, e.Term, e.Effect()), ":")
	if !e.Synced {
		return "(" + text + ")"
	}
	return text
}

func (p *Player) status(Words) {
	for _, s := range p.bench.Frame().Servers {
		fmt.Fprintf(&p.out, "S%d %-13s term %d vote %s leader %s commit %d applied %d log %s", s.ID, s.Role, s.Term,
			name(s.Vote), name(s.Leader), s.Commit, s.Applied, span(s))
		for _, peer := range p.bench.Servers() {
			if next, ok := s.Next[peer]; ok {
				fmt.Fprintf(&p.out, " S%d:match %d next %d", peer, s.Match[peer], next)
			}
		}
		p.out.WriteString("\n")
	}
}

func span(s sim.ServerFrame) string {
	if len(s.Log) == 0 {
		return "–"
	}
	return fmt.Sprintf("%d–%d", s.Snapshot+1, s.Snapshot+uint64(len(s.Log)))
}

func name(id uint64) string {
	if id == 0 {
		return "–"
	}
	return fmt.Sprintf("S%d", id)
}

func (p *Player) state(Words) {
	for _, s := range p.bench.Frame().Servers {
		fmt.Fprintf(&p.out, "S%d applied %d: %s\n", s.ID, s.Applied, strings.Join(s.State, " "))
	}
}

func (p *Player) history(Words) {
	for _, op := range p.bench.History() {
		fmt.Fprintf(&p.out, "S%d %v\n", op.Node, op)
	}
}

// expect implements the script's expect command, which fails unless the cluster is in the state that
// args describe.
func (p *Player) expect(args Words) {
	switch what := args.At(0); {
	case what == "leader":
		compare("leader", p.leader(), args.At(1))
	case what == "no" && args.At(1) == "leader":
		compare("leader", p.leader(), "0")
	case what == "linearizable":
		if err := sim.Linearizable(p.bench.History()); err != nil {
			Failf("%w", err)
		}
	case what == "not" && args.At(1) == "linearizable":
		if sim.Linearizable(p.bench.History()) == nil {
			Failf("the requests are linearizable")
		}
	case what == "wire":
		compare("messages under way", len(p.bench.Wire()), args.At(1))
	case what == "answer":
		n := p.request(args.At(1))
		line := strings.Fields(p.bench.History()[n-1].String())
		compare(fmt.Sprintf("answer to #%d", n), line[len(line)-1], args.At(2))
	default:
		id := p.server(args.At(1))
		expectServer(p.frameOf(id), what, args.At(2))
	}
}

func expectServer(s sim.ServerFrame, what, want string) {
	var got any
	switch what {
	case "role":
		got = s.Role
	case "term":
		got = s.Term
	case "commit":
		got = s.Commit
	case "applied":
		got = s.Applied
	case "first":
		got = s.Snapshot + 1
	case "last":
		got = s.Snapshot + uint64(len(s.Log))
	case "value":
		key, _, _ := strings.Cut(want, "=")
		got = key + "="
		for _, pair := range s.State {
			if strings.HasPrefix(pair, key+"=") {
				got = pair
			}
		}
	default:
		Failf("%q cannot be expected", what)
	}
	compare(fmt.Sprintf("%s of S%d", what, s.ID), got, want)
}

func compare(what string, got any, want string) {
	if fmt.Sprint(got) != want {
		Failf("expected %s: %s, got: %v", what, want, got)
	}
}

// leader returns the ID of the running leader with the highest term, or 0 if there is no leader.
func (p *Player) leader() uint64 {
	var leader sim.ServerFrame
	for _, s := range p.bench.Frame().Servers {
		if s.Up && s.Role == "leader" && s.Term >= leader.Term {
			leader = s
		}
	}
	return leader.ID
}
