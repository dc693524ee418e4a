package course

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"insideetcd/ch01-intro/support/lang"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// numberedClass returns the files of a course in which the IDs are 1 to 4, and only the midterm has marks.
func numberedClass(midterm string) files {
	return files{"class.csv": "id\n1\n2\n3\n4", "midterm.csv": midterm, "2A.csv": "", "decisions.csv": ""}
}

// Students 1 to 4 have 50, 60, 70 and 80 points, or else 4, 3, 2 and 1.
func TestNobodyGetsAClassmatesMark(t *testing.T) {
	const all = "30.0 36.0 42.0 48.0"
	for sheet, want := range map[string]string{
		"rank,id,points\n1,4,80\n2,3,70\n3,2,60\n4,1,50":        all,
		"marker,student,points\n2,1,50\n3,2,60\n4,3,70\n1,4,80": all,
		"序号,学号,总分\n1,2,60\n2,1,50\n3,4,80\n4,3,70":              all,
		"no,考生,points\n1,1,50\n2,2,60\n3,3,70\n4,4,80":          all,
		"id,partner,points\n1,2,50\n2,1,60\n33,4,70\n4,3,80":    "30.0 36.0 held 48.0",
		"1,4\n2,3\n3,2\n4,1": "2.4 1.8 1.2 0.6",
	} {
		rows, said := gradebookWith(t, numberedClass(sheet))
		require.NotNil(t, rows, said)
		assert.Equal(t, want, grades(rows), sheet)
	}

	for _, sheet := range []string{
		"rank,考生,points\n1,4,80\n2,3,70\n3,2,60\n4,1,50",
		"id,学号,points\n1,4,80\n2,3,70\n3,2,60\n4,1,50",
		"考生,partner,points\n11,2,50\n2,2,60\n3,3,70\n4,4,80",
	} {
		rows, said := gradebookWith(t, numberedClass(sheet))
		assert.Nil(t, rows, sheet)
		assert.Regexp(t, `midterm.csv, line 2: Columns 1 and 2 .*"id"`, said, sheet)
	}
}

// Student 3 has dropped out, and the column headed ID only numbers the rows.
func TestRowNumbersAreNotTakenForIDsBecauseOfTheirHeading(t *testing.T) {
	course := numberedClass("ID,Student No,points\n1,1,50\n2,2,60\n3,4,70\n4,5,80")
	course["class.csv"] = "id\n1\n2\n4\n5"
	rows, said := gradebookWith(t, course)
	assert.Nil(t, rows)
	assert.Contains(t, said, "line 4: Columns 1 and 2")

	course["midterm.csv"] = strings.Replace(course["midterm.csv"], "ID,Student No", "row,id", 1)
	rows, _ = gradebookWith(t, course)
	assert.Equal(t, "30.0 36.0 42.0 48.0", grades(rows))
}

func TestAHeadingThatSpansSeveralColumnsDoesNotCount(t *testing.T) {
	const students = "0241001,张三,18,72,90,\n2024002,李四,15,60,75,\n2024003,王五,0.5,60,60.5,"
	for _, headings := range []string{
		"id,name,score,,,remarks\n,,1,2,total,\n",
		"学号,姓名,points,,,备注\n,,1,2,3,\n",
		"id,name,score,,,remarks\n",
	} {
		rows, said := gradebookWith(t, files{"midterm.csv": headings + students})
		assert.Nil(t, rows, headings)
		assert.Regexp(t, `midterm.csv, line 1: .*spans several`, said, headings)
	}

	rows, _ := gradebookWith(t, files{"midterm.csv": "id,name,score,,,remarks\n,,1,2,total,\n0241001,张三,18,,18,"})
	assert.Nil(t, rows, "only the first problem has been marked")

	requireCleanGradebook(t, files{"midterm.csv": "学号,姓名,各题得分,,总分,\n,,1,2,,\n" + students})
	requireCleanGradebook(t, files{"midterm.csv": "id,name,Q1,Q2,points,remarks\n,,1,2,total,\n" + students})
	requireCleanGradebook(t, files{"midterm.csv": "id,score,,rank\n0241001,90,,1\n2024002,75,,2\n2024003,60.5,,3"})
}

