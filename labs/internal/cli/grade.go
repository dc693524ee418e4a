package cli

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/class"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/texts"
	"insideetcd/labs/internal/track"
)

// grading holds the settings that the flags of the grade command select.
type grading struct {
	submission string // the path of a single submission
	all        string // the directory with the submissions of a whole class
	class      string // the CSV file that lists the students
	feedback   string // the directory for the reports of a whole class
	lab        string // the ID of a lab, or of a stage of "Build your own etcd"
	student    string
	keyFile    string
	format     string // one of report.Formats
	output     string // the file for the results, or "" to print them

	key     course.Key
	sandbox sandbox.Level
	in      lang.Language // the language of the report
}

// runGrade implements the grade command. It exits with status 0 even if the score is zero, because
// teaching platforms read the score from the report.
func runGrade(ctx context.Context, p *program, args []string) (err error) {
	var g grading
	set := p.flags("grade")
	set.StringVar(&g.submission, "submission", "", texts.FlagSubmission.In(p.in))
	set.StringVar(&g.all, "all", "", texts.FlagGradeAll.In(p.in))
	set.StringVar(&g.class, "class", "", texts.FlagClass.In(p.in))
	set.StringVar(&g.feedback, "feedback", "", texts.FlagFeedback.In(p.in))
	set.StringVar(&g.lab, "lab", "", texts.FlagLab.In(p.in))
	set.StringVar(&g.student, "student", "", texts.FlagStudent.In(p.in))
	set.StringVar(&g.format, "format", "", p.sprintf(texts.FlagFormat, strings.Join(report.Formats, ", ")))
	level := set.String("sandbox", string(sandbox.Full), texts.FlagSandbox.In(p.in))
	set.StringVar(&g.keyFile, "key", "", texts.FlagKey.In(p.in))
	set.StringVar(&g.output, "o", "", texts.FlagOutput.In(p.in))
	if err := parse(set, args); err != nil {
		return err
	}

	g.lab = cmp.Or(g.lab, set.Arg(0))
	inputs := append(withEntries(g.all), g.submission, g.class, g.keyFile)

	// In a "Build your own etcd" workspace, the default is the highest stage that has passed.
	if p.isTrack && g.lab == "" {
		state, _ := lab.ReadState(os.DirFS(p.root))
		g.lab = slices.Max(append(state.Done, track.ID+".1"))
	}
	if g.all != "" && course.IsCSV(g.output) {
		g.format = cmp.Or(g.format, "csv")
	}
	g.format = cmp.Or(g.format, "text")
	if !slices.Contains(report.Formats, g.format) {
		return texts.Errorf(texts.NoFormat, g.format, strings.Join(report.Formats, ", "))
	}
	if g.feedback != "" && g.all == "" {
		return texts.Errorf(texts.FeedbackUsage)
	}
	if g.submission == "" && g.all == "" {
		if track.IsID(g.lab) && !p.isTrack {
			return texts.Errorf(texts.NoTrackWorkspace)
		}
		if _, _, err := p.workspace(); !p.isTrack && texts.Is(err, texts.DoesNotFit) {
			return err
		}
		g.submission = p.root // the user's own code, which needs no sandbox
	} else {
		g.sandbox = cmp.Or(sandbox.Level(*level), sandbox.Full)
	}
	if g.keyFile != "" {
		if g.key, err = course.ReadKey(g.keyFile); err != nil {
			return err
		}
	}

	// A single report in a format other than text is meant for a teaching platform. The platform's
	// locale says nothing about the student's language, so such a report stays in English.
	if g.format == "text" || g.all != "" {
		g.in = p.in
	}

	if g.all != "" {
		err = p.gradeClass(ctx, g, inputs)
	} else {
		err = p.writeTo(g.output, inputs, func(w io.Writer) error { return p.gradeOne(ctx, w, g) })
	}
	return orInterrupted(ctx, err)
}

// orInterrupted replaces err with a plain message if Ctrl-C may have caused it, unless err has the note on a marker.
func orInterrupted(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil && !texts.Is(err, texts.MarkerLeft) {
		return texts.Errorf(texts.Interrupted)
	}
	return err
}

// writeTo calls write and saves its output to file, but only if write succeeds. If file is empty, the
// output is printed instead. The inputs are those of [program.prepareOutput].
func (p *program) writeTo(file string, inputs []string, write func(io.Writer) error) error {
	if file == "" {
		return write(p.out)
	}

	save, err := p.prepareOutput(file, inputs...)
	if err != nil {
		return err
	}

	var written bytes.Buffer
	if err := write(&written); err != nil {
		return err
	}
	if err := save(written.Bytes()); err != nil {
		return err
	}
	p.say(texts.Written, file)
	return nil
}

