package course

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"insideetcd/ch01-intro/support/lang"

	"github.com/stretchr/testify/require"
)

// The gradebook combines one file of points per assignment, in various formats, into weighted grades. It uses a
// student's best row, and reports repeated rows, unknown students and submissions without a student
// in its notes.
func TestAGradebook(t *testing.T) {
	dir := t.TempDir()
	put := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	put("class", "First name;Last name;ID number\nAnn;Lee;b01\nBob;Wu;b02\nCy;;b03\n")
	put("2A.csv", "\ufeffstudent,points,notes\nb01,80,\"one;\ntwo\"\nb02,90,\nb02,40,\nb03,,Nothing was handed in.\n,,stray.zip\n")
	put("own.1.csv", "\ufeff學號,總分\nB01,100\nb09,50\nb03,\n")
	put("exam.csv", "b01;72,5\nb03;10\n")
	put("oral.csv", "b01,0\nb02,0\nb03,absent\n")
	put("extra.csv", "id,points\nb01,100\n")
	weights, err := Weights("| 1 | 2A | 50 % |\n| 2 | own.1 | 20% |\n| 3 | exam | 20 % |\r\n| 3 | oral | 10 % |")
	require.NoError(t, err)

	rows, notes, err := Gradebook(filepath.Join(dir, "class"), dir, weights, lang.English)
	require.NoError(t, err)
	require.Equal(t, [][]string{
		{"student", "name", "grade", "2A (50%)", "own.1 (20%)", "exam (20%)", "oral (10%)", "extra (0%)", "coursework"},
		{"b01", "Ann Lee", "74.5", "80", "100", "72.5", "0", "100", "75.0"},
		{"b02", "Bob Wu", "held", "90", "held", "held", "0", "", "held"},
		{"b03", "Cy", "2.0", "", "", "10", "0", "", "0.0"},
	}, rows)
	wantNotes := []string{
		`2A.csv: column 2 ("points") counts. 2 marks, lowest 80, mean 85, highest 90.`, "own.1.csv: column", "exam.csv: column",
		"oral.csv: column", "extra.csv: column", `class" was not read`, `extra.csv" does not count`, "b02,40",
		"gives them points: b02\n", "are held: b02\n", "in doubt: b02\n", "oral.csv is 0", "stray.zip\"\n  own.1.csv:3: \"b09,50",
	}
	require.Len(t, notes, len(wantNotes))
	for i, want := range wantNotes {
		require.Contains(t, notes[i], want)
	}

	// Points that are not between 0 and 100 are an error, as are weights that do not add up to 100.
	for _, wrong := range []string{"b01,A", "b01,850"} {
		put("exam.csv", wrong)
		_, _, err = Gradebook(filepath.Join(dir, "class"), dir, weights, lang.English)
		require.ErrorContains(t, err, "0 to 100", wrong)
	}
	_, err = Weights("| 2A | 99 % |")
	require.ErrorContains(t, err, "add up to 99")
}

// Lab 2B can replace own.3, for less weight. Each student gets whichever of the two adds more to the grade, and never
// both. The exam that follows counts in full.
func TestTheBetterOfAStageAndItsReplacementCounts(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, fstest.MapFS{
		"class":     {Data: []byte("id\nstage\nlab\nboth\nstuck\nheld\n")},
		"own.3.csv": {Data: []byte("stage,100\nlab,\nboth,80\nstuck,20\nheld,?")},
		"2B.csv":    {Data: []byte("lab,100\nboth,100\nstuck,90\nheld,100")},
		"exam.csv":  {Data: []byte("stuck,50\nstage,0\nlab,0\nboth,0\nheld,0")},
	}))
	weights, err := Weights("| own.3 / 2B | 60% / 40% |\n| exam | 40% |")
	require.NoError(t, err)

	rows, _, err := Gradebook(filepath.Join(dir, "class"), dir, weights, lang.English)
	require.NoError(t, err)
	for i, want := range []string{"60.0", "40.0", "48.0", "56.0", "held"} {
		require.Equal(t, want, rows[1+i][2], rows[1+i][0])
	}

	weights, err = Weights("| own.3 / 2B | 100% |")
	require.NoError(t, err)
	require.Equal(t, Weight{Name: "2B", Percent: 100, IsReplacement: true}, weights[1])
}

// The student has 90 points for lab 2A, 60 for attendance, 0 for a report, and a deferred exam.
func TestTheLastColumnIsTheGradeWithoutTheExam(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, fstest.MapFS{
		"class":          {Data: []byte("id\nb01\n")},
		"2A.csv":         {Data: []byte("b01,90")},
		"考勤.csv":         {Data: []byte("b01,60")},
		"Exam.csv":       {Data: []byte("b01,?")},
		"lab report.csv": {Data: []byte("b01,0")},
	}))
	for timetable, want := range map[string]string{
		"| 2A | 75% |\n| 考勤 | 5％ |\n| exam | 20% |":          "88.1",
		"| exam / 考勤 | 40% |\n| 2A | 60% |":                  "90.0",
		"| 2A | 60% |\n| 考勤 / exam | 40% |":                  "90.0",
		"| 2A | 40% |\n| lab report | 40% |\n| exam | 20% |": "45.0",
		"| 2A | 100% |":   "",
		"| exam | 100% |": "",
	} {
		weights, err := Weights(timetable)
		require.NoError(t, err)
		rows, _, err := Gradebook(filepath.Join(dir, "class"), dir, weights, lang.English)
		require.NoError(t, err)

		got, last := "", len(rows[0])-1
		if rows[0][last] == "coursework" {
			got = rows[1][last]
		}
		require.Equal(t, want, got, timetable)
	}
}

