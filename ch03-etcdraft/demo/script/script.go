// Package script plays scripts on nodes of package raft. Below each step of a script is what the nodes
// did, so a script describes the library and also tests it:
//
//	go run ./ch03-etcdraft life_of_a_proposal
//
// The format and the common commands are those of ch02-raft/demo/scenario. An election timeout is
// always 10 ticks. The commands for one member (arguments in brackets are optional):
//
//	start [OPTION…]                      start a node with what is on disk
//	bootstrap                            begin a cluster of node 1
//	tick COUNT | campaign                ticks pass | campaign at once
//	propose WORD…                        a proposal for each word
//	propose-conf CHANGE… [v1|explicit]   CHANGE as in "v1 l2 r3 u4"; then v1: version 1,
//	                                     explicit: the application ends the transition
//	read CTX                             request a read index
//	ready                                get a Ready and show it
//	persist entries|hardstate|all        write parts of it to disk
//	apply | advance                      continue with it
//	sync                                 persist all, send, apply, advance
//	handle                               ready and sync, until there is no Ready
//	compact INDEX [keeplog]              make a snapshot, and remove the log up to it
//	crash                                lose all but the disk
//	log | status                         draw the log | show the status
//
// After "cluster" there are several members, and the first argument of a command above is a member N, as
// in "propose 1 a b". Readies are handled at once, and messages wait in the network. FILTER is any of
// from=N to=N kind=NAME n=COUNT.
//
//	cluster COUNT [OPTION…]   voters whose disks hold a snapshot at index 1, term 1
//	join N                    a new member with an empty disk, which is not in the configuration yet
//	elect N                   N campaigns, all messages arrive and are not shown
//	deliver [FILTER]          the messages in the network arrive
//	drop [FILTER]             … are lost
//	wire                      show the messages in the network
//	settle                    deliver messages until there are none
//	isolate N | heal          messages from and to N are lost | all messages arrive again
//	slow N | fast N           N's Readies wait for ready and sync | are handled at once again
//	transfer N TO             N is told to hand over to TO
//	unreachable N PEER        N's transport reports that a message to PEER failed
//	sent N PEER [failed]      N's transport reports how sending a snapshot to PEER ended
//	restart N                 N is restarted with what is on its disk
//	progress N                what the leader N knows of each member
//	members                   role, term, vote, leader and log of each
//
// The options are prevote, checkquorum, stepdown, applied=INDEX, window=MESSAGES, msgsize=BYTES,
// page=BYTES and uncommitted=BYTES. A command that ends with "quietly" prints nothing.
package script

import (
	"bytes"
	"embed"
	"fmt"
	"math"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch03-etcdraft/raft"
)

//go:embed testdata
var files embed.FS

// Play plays the named script and returns it, with comments in the story's language and with what the nodes
// did this time. It also draws the script's picture, if there is one. The error reports wrong commands, and
// outputs that differ from the recorded ones.
func Play(story lang.Story, name string) (output string, err error) {
	text, err := files.ReadFile("testdata/" + name + ".txt")
	if err != nil {
		return "", err
	}
	p := newPlayer()
	p.painter = newPainter(story, name)
	return scenario.Replay(scenario.In(string(text), story.In), p.play)
}

// player runs commands, on one member or on a cluster.
type player struct {
	out     bytes.Buffer
	single  *member
	cluster *cluster // nil until the command "cluster"
	painter *painter
}

func newPlayer() *player {
	p := &player{}
	p.single = newMember(&p.out)
	return p
}

// play runs the commands of one step and returns their output.
func (p *player) play(commands string) (string, error) {
	p.painter.beginParagraph()
	return scenario.Execute(commands, &p.out, p.execute)
}

// execute runs one command. If raft returns an error or panics, that is printed but does not fail the
// script, because some scripts provoke it on purpose.
func (p *player) execute(command scenario.Words) {
	defer func() {
		switch v := recover().(type) {
		case nil:
		case scenario.Failure:
			panic(v)
		default:
			fmt.Fprintf(&p.out, "error: panic: %v\n", v)
		}
	}()
	p.painter.beginCommand(command)

	last := len(command) - 1
	if command[last] == "quietly" {
		command = command[:last]
		defer p.out.Truncate(p.out.Len())
	}
	err := p.run(command.At(0), command[1:])
	if err != nil {
		fmt.Fprintf(&p.out, "error: %v\n", err)
	}
	p.painter.paint(p.cluster, err)
}

func (p *player) run(verb string, args scenario.Words) error {
	switch {
	case verb == "cluster":
		defer p.out.Truncate(p.out.Len()) // the log lines of the start
		p.cluster = newCluster(&p.out, args.Number(0), args[1:])
		p.cluster.painter = p.painter
		return nil
	case p.cluster == nil:
		return p.single.run(verb, args)
	}
	err := p.cluster.run(verb, args)
	p.cluster.handleReadies()
	p.cluster.showResults()
	return err
}

// config returns the settings that the options in args describe.
func config(args scenario.Words) *raft.Config {
	options := args.Options("prevote", "checkquorum", "stepdown", "applied", "window", "msgsize", "page", "uncommitted")
	return &raft.Config{
		ElectionTick:              10,
		HeartbeatTick:             1,
		RandIntn:                  func(int) int { return 0 },
		PreVote:                   options.Has("prevote"),
		CheckQuorum:               options.Has("checkquorum"),
		StepDownOnRemoval:         options.Has("stepdown"),
		Applied:                   options.Number("applied", 0),
		MaxInflightMsgs:           int(options.Number("window", 256)),
		MaxSizePerMsg:             options.Number("msgsize", math.MaxUint64),
		MaxCommittedSizePerReady:  options.Number("page", 0),
		MaxUncommittedEntriesSize: options.Number("uncommitted", 0),
	}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
