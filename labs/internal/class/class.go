// Package class grades a folder with the submissions of a class, and compares them with the reference and with
// each other.
package class

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/journal"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/overlay"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/texts"

	"golang.org/x/sync/errgroup"
)

// Class grades one lab for all students.
type Class struct {
	Grader   grade.Grader
	Key      course.Key
	Students []string
	Journal  string    // the file in which finished reports are kept
	Progress io.Writer // gets a line for each submission

	reference func() (*runner.Binary, error) // builds at the first call: kept results need no compiler
}

func (c Class) say(text lang.Text, args ...any) string {
	return fmt.Sprintf(text.In(c.Grader.In), args...)
}

// Grade grades the folders and zip files in dir.
func (c Class) Grade(ctx context.Context, dir string) (Table, error) {
	table, err := c.collect(dir)
	if err != nil {
		return nil, err
	}
	for _, row := range table {
		if row.Problem != "" {
			fmt.Fprintf(c.Progress, "%s  %s\n", report.Printable(row.name()), row.Problem)
		}
	}
	var built *runner.Binary
	c.reference = sync.OnceValues(func() (_ *runner.Binary, err error) {
		built, err = runner.Build(ctx, overlay.New(c.Grader.Root), c.Grader.Lab.Folder, runner.Options{})
		return built, err
	})
	err = c.gradeAll(ctx, dir, table.graded())
	if built != nil {
		built.Close()
	}
	if err != nil {
		return nil, err
	}
	return table, c.compare(table.graded())
}

// gradeAll grades two submissions at a time, if each has a core: an endless loop in one must not cause a
// timeout in the other.
func (c Class) gradeAll(ctx context.Context, dir string, rows Table) error {
	version, err := module.Digest(c.Grader.Root)
	if err != nil {
		return err
	}
	reports := journal.Open[report.Report](c.Journal, version)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(min(2, runtime.GOMAXPROCS(0)))
	var progress sync.Mutex
	done := 0
	for _, row := range rows {
		group.Go(func() error {
			resumed, err := c.grade(ctx, reports, filepath.Join(dir, row.File), row)
			if err != nil {
				return fmt.Errorf("%s: %w", row.File, err)
			}
			took := row.Report.Took.Round(100 * time.Millisecond).String()
			if resumed {
				took = c.say(texts.Resumed)
			}
			progress.Lock()
			defer progress.Unlock()
			done++
			fmt.Fprintf(c.Progress, "%d/%d  %s  %d (%s)\n", done, len(rows), row.Student, row.Report.Points(), took)
			return nil
		})
	}
	return group.Wait()
}

// collect returns a row for each file, and for each student without one. If several files name the same student,
// all are graded: one of them may come from a classmate.
func (c Class) collect(dir string) (Table, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("class: %w", err)
	}
	var table, unassigned Table
	files := map[string][]string{}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") {
			continue
		}
		if student, err := c.owner(filepath.Join(dir, e.Name())); err != nil {
			unassigned = append(unassigned, &Row{File: e.Name(), Problem: texts.Of(err, c.Grader.In)})
		} else {
			files[student] = append(files[student], e.Name())
		}
	}
	for _, student := range c.Students {
		if len(files[student]) == 0 {
			table = append(table, &Row{Student: student, Problem: c.say(texts.NotHandedIn)})
		}
		for _, file := range files[student] {
			table = append(table, &Row{Student: student, File: file, submissions: len(files[student])})
		}
	}
	return append(table, unassigned...), nil
}

// owner returns the student of a submission. If its name is the ID of a student, that counts: so the teacher
// can correct what the submission says.
func (c Class) owner(name string) (string, error) {
	files, closer, err := lab.Open(name)
	if err != nil {
		return "", err
	}
	defer closer.Close()
	state, _ := lab.ReadState(files) // a submission needs none
	if state.Lab != "" && state.Lab != c.Grader.Lab.ID {
		return "", texts.Errorf(texts.OtherLab, state.Lab)
	}
	for _, id := range []string{strings.TrimSuffix(strings.ToLower(filepath.Base(name)), ".zip"), state.Student} {
		if at := slices.IndexFunc(c.Students, func(s string) bool { return strings.EqualFold(s, id) }); at >= 0 {
			return c.Students[at], nil
		}
	}
	return "", texts.Errorf(texts.NoOwner)
}

// grade fills in the row of one submission.
func (c Class) grade(ctx context.Context, reports *journal.Journal[report.Report], name string, row *Row) (resumed bool, err error) {
	files, closer, err := lab.Open(name)
	if err != nil {
		return false, err
	}
	defer closer.Close()
	if row.files, err = c.sources(files); err != nil {
		return false, err
	}
	g := c.Grader
	paths, err := g.Lab.Submitted(g.Root)
	if err != nil {
		return false, err
	}
	inputs := fmt.Sprintln(g.Lab.ID, g.Fault, g.In, g.Sandbox, row.Student, c.Key)
	for _, p := range append(paths, lab.StateFile) {
		content, _ := lab.ReadFile(files, p) // the grader reports a missing file
		inputs += strconv.Quote(string(content))
	}
	row.Report, resumed, err = reports.Do(inputs, func() (report.Report, error) {
		if g.Reference, err = c.reference(); err != nil {
			return report.Report{}, err
		}
		return g.Grade(ctx, g.Submission(files, row.Student, c.Key))
	})
	return resumed, err
}
