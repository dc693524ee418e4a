package course

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
)

// files maps the names of a teacher's files to their contents. All but class.csv are in the folder of points.
type files map[string]string

// cleanFiles are those of a small course, as the guide describes them.
var cleanFiles = files{
	"class.csv":     "学号,姓名\n0241001,张三\n2024002,李四\n2024003,王五\n",
	"midterm.csv":   "0241001,90\n2024002,75\n2024003,60.5\n",
	"2A.csv":        "学号,总分,任务,文件,备注\n0241001,100,55,a.zip,\n2024002,80,55,b.zip,迟交，两天\n2024003,,,,未交作业。\n",
	"decisions.csv": "id,assignment,points,penalty,reason\n2024002,2A,,20,迟交，两天\n",
}

var cleanGradebook = [][]string{
	{"student", "name", "grade", "2A (40%)", "midterm (60%)"},
	{"0241001", "张三", "94.0", "100", "90"},
	{"2024002", "李四", "70.6", "64", "75"},
	{"2024003", "王五", "36.3", "", "60.5"},
}

// gradebookWith returns the gradebook for cleanFiles, after replacing or adding some files. A file whose content is
// empty is left out. The notes, or else the error, are returned as one text.
func gradebookWith(t *testing.T, changed files) (rows [][]string, said string) {
	t.Helper()
	dir := t.TempDir()
	points := filepath.Join(dir, "points")
	require.NoError(t, os.Mkdir(points, 0o755))

	all := maps.Clone(cleanFiles)
	maps.Copy(all, changed)
	for name, text := range all {
		file := filepath.Join(points, name)
		if name == "class.csv" {
			file = filepath.Join(dir, name)
		}
		if text != "" {
			require.NoError(t, os.WriteFile(file, []byte(text), 0o644))
		}
	}

	weights := []Weight{{Name: "2A", Percent: 40}, {Name: "midterm", Percent: 60}}
	rows, notes, err := Gradebook(filepath.Join(dir, "class.csv"), points, weights, lang.English)
	if err != nil {
		return nil, err.Error()
	}
	return rows, strings.Join(notes, "\n")
}

func requireCleanGradebook(t *testing.T, changed files) (said string) {
	t.Helper()
	rows, said := gradebookWith(t, changed)
	require.Equal(t, cleanGradebook, rows, "%q\n%s", changed, said)
	require.NotContains(t, said, "Check:", "%q", changed)
	return said
}

func TestEachWayOfSavingAFileGivesTheSameGradebook(t *testing.T) {
	replace := func(pairs ...string) func(string) (string, error) {
		return func(text string) (string, error) { return strings.NewReplacer(pairs...).Replace(text), nil }
	}
	prepend := func(top string) func(string) (string, error) {
		return func(text string) (string, error) { return top + text, nil }
	}
	for way, save := range map[string]func(string) (string, error){
		"GBK":               simplifiedchinese.GBK.NewEncoder().String,
		"UTF-16":            unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String,
		"byte order mark":   prepend("\ufeff"),
		"titles":            prepend("2026年秋期中成绩,,\n\n课程：分布式系统,教师：某某\n"),
		"CR":                replace("\n", "\r"),
		"CRLF":              replace("\n", "\r\n"),
		"empty rows":        replace("\n", "\n,,\n\n"),
		"empty columns":     replace("\n", ",,\n"),
		"semicolons":        replace(",", ";", "60.5", "60,5"),
		"tabs":              replace(",", "\t"),
		"spaces":            replace(",", " ,\u3000"),
		"full-width commas": replace(",", "，"),
	} {
		t.Run(way, func(t *testing.T) {
			for name, text := range cleanFiles {
				saved, err := save(text)
				require.NoError(t, err)
				requireCleanGradebook(t, files{name: saved})
			}
		})
	}
}

