package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"insideetcd/ch01-intro/support/lang"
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

// checkOptions holds the settings from the command line of the check command.
type checkOptions struct {
	only     string // the name of the only check to run, or ""
	thorough bool
	seed     uint64
	runs     int
}

// runsOf returns how often to run c, and reports whether that is the small number of a quick check.
func (opts checkOptions) runsOf(c track.Check) (runs int, isQuick bool) {
	switch {
	case opts.runs > 0:
		return opts.runs, false
	case opts.thorough:
		return c.Runs * track.Thorough, false
	case opts.seed != 0 && opts.only != "": // the student is replaying one failure
		return 1, false
	}
	return c.QuickRuns, true
}

// thoroughTime limits the duration of a thorough check. No fixed number of runs suits every language and machine,
// because a run with faults starts about ten processes, and Node.js or Java needs a tenth of a second for each.
const thoroughTime = 10 * time.Minute

// timeFor returns how long the first of the remaining checks may take, if all of them have to end by the deadline.
// They share the time according to their points, so that slow checks cannot crowd out the random faults at the end.
func timeFor(remaining []track.Check, deadline time.Time) time.Duration {
	points := 0
	for _, c := range remaining {
		points += c.Points
	}
	share := time.Until(deadline) * time.Duration(remaining[0].Points) / time.Duration(points)
	return max(share, time.Second)
}

// check implements the check command, which runs the tests of a stage (see [track.Check]) and stops at the
// first failure. An argument of the form STAGE/CHECK, such as "own.2/calm", selects a single test.
func (o *own) check(ctx context.Context, args []string) error {
	var opts checkOptions
	set := o.flags("check")
	set.BoolVar(&opts.thorough, "thorough", false, texts.FlagThorough.In(o.in))
	set.Uint64Var(&opts.seed, "seed", 0, texts.FlagSeed.In(o.in))
	set.IntVar(&opts.runs, "runs", 0, texts.FlagRuns.In(o.in))
	if err := parse(set, args); err != nil {
		return err
	}

	id, only, _ := strings.Cut(set.Arg(0), "/")
	opts.only = only
	stage, err := o.stage(id)
	if err != nil {
		return err
	}
	t := o.track.Tasks[stage-1]
	checks := slices.DeleteFunc(judge.Checks(stage), func(c track.Check) bool { return only != "" && c.Name != only })
	if len(checks) == 0 {
		return texts.Errorf(texts.NoCheck, t.ID, only)
	}

	o.show(o.title(t))
	o.tested = o.sourcesFingerprint()
	program, err := o.languages.Local(ctx, o.root)
	if err != nil {
		return err
	}

	trial := track.Trial{
		Stage:   stage,
		Seed:    max(1, opts.seed),
		Workers: runtime.NumCPU(),
		Launch:  program.Launch,
		Shrink:  true,
		In:      o.in,
	}
	return o.runChecks(ctx, t.ID, trial, checks, opts)
}

// sourcesFingerprint returns a hash of the source files that the student would hand in.
func (o *own) sourcesFingerprint() string {
	_, files, _ := o.languages.Sources(os.DirFS(o.root)) // a node that cannot be packed may still be checked
	return o.fingerprint(slices.Sorted(maps.Keys(files)))
}

// runChecks runs checks of the given stage until one fails, reports the result, and saves the student's progress.
func (o *own) runChecks(ctx context.Context, stage string, trial track.Trial, checks []track.Check,
	opts checkOptions,
) error {
	hasDeadline := opts.thorough && opts.runs <= 0
	deadline := time.Now().Add(thoroughTime)
	if hasDeadline {
		o.say(texts.ThoroughTime, thoroughTime.Minutes())
	}

	differs := "" // describes the first sign that the node is not deterministic
	var quickRuns, gradedRuns int
	for i, c := range checks {
		runs, isQuick := opts.runsOf(c)
		trial.Runs = runs
		if isQuick {
			quickRuns += runs
			gradedRuns += c.Runs
		}

		var limit time.Duration
		if hasDeadline {
			limit = timeFor(checks[i:], deadline)
		}
		v, err := o.runCheck(ctx, trial, c, limit)
		if err != nil {
			return err
		}
		if v.Failure != nil {
			return o.failed(stage, c.Name, v)
		}
		differs = cmp.Or(differs, v.Differs)
	}
	if differs != "" {
		o.show("\n" + differs)
	}
	if quickRuns > 0 {
		o.say(texts.LeftToThorough, quickRuns, gradedRuns, gradedRuns*track.Thorough)
	}

	o.state.Failed = ""
	if opts.only == "" {
		o.passed(stage, opts.thorough)
	}
	return o.state.Write(o.root)
}

// progressDots is the number of dots that a check has printed when all of its runs have passed, or its time is up.
const progressDots = 10

