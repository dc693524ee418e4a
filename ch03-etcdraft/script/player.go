package script

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"strings"

	"insideetcd/ch03-etcdraft/raft"
)

// player runs commands, on one member or on a cluster.
type player struct {
	out     bytes.Buffer
	single  *member
	cluster *cluster // nil until the command "cluster"
}

func newPlayer() *player {
	p := &player{}
	p.single = newMember(&p.out)
	return p
}

// mistake is the panic of a command that is wrong. Errors and panics of raft are output instead, because
// scripts show them on purpose.
type mistake string

// play runs the commands of one step and returns their output.
func (p *player) play(commands string) (string, error) {
	p.out.Reset()
	for line := range strings.Lines(commands) {
		if err := p.playLine(strings.TrimSpace(line)); err != nil {
			return p.out.String(), err
		}
	}
	if p.out.Len() == 0 {
		return "ok\n", nil
	}
	return p.out.String(), nil
}

func (p *player) playLine(line string) (err error) {
	defer func() {
		switch v := recover().(type) {
		case nil:
		case mistake:
			err = fmt.Errorf("script: %q: %s", line, v)
		default:
			fmt.Fprintf(&p.out, "error: panic: %v\n", v)
		}
	}()
	command, quietly := strings.CutSuffix(line, " quietly")
	if quietly {
		defer p.out.Truncate(p.out.Len())
	}
	all := words(strings.Fields(command))
	if err := p.run(all.at(0), all[1:]); err != nil {
		fmt.Fprintf(&p.out, "error: %v\n", err)
	}
	return nil
}

func (p *player) run(verb string, args words) error {
	switch {
	case verb == "cluster":
		defer p.out.Truncate(p.out.Len()) // the log lines of the start
		p.cluster = newCluster(&p.out, args.number(0), args[1:])
		return nil
	case p.cluster == nil:
		return p.single.run(verb, args)
	}
	err := p.cluster.run(verb, args)
	p.cluster.handleReadies()
	p.cluster.showResults()
	return err
}

// words are the arguments of a command.
type words []string

func (w words) at(i int) string {
	if i >= len(w) {
		panic(mistake("an argument is missing"))
	}
	return w[i]
}

func (w words) number(i int) uint64 { return number(w.at(i)) }

func number(word string) uint64 {
	n, err := strconv.ParseUint(word, 10, 31)
	if err != nil {
		panic(mistake(strconv.Quote(word) + " is not a number"))
	}
	return n
}

// config returns the settings that the options describe.
func config(options words) *raft.Config {
	c := &raft.Config{
		ElectionTick: 10, HeartbeatTick: 1, MaxSizePerMsg: math.MaxUint64, MaxInflightMsgs: 256,
		RandIntn: func(int) int { return 0 },
	}
	for _, option := range options {
		switch name, value, _ := strings.Cut(option, "="); name {
		case "prevote":
			c.PreVote = true
		case "checkquorum":
			c.CheckQuorum = true
		case "async":
			c.AsyncStorageWrites = true
		case "stepdown":
			c.StepDownOnRemoval = true
		case "applied":
			c.Applied = number(value)
		case "window":
			c.MaxInflightMsgs = int(number(value))
		case "msgsize":
			c.MaxSizePerMsg = number(value)
		case "page":
			c.MaxCommittedSizePerReady = number(value)
		case "uncommitted":
			c.MaxUncommittedEntriesSize = number(value)
		default:
			panic(mistake("there is no option " + name))
		}
	}
	return c
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