func TestEachWayOfTypingAFileGivesTheSameGradebook(t *testing.T) {
	for name, changed := range map[string]files{
		"one full-width comma":         {"midterm.csv": "0241001,90\n2024002，75\n2024003,60.5"},
		"the same, saved by Excel":     {"midterm.csv": "0241001,90\n2024002，75,\n2024003,60.5"},
		"the same, after a name":       {"midterm.csv": "学号,姓名,成绩\n0241001,张三,90\n2024002,李四，75\n2024003,王五,60.5"},
		"a comma within a remark":      {"midterm.csv": "学号,评语,成绩,备注\n0241001,好，很好,90,\n2024002,,75,\n2024003,,60.5,"},
		"full-width digits":            {"midterm.csv": "０２４１００１,９０\n2024002,75\n2024003,６０．５"},
		"unknown headings":             {"midterm.csv": "考生,期中\n0241001,90\n2024002,75\n2024003,60.5"},
		"remarks without headings":     {"midterm.csv": "0241001,90,补考成绩\n2024002,75\n2024003,60.5"},
		"only one column of numbers":   {"midterm.csv": "id,midterm,remarks\n0241001,90,good\n2024002,75,\n2024003,60.5,"},
		"a heading that is no total":   {"midterm.csv": "学号,平时成绩,期中\n0241001,18,90\n2024002,15,75\n2024003,1,60.5"},
		"a heading that is not known":  {"midterm.csv": "id,grade\n0241001,90\n2024002,75\n2024003,60.5"},
		"marks with a unit":            {"midterm.csv": "0241001,90分\n2024002,75 分\n2024003,60.5"},
		"IDs that are kept as text":    {"midterm.csv": `'0241001,90` + "\n" + `="2024002",75` + "\n" + `"=""2024003""",60.5`},
		"the same, in the class list":  {"class.csv": "学号/工号,姓名\n'0241001,张三\n=\"2024002\",李四\n2024003,王五"},
		"the same, in a decision":      {"decisions.csv": decisionHeadings + "'2024002,2A,,20"},
		"the same mark twice":          {"midterm.csv": cleanFiles["midterm.csv"] + "2024002,75\n2024003,\n"},
		"a deferred exam, now taken":   {"midterm.csv": "0241001,90,缓考\n2024002,75\n2024003,60.5"},
		"a title on each page":         {"midterm.csv": "期中,成绩\n学号,成绩\n0241001,90\n期中,成绩\n学号,成绩\n2024002,75\n2024003,60.5"},
		"no comma at the end":          {"midterm.csv": "id,name,score,rank,remark\n0241001,A,90,1\n2024002,B,75,2\n2024003,C,60.5,3,ok"},
		"titles like headings":         {"midterm.csv": "Midterm,,2026\n课程,分布式系统\n" + cleanFiles["midterm.csv"]},
		"a title with a number":        {"midterm.csv": "期中考试,,总分,100\n学号,成绩\n" + cleanFiles["midterm.csv"]},
		"a remark headed like points":  {"decisions.csv": "id,assignment,points,penalty,total\n2024002,2A,,20,64"},
		"a penalty next to old points": {"decisions.csv": "学号,作业,原成绩,分数,扣分比例\n2024002,2A,50,,20"},
		"headings on each page":        {"class.csv": "学号,姓名\n0241001,张三\n2024002,李四\n学号,姓名\n2024003,王五"},
		"a registrar's list":           {"class.csv": "序号,学 号,学生姓名\n1,0241001,张三\n2,2024002,李四\n3,2024003,王五"},
		"decisions in Chinese":         {"decisions.csv": "学号,作业,扣分比例,分数\n2024002,2a,20％,"},
		"capital letters":              {"decisions.csv": "", "Decisions.CSV": cleanFiles["decisions.csv"]},
		"a capital extension":          {"midterm.csv": "", "midterm.CSV": cleanFiles["midterm.csv"]},
		"hidden files":                 {".DS_Store": "x", "._midterm.csv": "x", "~$midterm.xlsx": "x", "desktop.ini": "x"},
	} {
		t.Run(name, func(t *testing.T) { requireCleanGradebook(t, changed) })
	}
}

