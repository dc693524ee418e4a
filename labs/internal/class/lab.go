package class

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strconv"
	"sync"

	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/similar"
)

// Lab implements [Subject] for a lab.
type Lab struct {
	Grader grade.Grader
	Key    course.Key

	// The reference solution is built on the first call to Grade, so that nothing has to be compiled
	// if all reports were saved by an earlier run.
	building sync.Once
	err      error // the result of that build
}

// ID implements [Subject].
func (c *Lab) ID() string { return c.Grader.Lab.ID }

// Grade implements [Subject].
func (c *Lab) Grade(ctx context.Context, files fs.FS, student string) (report.Report, error) {
	g := &c.Grader
	c.building.Do(func() {
		g.Reference, c.err = runner.Build(ctx, overlay.New(g.Root), g.Lab.Folder, runner.Options{})
	})
	if c.err != nil {
		return report.Report{}, c.err
	}
	return g.Grade(ctx, grade.Submission{Files: files, Student: student, Key: c.Key})
}

// Close implements [Subject].
func (c *Lab) Close() {
	if c.Grader.Reference != nil {
		c.Grader.Reference.Close()
	}
}

// Inputs implements [Subject].
func (c *Lab) Inputs(files fs.FS) (string, error) {
	paths, err := c.Grader.Lab.Submitted(c.Grader.Root)
	inputs := fmt.Sprintln(c.Grader.Sandbox, c.Key)
	for _, p := range append(paths, lab.StateFile) {
		content, _ := lab.ReadFile(files, p) // the grader reports a missing file
		inputs += strconv.Quote(string(content))
	}
	return inputs, err
}

// Baseline implements [Subject]. The code that the similarity check ignores consists of the starter
// code, and of whatever the reference solution and the lab's alternative solution have in common.
func (c *Lab) Baseline() (similar.Baseline, []similar.Code, error) {
	l := c.Grader.Lab
	clone := os.DirFS(c.Grader.Root)
	reference, err := c.Sources(clone)
	if err != nil {
		return similar.Baseline{}, nil, err
	}

	cut := overlay.New(c.Grader.Root)
	if err := l.Cut(cut); err != nil {
		return similar.Baseline{}, nil, err
	}
	starter := similar.Files{}
	for name := range reference {
		starter[name], _ = cut.Read(name) // cannot fail, since Cut put the file there
	}

	other := similar.Files{}
	names, _ := fs.Glob(clone, path.Join(l.Folder, "alt_*.go")) // the pattern is valid
	for _, name := range names {
		if other[name], err = fs.ReadFile(clone, name); err != nil {
			return similar.Baseline{}, nil, err
		}
	}

	baseline := similar.NewBaseline(starter, reference, other)
	return baseline, []similar.Code{baseline.Read(reference), baseline.Read(other)}, nil
}

// Sources implements [Subject]. It returns the files that contain the functions that students write.
func (c *Lab) Sources(tree fs.FS) (similar.Files, error) {
	files, err := c.Grader.Lab.Files(c.Grader.Root)
	sources := similar.Files{}
	for _, f := range files {
		sources[f.Path], _ = lab.ReadFile(tree, f.Path) // the grader reports a missing file
	}
	return sources, err
}
