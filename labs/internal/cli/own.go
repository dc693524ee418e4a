package cli

import (
	"context"
	"errors"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/atomicfile"
	"insideetcd/labs/internal/cmdline"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/texts"
	"insideetcd/labs/internal/track"
)

// judge tests the node that a student writes for "Build your own etcd" (see [track.Judge]). It is nil
// except in the program labs/own.
var judge track.Judge

// A command returns one of these errors for [program.run] to handle.
var (
	errNeedsJudge  = errors.New("the command needs the judge")
	errOnlyForLabs = errors.New("the command is only for the labs")
)

// runWithJudge hands a command over to the program labs/own, which includes the judge.
func (p *program) runWithJudge(ctx context.Context, args []string) error {
	built, err := p.goBuild(ctx, track.Folder)
	if err != nil {
		return err
	}
	return p.attach(exec.Command(built, append(args, "-lang", p.in.String())...))
}

// onlyForLabs returns an action that refuses to run for the track.
func onlyForLabs(run action) action {
	return func(ctx context.Context, p *program, args []string) error {
		if p.isTrack || slices.ContainsFunc(args, track.IsID) {
			return errOnlyForLabs
		}
		return run(ctx, p, args)
	}
}

// own extends [program] with the state that the commands need in a "Build your own etcd" workspace.
type own struct {
	*program
	track     lab.Lab
	state     lab.State
	languages track.Languages
	tested    string // the fingerprint of the sources that the check command is testing
}

// byWorkspace returns an action that calls onTrack in a workspace of the track, and inLab anywhere else.
// If inLab is nil, the command is only for the track.
func byWorkspace(inLab action, onTrack func(*own, context.Context, []string) error) action {
	return func(ctx context.Context, p *program, args []string) error {
		if !p.isTrack {
			if inLab == nil || slices.ContainsFunc(args, track.IsID) {
				return texts.Errorf(texts.NoTrackWorkspace)
			}
			return inLab(ctx, p, args)
		}
		if judge == nil {
			return errNeedsJudge
		}

		o := &own{program: p}
		clone, err := p.clone()
		if err != nil {
			return err
		}
		if o.state, err = lab.ReadState(os.DirFS(p.root)); err != nil {
			return err
		}
		if o.track, err = track.Load(clone); err != nil {
			return err
		}
		if o.languages, err = track.ReadLanguages(clone); err != nil {
			return err
		}
		return onTrack(o, ctx, args)
	}
}

// startTrack creates a "Build your own etcd" workspace in dir, with starter code in the given programming
// language.
func (p *program) startTrack(ctx context.Context, dir, language string, state lab.State) error {
	if err := track.Start(ctx, dir, language, state); err != nil {
		return err
	}
	p.say(texts.TrackStarted, dir, filepath.Join(state.Clone, p.in.Document(track.Folder+"/README")))
	return nil
}

// stage returns the number of the stage with the given ID, which may be written as "own.3" or "3". If
// id is "" or "own", the result is the first stage that has not passed, or the last stage if all have passed.
func (o *own) stage(id string) (int, error) {
	if id != "" && id != track.ID {
		return track.Stage(o.track, track.ID+"."+strings.TrimPrefix(id, track.ID+"."))
	}
	for i, t := range o.track.Tasks {
		if !slices.Contains(o.state.Done, t.ID) {
			return i + 1, nil
		}
	}
	return len(o.track.Tasks), nil
}

// task parses the arguments of a command that takes an optional stage, and returns that stage.
func (o *own) task(command string, args []string) (lab.Task, error) {
	set := o.flags(command)
	if err := parse(set, args); err != nil {
		return lab.Task{}, err
	}
	n, err := o.stage(set.Arg(0))
	if err != nil {
		return lab.Task{}, err
	}
	return o.track.Tasks[n-1], nil
}

// next implements the "next" command, which describes a stage and lists what to read for it.
func (o *own) next(_ context.Context, args []string) error {
	t, err := o.task("next", args)
	if err != nil {
		return err
	}

	// When all stages have passed, show the README's closing section instead.
	if len(args) == 0 && len(o.state.Done) == len(o.track.Tasks) {
		t.ID = "own.f"
		t.Title, t.Text = o.track.Section(t.ID)
		o.show(o.title(t) + "\n\n" + texts.Plain(t.Text.In(o.in)))
		return nil
	}

	o.show(o.title(t) + "\n\n" + texts.Plain(t.Text.In(o.in)) + "\n")
	lessons, walks := t.Reading(o.state.Clone, o.in)
	protocol := filepath.Join(o.state.Clone, o.in.Document(track.Folder+"/PROTOCOL"))
	o.typed(texts.Read, append(lessons, protocol)...)
	o.typed(texts.ForMore, walks...)
	o.typed(texts.Then, "go run ./labs check")
	return nil
}

