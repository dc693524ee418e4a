package track

import (
	"context"
	"errors"
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/similar"
	"insideetcd/labs/internal/texts"
)

// stageTime limits all checks of one submission. A node in Python needs a fifth of it.
const stageTime = 10 * time.Minute

// Grader grades one stage. It implements class.Subject.
type Grader struct {
	Root      string // of the clone
	Task      lab.Task
	Stage     int
	Judge     Judge
	Languages Languages
	Key       course.Key // nil: the seeds are those of a thorough check
	Sandbox   sandbox.Level
	Workspace string // graded in its place, if the sandbox is Trusted
	Workers   int
	In        lang.Language

	mu      sync.Mutex
	scratch string          // all users can pass it, and none can list it
	proven  map[string]bool // languages whose starter has been built
}

func (g *Grader) ID() string { return g.Task.ID }

// Close removes what was built.
func (g *Grader) Close() { os.RemoveAll(g.scratch) }

// Grade grades a submission. What is wrong with that is in the report; the error is about the machine.
func (g *Grader) Grade(ctx context.Context, tree fs.FS, student string) (report.Report, error) {
	began := time.Now()
	r := report.Report{Lab: g.Task.ID, Title: g.Task.Title.In(g.In), Student: student}
	if warning, ok := texts.WeakSandbox[string(g.Sandbox)]; ok {
		r.Notes = append(r.Notes, warning.In(g.In))
	}
	program, refusal, err := g.prepare(ctx, tree, &r)
	limited, cancel := context.WithTimeout(ctx, stageTime)
	defer cancel()
	for _, c := range g.Judge.Checks(g.Stage) {
		item := report.Item{Number: g.Task.ID, Name: c.Name + ": " + c.Title.In(g.In), Max: c.Points, Status: "refused", Output: refusal, Tags: []string{report.Public}}
		if err == nil && refusal == "" {
			err = g.try(limited, program, c, &item, &r)
		}
		if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
			item.Status, item.Output, err = "timeout", fmt.Sprintf(texts.StageTooSlow.In(g.In), stageTime), nil
		}
		r.Items = append(r.Items, item)
	}
	if slices.ContainsFunc(r.Items, func(i report.Item) bool { return i.Status == "unsafe" }) {
		for i := range r.Items {
			r.Items[i].Points = 0
		}
	}
	r.Took = time.Since(began)
	return r, err
}

func (g *Grader) try(ctx context.Context, program Program, c Check, item *report.Item, r *report.Report) error {
	t := Trial{Stage: g.Stage, Check: c.Name, Seed: 1, Runs: c.Runs * Thorough, Workers: g.Workers, Launch: program.Launch, In: g.In}
	if g.Key != nil { // half as many: a class is large
		t.Seed, t.Runs, item.Hidden, item.Tags = g.Key.Seed(g.Task.ID+"/"+c.Name, r.Student, 0), t.Runs/2, true, []string{report.Hidden}
	}
	v, err := g.Judge.Try(ctx, t)
	if note := texts.NotDeterministic.In(g.In); v.Differs != "" && !slices.Contains(r.Notes, note) {
		r.Notes = append(r.Notes, note)
	}
	f := v.Failure
	if f == nil {
		if err == nil {
			item.Status, item.Points = "passed", c.Points
		}
		return err
	}
	item.Status = map[bool]string{false: "failed", true: "unsafe"}[f.Safety]
	item.Output = fmt.Sprintf("%s\n%s  %s", f.Summary(g.In), Tell(f.Story[max(0, len(f.Story)-1):]), Replay(g.Task.ID, c.Name, f.Seed))
	return err
}

// Replay returns the command that repeats one run.
func Replay(stage, check string, seed uint64) string {
	return fmt.Sprintf("./labs check %s/%s -seed %d", stage, check, seed)
}

// prepare builds a submission, or says why it is refused.
func (g *Grader) prepare(ctx context.Context, tree fs.FS, r *report.Report) (_ Program, refusal string, _ error) {
	language, files, err := g.Languages.Sources(tree)
	if err != nil && g.Sandbox != sandbox.Trusted {
		return Program{}, texts.Of(err, g.In), nil
	}
	imported := chapters(files)
	if len(imported) > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf(texts.NodeImports.In(g.In), strings.Join(imported, " ")))
	}
	for _, name := range imported {
		if !lendable.MatchString(name) || isSolution[g.Stage] != nil && isSolution[g.Stage].MatchString(name) {
			return Program{}, fmt.Sprintf(texts.ImportRefused.In(g.In), name), nil
		}
	}
	var program Program
	if g.Sandbox == sandbox.Trusted {
		program, err = g.Languages.Local(ctx, g.Workspace)
	} else if err = g.prove(ctx, language); err == nil {
		program, err = g.build(ctx, language, files)
	}
	if texts.Is(err, texts.DoesNotBuild) {
		return program, texts.Of(err, g.In), ctx.Err() // an interrupted build must not be kept as a result
	}
	return program, "", err
}

