// Package script runs scripts that drive nodes of package raft step by step. Each step of a script is followed
// by its expected output, so a script both documents the library and tests it. The scripts are in the testdata
// directory. To play one, run:
//
//	go run ./ch03-etcdraft life_of_a_proposal
//
// Package ch02-raft/demo/scenario defines the file format. The election timeout is always 10 ticks.
//
// A script begins with a single member, which accepts these commands. Arguments in brackets are optional.
//
//	start [OPTION…]                      start a node from what is on the disk
//	bootstrap                            create a cluster that consists of node 1
//	tick COUNT                           advance the clock
//	campaign                             start an election
//	propose WORD…                        propose each word
//	propose-conf CHANGE… [v1|explicit]   propose changes such as "v1 l2 r3 u4"; a final v1 uses the
//	                                     version 1 format, and explicit disables AutoLeave
//	edit CHANGE…                         make such changes on this member only, without the log
//	read CTX                             request a read index
//	ready                                get a Ready and print it
//	persist entries|hardstate|all        write part or all of the Ready to disk
//	apply                                apply its committed entries
//	advance                              call Advance
//	sync                                 persist all, send, apply and advance
//	handle                               repeat ready and sync until there is no Ready
//	compact INDEX [keeplog]              take a snapshot, and discard the log up to it
//	crash                                lose everything except the disk
//	log                                  draw the log
//	status                               print the status
//
// The cluster command switches to several members. The commands above then take a member's ID as their first
// argument, as in "propose 1 a b". Readies are handled automatically, and messages wait in the network until a
// command delivers them. A FILTER is any combination of from=N, to=N, kind=NAME and n=COUNT.
//
//	cluster COUNT [OPTION…]   start voters whose disks hold a snapshot at index 1, term 1
//	join N                    start a node with an empty disk, which is not a member yet
//	elect N                   make N campaign, and silently deliver all messages
//	deliver [FILTER]          deliver messages that are in the network
//	drop [FILTER]             drop messages that are in the network
//	wire                      print the messages in the network
//	settle                    keep delivering messages until there are none
//	isolate N                 drop all messages to and from N
//	heal                      undo isolate
//	kill N                    like isolate, but permanent, and N is drawn as down
//	slow N                    handle N's Readies only on the commands ready and sync
//	fast N                    undo slow
//	transfer N TO             ask N to transfer leadership to TO
//	unreachable N PEER        report to N that a message to PEER was not delivered
//	sent N PEER [failed]      report to N the outcome of sending a snapshot to PEER
//	restart N                 restart N from what is on its disk
//	progress N                print the leader N's view of each member
//	members                   print each member's role, term, vote, leader and log
//	logs                      print only the logs, with the contents of the entries
//
// The options are prevote, checkquorum, stepdown, applied=INDEX, window=MESSAGES, msgsize=BYTES,
// page=BYTES and uncommitted=BYTES. A command whose last word is "quietly" prints nothing.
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

// Play runs the named script, and prints it with the output that this run produced (see [scenario.Print]). If the
// script has a drawing, Play adds the frames to the story. Play returns an error if a command is invalid or if the
// output differs from what the script expects.
func Play(story lang.Story, name string) error {
	text, err := files.ReadFile("testdata/" + name + ".txt")
	if err != nil {
		return err
	}

	p := newPlayer()
	p.painter = newPainter(story, name)
	script := scenario.In(string(text), story.In)
	output, err := scenario.Replay(script, p.play)
	scenario.Print(story, script, output)
	return err
}

// A player executes a script's commands, either on a single member or on a cluster.
type player struct {
	out     bytes.Buffer
	single  *member
	cluster *cluster // nil until the script runs the cluster command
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

// execute runs one command. An error or a panic from raft is printed but does not fail the script, because some
// scripts provoke these on purpose.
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
		defer p.out.Truncate(p.out.Len()) // discard whatever the command prints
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
		defer p.out.Truncate(p.out.Len()) // discard the nodes' startup messages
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
	options := args.Options(
		"prevote", "checkquorum", "stepdown", "applied", "window", "msgsize", "page", "uncommitted")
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