// grader returns a grader for the named lab, with the settings in g.
func (p *program) grader(labID string, g grading) (grade.Grader, error) {
	clone, err := p.clone()
	if err != nil {
		return grade.Grader{}, err
	}
	l, err := lab.Find(clone, labID)
	return grade.Grader{Root: clone, Lab: l, In: g.in, Sandbox: g.sandbox}, err
}

// subject returns a grader for the lab or stage that g names. It refuses if the results would take the place of
// another assignment's points. The caller must close the grader.
func (p *program) subject(g grading) (subject class.Subject, err error) {
	if track.IsID(g.lab) {
		subject, err = p.stageGrader(g)
	} else {
		var grader grade.Grader
		grader, err = p.grader(g.lab, g)
		subject = &class.Lab{Grader: grader, Key: g.key}
	}
	if err == nil && course.IsForAnother(g.output, subject.ID()) {
		return nil, texts.Errorf(texts.OutputIsForAnother, g.output, subject.ID())
	}
	return subject, err
}

// stageGrader returns a grader for the stage that g names. The caller must close the grader.
func (p *program) stageGrader(g grading) (*track.Grader, error) {
	if judge == nil {
		return nil, errNeedsJudge
	}

	clone, err := p.clone()
	if err != nil {
		return nil, err
	}
	l, err := track.Load(clone)
	if err != nil {
		return nil, err
	}
	stage, err := track.Stage(l, g.lab)
	if err != nil {
		return nil, err
	}
	languages, err := track.ReadLanguages(clone)
	if err != nil {
		return nil, err
	}

	grader := &track.Grader{
		Root:      clone,
		Task:      l.Tasks[stage-1],
		Stage:     stage,
		Judge:     judge,
		Languages: languages,
		Key:       g.key,
		Sandbox:   g.sandbox,
		Workspace: p.root,
		Workers:   runtime.GOMAXPROCS(0), // unlike the number of cores, this can be lowered to save memory
		In:        g.in,
	}
	if g.all != "" {
		grader.ForClass = true
		grader.Workers = max(1, grader.Workers/2) // two submissions are graded at a time
	}
	return grader, nil
}

// gradeOne grades a single submission and writes the report to w.
func (p *program) gradeOne(ctx context.Context, w io.Writer, g grading) error {
	if wouldReplace(g.output) && course.IsResults(g.output) {
		return texts.Errorf(texts.OutputIsForClass, g.output)
	}

	// The user's own workspace is graded as it is, whatever else it contains. Any other submission is searched.
	files := os.DirFS(g.submission)
	var upload *lab.Upload
	var state lab.State
	if g.sandbox == sandbox.Trusted {
		state, _ = lab.ReadState(files) // the clone has no state file
	} else {
		upload = lab.Open(g.submission)
		defer upload.Close()
		state = upload.State
		if err := upload.Err(); err != nil && g.lab == "" {
			return err
		}
	}

	if state.Lab == "" && g.lab == "" {
		return texts.Errorf(texts.WhichLab, g.submission)
	}
	g.lab = cmp.Or(g.lab, state.Lab)
	g.student = cmp.Or(g.student, state.Student)
	if g.key != nil && g.student == "" {
		return texts.Errorf(texts.WhichStudent)
	}

	subject, err := p.subject(g)
	if err != nil {
		return err
	}
	defer subject.Close()
	if err := g.sandbox.Check(ctx); err != nil {
		return err
	}

	if upload != nil {
		files, err = subject.Find(upload)
	}
	if texts.Is(err, texts.Unclear) && g.format == "gradescope" {
		// Gradescope shows the student nothing but the report, so the reason has to be in there.
		return report.Gradescope(w, report.Report{Notes: []string{err.Error()}})
	} else if err != nil {
		return err
	}

	r, err := subject.Grade(ctx, files, g.student)
	if err := cmp.Or(class.Interruption(ctx), err); err != nil {
		return err
	}
	return report.Write(w, g.format, r, g.in)
}

// runQuestion implements the question command. It shows the execution trace that is generated for this
// student, and the questions about that trace.
func runQuestion(ctx context.Context, p *program, args []string) error {
	set := p.flags("question")
	student := set.String("student", "", texts.FlagStudent.In(p.in))
	if err := parse(set, args); err != nil {
		return err
	}
	l, state, err := p.workspace()
	if err != nil {
		return err
	}

	// The trace depends on the student's ID, so save the ID for the grade command.
	state.Student = cmp.Or(*student, state.Student)
	trace, _, err := grade.Ask(ctx, state.Clone, l, state.Student, p.in)
	if err != nil {
		return err
	}

	fmt.Fprintf(p.out, "%s\n", trace)
	for i, asked := range l.Questions.Asked {
		p.show(fmt.Sprintf("%d. %s", i+1, asked.In(p.in)))
	}
	p.show("")
	p.say(texts.Answer, l.Folder, l.Questions.File)
	return state.Write(p.root)
}
