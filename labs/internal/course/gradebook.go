package course

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/atomicfile"
	"insideetcd/labs/internal/texts"
)

// HeldMark takes the place of the points if a submission could not be graded. The student has no grade until it
// has been graded again, or the teacher has entered the points in decisions.csv.
const HeldMark = "?"

// notes collects the messages for the teacher, in the teacher's language.
type notes struct {
	in       lang.Language
	routine  []string
	warnings []string // about anything that may have made a grade wrong

	// strangers holds the rows without a student. Those of all files share one note, which lists each of the
	// unknownIDs once, because a student who has dropped out leaves such a row in every file.
	strangers  []row
	unknownIDs []string
}

func (n *notes) addStranger(r row, id string) {
	id = squeeze(plainID(id))
	if id == "" || !slices.Contains(n.unknownIDs, id) {
		n.strangers = append(n.strangers, r)
		n.unknownIDs = append(n.unknownIDs, id)
	}
}

func (n *notes) add(text lang.Text, args ...any) {
	n.routine = append(n.routine, fmt.Sprintf(text.In(n.in), args...))
}

func (n *notes) warn(err error) {
	n.warnings = append(n.warnings, texts.Warning.In(n.in)+texts.Of(err, n.in))
}

// warnAbout adds one warning for all the given rows, if there are any. See [listRows].
func (n *notes) warnAbout(text lang.Text, rows []row) {
	if rows != nil {
		n.warn(listRows(text, rows, len(rows)))
	}
}

// Gradebook combines all the points of a course into one table, with a heading row and a row for each
// student. It also returns notes for the teacher. Those about a grade that may be wrong are marked, and come last.
//
// The classFile argument names the CSV file that lists the students. The points for each graded assignment
// are read from NAME.csv in dir, where NAME is the Name of the assignment's [Weight], and are then adjusted
// as decisions.csv in dir says. Any other CSV file in dir gets a column that does not count toward the grade.
// If the weights have both "exam" and something else, a last column gives the grade without the exam.
//
// An assignment without a file counts as 0. It is held instead if its marks could be in a file in dir that does not
// count. That cannot be so for the class list or for otherInputs, such as the timetable. An assignment is also held
// while dir has its [Marker].
func Gradebook(
	classFile, dir string, weights []Weight, in lang.Language, otherInputs ...string,
) ([][]string, []string, error) {
	b := book{dir: dir, weights: slices.Clone(weights), notes: &notes{in: in}, points: map[string]map[int]float64{}}
	if err := b.open(classFile); err != nil {
		return nil, nil, err
	}
	b.strays = slices.DeleteFunc(b.strays, func(file string) bool {
		return b.isAccountedFor(file, append(otherInputs, classFile))
	})

	for _, w := range b.weights {
		points, err := b.read(w)
		if err != nil {
			return nil, nil, err
		}
		b.points[strings.ToLower(w.Name)] = points
	}
	if b.unfiled != nil {
		b.notes.warn(texts.Errorf(texts.HeldWithoutFile, strings.Join(b.unfiled, " "), strings.Join(b.strays, "\n  ")))
	}
	b.notes.warnAbout(texts.NotInClass, b.notes.strangers)
	return b.table(withoutExam(weights)), append(b.notes.routine, b.notes.warnings...), nil
}

// table returns the rows of the gradebook. The weights of the coursework may be nil.
func (b *book) table(coursework []Weight) [][]string {
	in := b.notes.in
	courseworkPercent := totalPercent(coursework)

	headings := strings.Split(texts.GradebookColumns.In(in), "|")
	for _, w := range b.weights {
		headings = append(headings, fmt.Sprintf("%s (%g%%)", w.Name, w.Percent))
	}
	if courseworkPercent > 0 {
		headings = append(headings, texts.CourseworkColumn.In(in))
	}

	rows := [][]string{headings}
	for i, id := range b.class.ids {
		cells := []string{id, b.class.names[i], b.grade(i, b.weights, 100)}
		for _, w := range b.weights {
			cell := ""
			if points, ok := b.points[strings.ToLower(w.Name)][i]; ok {
				cell = formatPoints("%g", points, in)
			}
			cells = append(cells, cell)
		}
		if courseworkPercent > 0 {
			cells = append(cells, b.grade(i, coursework, courseworkPercent))
		}
		rows = append(rows, cells)
	}
	return rows
}

// grade returns a student's grade for the given weights, which add up to total, on a scale of 0 to 100.
func (b *book) grade(student int, weights []Weight, total float64) string {
	grade, previous := 0.0, 0.0
	for _, w := range weights {
		share := 0.0
		if w.Percent > 0 { // held points that do not count must not hold the grade
			share = b.points[strings.ToLower(w.Name)][student] * w.Percent / total
		}
		if w.IsReplacement && w.Percent > 0 {
			share = max(0, share-previous)
		}
		grade += share
		previous = share
	}
	return formatPoints("%.1f", round(grade, 1), b.notes.in)
}

// A book holds what [Gradebook] knows about a course.
type book struct {
	dir       string
	class     roster
	weights   []Weight
	files     map[string]string // maps the name of each CSV file and marker in dir, in lower case, to its path
	strays    []string          // the paths of the files that do not count, but may have an assignment's marks
	unfiled   []string          // the assignments that are held because of the strays
	decisions []decision
	notes     *notes

	// points holds the points that count, by the name of the assignment in lower case, and by the student's index.
	points map[string]map[int]float64
}

// hiddenFile matches the files that an operating system or a spreadsheet program leaves in a folder.
var hiddenFile = regexp.MustCompile(`(?i)^(\.|~\$|thumbs\.db$|desktop\.ini$)`)

