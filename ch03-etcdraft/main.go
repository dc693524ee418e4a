// This program shows chapter 3: a raft node in memory, from its first tick to its restart from
// storage, with each Ready and how the application handles it. Then three nodes run beside three
// nodes of chapter 2, to show a difference between the library and the paper.
//
//	go run ./ch03-etcdraft -lang zh
//	go run ./ch03-etcdraft -script election    plays a script instead, see package script
package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/script"
)

// app is an application with a RawNode. Its storage takes the place of a disk, and its state
// machine is a list of words.
type app struct {
	node    *raft.RawNode
	storage *raft.MemoryStorage
	words   []string
}

var story = lang.Story{Out: os.Stdout}

func main() {
	language := lang.Flag(flag.CommandLine)
	name := flag.String("script", "", "play a script:\n"+strings.Join(script.Names(), "\n"))
	flag.Parse()
	story.In = *language
	if *name != "" {
		playScript(*name)
		return
	}
	demonstrate()
}

func playScript(name string) {
	text, err := script.Text(name, story.In)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	output, err := script.Run(text)
	fmt.Println(output)
	must(err)
}

func demonstrate() {
	storage := raft.NewMemoryStorage()

	story.Explain(readyMeaning)
	story.Scene(bootstrapScene)
	a := start(storage)
	must(a.node.Bootstrap([]raft.Peer{{ID: 1}}))
	a.handleAll()

	story.Scene(electionScene)
	ticks := 0
	for ; a.node.BasicStatus().RaftState != raft.StateLeader && ticks < 100; ticks++ {
		a.node.Tick()
	}
	check(ticks >= 10 && ticks <= 19, "the election timeout is between 10 and 19 ticks")
	a.handleAll()
	story.Explain(electionTicks, ticks)

	story.Scene(proposalScene)
	for _, word := range []string{"to", "be", "read"} {
		must(a.node.Propose([]byte(word)))
	}
	check(len(a.words) == 0, "proposed is not committed")
	a.handleAll()
	check(strings.Join(a.words, " ") == "to be read", "the state machine has all three, in order")

	story.Scene(readScene)
	a.node.ReadIndex([]byte("read-1"))
	rd := a.node.Ready()
	check(len(rd.ReadStates) == 1 && rd.ReadStates[0].Index == 5, "the read must see entry 5")
	story.Show("ReadState: request %s, index %d", rd.ReadStates[0].RequestCtx, rd.ReadStates[0].Index)
	a.node.Advance(rd)

	story.Scene(snapshotScene)
	snap, err := storage.CreateSnapshot(4, &pb.ConfState{Voters: []uint64{1}}, []byte("to be"))
	must(err)
	must(storage.Compact(4))
	story.Show("Snapshot: index %d, term %d, state %q", snap.Metadata.Index, snap.Metadata.Term, snap.Data)

	story.Scene(restartScene)
	b := start(storage)
	b.words = strings.Fields(string(snap.Data))
	b.handleAll()
	check(strings.Join(b.words, " ") == "to be read", "the new process knows every acknowledged word")
	must(b.node.Campaign())
	b.handleAll()
	story.Explain(restartMeaning)
	check(b.node.BasicStatus().Term == 3, "a new election has a new term")

	story.Scene(enginesScene)
	compareEngines()

	story.Next(next...)
}

func start(storage *raft.MemoryStorage) *app {
	node, err := raft.NewRawNode(&raft.Config{
		ID: 1, ElectionTick: 10, HeartbeatTick: 1, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 512,
		Storage: storage, Logger: raft.DiscardLogger(),
		RandIntn: rand.New(rand.NewPCG(1, 1)).IntN, // the same run each time
	})
	must(err)
	return &app{node: node, storage: storage}
}

// handleAll handles all Readies, each in the required order.
func (a *app) handleAll() {
	for a.node.HasReady() {
		rd := a.node.Ready()
		showReady(rd)
		must(a.storage.Append(rd.Entries)) // 1. persist, entries first
		if !raft.IsEmptyHardState(rd.HardState) {
			must(a.storage.SetHardState(rd.HardState))
		}
		for _, e := range rd.CommittedEntries { // 2. only then apply
			a.apply(e)
		}
		a.node.Advance(rd) // 3. then tell raft
		story.Show("→ on disk: %d entries; applied: %d", len(rd.Entries), len(rd.CommittedEntries))
	}
}

func (a *app) apply(e pb.Entry) {
	if e.Type == pb.EntryConfChange {
		var cc pb.ConfChange
		must(cc.Unmarshal(e.Data))
		a.node.ApplyConfChange(cc)
	} else if len(e.Data) > 0 {
		a.words = append(a.words, string(e.Data))
	}
}

// showReady prints a Ready as the library describes it.
func showReady(rd raft.Ready) {
	for line := range strings.Lines(raft.DescribeReady(rd, nil)) {
		story.Show("%s", strings.TrimSpace(line))
	}
}

func must(err error) { check(err == nil, fmt.Sprint(err)) }

func check(holds bool, what string) {
	if !holds {
		fmt.Fprintln(os.Stderr, "ch03: does not hold:", what)
		os.Exit(1)
	}
}