// A student in Go may skip a stage by importing its solution. That stage then gives no points.
var (
	lendable   = regexp.MustCompile(`^insideetcd/ch0[1-6]-`)
	raft       = regexp.MustCompile(`^insideetcd/ch0[23]-`)
	isSolution = map[int]*regexp.Regexp{1: regexp.MustCompile(`^insideetcd/(ch01-intro/model|ch06-)`), 2: raft, 3: raft, 4: regexp.MustCompile(`^insideetcd/ch05-`)}
)

// chapters returns what Go files import besides the standard library and their own module.
func chapters(files similar.Files) []string {
	all := map[string]bool{}
	for name, text := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ImportsOnly)
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			continue // the compiler says why
		}
		for _, spec := range file.Imports {
			path, _ := strconv.Unquote(spec.Path.Value)
			if first, _, _ := strings.Cut(path, "/"); first == "insideetcd" || strings.Contains(first, ".") {
				all[path] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// prove builds the starter of a language once: a compiler that cannot work here must not cost a class its points.
func (g *Grader) prove(ctx context.Context, language string) (err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.scratch == "" {
		g.proven = map[string]bool{}
		if g.scratch, err = os.MkdirTemp("", "labs-"); err != nil {
			return err
		}
		home := filepath.Join(g.scratch, "home")
		if err := errors.Join(os.Chmod(g.scratch, 0o711), os.Mkdir(home, 0o700), g.Sandbox.Lend(home)); err != nil {
			return err
		}
	}
	if files, err := starter(g.Root, language); err == nil && !g.proven[language] { // a teacher's language may have none
		if _, err := g.build(ctx, language, files); err != nil {
			return texts.Errorf(texts.StarterFails, language, err)
		}
	}
	g.proven[language] = true
	return nil
}

// build copies the sources into a folder of their own, and builds them there in the sandbox.
func (g *Grader) build(ctx context.Context, language string, files similar.Files) (Program, error) {
	dir, err := os.MkdirTemp(g.scratch, "")
	if err != nil {
		return Program{}, err
	}
	l, home := g.Languages[language], dir
	if l.SharedCache {
		home = filepath.Join(g.scratch, "home")
	}
	if err = write(dir, files); err == nil && language == "go" {
		err = g.addModule(ctx, dir, len(chapters(files)) > 0)
	}
	if err != nil { // the starter was written, so it is about a name of the student's, or an import
		return Program{}, texts.Errorf(texts.DoesNotBuild, fmt.Sprintf(" %.2000v", err))
	}
	if err := g.Sandbox.Lend(dir); err != nil {
		return Program{}, err
	}
	return l.build(ctx, g.Sandbox, dir, home)
}

// addModule writes a go.mod, because the student's could name anything. What they import is copied: the sandbox has no clone.
func (g *Grader) addModule(ctx context.Context, dir string, imports bool) error {
	if !imports {
		return write(dir, similar.Files{"go.mod": []byte(goMod)})
	}
	module, err := goModule(g.Root)
	if err = errors.Join(err, write(dir, module)); err != nil {
		return err
	}
	for _, command := range [][]string{{"list", "-mod=mod", "-deps", "./..."}, {"mod", "vendor"}} { // both only read the imports
		cmd := g.Sandbox.Go(ctx, command...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOFLAGS=", "GOPROXY=off")
		if said, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s%w", said, err)
		}
	}
	return nil
}

// Inputs returns all that the grade of a submission depends on, besides the clone.
func (g *Grader) Inputs(tree fs.FS) (string, error) {
	language, files, _ := g.Languages.Sources(tree) // Grade reports the error
	return fmt.Sprintf("%v %v %v %q %q", g.Sandbox, g.Key, g.Languages, language, files), nil
}

// Sources returns the files that are compared with those of others.
func (g *Grader) Sources(tree fs.FS) (similar.Files, error) {
	_, files, _ := g.Languages.Sources(tree) // Grade reports the error
	return files, nil
}

// Baseline returns the starters, which say nothing about an author, and the reference with the packages that it stands on.
func (g *Grader) Baseline() (similar.Baseline, similar.Code, error) {
	given, reference := similar.Files{}, similar.Files{}
	for language := range g.Languages {
		files, _ := starter(g.Root, language) // a teacher's language may have none
		maps.Copy(given, files)
	}
	for _, folder := range []string{Folder + "/reference", "ch02-raft/paper", "ch01-intro/model"} {
		files, err := sources(os.DirFS(filepath.Join(g.Root, folder)), ".go")
		if err != nil {
			return similar.Baseline{}, similar.Code{}, err
		}
		for name, text := range files {
			reference[folder+"/"+name] = text
		}
	}
	baseline := similar.NewBaseline(given, nil, nil)
	return baseline, baseline.Read(reference), nil
}
