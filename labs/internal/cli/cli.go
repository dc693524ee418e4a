// Package cli implements the commands of `go run ./labs`.
//
// cli.go holds the table of commands and the helpers that they share. The commands for students, in the
// order in which they are used, are in start.go (list, doctor, start, next, hint), check.go (check,
// trace), run.go, reveal.go and grade.go (grade, question). The commands for running a course are in
// course.go, class.go (grade -all) and gradebook.go, and those for lab authors in verify.go and bugs.go.
// output.go handles -o.
//
// The same commands serve "Build your own etcd", which the code calls the track. Those that work
// differently in its workspaces are in own.go and own_check.go (check, trace).
package cli

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/texts"
	"insideetcd/labs/internal/track"
)

// program holds the state that all commands share.
type program struct {
	root string        // the root of the clone or student workspace in which the command was started
	out  io.Writer     // receives the command's output
	in   lang.Language // the user's language

	isTrack  bool   // whether root is a "Build your own etcd" workspace
	langFlag string // the value of the -lang flag, or "" if it was not given
}

// A command is a subcommand of labs. Its description is in texts.Commands.
type command struct {
	name      string
	arguments string // what follows the name in the usage message
	run       action
}

// An action executes a command with the arguments that follow its name.
type action func(ctx context.Context, p *program, args []string) error

func commands() []command {
	return []command{
		{"list", "", withoutArguments(runList)},
		{"doctor", " [LAB]", onlyForLabs(runDoctor)},
		{"start", " LAB DIR", runStart},
		{"next", " [STAGE]", byWorkspace(withoutArguments(runNext), (*own).next)},
		{"check", " [STAGE]", byWorkspace(runCheck, (*own).check)},
		{"hint", " [TASK]", byWorkspace(runHint, (*own).hint)},
		{"trace", " [-open]", byWorkspace(runTrace, (*own).trace)},
		{"run", "", onlyForLabs(withoutArguments(runRun))},
		{"cluster", " [storm]", byWorkspace(nil, (*own).cluster)},
		{"grade", " [STAGE]", runGrade},
		{"question", "", onlyForLabs(runQuestion)},
		{"reveal", "", onlyForLabs(withoutArguments(runReveal))},
		{"pack", "", byWorkspace(runPack, (*own).pack)},
		{"without", " [BUG [./PROG…]]", runWithout},
		{"key", " FILE", runKey},
		{"gradebook", " DIR", runGradebook},
		{"export", " TO LAB", runExport},
		{"verify", " LAB…", onlyForLabs(runVerify)},
		{"bugs", " [ID…]", runBugs},
	}
}

func commandNames() (names []string) {
	for _, c := range commands() {
		names = append(names, c.name)
	}
	return names
}

// withoutArguments adapts a function that takes no command-line arguments into a command. If the command
// is given any arguments, even -h, it prints the list of commands instead of calling run.
func withoutArguments(run func(context.Context, *program) error) action {
	return func(ctx context.Context, p *program, args []string) error {
		if len(args) > 0 {
			p.usage()
			return errReported
		}
		return run(ctx, p)
	}
}

// errReported makes the program exit with status 1 and print nothing further, because the problem has
// already been reported.
var errReported = errors.New("error already reported")

// Main runs the command given by the process's arguments, and exits with status 1 if the command fails.
// The judge j tests the nodes that students write for "Build your own etcd" (see [track.Judge]). Every
// program except labs/own passes nil.
func Main(j track.Judge) {
	judge = j

	// The commands run Go in the clone and in temporary folders. A go.work file above those belongs to another project.
	_ = os.Setenv("GOWORK", "off") // fails only for an invalid name

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	if err := run(ctx, ".", os.Stdout, os.Args[1:]); err != nil {
		if !errors.Is(err, errReported) {
			fmt.Fprintln(os.Stderr, err)
		}
		os.Exit(1)
	}
}

