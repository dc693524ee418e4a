// Package script plays scripts on nodes of package raft. Below each step of a script is what the nodes
// did, so a script describes the library and also tests it:
//
//	go run ./ch03-etcdraft -script life_of_a_proposal
//
// The format is that of ch02-raft/scenario, with comments in two languages. An election timeout is always
// 10 ticks. The commands for one member (arguments in brackets are optional):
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
//	finish                               persist all, send, apply, advance
//	handle                               ready and finish, until there is no Ready
//	snapshot INDEX [compact]             make a snapshot
//	crash                                lose all but the disk
//	log | status                         draw the log | show the status
//
// After "cluster" there are several members, and the first argument of a command above is a member N, as
// in "propose 1 a b". Readies are handled at once, and messages wait in the network. FILTER is any of
// from=N to=N type=NAME n=COUNT.
//
//	cluster COUNT [OPTION…]   voters whose disks hold a snapshot at index 1, term 1
//	join N                    a new member with an empty disk, which is not in the configuration yet
//	elect N                   N campaigns, all messages arrive and are not shown
//	deliver [FILTER]          the messages in the network arrive
//	drop [FILTER]             … are lost
//	wire                      show the messages in the network, and those to the threads
//	settle                    deliver messages until there are none
//	isolate N | rejoin N      messages from and to N are lost | arrive again
//	slow N | fast N           N's Readies wait for ready and finish | are handled at once again
//	transfer N TO             N is told to hand over to TO
//	unreachable N PEER        N's transport reports that a message to PEER failed
//	sent N PEER [failed]      N's transport reports how sending a snapshot to PEER ended
//	restart N                 N is restarted with what is on its disk
//	append N | apply N        with async: the thread handles its next message
//	progress N                what the leader N knows of each member
//	members                   role, term, vote, leader and log of each
//
// The options are prevote, checkquorum, async, stepdown, applied=INDEX, window=MESSAGES, msgsize=BYTES,
// page=BYTES and uncommitted=BYTES. A command that ends with "quietly" prints nothing.
package script

import (
	"embed"
	"fmt"
	"strings"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch02-raft/scenario"
)

//go:embed testdata
var files embed.FS

// Names returns the names of the scripts, sorted.
func Names() (names []string) {
	found, err := files.ReadDir("testdata")
	must(err)
	for _, file := range found {
		names = append(names, strings.TrimSuffix(file.Name(), ".txt"))
	}
	return names
}

// Text returns a script with the comments of one language. The error lists the known names.
func Text(name string, language lang.Language) (string, error) {
	text, err := files.ReadFile("testdata/" + name + ".txt")
	if err != nil {
		return "", fmt.Errorf("there is no script %q; there are\n  %s", name, strings.Join(Names(), "\n  "))
	}
	return scenario.In(string(text), language), nil
}

// Run plays a script and returns it with what the nodes did now. The error contains wrong commands, and
// outputs that differ from the recorded ones.
func Run(text string) (output string, err error) { return scenario.Replay(text, newPlayer().play) }
