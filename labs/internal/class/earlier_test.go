package class

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/texts"

	"github.com/stretchr/testify/require"
)

// gradeOver grades an inbox in which each submission is worth 40 points, as if the results replaced earlier ones. A
// submission whose name ends in .rar is held. The class is ann, bob, cy, 007, 021, 0021 and 202400000001. It returns all
// that was shown, which ends with the refusal if there is one, on one line.
func gradeOver(t *testing.T, earlier string, inbox ...string) (said string, refused bool) {
	dir := t.TempDir()
	students := []string{"ann", "bob", "cy", "007", "021", "0021", "202400000001"}
	files := fstest.MapFS{
		"2A.csv":          {Data: []byte(earlier)},
		"inbox/.DS_Store": {},

		// An empty clone is quicker to digest than the real one.
		"final": {}, "labs": {}, "go.mod": {},
	}
	for _, name := range inbox {
		if strings.HasSuffix(name, ".rar") {
			files["inbox/"+name] = &fstest.MapFile{}
		} else {
			files["inbox/"+name+"/answers.json"] = &fstest.MapFile{}
		}
	}
	require.NoError(t, os.CopyFS(dir, files))

	var shown strings.Builder
	c := Class{
		Subject: &holdsArchives{}, Students: students,
		Root: dir, Journal: filepath.Join(dir, "journal"), Progress: &shown,
	}
	var err error
	c.Earlier, err = course.ReadResults(filepath.Join(dir, "2A.csv"), "class.csv", students)
	if err == nil {
		// In virtual time, grading does not wait for a Ctrl-C.
		synctest.Test(t, func(t *testing.T) {
			table, errGrade := c.Grade(t.Context(), filepath.Join(dir, "inbox"))
			require.NoError(t, errGrade)
			err = c.CheckLosses(table, "inbox", "COMMAND")
		})
	}
	if err != nil {
		shown.WriteString(err.Error())
	}
	return strings.Join(strings.Fields(shown.String()), " "), err != nil
}

// holdsArchives is an assignment whose submissions are worth 40 points, unless they cannot be opened.
type holdsArchives struct{ failsOnce }

func (*holdsArchives) Find(upload *lab.Upload) (fs.FS, error) {
	return fstest.MapFS{}, upload.Err()
}

const heading = "student,points,tasks,seeds,file,notes\n"

