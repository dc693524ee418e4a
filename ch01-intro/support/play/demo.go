// Package play implements the command line of each chapter's program. The program plays demos, each of
// which runs the code for one section of the book and prints what happens. The section's walk, a
// guided reading in the chapter's book folder, explains that output.
//
//	go run ./ch05-wal-snap                    # play a few demos with narration (see Overview)
//	go run ./ch05-wal-snap list               # list the demos
//	go run ./ch05-wal-snap create -lang en    # play one demo
//	go run ./ch02-raft replication 1 2        # print only the main lines of these paragraphs
//	go run ./ch02-raft replication 1 2 -v     # print all their lines
//	go run ./ch06-storage mvcc -frames        # print a demo's animation (see lang.Picture)
//	go run ./ch05-wal-snap sim -seeds 100     # run a tool, which has its own flags
//
// A demo prints the same output on every run, so that `labs without`, which removes one rule from
// the code, can show exactly which lines change.
package play

import (
	"cmp"
	"errors"
	"flag"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"insideetcd/ch01-intro/support/lang"
)

// A Demo is a subcommand of a chapter's program.
type Demo struct {
	Name    string    // selects the demo on the command line
	Section string    // section of the book, such as "6.2.3", or "" if the book does not cover it
	About   lang.Text // short description for the list of demos

	// Play runs the demo. If the demo cannot continue, or if one of its claims turns out to be
	// false, Play either returns an error or aborts by calling Must or Check.
	Play func(lang.Story) error

	// Virtual makes Play run in virtual time (see inVirtualTime).
	Virtual bool

	// Tool is used instead of Play by demos that parse their own flags. It returns the exit status.
	Tool func(args []string) int
}

// Main runs the demo that the command line selects, and then exits. The exit status is 1 if the
// demo fails, and 2 if the command line is invalid.
func Main(overview Overview, demos ...Demo) {
	os.Exit(run(Demo{Play: overview.play}, demos, os.Args[1:], os.Stdout, os.Stderr))
}

func run(overview Demo, demos []Demo, args []string, stdout, stderr io.Writer) (status int) {
	flags := flag.NewFlagSet("chapter", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	language := lang.Flag(flags)
	frames := flags.Bool("frames", false, "")
	verbose := flags.Bool("v", false, "")
	err := flags.Parse(args)

	name := flags.Arg(0)
	chosen := overview
	at := slices.IndexFunc(demos, func(s Demo) bool { return s.Name == name })
	if at >= 0 {
		chosen = demos[at]
	}
	if err == nil && chosen.Tool != nil {
		return chosen.Tool(flags.Args()[1:])
	}

	var paragraphs []int
	if err == nil && name != "" { // the name may be followed by paragraph numbers and more flags
		var rest []string
		paragraphs, rest = cutNumbers(flags.Args()[1:])
		err = flags.Parse(rest)
	}

	out := lang.Story{Out: stdout, In: *language, Brief: paragraphs != nil && !*verbose}
	problems := lang.Story{Out: stderr, In: *language}
	switch {
	case name == "list" || name == "help" || errors.Is(err, flag.ErrHelp):
		list(out, demos)
		return 0
	case err != nil:
		list(problems, demos)
		problems.Title(wrongFlag, err)
		return 2
	case name != "" && at < 0 || flags.NArg() > 0:
		list(problems, demos)
		refuse(problems, demos, cmp.Or(flags.Arg(0), name))
		return 2
	}

	play := func() int { return chosen.play(out, problems, paragraphs) }
	if *frames {
		play = func() int { return chosen.draw(stdout) }
	}
	if chosen.Virtual {
		inVirtualTime(play)
	}
	return play()
}

// cutNumbers splits args into its leading numbers and the remaining arguments.
func cutNumbers(args []string) (numbers []int, rest []string) {
	for ; len(args) > 0; args = args[1:] {
		n, err := strconv.Atoi(args[0])
		if err != nil {
			break
		}
		numbers = append(numbers, n)
	}
	return numbers, args
}

var (
	usage = lang.Text{
		EN: "With no arguments, this plays a few demos with narration. Use -lang en, zh-CN or zh-TW to set the language.\nTo play one demo, give its name. Add numbers to print only the main lines of those paragraphs,\nand -v to print all their lines:",
		ZH: "不加名稱時，播放本章的幾個示範，並配上解說。用-lang en、zh-CN或zh-TW選擇語言。\n名稱後面加上數字，就只顯示那幾段的主要內容；再加-v，則顯示那幾段的全部內容。可以加上的名稱：",
	}
	wrongFlag = lang.Text{EN: "Invalid flag: %v", ZH: "參數有誤：%v"}
	noDemo    = lang.Text{EN: "%q is not recognized. Choose one of the names above.", ZH: "無法理解%q：請指定上面的一個名稱。"}
	nearest   = lang.Text{EN: "Did you mean %s?", ZH: "你要找的是%s嗎？"}
)

func list(story lang.Story, demos []Demo) {
	story.Title(usage)

	// List the demos in the order of the book, followed by those that have no section.
	demos = slices.SortedStableFunc(slices.Values(demos), func(a, b Demo) int {
		return strings.Compare(cmp.Or(a.Section, "9"), cmp.Or(b.Section, "9"))
	})
	width := 0
	for _, s := range demos {
		width = max(width, len(s.Name))
	}
	for _, s := range demos {
		story.Show("%-*s  %-6s  %s", width, s.Name, strings.TrimSuffix("§"+s.Section, "§"), s.About.In(story.In))
	}
}

func refuse(story lang.Story, demos []Demo, typed string) {
	var names []string
	for _, s := range demos {
		names = append(names, s.Name)
	}
	story.Title(noDemo, typed)
	Suggest(story, typed, names)
}

// Suggest prints the names that are similar to what was typed, if there are any.
func Suggest(story lang.Story, typed string, names []string) {
	if near := Similar(typed, names); len(near) > 0 {
		story.Explain(nearest, strings.Join(near, ", "))
	}
}

// Similar returns up to eight names that resemble what the user typed. A name qualifies if it begins
// with the typed string or differs from it by at most two characters.
func Similar(typed string, names []string) []string {
	known := &cobra.Command{SuggestionsMinimumDistance: 2}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		known.AddCommand(&cobra.Command{Use: name, Run: func(*cobra.Command, []string) {}})
	}
	near := known.SuggestionsFor(typed)
	return near[:min(len(near), 8)]
}
