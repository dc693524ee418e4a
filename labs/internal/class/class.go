// Package class grades the submissions of a whole class.
package class

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/journal"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/texts"

	"golang.org/x/sync/errgroup"
)

// Subject is the assignment that a class has handed in. It is either a [Lab] or a stage of "Build your
// own etcd" (see package track).
type Subject interface {
	// ID returns the name of the assignment, such as "2A" or "own.3".
	ID() string

	// Find returns the student's work in an upload, laid out like a workspace. If the work cannot be identified
	// without guessing, the error matches texts.Unclear.
	Find(u *lab.Upload) (fs.FS, error)

	// Grade grades one submission. It returns an error only for problems that are not the
	// submission's fault.
	Grade(ctx context.Context, files fs.FS, student string) (report.Report, error)

	// Inputs returns a string that captures everything that the grade depends on, apart from the
	// project's own code and the student's ID. A saved report is reused while this string is unchanged.
	Inputs(files fs.FS) (string, error)

	// Close releases any resources that Grade acquired.
	Close()
}

// Class grades one assignment for all students.
type Class struct {
	Subject  Subject
	Root     string        // the root of the teacher's clone of this project
	In       lang.Language // the language of the table of results
	Students []string      // the IDs of all students in the class
	Journal  string        // the file in which finished reports are saved
	Progress io.Writer     // receives one line for each submission

	// OnStart, if it is set, is called after the submissions have been found, and before the first is graded.
	OnStart func()

	// Earlier holds the results that the new ones will replace, if there are any.
	Earlier course.Results
}

func (c Class) say(text lang.Text, args ...any) string {
	return fmt.Sprintf(text.In(c.In), args...)
}

// Grade grades the submissions in dir, each of which is a directory or a zip file. If ctx is canceled, it returns an
// error, and saves no result that ends after that.
func (c Class) Grade(ctx context.Context, dir string) (Table, error) {
	table, err := c.collect(dir)
	if err != nil {
		return nil, err
	}
	if c.OnStart != nil {
		c.OnStart()
	}

	// The note on a file without an owner suggests renaming it, which is wrong if the class list is damaged.
	if table.suggestsDamagedIDs() {
		fmt.Fprintf(c.Progress, "%s\n\n", texts.Page(c.say(texts.CheckClassList)))
	}
	for _, row := range table {
		if note := cmp.Or(row.Problem, row.doubt); note != "" {
			fmt.Fprintf(c.Progress, "%s  %s\n", report.Printable(row.name()), note)
		}
	}

	if err := c.gradeAll(ctx, dir, table.graded()); err != nil {
		return nil, err
	}

	for _, row := range table {
		if row.unfinished {
			reasons := texts.Page(strings.Join(row.notes(c.In), "\n"))
			fmt.Fprintf(c.Progress, "\n%s  %s\n%s\n", row.Student, c.say(texts.Held), report.Printable(reasons))
		}
		if note := row.Report.TraceNote; note != "" {
			fmt.Fprintf(c.Progress, "\n%s\n", report.Printable(row.name()+"\n"+texts.Page(note)))
		}
	}
	return table, nil
}

// gradeAll grades the submission of each row and stores the report in that row. It grades up to two
// submissions concurrently.
func (c Class) gradeAll(ctx context.Context, dir string, rows Table) error {
	version, err := module.Digest(c.Root)
	if err != nil {
		return err
	}
	reports := journal.Open[report.Report](c.Journal, version)

	group, running := errgroup.WithContext(ctx)
	group.SetLimit(min(2, runtime.GOMAXPROCS(0)))
	var progress sync.Mutex // protects done and c.Progress
	done := 0
	for _, row := range rows {
		group.Go(func() error {
			resumed, err := c.grade(running, reports, filepath.Join(dir, row.File), row)
			if affectsOneSubmission(err) {
				// The journal does not save errors, so the next run grades this submission again.
				row.unfinished = true
				row.Report = report.Report{Took: row.Report.Took, Notes: []string{texts.Of(err, c.In)}}
				err = nil
			}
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
			fmt.Fprintf(c.Progress, "%d/%d  %s  %s (%s)\n", done, len(rows), row.Student, row.points(), took)
			return nil
		})
	}
	return cmp.Or(group.Wait(), Interruption(ctx))
}

// Interruption is like ctx.Err, but first waits a moment for a Ctrl-C that has already been pressed. That signal also
// goes to the student's programs and their tools, and can stop them before it cancels ctx. Their exit then looks like
// any other failure, so no result can be trusted until Interruption has returned nil.
func Interruption(ctx context.Context) error {
	select {
	case <-ctx.Done():
	case <-time.After(100 * time.Millisecond):
	}
	return ctx.Err()
}