// In each marking sheet, the second column holds something other than the points.
func TestTheHeadingsChooseTheColumns(t *testing.T) {
	for heading, sheet := range map[string]string{
		"总分":          "学号,第1题,第2题,总分\n0241001,18,72,90\n2024002,15,60,75\n2024003,0.5,60,60.5",
		"成绩":          "学号,班级,成绩\n0241001,1,90\n2024002,1,75\n2024003,2,60.5",
		"期中成績（百分制）":   "序號,學號,期中成績（百分制）\n1,0241001,90\n2,2024002,75\n3,2024003,60.5",
		"Total (100)": "Student,Q1,Total (100)\n0241001,18,90\n2024002,15,75\n2024003,1,60.5",
		"points":      "file,student,points\na,0241001,90\nb,2024002,75\nc,2024003,60.5",
		"score":       "score,id\n90,0241001\n75,2024002\n60.5,2024003",
		"分数":          "学生姓名,学号/工号,分数\n张三,0241001,90\n李四,2024002,75\n王五,2024003,60.5",
		"Total Score": "Name,SID,Total Score\nAnn,0241001,90\nBob,2024002,75\nCy,2024003,60.5",
		"得分":          "Student,ID,学号,得分\nAnn,7001,0241001,90\nBob,7002,2024002,75\nCy,7003,2024003,60.5",
		"成绩/100.00":   "姓名,准考证,成绩/100.00\n张三,0241001,90\n李四,2024002,75\n王五,2024003,60.5",
		"POINTS":      "POINTS,student\n90,0241001\n75,2024002\n60.5,2024003",
		"Points":      "id,exam (70%),Points,total\n0241001,1,90,2\n2024002,1,75,2\n2024003,1,60.5,2",
	} {
		t.Run(heading, func(t *testing.T) {
			assert.Contains(t, requireCleanGradebook(t, files{"midterm.csv": sheet}), `("`+heading+`") counts`)
		})
	}
}

// In each marking sheet, the column that counts is in doubt, or is not out of 100.
func TestOnlyAPlainHeadingCounts(t *testing.T) {
	for _, sheet := range []string{
		"学号,姓名,成绩（满分50）\n0241001,张三,45",
		"学号,姓名,成绩/10.00\n0241001,张三,9",
		"学号,姓名,成绩（20%）\n0241001,张三,18",
		"学号,姓名,成绩（五分制）\n0241001,张三,4",
		"学号,成绩（满分50）\n0241001,45",
		"考生,小测/10\n0241001,9",
		"学号,总评\n0241001,77",
		"学号,姓名,平时成绩(30%),期末成绩(70%),总评成绩\n0241001,张三,60,90,81",
		"学号,平时(30%),期末(70%),总成绩\n0241001,60,90,81",
		"学号,姓名,总分,加分,最终成绩\n0241001,张三,85,5,90",
		"学号,姓名,Total Score,Max Points\n0241001,张三,45,50",
		"Student,SIS User ID,Midterm (5521),Current Score,Final Score\nAnn,0241001,80,75,41.5",
		"id,seat,grade\n0241001,12,85%",
		"0241001,12,85%",
		"0241001,18,90",
		"0241001,张三,90",
		"1,0241001,90",
		"学号,卷面成绩,总分\n0241001,80,90",
		"学号,卷面分,总评成绩\n0241001,90,77",
		"学号,第1题,第2题\n0241001,18,72",
		"第一次,学号,备注\n90,0241001,",
		"id,points,points\n0241001,80,90",
	} {
		rows, said := gradebookWith(t, files{"midterm.csv": sheet})
		assert.Nil(t, rows, sheet)
		assert.Regexp(t, `midterm.csv, line 1: .*column "points".*out of 100`, said, sheet)
	}
}