// run executes one command as if it had been started in dir. It translates errors into the user's
// language where it can.
func run(ctx context.Context, dir string, out io.Writer, args []string) error {
	p := &program{out: out, in: lang.Preferred()}
	args, err := p.takeLanguage(args)
	if err != nil {
		return err
	}

	err = p.run(ctx, dir, args)
	if help, ok := errors.AsType[*texts.Error](err); ok {
		return errors.New(texts.Page(help.In(p.in)))
	}
	return err
}

// takeLanguage applies the -lang flag, which may appear anywhere in args, and returns the remaining
// arguments.
func (p *program) takeLanguage(args []string) (others []string, err error) {
	for i := 0; i < len(args); i++ {
		name, language, _ := strings.Cut(args[i], "=")
		if name != "-lang" && name != "--lang" {
			others = append(others, args[i])
			continue
		}

		if name == args[i] && i+1 < len(args) { // the value is a separate argument
			i++
			language = args[i]
		}
		if err := p.in.Set(language); err != nil {
			return nil, fmt.Errorf("labs: -lang: %w", err)
		}
		p.langFlag = language
	}
	return others, nil
}

// run finds the command named by args[0] and executes it.
func (p *program) run(ctx context.Context, dir string, args []string) (err error) {
	if len(args) == 0 || slices.Contains([]string{"help", "-h", "--help"}, args[0]) {
		p.usage()
		return nil
	}
	c, ok := p.command(args[0])
	if !ok {
		p.usage()
		if near := p.nearest(args[0]); len(near) > 0 {
			return texts.Errorf(texts.NearCommand, args[0], strings.Join(near, texts.Comma.In(p.in)))
		}
		return texts.Errorf(texts.NoCommand, args[0])
	}

	// The inner one counts, because a submission that was unpacked above the clone looks like a workspace.
	p.root, err = module.Find(dir)
	if workspace := track.Find(dir); workspace != "" && len(workspace) >= len(p.root) {
		p.root, p.isTrack = workspace, true
	} else if err != nil {
		return err
	}
	state, _ := lab.ReadState(os.DirFS(p.root)) // only a workspace has a state file
	if p.langFlag == "" {
		_ = p.in.Set(state.Lang) // if Lang is empty, the environment's language stays in effect
	}

	err = c.run(ctx, p, args[1:])
	if errors.Is(err, errNeedsJudge) {
		return p.runWithJudge(ctx, args)
	}
	if errors.Is(err, errOnlyForLabs) {
		return texts.Errorf(texts.OnlyForLabs, c.name)
	}
	return p.withCommit(err, state)
}

// withCommit checks whether an update of the clone may have caused err. If so, it adds the advice to switch
// the clone back to the workspace's commit. Otherwise it returns err unchanged.
func (p *program) withCommit(err error, state lab.State) error {
	_, isAboutFormat := errors.AsType[*json.UnmarshalTypeError](err)
	isAboutImport := texts.Is(err, texts.DoesNotBuild) && strings.Contains(err.Error(), "insideetcd/")
	isMismatch := isAboutFormat || isAboutImport || texts.Is(err, texts.DoesNotFit)
	if !isMismatch || !state.FromOtherCommit(state.Clone) {
		return err
	}
	return errors.New(texts.Page(texts.Of(err, p.in) + "\n" + p.sprintf(texts.Renamed, state.Commit)))
}

// command returns the command with the given name.
func (p *program) command(name string) (command, bool) {
	for _, c := range commands() {
		if c.name == name {
			return c, true
		}
	}
	return command{}, false
}

// nearest returns the names of the commands that are similar to a mistyped name. It relies on package
// cobra for the suggestions. The rest of the program avoids cobra, which requires two dashes before a flag
// and prints its help in only one language.
func (p *program) nearest(typed string) []string {
	known := &cobra.Command{SuggestionsMinimumDistance: 2}
	for _, c := range commands() {
		known.AddCommand(&cobra.Command{Use: c.name, Run: func(*cobra.Command, []string) {}})
	}
	return known.SuggestionsFor(typed)
}

func (p *program) usage() {
	p.say(texts.Usage)
	for _, c := range commands() {
		fmt.Fprintf(p.out, "  %-15s %s\n", c.name+c.arguments, texts.Commands[c.name].In(p.in))
	}
	p.show("")
	p.say(texts.Flags)
}

