package cli

import (
	"bytes"
	"context"
	"os"
	"path/filepath"

	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/texts"
)

// runGradebook implements the gradebook command. It reads the weight of each assignment from the course
// timetables in TEACHERS.md, so that the teachers' guide and the program cannot disagree.
func runGradebook(_ context.Context, p *program, args []string) error {
	set := p.flags("gradebook")
	class := set.String("class", "", texts.FlagClass.In(p.in))
	name := set.String("timetable", "", texts.FlagTimetable.In(p.in))
	output := set.String("o", "", texts.FlagOutput.In(p.in))
	if err := parse(set, args); err != nil {
		return err
	}
	if *class == "" || *name == "" || *output == "" || set.NArg() != 1 {
		return texts.Errorf(texts.GradebookUsage)
	}

	guide, err := os.ReadFile(filepath.Join(p.root, "labs", "TEACHERS.md"))
	if err != nil {
		return err
	}
	timetable := course.Timetable(string(bytes.ReplaceAll(guide, []byte("\r"), nil)), *name)
	if timetable == "" { // the flag may name a file with the teacher's own timetable
		custom, err := os.ReadFile(*name)
		if err != nil {
			return texts.Errorf(texts.GradebookUsage)
		}
		timetable = string(custom)
	}
	weights, err := course.Weights(timetable)
	if err != nil {
		return err
	}

	rows, notes, err := course.Gradebook(*class, set.Arg(0), weights, p.in)
	if err != nil {
		return err
	}

	book := bytes.NewBufferString("\ufeff") // without a byte order mark, Excel does not recognize UTF-8
	if err := report.Spreadsheet(book, rows); err != nil {
		return err
	}
	if err := os.WriteFile(*output, book.Bytes(), 0o644); err != nil {
		return err
	}

	for _, note := range notes {
		p.show(note)
	}
	p.say(texts.Written, *output)
	return nil
}