// The keys of the map are patterns for the error.
func TestAnAmbiguousFileIsRefused(t *testing.T) {
	const decisions = "id,assignment,points,penalty\n"
	for want, changed := range map[string]files{
		`midterm.csv, line 1: .*in the same columns`: {"midterm.csv": "学号,成绩,学号,成绩\n0241001,90,2024002,75"},
		`midterm.csv, line 2: .*in the same columns`: {"midterm.csv": "学号,得分,,备注\n,第1题,总分,\n0241001,18,90,"},
		`midterm.csv, line 3: .*in the same columns`: {"midterm.csv": "学号,成绩\n0241001,90\n学号,讲解,总分\n2024002,40,75"},
		`line 2: .*second set of headings`:           {"midterm.csv": "2024002,75\n学号,成绩\n0241001,90"},
		`midterm.csv, line 1: .*do not match`:        {"midterm.csv": "学号,姓名 第1题,总分,备注\n0241001,张三,18,90,"},
		`midterm.csv, line 2: .*other than 100`:      {"midterm.csv": "学号,姓名,points\n满分,,50\n0241001,张三,45"},
		`midterm.csv, line 3: .*other than 100`:      {"midterm.csv": "id,score\n0241001,45\nPoints Possible,50.00"},
		`midterm.csv, line 1: .*other than 100`:      {"midterm.csv": "满分,50\n0241001,45"},
		`another's name.*\n  midterm.csv:2: `:        {"midterm.csv": "学号,姓名,成绩\n0241001,李 四,75\n2024002,李四,90"},
		`another's name.*\n  2A.csv:2: `:             {"2A.csv": "学号,姓名,成绩\n0241001,李四,75"},
		`0 to 100.*\n.*:1: "0241001,A"\n.*:3: `:      {"midterm.csv": "0241001,A\n2024002,75\n2024003,101"},
		`0 to 100.*\n.*:1: "0241001,，90"`:            {"midterm.csv": "0241001,，90"},
		`midterm.csv has no ID from the class`:       {"midterm.csv": "学号,成绩\n7001,90\n7002,75"},
		`keep IDs as text.*\n  midterm.csv:2: `:      {"midterm.csv": "学号,成绩\n2.41E+05,90\n2.024E+06,75"},
		`midterm.csv, line 2: .*quotation mark`:      {"midterm.csv": "0241001,90\n2024002,75,\"late\n2024003,60.5"},
		`midterm.csv is not a text file.*CSV UTF-8`:  {"midterm.csv": "PK\x03\x04\x14\x00"},

		`decisions.csv, line 1: "241001.*above the headings`: {"decisions.csv": "241001,2A,,20\n" + decisions},
		`decisions.csv, line 1: .*above the headings`:        {"decisions.csv": "2024002,2A,,20\n" + decisions},
		`decisions.csv, line 2: .*quotation mark`:            {"decisions.csv": decisions + "2024002,2A,,20,\"\n0241001,2A,,20,\""},
		`20, not 0.2.*\n  decisions.csv:2: `:                 {"decisions.csv": decisions + "2024002,2A,,0.2"},
		`:2: "2024002,2A,80,,20"\n.*:3: `:                    {"decisions.csv": decisions + "2024002,2A,80,,20\n0241001,2A,,,20"},
		`keep IDs as text.*\n  decisions.csv:2: `:            {"decisions.csv": decisions + "241001,2A,,20"},
		`decisions.csv must begin with`:                      {"decisions.csv": "学号,作业,分数,扣分\n2024002,2A,,20"},

		`class.csv, line 1: .*above the headings`: {"class.csv": "2024004,赵六\n" + cleanFiles["class.csv"]},
		`class.csv, line 1: .*several headings`:   {"class.csv": "Student,ID,SIS User ID\nAnn,7001,0241001"},
		`class.csv, line 5: .*second set`:         {"class.csv": cleanFiles["class.csv"] + "姓名,学号\n赵六,2024004"},
		`class.csv, line 5: .*赵六.*not a student`:  {"class.csv": cleanFiles["class.csv"] + ",赵六"},
		`keep IDs as text.*\n  class.csv:2: `:     {"class.csv": "学号\n2.02401E+11"},
	} {
		rows, said := gradebookWith(t, changed)
		assert.Nil(t, rows, want)
		assert.Regexp(t, want, said)
	}
}

