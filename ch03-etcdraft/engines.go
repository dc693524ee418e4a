package main

import (
	"strings"

	"insideetcd/ch02-raft/paperengine"
	"insideetcd/ch02-raft/scenario"
	"insideetcd/ch03-etcdraft/raftengine"
)

// electAndWrite has commands of chapter 2's player: an election and a write.
const electAndWrite = `
cluster nodes=3
hide messages
elect 1
propose 1 x=1
deliver
logs`

const oneTickLater = `
hide commits applies
run 1
logs`

// compareEngines runs the script with Raft as in the paper and with this chapter's library, and
// shows the first difference.
func compareEngines() {
	paper, raft := scenario.NewPlayer(paperengine.Engine{}), scenario.NewPlayer(raftengine.Engine{})
	paperLines, raftLines := play(paper, electAndWrite), play(raft, electAndWrite)
	same := 0
	for same < min(len(paperLines), len(raftLines))-1 && paperLines[same] == raftLines[same] {
		same++
	}
	for _, line := range paperLines[:same] {
		story.Show("both    %s", line)
	}
	story.Show("paper   %s", paperLines[same])
	story.Show("raft    %s", raftLines[same])
	check(raftLines[same] == "S2 commits up to 1", "the library sends the commit index at once")
	story.Explain(differenceMeaning)
	show(paperLines, raftLines)
	story.Explain(agreementMeaning)
	paperLines, raftLines = play(paper, oneTickLater), play(raft, oneTickLater)
	show(paperLines, raftLines)
	check(strings.Join(paperLines, "\n") == strings.Join(raftLines, "\n"), "both engines agree in the end")
}

// show prints the last three lines of each, which are the logs; | is after the last committed
// entry.
func show(paper, raft []string) {
	for i := range 3 {
		story.Show("paper   %-24s raft   %s", paper[len(paper)-3+i], raft[len(raft)-3+i])
	}
}

func play(p *scenario.Player, commands string) []string {
	output, err := p.Play(commands)
	must(err)
	return strings.Split(strings.TrimSpace(output), "\n")
}