// hint implements the hint command. It gives a hint for the last failure, or for designing a stage if the student
// names one or nothing has failed.
func (o *own) hint(_ context.Context, args []string) error {
	if f, failed := o.lastFailure(); failed && len(args) == 0 {
		t := lab.Task{ID: o.state.Failed, Title: lang.Text{EN: f.Rule, ZH: f.Rule}, Hints: f.Hints}
		err := o.showHint(t, o.state)
		stage, _, _ := strings.Cut(o.state.Failed, "/")
		o.say(texts.StageHints, stage)
		return err
	}

	t, err := o.task("hint", args)
	if err != nil {
		return err
	}
	return o.showHint(t, o.state)
}

// goBuild builds the program in the given folder of the clone, and returns the path of the executable.
func (p *program) goBuild(ctx context.Context, folder string) (string, error) {
	clone, err := p.clone()
	if err != nil {
		return "", err
	}
	built := p.cache(filepath.Base(folder) + ".exe")

	// By default, Go asks git for the commit, which fails if the clone belongs to another user.
	_, err = commandOutput(ctx, clone, "go", "build", "-buildvcs=false", "-o", built, "./"+folder)
	return built, err
}

// goRun builds one of the project's programs and runs it in the current directory. If this process
// is told to stop, goRun interrupts the program and waits for it to clean up.
func (p *program) goRun(ctx context.Context, program string, args ...string) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	go stopWithParent(ctx, os.Getppid, stop)

	built, err := p.goBuild(ctx, program)
	if err != nil {
		return err
	}

	cmd := exec.CommandContext(ctx, built, args...)
	cmd.Cancel = func() error {
		_ = cmd.Process.Signal(os.Interrupt) // fails on Windows, where the console notifies the program itself
		return os.ErrProcessDone             // so that the result depends only on the program's exit status
	}
	return p.attach(cmd)
}

// openPages opens the web pages of the given clone in the browser, in the user's language, and serves them until
// the user presses Ctrl-C. The arguments tell final/cmd/companion what to show.
func (p *program) openPages(ctx context.Context, clone string, args ...string) error {
	p.say(texts.Compiling)
	flags := []string{"-root", clone, "-lang", p.in.String(), "-port", "0", "-open"}
	return p.goRun(ctx, "final/cmd/companion", append(flags, args...)...)
}

// stopWithParent calls stop once the parent process has exited or ctx is canceled. The parent is usually
// "go run", which does not pass on the signal that terminates it. Unix then gives this process a new parent.
func stopWithParent(ctx context.Context, parentID func() int, stop func()) {
	original := parentID()
	for ctx.Err() == nil && parentID() == original {
		time.Sleep(200 * time.Millisecond)
	}
	stop()
}

// attach runs cmd with its input and output connected to the user's terminal.
func (p *program) attach(cmd *exec.Cmd) error {
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, p.out, os.Stderr
	err := cmd.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); exited {
		return errReported
	}
	return err
}

// stormFlags limits a storm to the faults and clients that need only what the stages cover.
var stormFlags = []string{
	"-faults=kill,kill-many,pause,partition,cut-link,one-way,slow-link,slow-disk,compact,rolling",
	"-clients=get,lease,lock,put,txn,watch",
}

// cluster implements the cluster command, which runs the student's node as a cluster of real processes. The
// program labs/internal/host makes the node look like an etcd, which final/cmd/cluster can then run.
func (o *own) cluster(ctx context.Context, args []string) error {
	var first []string
	switch {
	case len(args) > 0 && args[0] == "storm":
		first = append([]string{"storm"}, stormFlags...)
		args = args[1:]
	case len(args) > 0 && !strings.HasPrefix(args[0], "-"):
		o.usage()
		return errReported
	}

	program, err := o.languages.Local(ctx, o.root)
	if err != nil {
		return err
	}
	if err := os.Setenv(cmdline.Variable, `"`+strings.Join(program.Command, `" "`)+`"`); err != nil {
		return err
	}

	o.say(texts.Compiling)
	host, err := o.goBuild(ctx, "labs/internal/host")
	if err != nil {
		return err
	}
	first = append(first, "-use", host, "-root", o.state.Clone, "-lang", o.in.String(), "-labs")
	return o.goRun(ctx, "final/cmd/cluster", append(first, args...)...)
}

// pack implements the pack command, which writes the zip file that a student hands in.
func (o *own) pack(_ context.Context, args []string) error {
	student, err := o.packingStudent(o.state, args)
	if err != nil {
		return err
	}
	o.state.Student = student

	language, files, err := o.languages.Sources(os.DirFS(o.root))
	if err != nil {
		return err
	}
	names := strings.Join(slices.Sorted(maps.Keys(files)), " ")
	files[track.NodeFile] = []byte(language + "\n")
	packed, err := lab.Zip(files, o.state)
	if err != nil {
		return err
	}

	file := filepath.Join(o.root, "own-"+student+".zip")
	if err := atomicfile.Write(file, packed, 0o644); err != nil {
		return err
	}
	o.say(texts.TrackPacked, names, file)
	if len(o.state.Done) == 0 {
		o.say(texts.Unfinished, o.title(o.track.Tasks[0]))
	} else {
		o.warnOfChanges(o.state, "check "+slices.Max(o.state.Done), o.sourcesFingerprint())
	}
	return o.state.Write(o.root)
}