func TestATitleMayGiveTheMaximum(t *testing.T) {
	marks := cleanFiles["midterm.csv"]
	for _, sheet := range []string{
		"Midterm (out of 80)\nid,points\n" + marks,
		"期中考试（满分８０分，时间100分钟）\n学号,成绩\n" + marks,
		"期中考試,,滿分：,80\n學號,成績\n" + marks,
		"期中考试 总分：150\n" + marks,
		"Total marks: 80\n" + marks,
		"Midterm (max 80)\n" + marks,
		"期中考试（满分是80分）\n" + marks,
		"Midterm (80 points)\n" + marks,
		"期中考试（80分制）\n" + marks,
		"期中考试（共五题，共80分）\n学号,成绩\n" + marks,
		"学号,成绩\n" + marks + "注：满分为80分",
	} {
		rows, said := gradebookWith(t, files{"midterm.csv": sheet})
		assert.Nil(t, rows, sheet)
		assert.Regexp(t, `midterm.csv, line \d: .*other than 100`, said, sheet)
	}

	for _, title := range []string{
		"期中考试 满分100 90分钟", "满分：100,时长：90", "Midterm (90 minutes)", "满分人数：3", "2026分布式（共90分钟）",
		"期中考试（占总分40%） 满分100分", "选择题（40分） 简答题（60分）",
	} {
		requireCleanGradebook(t, files{"midterm.csv": title + "\n学号,成绩\n" + marks})
	}

	for _, headings := range []string{"满分,20,100\n学号,第1题,总分\n", "学号,第1题,总分\n满分,20,100.0分\n"} {
		rows, said := gradebookWith(t, files{"midterm.csv": headings + "0241001,18,90"})
		require.NotNil(t, rows, said)
		assert.Equal(t, "94.0 held held", grades(rows))
	}
}

func TestAHeadingMayGiveATotalOf100(t *testing.T) {
	requireCleanGradebook(t, files{"midterm.csv": "学号,得分（总：100分）\n" + cleanFiles["midterm.csv"]})

	rows, _ := gradebookWith(t, files{"midterm.csv": "学号,得分（总：80分）\n0241001,64"})
	assert.Nil(t, rows)
}

func TestAClassListMayEndWithTheTimeOfPrinting(t *testing.T) {
	list := "序号,学号,姓名\n1,0241001,张三\n2,2024002,李四\n3,2024003,王五\n教师签名：,,打印时间：2026-09-01"
	rows, said := gradebookWith(t, files{"class.csv": list})
	assert.Equal(t, cleanGradebook, rows, said)
}

// The last row of each sheet is that of the second student, who gets 25.6 with a mark of 0.
func TestAZeroCountsOnlyIfItIsCertain(t *testing.T) {
	for sheet, want := range map[string]string{
		"2024002,0": "25.6",
		"序号,学号,姓名,成绩,备注\n1,2024002,李四,0,": "25.6",
		"points,id\n0,2024002":                              "25.6",
		"id,Q1,Q2,total,remarks\n2024002,,,0,Absent":        "25.6",
		"id,Q1,Q2,total\n2024002,,,缺考":                      "25.6",
		"id,Q1,Q2,total\n2024002,,,0":                       "held",
		"id,Q1,Q2,total\n2024002,0,0,0":                     "held",
		"id,total,Q1,Q2\n2024002,0,,":                       "held",
		"学号,总分,第一题\n2024002,0,":                             "held",
		"2024002,0,待批阅":                                     "held",
		"2024002,0,not absent":                              "held",
		"2024002,0,缺考,缓考":                                   "held",
		"id,total,Q1,Q2\n0241001,90,40,50\n2024002,0,,":     "held",
		"id,total,Q1\n0241001,9,9\n2024003,0\n2024002,0.0,": "held",
	} {
		rows, said := gradebookWith(t, files{"midterm.csv": sheet})
		require.NotNil(t, rows, said)
		assert.Equal(t, want, rows[2][2], sheet)

		decisions := cleanFiles["decisions.csv"] + "2024002,midterm,0,,"
		rows, _ = gradebookWith(t, files{"midterm.csv": sheet, "decisions.csv": decisions})
		assert.Equal(t, "25.6", rows[2][2], sheet)
	}

	rows, _ := gradebookWith(t, files{"2A.csv": "学号,总分,任务,备注\n0241001,0,0,编译失败"})
	assert.Equal(t, "54.0", rows[1][2], "a 0 from grading is always certain")
}