// flags returns an empty flag set for the named command.
func (p *program) flags(name string) *flag.FlagSet {
	set := flag.NewFlagSet("labs "+name, flag.ContinueOnError)
	set.SetOutput(p.out)
	set.Usage = func() {
		c, _ := p.command(name)
		p.say(texts.UsageOf, c.name+c.arguments, texts.Commands[name].In(p.in))
		set.PrintDefaults()
	}
	return set
}

// parse is like set.Parse, but also accepts flags that come after positional arguments. If a flag is
// invalid, the flag set prints the problem and parse returns errReported.
func parse(set *flag.FlagSet, args []string) error {
	positional := []string{"--"}
	for set.Parse(args) == nil {
		if set.NArg() == 0 {
			return set.Parse(positional) // makes them available as set.Args
		}
		positional = append(positional, set.Arg(0))
		args = set.Args()[1:]
	}
	return errReported
}

// cache returns the path of the named file or directory in the cache, where commands keep data between
// runs. Git ignores the cache.
func (p *program) cache(name string) string { return filepath.Join(p.root, ".cache", "labs", name) }

// labs returns the root directory of the user's clone of this project, and all the labs defined in it.
func (p *program) labs() (clone string, labs []lab.Lab, err error) {
	if clone, err = p.clone(); err == nil {
		labs, err = lab.Load(clone)
	}
	return clone, labs, err
}

// clone returns the root of the project's clone, which supplies the tests and the reference solution.
// In a student's workspace, the method returns the clone from which the workspace was created.
func (p *program) clone() (string, error) {
	state, err := lab.ReadState(os.DirFS(p.root))
	if errors.Is(err, lab.ErrNoWorkspace) {
		return p.root, nil
	}
	if err != nil {
		return "", err
	}

	if _, err := module.Find(state.Clone); err != nil {
		return "", texts.Errorf(texts.CloneMoved, state.Clone, lab.StateFile)
	}
	return state.Clone, nil
}

// workspace returns the lab and the state of the workspace in which the command was started.
func (p *program) workspace() (lab.Lab, lab.State, error) {
	state, err := lab.ReadState(os.DirFS(p.root))
	if err != nil {
		return lab.Lab{}, state, err
	}

	clone, err := p.clone()
	if err != nil {
		return lab.Lab{}, state, err
	}
	l, err := state.FindLab()
	if err != nil {
		return l, state, texts.Errorf(texts.DoesNotFit, clone, texts.Of(err, p.in))
	}
	return l, state, nil
}

// sprintf formats a message in the user's language.
func (p *program) sprintf(text lang.Text, args ...any) string {
	return fmt.Sprintf(text.In(p.in), args...)
}

// say prints a message in the user's language.
func (p *program) say(text lang.Text, args ...any) { p.show(p.sprintf(text, args...)) }

// show prints text that needs no translation, wrapped to the width of the page.
func (p *program) show(text string) { fmt.Fprintln(p.out, texts.Page(text)) }

// labelColumns is the width of the labels that [program.row] and [program.typed] print.
const labelColumns = 10

// row prints a label, followed by text that is wrapped to fit in the column to its right.
func (p *program) row(label lang.Text, text string) {
	first := lang.Pad(label.In(p.in), labelColumns)
	for line := range strings.Lines(text + "\n") {
		for _, part := range lang.Fold(strings.TrimSuffix(line, "\n"), texts.PageColumns-labelColumns) {
			fmt.Fprintln(p.out, first+part)
			first = strings.Repeat(" ", labelColumns)
		}
	}
}

// typed prints a label, followed by lines that the user may need to type, such as commands and paths.
// Unlike [program.row], it never wraps a line, so that the line can be copied.
func (p *program) typed(label lang.Text, lines ...string) {
	for _, line := range lines {
		fmt.Fprintln(p.out, lang.Pad(label.In(p.in), labelColumns)+line)
		label = lang.Text{}
	}
}
