// Package scene is the command line of the programs cmd/scene of the chapters. A scene drives the code
// of one section of the book and prints what happens; the walk of that section explains the lines.
//
//	go run ./ch06-storage/cmd/scene                  lists the scenes
//	go run ./ch06-storage/cmd/scene NAME -lang zh    plays one
//
// A scene prints the same lines each time, so that `labs without` can show which of them depend on a rule.
package scene

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"

	"insideetcd/ch01-intro/lang"
)

// Scene is one thing to watch.
type Scene struct {
	Name    string    // on the command line
	Section string    // of the book: 6.2.3
	About   lang.Text // half a line, for the list
	// Play returns an error if it cannot continue, or if what it shows does not hold.
	Play func(lang.Story) error
}

var which = lang.Text{
	EN: "Add the name of a scene to the command:",
	ZH: "請在命令後面加上場景的名稱：",
}

// Main plays the scene that the command line names, and exits: with status 1 if the scene fails, and
// with 2 if the command line is wrong.
func Main(scenes ...Scene) { os.Exit(run(scenes, os.Args[1:], os.Stdout, os.Stderr)) }

func run(scenes []Scene, args []string, stdout, stderr io.Writer) (status int) {
	flags := flag.NewFlagSet("scene", flag.ContinueOnError)
	flags.SetOutput(stderr)
	language := lang.Flag(flags)
	names, err := parse(flags, args)
	if errors.Is(err, flag.ErrHelp) || err == nil && len(names) == 0 {
		list(lang.Story{Out: stdout, In: *language}, scenes)
		return 0
	}
	if err != nil {
		return 2
	}
	for _, name := range names {
		i := slices.IndexFunc(scenes, func(s Scene) bool { return s.Name == name })
		if i < 0 {
			fmt.Fprintf(stderr, "there is no scene %q\n", name)
			list(lang.Story{Out: stderr, In: *language}, scenes)
			return 2
		}
		if err := scenes[i].Play(lang.Story{Out: stdout, In: *language}); err != nil {
			lang.Story{Out: stderr}.Show("error: %v", err)
			return 1
		}
	}
	return 0
}

// parse returns the arguments that are not flags. A flag may follow them.
func parse(flags *flag.FlagSet, args []string) (names []string, err error) {
	for {
		if err := flags.Parse(args); err != nil || flags.NArg() == 0 {
			return names, err
		}
		names, args = append(names, flags.Arg(0)), flags.Args()[1:]
	}
}

func list(story lang.Story, scenes []Scene) {
	story.Scene(which)
	width := 0
	for _, s := range scenes {
		width = max(width, len(s.Name))
	}
	for _, s := range scenes {
		story.Show("%-*s  §%-5s  %s", width, s.Name, s.Section, s.About.In(story.In))
	}
}