func TestAFileThatIsLeftOutHoldsTheAssignmentsWithoutAFile(t *testing.T) {
	for _, name := range []string{"期中.csv", "midterm.xlsx", "midterm.csv.csv"} {
		rows, said := gradebookWith(t, files{"midterm.csv": "", name: cleanFiles["midterm.csv"]})
		require.NotNil(t, rows, said)
		assert.Equal(t, "held held held", grades(rows), name)
		assert.Regexp(t, `Check: .*held.*: midterm\n.*Move the others out.*\n.*`+name, said)
		assert.NotContains(t, said, "counts as 0")

		rows, _ = gradebookWith(t, files{name: cleanFiles["midterm.csv"]})
		assert.Equal(t, grades(cleanGradebook), grades(rows), "every assignment has its file")
	}
}

func TestWhatHoldsNoAssignment(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, fstest.MapFS{
		"class.csv":        {Data: []byte("id\nb01")},
		"timetable.md":     {},
		"own.3.csv":        {Data: []byte("b01,100")},
		"OWN.3.xlsx":       {},
		"~$exam.xlsx":      {},
		".~lock.exam.csv#": {},
		"old/exam.csv":     {},
	}))
	grade := func(timetable string) string {
		weights, err := Weights(timetable)
		require.NoError(t, err)
		rows, _, err := Gradebook(filepath.Join(dir, "class.csv"), dir, weights, lang.English, filepath.Join(dir, "timetable.md"))
		require.NoError(t, err)
		return grades(rows)
	}
	assert.Equal(t, "60.0", grade("| own.3 / 2B | 60% / 40% |\n| exam | 40% |"))

	require.NoError(t, os.WriteFile(filepath.Join(dir, "notes.txt"), nil, 0o644))
	assert.Equal(t, "held", grade("| own.3 / 2B | 60% / 40% |\n| exam | 40% |"))
	assert.Equal(t, "100.0", grade("| own.3 / 2B | 100% / 40% |"), "a replacement needs no file")
}

func TestADamagedIDInALabHoldsTheStudentsWithoutARow(t *testing.T) {
	rows, said := gradebookWith(t, files{"2A.csv": strings.Replace(cleanFiles["2A.csv"], "0241001", "241001", 1)})
	assert.Equal(t, "held 70.6 36.3", grades(rows))
	assert.Contains(t, said, "keep IDs as text")
	assert.NotContains(t, said, "who get 0")
}

func TestADecisionCannotAddPoints(t *testing.T) {
	for _, points := range []string{"+5", "＋５", "+5分"} {
		rows, said := gradebookWith(t, files{"decisions.csv": decisionHeadings + "2024002,midterm," + points + ",,复核加5分"})
		assert.Nil(t, rows, points)
		assert.Contains(t, said, "replace the mark", points)
	}
}

func TestAPenaltyWithoutPointsToApplyToHoldsTheGrade(t *testing.T) {
	penalty := decisionHeadings + "2024003,2A,,20"
	for _, graded := range []string{cleanFiles["2A.csv"], "0241001,100\n2024002,80\n2024003"} {
		rows, said := gradebookWith(t, files{"2A.csv": graded, "decisions.csv": penalty})
		assert.Equal(t, "held", rows[3][2])
		assert.Regexp(t, `Check: .*2024003.*Move the penalty`, said)
	}

	for _, graded := range []string{"", "2024003,0"} {
		rows, _ := gradebookWith(t, files{"2A.csv": graded, "decisions.csv": penalty})
		assert.Equal(t, "36.3", rows[3][2], graded)
	}
}
