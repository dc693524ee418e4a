// Package class grades a folder with the submissions of a class, and compares them with the reference and with
// each other.
package class

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/journal"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/similar"
	"insideetcd/labs/internal/texts"

	"golang.org/x/sync/errgroup"
)

// Subject is what a class has handed in: a Lab, or a stage of the track.
type Subject interface {
	ID() string
	// Grade returns an error only if the fault is not the submission's.
	Grade(ctx context.Context, files fs.FS, student string) (report.Report, error)
	Inputs(files fs.FS) (string, error)                // all that the grade depends on, besides the clone and the student
	Sources(files fs.FS) (similar.Files, error)        // that are compared
	Baseline() (similar.Baseline, similar.Code, error) // what is not compared, and the reference
	Close()
}

// Class grades one subject for all students.
type Class struct {
	Subject  Subject
	Root     string // of the clone
	In       lang.Language
	Students []string
	Journal  string    // the file in which finished reports are kept
	Progress io.Writer // gets a line for each submission
}

func (c Class) say(text lang.Text, args ...any) string {
	return fmt.Sprintf(text.In(c.In), args...)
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
	if err := c.gradeAll(ctx, dir, table.graded()); err != nil {
		return nil, err
	}
	return table, c.compare(table.graded())
}

// gradeAll grades two submissions at a time, if each has a core: an endless loop in one must not cause a
// timeout in the other.
func (c Class) gradeAll(ctx context.Context, dir string, rows Table) error {
	version, err := module.Digest(c.Root)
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
			unassigned = append(unassigned, &Row{File: e.Name(), Problem: texts.Of(err, c.In)})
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
	if err := state.CheckLab(); err != nil {
		return "", err
	}
	if state.Lab != "" && !strings.HasPrefix(c.Subject.ID()+".", state.Lab+".") { // own is handed in for own.3
		return "", texts.Errorf(texts.OtherLab, state.Lab)
	}
	fileName := strings.TrimSuffix(strings.ToLower(filepath.Base(name)), ".zip")
	for _, id := range []string{fileName, state.Student} {
		if at := slices.IndexFunc(c.Students, func(s string) bool { return strings.EqualFold(s, id) }); at >= 0 {
			return c.Students[at], nil
		}
	}
	return "", texts.Errorf(texts.NoOwner)
}

// grade fills in the row of one submission.
func (c Class) grade(
	ctx context.Context, reports *journal.Journal[report.Report], name string, row *Row,
) (resumed bool, err error) {
	files, closer, err := lab.Open(name)
	if err != nil {
		return false, err
	}
	defer closer.Close()
	if row.files, err = c.Subject.Sources(files); err != nil {
		return false, err
	}
	inputs, err := c.Subject.Inputs(files)
	if err != nil {
		return false, err
	}
	key := fmt.Sprintln(c.Subject.ID(), c.In, row.Student, inputs)
	row.Report, resumed, err = reports.Do(key, func() (report.Report, error) {
		return c.Subject.Grade(ctx, files, row.Student)
	})
	return resumed, err
}