// The keys of the map are patterns for a note that stands out.
func TestWhatIsLeftOutIsNamed(t *testing.T) {
	for want, changed := range map[string]files{
		`no ID from the class.*\n.*:2: "2024009,75"`: {"midterm.csv": "0241001,90\n2024009,75"},
		`no ID from the class.*\n.*:1: "2024009,75"`: {"midterm.csv": "2024009,75\n学号,成绩\n0241001,90"},
		`keep IDs as text.*\n.*:1: .*\n.*:3: `:       {"midterm.csv": "241001,90\n2024002,75\n2.024E+06,60"},
		`count as they are.*\n.*:3: "2024002,7,5"`:   {"midterm.csv": "学号,成绩,备注\n0241001,90,\n2024002,7,5"},
		`second mark.*\n.*:2: "0241001,80"`:          {"midterm.csv": "0241001,90\n0241001,80"},
		`best mark in .*midterm.csv is 9.5`:          {"midterm.csv": "0241001,9.5\n2024002,7\n2024003,6"},
		`2A.csv count as 0.*\n.*:2: "0241001,,90"`:   {"2A.csv": "学号,总分,备注\n0241001,,90\n2024002,80,"},
		`2A.csv has no row .*: 0241001 2024003`:      {"2A.csv": "2024002,75"},
		`do not count.*\n  2A.csv:5: ",,,c.zip,"`:    {"2A.csv": cleanFiles["2A.csv"] + ",,,c.zip,"},
		`decisions.xlsx.* not read.*CSV UTF-8`:       {"decisions.xlsx": "PK"},
		`decisions.csv.txt.* not read`:               {"decisions.csv.txt": "x"},
		`期中.csv.* does not count`:                    {"期中.csv": "0241001,90"},
	} {
		rows, said := gradebookWith(t, changed)
		assert.NotNil(t, rows, want)
		assert.Regexp(t, `(?m)^Check: .*`+want, said)
		assert.Regexp(t, `^2A.csv: column 2 `, said, "routine notes come first")
	}
}

// grades returns the column of grades, as one text.
func grades(rows [][]string) string {
	var column []string
	for _, cells := range rows[1:] {
		column = append(column, cells[2])
	}
	return strings.Join(column, " ")
}

// Each of the rows replaces that of the second student, who has 75 points.
func TestAMarkInDoubtHoldsTheGrade(t *testing.T) {
	for _, doubtful := range []string{
		"", "2024002,李四,,", "2024002", "2024020,李四,75,", "2024002 李四 75", ",李四,75,", "2024002,李四,,75",
		"2024002,李四,?,", "2024002,李四,？,", "2024002,李四,缓考,", "2024002,李四,0,缓考", "2024002,李四,缺考,已办缓考",
		"2024002,李四,75,\n2024002,李四,57,", "2024002,李四,?,\n2024002,李四,75,", "2024002,李四,7,5,",
	} {
		sheet := "学号,姓名,成绩,备注\n0241001,张三,90,\n" + doubtful + "\n2024003,王五,60.5,"
		rows, said := gradebookWith(t, files{"midterm.csv": sheet})
		require.NotNil(t, rows, said)
		assert.Equal(t, "94.0 held 36.3", grades(rows), doubtful)
		assert.Regexp(t, `Check: midterm: .* held.*: 2024002\n`, said, doubtful)

		decisions := cleanFiles["decisions.csv"] + "2024002,midterm,75,,"
		rows, said = gradebookWith(t, files{"midterm.csv": sheet, "decisions.csv": decisions})
		assert.Equal(t, cleanGradebook, rows, doubtful)
		assert.NotContains(t, said, "these students are held", doubtful)
	}
}

func TestOneNoteNamesAllStudentsWithoutAMark(t *testing.T) {
	rows, said := gradebookWith(t, files{"midterm.csv": "id,points\n0241001,\n2024002,75"})
	assert.Equal(t, "held 70.6 held", grades(rows))
	assert.Contains(t, said, ": 0241001 2024003\n")
	assert.Equal(t, 1, strings.Count(said, "Check:"), said)
}