// runCheck runs one check with the settings in trial, and prints a line with its name, its progress and its result.
// Unless limit is 0, it starts no more runs after that much time.
func (o *own) runCheck(ctx context.Context, trial track.Trial, c track.Check,
	limit time.Duration,
) (track.Verdict, error) {
	trial.Check = c.Name
	fmt.Fprintf(o.out, "  %-13s %s ", c.Name, lang.Pad(c.Title.In(o.in), 46))
	began := time.Now()
	var dots, runs int
	trial.Progress = func(passed int) bool {
		runs = passed
		due := progressDots * passed / trial.Runs
		if limit > 0 {
			due = max(due, int(progressDots*time.Since(began)/limit))
		}
		for ; dots < min(due, progressDots); dots++ {
			fmt.Fprint(o.out, ".")
		}
		return dots < progressDots
	}

	v, err := judge.Try(ctx, trial)
	fmt.Fprint(o.out, " ")
	switch {
	case err != nil:
		o.show("")
	case v.Failure != nil:
		o.show("✗")
	default:
		o.say(texts.RunsPassed, runs, time.Since(began).Seconds())
		if runs < trial.Runs {
			o.say(texts.OutOfTime, c.Runs, trial.Stage, c.Name, trial.Seed+uint64(runs))
		}
	}
	return v, err
}

// passed marks a stage as done, and tells the student how to continue.
func (o *own) passed(stage string, wasThorough bool) {
	if !slices.Contains(o.state.Done, stage) {
		o.state.Done = append(o.state.Done, stage)
	}
	o.state.SetChecked("check "+stage, o.tested)

	o.say(texts.StagePassed, stage)
	if !wasThorough {
		o.show("  go run ./labs check " + stage + " -thorough")
	}
	o.show("  go run ./labs next")
}

// failed explains a failed check to the student, and saves the failure for the trace and hint commands.
// As in a lab, a failed check is not an error, because `go run` would print "exit status 1" after the explanation.
func (o *own) failed(stage, check string, v track.Verdict) error {
	f := v.Failure
	text, err := json.Marshal(f)
	if err != nil {
		return err
	}
	file := o.cache("failure.json")
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(file, text, 0o644); err != nil {
		return err
	}

	o.state.Failed = stage + "/" + check
	delete(o.state.Hints, o.state.Failed)
	o.state.Done = slices.DeleteFunc(o.state.Done, func(id string) bool { return id == stage })
	if err := o.state.Write(o.root); err != nil {
		return err
	}

	o.say(texts.LastSteps, f.Nodes)
	o.show(track.Tell(f.Short()) + "\n" + f.Summary(o.in) + "\n")
	if v.Differs != "" {
		o.show(v.Differs + "\n")
	}
	o.typed(texts.Replay, track.Replay(stage, check, f.Seed))
	o.typed(texts.Steps, "go run ./labs trace", "go run ./labs trace -o failure.html")
	if f.Recording != nil && f.Nodes > 1 {
		o.typed(texts.Watch, "go run ./labs trace -open")
	}
	o.typed(texts.Help, "go run ./labs hint")
	if stage == "own.3" { // all later stages depend on this one
		o.say(texts.WayBack, filepath.Join(o.state.Clone, o.in.Document(track.Folder+"/README")))
	}
	return nil
}

// lastFailure returns the failure that [own.failed] has saved, unless a check has passed since then.
func (o *own) lastFailure() (f track.Failure, ok bool) {
	text, _ := os.ReadFile(o.cache("failure.json")) // if the file is missing, Unmarshal fails
	err := json.Unmarshal(text, &f)
	return f, err == nil && o.state.Failed != ""
}

// trace implements the trace command, which shows the last failure as text, as HTML, or in the browser.
func (o *own) trace(ctx context.Context, args []string) error {
	set := o.flags("trace")
	open := set.Bool("open", false, texts.FlagOpen.In(o.in))
	output := set.String("o", "", texts.FlagHTML.In(o.in))
	if err := parse(set, args); err != nil {
		return err
	}

	f, failed := o.lastFailure()
	if !failed {
		o.say(texts.NothingFailed)
		return nil
	}

	switch {
	case *open && f.Recording != nil:
		file := o.cache("failure.recording")
		if err := os.WriteFile(file, f.Recording, 0o644); err != nil {
			return err
		}
		o.say(texts.Compiling)
		return o.goRun(ctx, "final/cmd/companion", "-root", o.state.Clone, "-lang", o.in.String(), "-open", file)
	case *output != "":
		return o.writeTo(*output, func(w io.Writer) error { return f.WriteHTML(w, o.in) })
	default:
		o.show(track.Tell(f.Story) + "\n" + f.Summary(o.in))
	}
	return nil
}

// goBuild builds the program in the given folder of the clone, and returns the path of the executable.
func (p *program) goBuild(ctx context.Context, folder string) (string, error) {
	clone, err := p.clone()
	if err != nil {
		return "", err
	}
	built := p.cache(filepath.Base(folder) + ".exe")
	_, err = commandOutput(ctx, clone, "go", "build", "-o", built, "./"+folder)
	return built, err
}

// goRun builds one of the project's programs and runs it in the current directory. If this process
// is told to stop, goRun interrupts the program and waits for it to clean up.
func (o *own) goRun(ctx context.Context, program string, args ...string) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	go stopWithParent(ctx, os.Getppid, stop)

	built, err := o.goBuild(ctx, program)
	if err != nil {
		return err
	}

	cmd := exec.CommandContext(ctx, built, args...)
	cmd.Cancel = func() error {
		_ = cmd.Process.Signal(os.Interrupt) // fails on Windows, where the console notifies the program itself
		return os.ErrProcessDone             // so that the result depends only on the program's exit status
	}
	return o.attach(cmd)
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
	if err := os.WriteFile(file, packed, 0o644); err != nil {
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
