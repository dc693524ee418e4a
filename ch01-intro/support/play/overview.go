package play

import (
	"fmt"
	"os"
	"os/exec"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// An Overview is what a chapter's program shows when no demo is named. It introduces the chapter to a
// newcomer by playing a few of its demos.
type Overview struct {
	// Chapter is the chapter's folder, such as "ch05-wal-snap".
	Chapter string
	// Opening describes the problem that the chapter solves.
	Opening lang.Text
	// Parts are played in order.
	Parts []Part
	// Next suggests commands to try afterward.
	Next []Command
}

// A Part is one section of an [Overview]. It plays a demo, or selected paragraphs of a demo.
type Part struct {
	// Intro connects the demo to the previous part, and points out what to look for in the demo's output.
	Intro lang.Text
	// Demo selects what to play, as on the command line. For example, "read 2 3" selects the
	// second and third paragraphs of the demo named read.
	Demo string
}

// A Command is a command line that the user may want to try, together with the command's purpose.
type Command struct {
	Line    string
	Purpose lang.Text
}

var (
	closing = lang.Text{
		EN: "%s lists the chapter's walks, which explain these demos step by step in the code. You can also try:",
		ZH: "%s列出了本章的導讀，它們會對照程式碼逐步講解這些示範。你也可以試試：",
	}
	allDemos = lang.Text{EN: "all the demos of this chapter", ZH: "本章的所有示範"}
	allLabs  = lang.Text{EN: "labs in which you write the code yourself", ZH: "需要自己寫程式的實驗"}
)

// play prints the overview. It stops at the first demo that fails.
func (t Overview) play(story lang.Story) error {
	program := "go run ./" + t.Chapter

	narrate(story, t.Opening.In(story.In))
	for _, part := range t.Parts {
		narrate(story, part.Intro.In(story.In))
		fmt.Fprintf(story.Out, "\n$ %s %s\n", program, part.Demo)
		if err := part.play(story); err != nil {
			return fmt.Errorf("playing demo %q: %w", part.Demo, err)
		}
	}

	readme := story.In.Document(t.Chapter + "/README")
	narrate(story, fmt.Sprintf(closing.In(story.In), readme))
	commands := []Command{{program + " list", allDemos}, {"go run ./labs list", allLabs}}
	showCommands(story, append(commands, t.Next...))
	return nil
}

// play prints the output of the part's demo. A vertical bar in the left margin sets the output apart
// from the narration.
//
// To run the demo, play starts this program again, because a demo in virtual time exits its process
// when the demo is done (see inVirtualTime).
func (p Part) play(story lang.Story) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	args := append(strings.Fields(p.Demo), "-lang", story.In.String())
	output, err := exec.Command(self, args...).CombinedOutput()

	// Print the output even if the demo failed, because the output ends with the reason.
	for line := range strings.SplitSeq(strings.Trim(string(output), "\n"), "\n") {
		fmt.Fprintln(story.Out, strings.TrimSpace("│ "+line))
	}
	return err
}

// narrate prints text as a paragraph of its own.
func narrate(story lang.Story, text string) {
	const columns = 100
	fmt.Fprintf(story.Out, "\n%s\n", strings.Join(lang.Fold(text, columns), "\n"))
}

// showCommands prints the commands and their purposes in two columns.
func showCommands(story lang.Story, commands []Command) {
	width := 0
	for _, c := range commands {
		width = max(width, len(c.Line))
	}
	for _, c := range commands {
		story.Show("%-*s  %s", width, c.Line, c.Purpose.In(story.In))
	}
}