// open reads the class list and the decisions, and finds the files of points and the markers. It adds a weight of 0
// for each file of points that is not in the timetable.
func (b *book) open(classFile string) (err error) {
	if b.class, err = readRoster(classFile, b.notes); err != nil {
		return err
	}
	entries, err := os.ReadDir(b.dir)
	if err != nil {
		return fmt.Errorf("course: %w", err)
	}

	var markers []string
	b.files = map[string]string{}
	for _, e := range entries {
		file, key := filepath.Join(b.dir, e.Name()), strings.ToLower(e.Name())
		name := strings.TrimSuffix(e.Name(), filepath.Ext(e.Name()))
		at := indexOfWeight(b.weights, name)
		switch {
		case hiddenFile.MatchString(key) || e.IsDir() && key == atomicfile.CopiesFolder:
			continue
		case strings.HasSuffix(key, markerSuffix):
			markers = append(markers, key)
		case filepath.Ext(key) != ".csv" || b.files[key] != "":
			b.notes.warn(texts.Errorf(texts.NotRead, file))
			b.strays = append(b.strays, file)
			continue
		case at >= 0:
			b.weights[at].Name = name // the file for lab 2A might be named 2a.csv
		case key != DecisionsFile:
			b.weights = append(b.weights, Weight{Name: name})
			b.notes.warn(texts.Errorf(texts.DoesNotCount, file))
			b.strays = append(b.strays, file)
		}
		b.files[key] = file
	}

	for _, key := range markers {
		if indexOfWeight(b.weights, strings.TrimSuffix(key, markerSuffix)) < 0 {
			b.notes.warn(texts.Errorf(texts.MarkerMatchesNothing, b.files[key]))
		}
	}

	if file := b.files[DecisionsFile]; file != "" {
		b.decisions, err = readDecisions(file, b.class, b.weights)
	}
	return err
}

// isAccountedFor reports whether a file that does not count is a folder, one of the inputs, or the spreadsheet from
// which a CSV file of the same name was saved.
func (b *book) isAccountedFor(file string, inputs []string) bool {
	info, err := os.Stat(file)
	isInput := slices.ContainsFunc(inputs, func(input string) bool {
		other, _ := os.Stat(input)
		return os.SameFile(info, other)
	})

	name := strings.ToLower(filepath.Base(file))
	saved := strings.TrimSuffix(name, filepath.Ext(name)) + ".csv"
	return err == nil && info.IsDir() || isInput || saved != name && b.files[saved] != ""
}

// read returns the points for an assignment after the teacher's decisions, keyed by the student's index.
func (b *book) read(w Weight) (points map[int]float64, err error) {
	points = map[int]float64{}
	file := b.files[strings.ToLower(w.Name)+".csv"]
	marker := b.files[strings.ToLower(w.Name)+markerSuffix]
	isUnfiled := file == "" && len(b.strays) > 0 && !w.IsReplacement
	switch {
	case marker != "":
		b.notes.warn(texts.Errorf(texts.HeldByMarker, w.Name, marker))
		b.holdAll(points)
	case isUnfiled:
		b.unfiled = append(b.unfiled, w.Name)
		b.holdAll(points)
	case file == "":
		b.notes.add(texts.NotGradedYet, w.Name+".csv")
	default:
		if points, err = readPoints(file, w, b.class, b.notes); err != nil {
			return nil, err
		}
	}

	for _, d := range b.decisions {
		if !strings.EqualFold(d.assignment, w.Name) {
			continue
		}
		graded, hasPoints := points[d.student]
		if file != "" && !hasPoints && !d.hasPoints {
			graded = held
			b.notes.warn(texts.Errorf(texts.PenaltyWithoutPoints, w.Name, b.class.ids[d.student]))
		}
		points[d.student] = d.apply(graded)
		if d.hasPoints || !math.IsNaN(graded) { // a penalty alone does not change held points
			b.notes.add(texts.Decided, w.Name, b.class.ids[d.student],
				formatPoints("%g", graded, b.notes.in), formatPoints("%g", points[d.student], b.notes.in))
		}
	}

	if w.Percent > 0 && !isUnfiled && marker == "" {
		b.nameHeldStudents(w, points)
	}
	return points, nil
}

func (b *book) holdAll(points map[int]float64) {
	for i := range b.class.ids {
		points[i] = held
	}
}

// nameHeldStudents adds a note that says whose points for an assignment are held, and how to release them.
func (b *book) nameHeldStudents(w Weight, points map[int]float64) {
	var waiting []string
	for i, id := range b.class.ids {
		if math.IsNaN(points[i]) {
			waiting = append(waiting, id)
		}
	}
	if waiting != nil {
		advice := texts.HeldExam
		if w.isGraded() {
			advice = texts.HeldLab
		}
		decisions := filepath.Join(b.dir, DecisionsFile)
		b.notes.warn(texts.Errorf(advice, w.Name, strings.Join(waiting, " "), decisions, waiting[0]))
	}
}

// round rounds x to the given number of decimals. A tie rounds up, as in a spreadsheet, even if floating-point
// arithmetic has left x slightly below it.
func round(x float64, decimals int) float64 {
	const slack = 1e-9
	scale := math.Pow10(decimals)
	return math.Round(x*scale+slack) / scale
}

// formatPoints formats points or a grade for the gradebook. NaN stands for points that are held.
func formatPoints(format string, points float64, in lang.Language) string {
	if math.IsNaN(points) {
		return texts.Held.In(in)
	}
	return fmt.Sprintf(format, points)
}