func TestAnUneditedTableIsNeverTakenForAnEditedOne(t *testing.T) {
	graded := func(parts ...string) (r report.Report) {
		for i, part := range parts {
			r.Items = append(r.Items, report.Item{Part: part, Points: 5 * i})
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
			said, refused := gradeOver(t, headings+"bob,40,30,10,b.zip,\n"+row, "ann", "bob", "007")
			require.True(t, refused, row)
			require.Regexp(t, regexp.QuoteMeta(`"`+row+`"`)+".* First, if you had corrected", said)
			require.NotContains(t, said, `"bob,`)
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
	require.Regexp(t, `lost. These IDs .*: amn \(40\) .* no owner: lab-amn \(1\) If a file is a student's work`, said)

	for _, inbox := range [][]string{{"bob", "ann"}, {"bob"}} { // the file is renamed, or removed like a dropout's
		said, refused = gradeOver(t, earlier, inbox...)
		require.False(t, refused, said)
		require.Contains(t, said, "leave them out: amn (40) If one of them was a wrong ID")
	}
}

// Amn has dropped out, and Cy is new, but has mistyped his ID.
func TestTheAdviceForFilesWithoutAnOwnerLosesNoWork(t *testing.T) {
	said, refused := gradeOver(t, heading+"amn,40,40,0,lab-amn,\nbob,40,40,0,bob,\n", "bob", "lab-amn", "lab-cyy")
	require.True(t, refused)
	require.Regexp(t, `lab-amn lab-cyy If a file is a student's work .* rename it .* never over another file.* Move out the rest`, said)

	said, refused = gradeOver(t, heading+"bob,40,40,0,bob,\n", "bob", "bob-new")
	require.False(t, refused, said)
	require.Contains(t, said, "2/2 bob 40", "the advised name for a second file finds its owner")
}

// Deleting the results ends the checks, so the teacher must learn of everything before that.
func TestOneRefusalListsAllThatWouldBeLost(t *testing.T) {
	earlier := heading + "amn,97,40,0,lab-amn,\nann,10,10,0,ann,\nbob,40,40,0,bob,\ncy,95,65,30,cy,\n2.02E+11,9,9,0,d,\n"
	said, refused := gradeOver(t, earlier, "lab-amn", "ann", "cy")
	require.True(t, refused)
	inOrder := []string{
		"damaged the class list", "rename it", "ann 10 -> 40", "was not replaced", "bob 40 -> 0 Nothing was handed in. cy 95 -> 40", "amn (97)", `"amn,97`, `"2.02E+11,9,9,0,d,"`,
		"by hand", "decisions.csv", "keep its penalty",
		"no submission in", " bob ", "damaged the class list", "no owner: lab-amn", "rename",
		"Last, grade again", "worse version", "delete",
	}
	for _, text := range inOrder {
		var found bool
		_, said, found = strings.Cut(said, text)
		require.True(t, found, text)
	}
}

func TestPointsAreNeverLowered(t *testing.T) {
	for name, c := range map[string]struct{ earlier, inbox, want string }{
		"a total and a part were raised": {heading + "ann,95,65,30,a,", "ann", "ann 95 -> 40"},
		"half a point was added":         {heading + `ann,"40,5","40,5",0,a,`, "ann", "ann 40.5 -> 40"},
		"the new version is held":        {heading + "ann,40,40,0,a,", "ann.rar", "ann 40 -> ?"},
		"the title gives a maximum":      {"Lab 2A (max 80)\n" + heading + "ann,80,50,30,a,", "ann", "ann 80 -> 40"},
		"the headings were sorted too":   {"7,80,50,30,a,\n" + heading, "007", "007 80 -> 40"},
		"another row was held":           {heading + "ann,?,,,a.rar,\nann,80,50,30,a,", "ann", "ann 80 -> 40"},
		"another row is held":            {heading + "ann,80,50,30,a,", "ann ann.rar", "ann 80 -> 40"},
		"the file was typed":             {"ID,score\nANN,80\nbob,0", "ann bob", "ann 80 -> 40"},
		"a typed file lost its zeros":    {"id,points\n7,95", "007", "007 95 -> 40"},
		"the headings were deleted":      {"ann,95,65,30,ann,", "ann", "ann 95 -> 40"},
		"the results lost their zeros":   {heading + "7,97,67,30,a,", "007", "007 97 -> 40"},
		"and the submission is gone":     {heading + "7,40,40,0,a,", "", "007 40 -> 0"},
		"the class list lost a zero":     {heading + "0007,40,40,0,0007,", "0007", "007 40 -> 0"},
	} {
		t.Run(name, func(t *testing.T) {
			said, refused := gradeOver(t, c.earlier, strings.Fields(c.inbox)...)
			require.True(t, refused, said)
			require.Contains(t, said, "would be lower: "+c.want+" ")
		})
	}
}

func TestGradingThatLowersNoPointsIsNotRefused(t *testing.T) {
	for name, c := range map[string]struct{ earlier, inbox string }{
		"a better version":             {"ann,30,30,0,a,", "ann"},
		"a late student":               {"ann,40,40,0,a,", "ann bob"},
		"a dropout":                    {"ann,40,40,0,a,\n99,80,50,30,d,", "ann"},
		"0 is now held":                {"ann,0,0,0,a,", "ann.rar"},
		"a held submission gets 40":    {"ann,?,,,a,", "ann"},
		"one of two rows is held":      {"ann,?,,,ann.rar,\nann,40,40,0,ann,", "ann ann.rar"},
		"the results lost their zeros": {"7,40,40,0,a,", "007 report"},
		"a damaged ID has no points":   {"ann,40,40,0,a,\n2.02E+11,,,,,Nothing was handed in.", "ann"},
	} {
		said, refused := gradeOver(t, heading+c.earlier, strings.Fields(c.inbox)...)
		require.False(t, refused, "%s: %s", name, said)
	}
}

func TestAStudentWithoutPointsToLoseStillNeedsTheirSubmission(t *testing.T) {
	for _, row := range []string{"ann,?,,,a.rar,", "ann,0,0,0,a,"} {
		said, refused := gradeOver(t, heading+row)
		require.True(t, refused, row)
		require.Regexp(t, `no submission in .*inbox: ann `, said)
		require.NotContains(t, said, "spreadsheet", "no file lacks an owner")
	}
}

func TestATitleOrAMeanIsNotTakenForALostStudent(t *testing.T) {
	for _, earlier := range []string{"maximum,100\n" + heading + "ann,40,40,0,a,", "id,score\nann,40\nmean,40"} {
		said, refused := gradeOver(t, earlier, "ann", "report")
		require.False(t, refused, said)
	}
}

// The class list has lost a zero of 0007, whose work has only just arrived. Renaming it would give it a wrong ID.
func TestTheClassListIsSuspectedBeforeAFileIsRenamed(t *testing.T) {
	earlier := heading + "ann,80,50,30,a,\n0007,,,,,Nothing was handed in."
	said, _ := gradeOver(t, earlier, "ann", "0007")
	require.Regexp(t, `^Some students .* damaged the class list.* not replaced.* damaged the class list.* rename it`, said)

	said, refused := gradeOver(t, earlier, "ann", "bob", "cy", "007", "021", "0021", "202400000001", "report")
	require.True(t, refused)
	require.NotContains(t, said, "spreadsheet", "everybody has a submission")
}

// The ID 21 could be 021 or 0021. The file's name shows nothing, because a classmate may have used it since.
func TestAnIDThatCannotBeComparedIsRefused(t *testing.T) {
	for _, row := range []string{"2.02E+11,40,40,0,202400000001,", "2.02E+11,?,,,202400000001,", "21,40,40,0,021,"} {
		said, refused := gradeOver(t, heading+row, "202400000001", "021", "0021")
		require.True(t, refused, row)
		require.Contains(t, said, `2A.csv:2: "`+row+`"`)
		require.Contains(t, said, "inbox: ann bob cy 007 Put all work", "the row may be that of a student whose work is gone")
		require.NotContains(t, said, "had no points before")
	}
}

// Ann's row was lowered in a way that keeps its sum right. Only the best of Bob's rows counts, and Cy is new.
func TestOtherChangedPointsAreShown(t *testing.T) {
	earlier := heading + "ann,17,7,10,a,\nbob,40,40,0,b,\nbob,10,10,0,c,\n007,?,,,d,\n"
	said, refused := gradeOver(t, earlier, "ann", "bob", "cy", "007")
	require.False(t, refused, said)
	require.Contains(t, said, "2A.csv: ann 17 -> 40 007 ? -> 40 If you had corrected")
}

func TestGradingAfterARefusalReusesItsReports(t *testing.T) {
	inbox := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(inbox, "ann"), 0o755))
	var shown strings.Builder
	c := Class{
		Subject: &failsOnce{}, Students: []string{"ann"}, Earlier: course.Results{Points: map[string]float64{"ann": 80}},
		Root: clone, Journal: filepath.Join(t.TempDir(), "journal"), Progress: &shown,
	}
	table, err := c.Grade(t.Context(), inbox)
	require.NoError(t, err)
	require.ErrorContains(t, c.CheckLosses(table, inbox, ""), "ann  80 -> 40")

	_, err = c.Grade(t.Context(), inbox)
	require.NoError(t, err)
	require.Contains(t, shown.String(), "ann  40 ("+texts.Resumed.EN+")")
}