// affectsOneSubmission reports whether the other submissions can still be graded after err.
func affectsOneSubmission(err error) bool {
	reasons := []lang.Text{texts.Unclear, texts.StageTooSlow, texts.NoRuntime, texts.StarterFails}
	return slices.ContainsFunc(reasons, func(reason lang.Text) bool { return texts.Is(err, reason) })
}

// collect returns a row for each submission in dir, and a row for each student who handed in nothing. If
// several submissions claim to be from the same student, each gets a row. Otherwise someone could
// displace a classmate's work by submitting under that classmate's ID.
func (c Class) collect(dir string) (Table, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("class: %w", err)
	}

	var table, unassigned Table
	rows := map[string]Table{}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") {
			continue
		}
		if student, doubt, err := c.owner(dir, e); err != nil {
			unassigned = append(unassigned, &Row{File: e.Name(), Problem: texts.Of(err, c.In)})
		} else {
			rows[student] = append(rows[student], &Row{Student: student, File: e.Name(), doubt: doubt})
		}
	}

	for _, student := range c.Students {
		if len(rows[student]) == 0 {
			table = append(table, &Row{Student: student, Problem: c.say(texts.NotHandedIn)})
		}
		for _, row := range rows[student] {
			row.submissions = len(rows[student])
			table = append(table, row)
		}
	}
	return append(table, unassigned...), nil
}

// owner returns the ID of the student who made a submission in dir. If the file name is a student's ID, that name
// takes precedence over the ID recorded in the submission, so the teacher can fix a wrong ID by renaming the file.
// An ID that is only a part of the name comes last. If the teacher should check the result, doubt says why.
func (c Class) owner(dir string, file fs.DirEntry) (student, doubt string, err error) {
	upload := lab.Open(filepath.Join(dir, file.Name()))
	defer upload.Close()
	state := upload.State

	// Compare prefixes, because a submission for a stage such as "own.3" records only "own".
	if state.Lab != "" && !strings.HasPrefix(c.Subject.ID()+".", state.Lab+".") {
		return "", "", texts.Errorf(texts.OtherLab, state.Lab)
	}

	stem := lab.TrimArchiveSuffix(file.Name())
	named := cmp.Or(c.student(file.Name()), c.student(stem))
	recorded := c.student(state.Student)

	// Look only into the names of folders and archives. A file such as b01_report.pdf would otherwise become a
	// second submission that cannot be graded, and would hold the points of b01's real one.
	mentioned := named
	if named == "" && (file.IsDir() || stem != file.Name()) {
		mentioned = c.mentionedIn(stem)
	}

	student = cmp.Or(named, recorded, mentioned)
	switch {
	case student == "":
		err = texts.Errorf(texts.NoOwner)
	case named == "" && recorded == "":
		doubt = c.say(texts.GuessedOwner, student)
	case mentioned != "" && recorded != "" && mentioned != recorded:
		doubt = c.say(texts.TwoOwners, mentioned, recorded)
	}
	return student, doubt, err
}

// student returns id as the class list spells it, or "" if it is not in the list.
func (c Class) student(id string) string {
	if at := slices.IndexFunc(c.Students, func(s string) bool { return strings.EqualFold(s, id) }); at >= 0 {
		return c.Students[at]
	}
	return ""
}

// mentionedIn returns the student whose ID appears in name with no ASCII letter or digit next to it. It returns ""
// unless there is exactly one such student.
func (c Class) mentionedIn(name string) (student string) {
	for _, id := range c.Students {
		pattern := regexp.MustCompile(`(?i)(^|[^a-z0-9])` + regexp.QuoteMeta(id) + `($|[^a-z0-9])`)
		if !pattern.MatchString(name) {
			continue
		}
		if student != "" {
			return ""
		}
		student = id
	}
	return student
}

// grade grades the named submission and stores the result in row. It reports whether the result was
// saved by an earlier run instead of being computed now.
func (c Class) grade(
	ctx context.Context, reports *journal.Journal[report.Report], name string, row *Row,
) (resumed bool, err error) {
	upload := lab.Open(name)
	defer upload.Close()
	files, err := c.Subject.Find(upload)
	if err != nil {
		return false, err
	}

	inputs, err := c.Subject.Inputs(files)
	if err != nil {
		return false, err
	}

	key := fmt.Sprintln(c.Subject.ID(), c.In, row.Student, inputs)
	row.Report, resumed, err = reports.Do(key, func() (report.Report, error) {
		r, err := c.Subject.Grade(ctx, files, row.Student)
		return r, cmp.Or(Interruption(ctx), err)
	})
	return resumed, err
}
