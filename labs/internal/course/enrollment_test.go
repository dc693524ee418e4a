package course

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"insideetcd/ch01-intro/support/lang"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The second student handed in lab 2A before being added to the class list, or has a mistyped ID.
func TestAStudentWithoutARowInALabIsHeld(t *testing.T) {
	const row = "2024002,80,55,b.zip,迟交，两天"
	for _, instead := range []string{"", ",,,b.zip,未评分", "2024020,80,55,b.zip,"} {
		graded := strings.Replace(cleanFiles["2A.csv"], row, instead, 1)
		rows, said := gradebookWith(t, files{"2A.csv": graded, "decisions.csv": ""})
		require.NotNil(t, rows, said)
		assert.Equal(t, "94.0 held 36.3", grades(rows), instead)
		assert.Regexp(t, `Check: .*2A.csv has no row .*: 2024002\n.*grade again`, said)
		assert.NotContains(t, said, "get 0")

		rows, _ = gradebookWith(t, files{"2A.csv": graded + "2024002", "decisions.csv": ""})
		assert.Equal(t, "94.0 45.0 36.3", grades(rows), "a row with only the ID counts as 0")

		rows, _ = gradebookWith(t, files{"2A.csv": graded, "decisions.csv": decisionHeadings + "2024002,2A,64,"})
		assert.Equal(t, cleanGradebook, rows, "a decision releases the grade")
	}
}

// Student 02 has 50 points for the stage, and no row in the file of the lab that can replace it.
func TestOnlyATypedFileOfAReplacementMayLeaveOutAStudent(t *testing.T) {
	weights, err := Weights("| own.3 / 2B | 100% / 60% |")
	require.NoError(t, err)

	for replacement, want := range map[string]string{
		"01,100":                 "60.0 50.0",
		"student,points\n01,100": "60.0 50.0",
		"学号,总分,备注\n01,100,":      "60.0 50.0",
		"01,100\n2,100":          "60.0 held",
		"Student,Points,Tasks,File,Notes\n01,100,55,a.zip,": "60.0 held",
		"学号;总分;文件;备注\n01;100;a.zip;":                        "60.0 held",
		"學號,總分,檔案,備註\n01,100,a.zip,":                        "60.0 held",
	} {
		dir := t.TempDir()
		require.NoError(t, os.CopyFS(dir, fstest.MapFS{
			"class":     {Data: []byte("id\n01\n02\n")},
			"own.3.csv": {Data: []byte("01,\n02,50")},
			"2B.csv":    {Data: []byte(replacement)},
		}))
		rows, _, err := Gradebook(filepath.Join(dir, "class"), dir, weights, lang.English)
		require.NoError(t, err)
		assert.Equal(t, want, grades(rows), replacement)
	}
}

// The column headed ID is the partner's, so each row also has the name that belongs to that ID.
func TestAPartnersNameDoesNotExcuseAClassmatesName(t *testing.T) {
	const pairs = "\n0241001,张三,李四,2024002,90\n2024002,李四,张三,0241001,75"
	for _, name := range []string{"Name", "姓名", "Student"} {
		for _, file := range []string{"midterm.csv", "2A.csv"} {
			rows, said := gradebookWith(t, files{file: "Student number," + name + ",Partner,ID,points" + pairs})
			assert.Nil(t, rows, name)
			assert.Regexp(t, file+` has rows with .*another's name.*partner`, said)
		}
	}

	sheet := "id,Name,Partner,Partner's ID,points" + pairs + "\n2024003,王五,,,60.5"
	requireCleanGradebook(t, files{"midterm.csv": sheet})
}

func TestTheExampleOfADecisionAwardsNothing(t *testing.T) {
	example := regexp.MustCompile(`id,assignment,points,penalty\n.*`)
	for _, file := range []string{"midterm.csv", "2A.csv"} {
		marks := "0241001,90\n2024002,?\n2024003,60"
		_, said := gradebookWith(t, files{file: marks})
		decision := example.FindString(said)
		require.NotEmpty(t, decision, said)

		rows, said := gradebookWith(t, files{file: marks, "decisions.csv": decision})
		assert.Nil(t, rows)
		assert.Contains(t, said, "not a valid decision")

		rows, said = gradebookWith(t, files{file: marks, "decisions.csv": strings.Replace(decision, "POINTS", "75", 1)})
		require.NotNil(t, rows, said)
		assert.Contains(t, rows[2][3:], "75")
	}
}