// gradeOfOneLab returns the grade and the notes for a course with one student, b01, and one assignment, 2A.
func gradeOfOneLab(t *testing.T, graded, decisions string) (grade string, notes []string, err error) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, fstest.MapFS{
		"class":       {Data: []byte("id\nb01\n")},
		"2A.csv":      {Data: []byte(graded)},
		DecisionsFile: {Data: []byte(decisions)},
	}))
	rows, notes, err := Gradebook(filepath.Join(dir, "class"), dir, []Weight{{Name: "2A", Percent: 100}}, lang.English)
	if err != nil {
		return "", nil, err
	}
	require.Equal(t, []string{"student", "name", "grade", "2A (100%)"}, rows[0])
	return rows[1][2], notes, nil
}

const decisionHeadings = "id,assignment,points,penalty\n"

// A teacher's decision can replace the points from grading, or deduct a percentage as a penalty. Points given as
// "?" are held until a decision replaces them. Each case gives the grader's output, the decision (id, assignment,
// points, penalty), and the resulting grade.
func TestDecisionsChangeThePointsFromGrading(t *testing.T) {
	for _, c := range []struct{ name, graded, decision, want string }{
		{"an unfinished submission is held", "b01,?", "", "held"},
		{"a second submission does not release a hold", "b01,?\nb01,20", "", "held"},
		{"a penalty does not release a hold", "b01,?", "b01,2A,,20", "held"},
		{"points release a hold", "b01,?", "B01,2a,85,,she explained her code", "85.0"},
		{"a decision can hold the points", "b01,90", "b01,2A,?", "held"},
		{"a decision can award nothing", "b01,?", "b01,2A,0", "0.0"},
		{"a penalty applies to the points from grading", "b01,90", "b01,2A,,20%", "72.0"},
		{"a penalty applies to the points that were awarded", "b01,?", "b01,2A,50,10", "45.0"},
		{"points can be awarded without a submission", "b01,", "b01,2A,60", "60.0"},
	} {
		grade, notes, err := gradeOfOneLab(t, c.graded, decisionHeadings+c.decision)
		require.NoError(t, err, c.name)
		require.Equal(t, c.want, grade, c.name)
		require.Equal(t, c.want == "held", strings.Contains(fmt.Sprint(notes), "are held"), c.name)
	}
}

// Each of these files of decisions is refused: the heading row is wrong or missing, the student or the assignment is
// unknown, the points or the penalty are invalid, or one assignment is decided twice. The only student here is b01,
// and the only assignment is 2A.
func TestAMistakeInADecisionIsAnError(t *testing.T) {
	for decisions, want := range map[string]string{
		"id,assignment,late,points\nb01,2A,20,":    "begin with this row",
		"b01,2A,85,":                               "begin with this row",
		decisionHeadings + "b09,2A,85,":            "not in the class",
		decisionHeadings + "b01,3A,85,":            "not a valid decision",
		decisionHeadings + "b01,2A,85?,":           "not a valid decision",
		decisionHeadings + "b01,2A,,-20":           "not a valid decision",
		decisionHeadings + "b01,2A,85\nb01,2A,,20": "several rows",
	} {
		_, _, err := gradeOfOneLab(t, "b01,100", decisions)
		require.ErrorContains(t, err, want, decisions)
	}
}

// Ann's points for own.3 have been decided, and Bob has only a penalty. There is no file for the exam.
func TestAMarkerHoldsOnlyItsAssignment(t *testing.T) {
	for marker, want := range map[string]string{
		"own.3.refused.txt": "42.0 held",
		"2b.Refused.TXT":    "held held",
		"late.refused.txt":  "42.0 24.0",
	} {
		classDir, dir := t.TempDir(), t.TempDir()
		require.NoError(t, os.CopyFS(classDir, fstest.MapFS{"class": {Data: []byte("id\nann\nbob\n")}}))
		require.NoError(t, os.CopyFS(dir, fstest.MapFS{
			"own.3.csv":   {Data: []byte("ann,100\nbob,80")},
			DecisionsFile: {Data: []byte(decisionHeadings + "ann,own.3,70,\nbob,own.3,,50")},
			marker:        {},
		}))
		weights, err := Weights("| own.3 / 2B | 60% / 40% |\n| exam | 40% |")
		require.NoError(t, err)

		rows, notes, err := Gradebook(filepath.Join(classDir, "class"), dir, weights, lang.English)
		require.NoError(t, err)
		require.Equal(t, want, rows[1][2]+" "+rows[2][2], marker)
		require.Equal(t, 1, strings.Count(strings.Join(notes, "\n"), "Check: "), notes)
		require.Contains(t, notes[len(notes)-1], marker)
	}
}

func TestAMarkerOfAFileThatDoesNotCountHoldsOnlyItsColumn(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, fstest.MapFS{
		"class": {Data: []byte("id\nann\n")}, "late.csv": {Data: []byte("ann,80")}, "Late.refused.txt": {},
	}))
	rows, notes, err := Gradebook(filepath.Join(dir, "class"), dir, nil, lang.English)
	require.NoError(t, err)
	require.Equal(t, []string{"ann", "", "0.0", "held"}, rows[1])
	require.Equal(t, 1, strings.Count(strings.Join(notes, "\n"), "Late.refused.txt"), notes)
}