func TestAStudentWhoDropsOutCausesOneNote(t *testing.T) {
	_, said := gradebookWith(t, files{
		"class.csv":   "学号\n2024002\n2024003",
		"midterm.csv": cleanFiles["midterm.csv"] + "2024009,70\n,71\n,72",
	})
	assert.Regexp(t, `2A.csv:2: "0241001.*\n  midterm.csv:4: .*\n  midterm.csv:5: .*\n  midterm.csv:6: `, said)
	assert.Equal(t, 1, strings.Count(said, "Check:"), said)
}

func TestARowIsNotTakenForHeadingsBecauseOfOneWord(t *testing.T) {
	rows, said := gradebookWith(t, files{
		"class.csv":   "id,first name\n0241001,Sid\n2024002,Bob\n2024003,Cy",
		"midterm.csv": "2024009,75分\n" + cleanFiles["midterm.csv"],
		"2A.csv":      cleanFiles["2A.csv"] + ",,,final,未评分",
	})
	require.NotNil(t, rows, said)
	assert.Equal(t, grades(cleanGradebook), grades(rows))
}

func TestWhatCountsAsZero(t *testing.T) {
	rows, said := gradebookWith(t, files{"midterm.csv": ""})
	assert.Equal(t, "40.0 25.6 0.0", grades(rows), "an exam that has no file yet")
	assert.Contains(t, said, "no midterm.csv")

	rows, said = gradebookWith(t, files{"midterm.csv": "0241001,90\n2024002,缺考\n2024003,Absent"})
	require.NotNil(t, rows, said)
	assert.Equal(t, "94.0 25.6 0.0", grades(rows))
	assert.Contains(t, said, "midterm.csv: column 2 counts. 3 marks, lowest 0, mean 30, highest 90.")
}

func TestARefusalListsTenRows(t *testing.T) {
	_, said := gradebookWith(t, files{"midterm.csv": strings.Repeat("0241001,A\n", 12)})
	assert.Contains(t, said, "(12 in all)")
	assert.Equal(t, 10, strings.Count(said, `"0241001,A"`))
}

func TestStudentsMayShareAName(t *testing.T) {
	rows, said := gradebookWith(t, files{
		"class.csv":   "学号,姓名\n0241001,张三\n2024002,张三\n2024003,王五",
		"midterm.csv": "学号,姓名,成绩,考官\n0241001,张三,90,王五\n2024002,张三,75,王五\n2024003,王 五,60.5,张三",
		"2A.csv":      strings.Replace(cleanFiles["2A.csv"], "a.zip", "王五", 1),
	})
	require.NotNil(t, rows, said)
	assert.Equal(t, grades(cleanGradebook), grades(rows))
}

func TestARegistrarsListHasMoreThanStudents(t *testing.T) {
	const title = "2026秋点名册,,,\n序号,学号/工号,姓名,考勤\n"
	rows, said := gradebookWith(t, files{"class.csv": title + "No.,Student ID,Name,\n,,,第1周\n1,0241001,张三,\n" +
		",第1页,,\n" + title + "2,2024002,李四,\n3,2024003,王五,\n,,Page 2 of 2,\n,任课教师签名,,\n教师：,,日期：,"})
	assert.Equal(t, cleanGradebook, rows)
	assert.Equal(t, 1, strings.Count(said, "Check:"), said)
	assert.Regexp(t, `skipped.*\n.*:3: .*\n.*:4: .*\n.*:6: .*\n.*:11: .*\n.*:12: .*\n.*:13: `, said)
}

// Each pair of points gives a weighted total of exactly 59.95, but floating-point numbers miss it on either side.
func TestATieRoundsUp(t *testing.T) {
	for step := range 130 {
		lab, midterm := 1.375+0.75*float64(step), 99-0.5*float64(step)
		rows, said := gradebookWith(t, files{
			"2A.csv":      fmt.Sprint("0241001,", lab),
			"midterm.csv": fmt.Sprint("0241001,", midterm),
		})
		require.NotNil(t, rows, said)
		require.Equal(t, "60.0", rows[1][2], "%g and %g", lab, midterm)
	}
}
