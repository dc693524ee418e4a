package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"insideetcd/labs/internal/class"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/texts"
)

// This file implements grade -all. The order is: leave the marker, grade, compare with the earlier results, copy
// them, write the students' reports, replace the results, and remove the marker.

// gradeClass grades the submissions of a whole class, and writes the table of results. The inputs are those of
// [program.prepareOutput].
func (p *program) gradeClass(ctx context.Context, g grading, inputs []string) error {
	if g.output != "" {
		if _, err := p.prepareOutput(g.output, inputs...); err != nil {
			return err
		}
	}
	c, err := p.openClass(g)
	if err != nil {
		return err
	}
	defer c.Subject.Close()
	if err := g.sandbox.Check(ctx); err != nil {
		return err
	}

	_, err = g.earlierResults(c)
	if texts.Is(err, texts.OutputIsUnreadable) {
		return p.leaveMarker(g.output, cmp.Or(p.keepCopy(g.output), err))
	} else if err != nil {
		return err
	}

	// Leave the marker in advance, because a process that is killed cannot do it afterward.
	isForGradebook := g.format == "csv" && course.IsCSV(g.output)
	isMarked := false
	var markedAt time.Time
	c.OnStart = func() {
		isMarked = isForGradebook && p.writeMarker(g.output) == nil
		markedAt = course.MarkerTime(course.Marker(g.output))
	}

	table, err := c.Grade(ctx, g.all)
	if err != nil && isMarked {
		cause := texts.Of(orInterrupted(ctx, err), p.in)
		return texts.Errorf(texts.MarkerLeft, cause, course.Marker(g.output))
	} else if err != nil {
		return err
	}

	err = p.writeTo(g.output, inputs, func(w io.Writer) error { return p.writeResults(w, g, c, table) })
	if err != nil {
		return p.leaveMarker(g.output, err)
	}
	if isForGradebook {
		if err := course.RemoveMarker(g.output, markedAt); err != nil {
			return texts.Errorf(texts.MarkerNotRemoved, course.Marker(g.output), err)
		}
	}
	return nil
}

// openClass reads the class list, and prepares to grade the assignment. The caller must close the class's Subject.
func (p *program) openClass(g grading) (c class.Class, err error) {
	if g.lab == "" || g.key == nil || g.class == "" || g.format == "gradescope" {
		return c, texts.Errorf(texts.GradeAllUsage)
	}

	students, warnings, err := course.ReadClass(g.class, g.in)
	if err != nil {
		return c, err
	}
	for _, warning := range warnings {
		fmt.Fprintln(os.Stderr, texts.Page(warning)) // the standard output may be the table
	}

	c = class.Class{In: g.in, Students: students, Journal: p.cache("grades.json"), Progress: os.Stderr}
	if c.Root, err = p.clone(); err != nil {
		return c, err
	}
	c.Subject, err = p.subject(g)
	return c, err
}

// earlierResults reads the results that the new ones would replace, if there are any.
func (g grading) earlierResults(c class.Class) (course.Results, error) {
	if !wouldReplace(g.output) {
		return course.Results{}, nil
	}
	return course.ReadResults(g.output, g.class, c.Students)
}

// writeResults writes the students' reports, and then the table to w. It refuses if that could lose earlier points.
func (p *program) writeResults(w io.Writer, g grading, c class.Class, table class.Table) (refusal error) {
	// Read the results again, because the teacher may have edited them during the grading.
	c.Earlier, refusal = g.earlierResults(c)
	if refusal == nil {
		refusal = c.CheckLosses(table, g.all, g.reportCommand())
	}

	// A refusal advises deleting the results, so it must not be shown unless there is a copy.
	if err := cmp.Or(p.keepCopy(g.output), refusal); err != nil {
		return err
	}

	if g.feedback != "" {
		if err := table.WriteFeedback(g.feedback, g.in); err != nil {
			return err
		}
	}
	if g.format == "csv" {
		return table.CSV(w, g.in)
	}
	return table.Text(w, g.in)
}

// reportCommand returns the command that prints the whole report on one submission.
func (g grading) reportCommand() string {
	command := fmt.Sprintf(`go run ./labs grade -submission FILE -student ID -lab %s -key "%s"`, g.lab, g.keyFile)
	if g.sandbox != sandbox.Full {
		command += " -sandbox " + string(g.sandbox)
	}
	return command
}

// leaveMarker makes the gradebook hold the points in a CSV file of results, which refusal has kept from being
// replaced. It returns refusal with a note on that.
func (p *program) leaveMarker(results string, refusal error) error {
	if !course.IsCSV(results) {
		return refusal
	}

	if err := p.writeMarker(results); err != nil {
		return texts.Errorf(texts.MarkerNotLeft, refusal, err)
	}
	return texts.Errorf(texts.MarkerLeft, refusal, course.Marker(results))
}

// writeMarker writes the marker for a CSV file of results. The gradebook needs only its name, so it is no error if the
// disk has no room for the text, or if an assistant's marker is already there.
func (p *program) writeMarker(results string) error {
	marker := course.Marker(results)
	err := os.WriteFile(marker, []byte(texts.Marker.In(p.in)), 0o644)
	if info, statErr := os.Stat(marker); statErr == nil && !info.IsDir() {
		return nil
	}
	return err
}
