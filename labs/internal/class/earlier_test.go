package class

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/report"

	"github.com/stretchr/testify/require"
)

// gradeOver grades an inbox in which each submission is worth 40 points, as if the results replaced earlier ones. The
// class is ann, bob, cy and 007. It returns what was shown, or else the refusal, on one line.
func gradeOver(t *testing.T, earlier string, inbox ...string) (said string, refused bool) {
	dir := t.TempDir()
	files := fstest.MapFS{
		"class.csv":       {Data: []byte("id\nann\nbob\ncy\n007\n")},
		"2A.csv":          {Data: []byte(earlier)},
		"inbox/.DS_Store": {},
	}
	for _, name := range inbox {
		files["inbox/"+name+"/answers.json"] = &fstest.MapFile{}
	}
	require.NoError(t, os.CopyFS(dir, files))

	var shown strings.Builder
	c := Class{
		Subject: &failsOnce{}, Students: []string{"ann", "bob", "cy", "007"},
		Root: "../../..", Journal: filepath.Join(dir, "journal"), Progress: &shown,
	}
	var err error
	c.Earlier, err = course.ReadResults(filepath.Join(dir, "2A.csv"), filepath.Join(dir, "class.csv"))
	if err == nil {
		_, err = c.Grade(t.Context(), filepath.Join(dir, "inbox"))
	}

	said = shown.String()
	if err != nil {
		require.NoFileExists(t, c.Journal)
		said = err.Error()
	}
	return strings.Join(strings.Fields(said), " "), err != nil
}

const heading = "student,points,tasks,seeds,file,notes\n"

func TestAnUneditedTableIsNeverTakenForAnEditedOne(t *testing.T) {
	graded := func(parts ...string) (r report.Report) {
		for i, part := range parts {
			r.Items = append(r.Items, report.Item{Part: part, Points: 10 * i})
		}
		r.Notes = []string{"5,6;7\t8，\"9\"\nfile,points"}
		return r
	}
	ungraded := Table{
		{Student: "bob", File: "12", unfinished: true},
		{Student: "cy", Problem: "Nothing was handed in."},
		{File: "file", Problem: "Not graded."},
	}

	for name, rows := range map[string]Table{
		"a lab": {
			{Student: "ann", File: "2024", Report: graded(report.Public, report.Hidden, report.Mutant, report.Question)},
			{Student: "ann", File: "实验，第2版.zip", Report: graded(report.Public)},
		},
		"a stage":          {{Student: "ann", File: "ann.zip", Report: graded("put", "ranges", "chaos")}},
		"nobody is graded": nil,
	} {
		for _, in := range lang.All {
			var written strings.Builder
			require.NoError(t, append(rows, ungraded...).CSV(&written, in))
			for _, separator := range []string{",", ";", "\t"} {
				saved := strings.NewReplacer(",", separator, "\n", "\r\n", "\ufeff", "").Replace(written.String())
				said, refused := gradeOver(t, saved, "ann", "bob", "file")
				require.False(t, refused, "%s, %v, %q: %s", name, in, separator, said)
			}
		}
	}
}

func TestAMarkThatWasChangedByHandIsNotLost(t *testing.T) {
	for _, row := range []string{
		"ann,97,50,30,a.zip,", "ann,,50,30,a.zip,", "ann,?,50,30,a.zip,", "ann,80,55,30,a.zip,", "ann,60,,,a.rar,",
		"cy,60,,,,Nothing was handed in.", "cy,0,,,,", "cy,absent,,,,", "7,97,50,30,007.zip,", "dropout,97,50,30,d.zip,",
	} {
		for _, headings := range []string{heading, "学号,总分,任务,保密种子,文件,备注\n", "Lab 2A\nStudent, Points,tasks,seeds,File\n"} {
			said, refused := gradeOver(t, headings+"bob,80,50,30,b.zip,\n"+row, "ann", "bob", "007")
			require.True(t, refused, row)
			require.Contains(t, said, `"`+row+`" Enter the points that should count in decisions.csv`)
			require.NotContains(t, said, "bob")
		}
	}
}

func TestATableThatCannotBeCheckedIsNotReplaced(t *testing.T) {
	for earlier, want := range map[string]string{
		"name,student,points,tasks,file,notes\nAnn,ann,80,80,a.zip,\n":  "Columns have been added or moved",
		"student,points,tasks,file,notes,appeal\nann,80,80,a.zip,,97\n": "Columns have been added or moved",
		heading + "bob,80,50,30,b.zip,a \"note\nann,97,50,30,a.zip,\n":  "line 2: A quotation mark",
		"student,points (final),tasks,file\nx,80,80,earns no points\n":  "most of its students are not in",
		"student;points;tasks;file;notes\nx;80;80;x.zip;\ny;70;70;;\n":  "most of its students are not in",
		"name,student,points,tasks,file,notes\nXavier,x,80,80,x.zip,\n": "most of its students are not in",
	} {
		said, refused := gradeOver(t, earlier, "ann", "bob")
		require.True(t, refused, earlier)
		require.Contains(t, said, want)
	}
}

// The ID amn has been corrected to ann in the class list. Her submission still has the old one.
func TestACorrectedIDDoesNotLoseItsPoints(t *testing.T) {
	const earlier = heading + "amn,40,40,0,lab-amn,\nbob,40,40,0,bob,\n"
	said, refused := gradeOver(t, earlier, "bob", "lab-amn (1)")
	require.True(t, refused)
	require.Regexp(t, `class list: amn \(40\) And .* no owner: lab-amn \(1\) If you have corrected`, said)

	for _, inbox := range [][]string{{"bob", "ann"}, {"bob"}} { // the file is renamed, or removed like a dropout's
		said, refused = gradeOver(t, earlier, inbox...)
		require.False(t, refused, said)
		require.Contains(t, said, "no longer in the class list: amn (40) If you have corrected")
	}
}

// Deleting the results ends the checks, so the teacher must learn of everything before that.
func TestOneRefusalListsAllThatWouldBeLost(t *testing.T) {
	earlier := heading + "amn,97,40,0,lab-amn,\nbob,40,40,0,bob,\ncy,50,40,0,cy,\n"
	said, refused := gradeOver(t, earlier, "lab-amn", "cy")
	require.True(t, refused)
	require.Regexp(t, `"amn,97.*"cy,50.*decisions.csv.*: amn .*: lab-amn .*rename.*no submission in .*: bob .*delete .* and grade once more`, said)
}

// Ann's row was edited in a way that keeps its sum right. Only the best of Bob's rows counts, and Cy is new.
func TestChangedPointsAreShown(t *testing.T) {
	earlier := heading + "ann,97,67,30,a,\nbob,40,40,0,b,\nbob,10,10,0,c,\n007,?,,,d,\n"
	said, refused := gradeOver(t, earlier, "ann", "bob", "cy", "007")
	require.False(t, refused, said)
	require.Contains(t, said, "2A.csv: ann 97 -> 40 007 ? -> 40 If you had corrected")
}

// The spreadsheet in which the teacher has edited the row of 007 has also dropped the zeros.
func TestTheEarlierPointsOfADamagedIDAreShown(t *testing.T) {
	said, refused := gradeOver(t, heading+"7,97,67,30,007,\n", "007", "stranger")
	require.False(t, refused, said)
	require.Contains(t, said, "not compared with the new ones: 7 (97)")
}
