package demo

import (
	"fmt"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/scene"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch02-raft/sim/paperengine"
)

var story lang.Story // of the tour

// Tour shows how a leader is elected, and what a network partition does.
func Tour(out lang.Story) error {
	story = out
	story.Explain(notation)
	for i, part := range tourParts {
		output, err := run(part.name, story.In)
		steps := strings.Split(strings.TrimSpace(output), "\n\n")
		story.Scene(part.headline, i+1)
		for _, step := range steps[:part.steps] {
			showStep(step)
		}
		fmt.Fprintln(story.Out)
		story.Explain(rest, len(steps)-part.steps, part.name)
		if err != nil {
			return err
		}
	}
	story.Next(next...)
	return nil
}

// playScript returns the scene of a script. The cluster really runs each time; the scene fails if it
// behaves differently from the script.
func playScript(name, section string, about lang.Text) scene.Scene {
	return scene.Scene{Name: name, Section: section, About: about, Play: func(story lang.Story) error {
		output, err := run(name, story.In)
		for line := range strings.Lines(output) {
			fmt.Fprintln(story.Out, strings.Join(lang.Fold(strings.TrimSuffix(line, "\n"), 100), "\n   "))
		}
		if err != nil {
			fmt.Fprintln(story.Out) // before the error
		}
		return err
	}}
}

// run plays a script and compares it with its record.
func run(name string, in lang.Language) (string, error) {
	text, err := scenario.Text(name)
	if err != nil {
		return "", err
	}
	return scenario.Run(paperengine.Engine{}, scenario.In(text, in))
}

// showStep shows a step of a script without its commands.
func showStep(step string) {
	said, led, _ := strings.Cut(step, "\n----\n")
	fmt.Fprintln(story.Out)
	for line := range strings.Lines(said) {
		if comment, ok := strings.CutPrefix(line, "# "); ok {
			story.Show("%s", strings.TrimSpace(comment))
		}
	}
	for line := range strings.Lines(strings.TrimSpace(led)) {
		story.Show("    %s", strings.TrimSuffix(line, "\n"))
	}
}

// tourParts are the first steps of two scripts.
var tourParts = []struct {
	name     string
	steps    int
	headline lang.Text
}{
	{"election", 4, lang.Text{EN: "%d. How a leader is elected", ZH: "%d. 如何選出Leader"}},
	{"partition", 4, lang.Text{EN: "%d. What a network partition does", ZH: "%d. 網路分區會造成什麼影響"}},
}

var (
	notation = lang.Text{
		EN: "S1 to S5 are nodes, and #1 is the first request. In the logs, 2/t1 is the entry with index 2 and term 1. The entries before | are committed.",
		ZH: "S1到S5是節點，#1是第一個請求：is asked表示收到請求，answers表示回覆。commits是提交，applies是套用。日誌中的2/t1是索引2、任期1的條目；「|」之前的條目已經提交。",
	}
	rest = lang.Text{
		EN: "… %d more steps: go run ./ch02-raft %s",
		ZH: "… 還有%d步：go run ./ch02-raft %s",
	}
)

var next = []lang.Command{
	{Line: "go run ./ch02-raft sim -seeds 1000", What: lang.Text{EN: "random faults, and the rules that must always hold", ZH: "隨機的故障，以及必須一直成立的規則"}},
	{Line: "go run ./labs start 2A ../raft-lab", What: lang.Text{EN: "write the election yourself", ZH: "自己動手寫選舉"}},
	{Line: "go run ./ch02-raft list", What: lang.Text{EN: "a script for each section of the book", ZH: "書中每一節各有一個腳本"}},
}
