package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/lab"

	"github.com/stretchr/testify/require"
)

// Every lab except 9A must have a demo, which `labs run` plays on a student's code. In both
// languages, the file ANSWERS must also have two lists of answers for each lab. Each list must be numbered like the
// questions under the same heading in the lab's README.
func TestEveryLabHasADemoAndAnswers(t *testing.T) {
	clone := newLearner(t).clone
	labs, err := lab.Load(clone)
	require.NoError(t, err)
	for _, l := range labs {
		if l.ID != "9A" {
			folder, _, _ := strings.Cut(demos[l.ID], " ")
			require.FileExists(t, filepath.Join(clone, folder, "main.go"), "the demo of lab %s", l.ID)
		}
		for _, in := range []lang.Language{lang.English, lang.Traditional} {
			_, answers, _ := strings.Cut(string(read(t, clone, in.Document("labs/ANSWERS"))), "\n## ["+l.ID+" ")
			answers, _, _ = strings.Cut(answers, "\n## ")
			lists := strings.Split(answers, "\n### ")[1:]
			require.Len(t, lists, 2, l.ID)
			for _, list := range lists {
				heading, _, _ := strings.Cut(list, "\n")
				_, questions, _ := strings.Cut(l.Readme.In(in), "\n## "+heading+"\n")
				questions, _, _ = strings.Cut(questions, "\n#")
				numbers := regexp.MustCompile(`(?m)^\d+\. `)
				asked := numbers.FindAllString(questions, -1)
				require.Equal(t, asked, numbers.FindAllString(list, -1), "%s %s", l.ID, heading)
			}
		}
	}
}

func TestTheTimetableHasTheSameWeightsInBothLanguages(t *testing.T) {
	clone := newLearner(t).clone
	english, err := course.Weights(string(read(t, clone, "labs/TEACHERS.md")))
	require.NoError(t, err)
	chinese, err := course.Weights(string(read(t, clone, "labs/TEACHERS.zh-TW.md")))
	require.NoError(t, err)
	require.Equal(t, english, chinese)
}

// The track's guide tells students which lab replaces which stage, so it has to agree with the timetable.
func TestStudentsAreToldOfEveryReplacement(t *testing.T) {
	weights, err := course.Weights(string(read(t, "../..", "TEACHERS.md")))
	require.NoError(t, err)
	for i, w := range weights {
		if w.IsReplacement {
			row := "| " + weights[i-1].Name + " | [" + w.Name + " "
			require.Contains(t, string(read(t, "../..", "own/README.md")), row)
			require.Contains(t, string(read(t, "../..", "own/README.zh-TW.md")), row)
		}
	}
}

// Ann has 100 points for own.3, for the midterm and for lab 5B, which replaces own.4. She has 50 for the exam. By
// default, the weights come from TEACHERS.md, so her grade is 12 + 10 + 4 + 10. The flag -timetable replaces the
// weights with two others, which makes it 60 + 20.
func TestTheGradebookTakesItsWeightsFromATimetable(t *testing.T) {
	dir, points := t.TempDir(), t.TempDir()
	write(t, dir, "class.csv", []byte("id,name\nann,Ann Lee\n"))
	write(t, points, "exam.csv", []byte("ann,50"))
	for _, name := range []string{"own.3.csv", "midterm.csv", "5B.csv"} {
		write(t, points, name, []byte("ann,100"))
	}
	write(t, dir, "mine.md", []byte("| own.3 | 60% |\r\n| exam | 40% |\r\n"))
	teacher := newLearner(t)
	args := []string{"-class", filepath.Join(dir, "class.csv"), "-o", filepath.Join(dir, "book"), points}

	teacher.runs("gradebook", args...)
	require.Contains(t, string(read(t, dir, "book")), "\nann,Ann Lee,36.0,")

	teacher.runs("gradebook", append(args, "-timetable", filepath.Join(dir, "mine.md"))...)
	require.Contains(t, string(read(t, dir, "book")), "\nann,Ann Lee,80.0,")

	require.Contains(t, teacher.runs("gradebook -timetable missing.md", args...), "or leave out the flag")
}

// A refusal leaves the last gradebook as it is. A name stays text, even if it looks like a formula.
func TestTheGradebookIsWrittenOnlyIfAllFilesAreUnderstood(t *testing.T) {
	dir, points := t.TempDir(), t.TempDir()
	write(t, dir, "class.csv", []byte("id,name\nann,=1+1\n"))
	write(t, points, "exam.csv", []byte("ann,50"))
	teacher := newLearner(t)
	args := []string{"-class", filepath.Join(dir, "class.csv"), "-o", filepath.Join(dir, "book"), points}
	teacher.runs("gradebook", args...)
	before := string(read(t, dir, "book"))
	require.Contains(t, before, "\nann,'=1+1,10.0,")

	write(t, points, "exam.csv", []byte("ann,500"))
	require.Contains(t, teacher.runs("gradebook", args...), `exam.csv:1: "ann,500"`)
	require.Equal(t, before, string(read(t, dir, "book")))
}

func TestRunUsesTheStudentsCode(t *testing.T) {
	testenv.Long(t)
	l := newLearner(t)
	l.starts("")
	require.NoFileExists(t, filepath.Join(l.workspace, "labs", "ANSWERS.zh-CN.md"))
	require.Contains(t, l.runs("run"), "task 2A.1 has not been written yet")
	write(t, l.workspace, election, read(t, l.clone, election))
	require.Regexp(t, `(?s)S1 leader.*That ran on your code`, l.runs("run"))
}

func TestGradingNamesTheSkippedRowsOfTheClassList(t *testing.T) {
	runs := newCourseFolder(t)
	write(t, ".", "class.csv", []byte("id,name\nann,Ann Lee\nPage 1 of 1,\n"))
	stderr := captureStderr(t)

	require.Contains(t, runs(gradeInbox, "2A.csv"), "The report is in")
	require.Contains(t, stderr(), `class.csv:3: "Page 1 of 1,"`)
}

// captureStderr redirects the standard error until the test ends. It returns a function that reads what was written.
func captureStderr(t *testing.T) (written func() string) {
	dir := t.TempDir()
	stderr, err := os.Create(filepath.Join(dir, "stderr"))
	require.NoError(t, err)
	original := os.Stderr
	os.Stderr = stderr
	t.Cleanup(func() {
		os.Stderr = original
		require.NoError(t, stderr.Close())
	})
	return func() string { return string(read(t, dir, "stderr")) }
}