// Ann's new version does not compile, Bob's work is late, and Cy has still handed in nothing.
func TestARefusalSaysWhyPointsDropAndWhoIsWaiting(t *testing.T) {
	graded := func(points int, notes ...string) report.Report {
		return report.Report{Items: []report.Item{{Points: points}}, Notes: notes}
	}
	table := Table{
		{Student: "ann", File: "a", Report: graded(0, "It does not compile:\n\x1b[2Jline 3")},
		{Student: "bob", File: "b", Report: graded(80, "Bob's note")},
		{Student: "cy", Problem: "Nothing was handed in."},
		{Student: "di", File: "d", Report: graded(70)},
	}
	c := Class{
		Subject: &failsOnce{}, Students: []string{"ann", "bob", "cy", "di"}, Progress: io.Discard,
		Earlier: course.Results{Points: map[string]float64{"ann": 80, "di": 80}},
	}

	said := c.CheckLosses(table, "inbox", "COMMAND").Error()
	require.Contains(t, said, "\n  ann  80 -> 0\n    It does not compile:\n    [2Jline 3\n  di  80 -> 70\nTo see")
	require.Equal(t, 1, strings.Count(said, "\n  COMMAND\n"))
	require.Regexp(t, `had no points before.*: bob\n`, said)
	require.NotContains(t, said, "Bob's note")
}
