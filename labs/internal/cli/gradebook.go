package cli

import (
	"bytes"
	"context"
	"os"
	"os/signal"
	"path/filepath"

	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/texts"
)

// runGradebook implements the gradebook command. By default, it reads the weight of each assignment from
// the timetable in TEACHERS.md, so that the teachers' guide and the program cannot disagree.
func runGradebook(_ context.Context, p *program, args []string) error {
	set := p.flags("gradebook")
	class := set.String("class", "", texts.FlagClass.In(p.in))
	file := set.String("timetable", filepath.Join(p.root, "labs", "TEACHERS.md"), texts.FlagTimetable.In(p.in))
	output := set.String("o", "", texts.FlagOutput.In(p.in))
	if err := parse(set, args); err != nil {
		return err
	}
	if *class == "" || *output == "" || set.NArg() != 1 {
		return texts.Errorf(texts.GradebookUsage)
	}

	save, err := p.prepareOutput(*output, append(withEntries(set.Arg(0)), *class, *file)...)
	if err != nil {
		return err
	}

	// There is nothing to clean up, so Ctrl-C may end the process, even while it waits for a file.
	signal.Reset(os.Interrupt)

	timetable, err := os.ReadFile(*file)
	if err != nil {
		return texts.Errorf(texts.NoTimetable, err)
	}
	weights, err := course.Weights(string(lab.ToUTF8(timetable)))
	if err != nil {
		return err
	}

	rows, notes, err := course.Gradebook(*class, set.Arg(0), weights, p.in, *file)
	if err != nil {
		return err
	}

	book := bytes.NewBufferString("\ufeff") // without a byte order mark, Excel does not recognize UTF-8
	if err := report.Spreadsheet(book, rows); err != nil {
		return err
	}
	if err := p.keepCopy(*output); err != nil {
		return err
	}
	if err := save(book.Bytes()); err != nil {
		return err
	}

	for _, note := range notes {
		p.show(note)
	}
	p.say(texts.Written, *output)
	return nil
}
