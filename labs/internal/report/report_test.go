package report

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/texts"

	"github.com/stretchr/testify/require"
)

var example = Report{
	Lab: "2A", Title: "Leader election", Student: "s1", Took: 1500 * time.Millisecond, Notes: []string{"a note"},
	Items: []Item{
		{Number: "2A.1", Name: "TestTimer", Points: 10, Max: 10, Status: "passed", Part: Public},
		{Number: "2A.2", Name: "TestVote", Points: 0, Max: 20, Status: "failed", Output: "given <x> & \x16\x00"},
		{Number: "2A.h", Name: "seed 1", Points: 5, Max: 5, Status: "passed", Hidden: true},
	},
}

func written(t *testing.T, format string) []byte {
	var b bytes.Buffer
	require.NoError(t, Write(&b, format, example, lang.English))
	return b.Bytes()
}

// The Gradescope format contains the total score, the running time and one result for each item. A hidden seed's
// result is not visible until the due date.
//
// The example report took 1.5 seconds and has three items: TestTimer with 10 of 10 points, a failed test, and a
// hidden seed with 5 points.
func TestGradescope(t *testing.T) {
	var got struct {
		Score         float64
		ExecutionTime float64 `json:"execution_time"`
		Visibility    string
		Stdout        string `json:"stdout_visibility"`
		Output        string
		Leaderboard   []any
		Tests         []map[string]any
	}
	require.NoError(t, json.Unmarshal(written(t, "gradescope"), &got))
	require.Equal(t, 15.0, got.Score)
	require.Equal(t, 1.5, got.ExecutionTime)
	require.Equal(t, []string{"visible", "hidden", "a note"}, []string{got.Visibility, got.Stdout, got.Output})
	require.NotNil(t, got.Leaderboard)
	require.Equal(t, map[string]any{
		"score": 10.0, "max_score": 10.0, "status": "passed", "name": "TestTimer", "number": "2A.1",
		"output": "passed\n", "output_format": "text", "tags": []any{"public"}, "visibility": "visible",
	}, got.Tests[0])
	require.Equal(t, "failed", got.Tests[1]["status"])
	require.Equal(t, "after_due_date", got.Tests[2]["visibility"], "a hidden seed is not shown before the due date")
}

// The CSV format has a heading row, a row for each of the example report's three items, and a row with their sum.
// The columns are lab, student, number, name, points, max, status, seconds and notes.
func TestCSV(t *testing.T) {
	rows, err := csv.NewReader(bytes.NewReader(written(t, "csv"))).ReadAll()
	require.NoError(t, err)
	require.Equal(t, []string{"2A", "s1", "2A.2", "TestVote", "0", "20", "failed", "", "given <x> & "}, rows[2])
	require.Equal(t, []string{"2A", "s1", "", "sum", "15", "35", "", "1.500", "a note"}, rows[4])
}

// The text format aligns its columns, also in Chinese, and drops control characters from a test's output. An
// unknown format is an error that lists the known ones.
func TestText(t *testing.T) {
	require.Equal(t, "Lab 2A, Leader election\n\n"+
		"10 / 10  passed  2A.1    TestTimer\n"+
		" 0 / 20  failed  2A.2    TestVote\n"+
		" 5 / 5   passed  2A.h    seed 1\n\n15 of 35 points in 1.5s\na note\ngiven <x> & \n", string(written(t, "text")))
	err := Write(&bytes.Buffer{}, "pdf", example, lang.English)
	require.ErrorContains(t, err, "The formats are text, csv, gradescope")

	var chinese bytes.Buffer
	require.NoError(t, Write(&chinese, "text", example, lang.Traditional))
	require.Contains(t, chinese.String(), "10 / 10  通過    2A.1    TestTimer\n 0 / 20  未通過  2A.2    TestVote\n", "a Chinese character takes two columns")
}

func TestEveryFailedCheckOfAStageIsExplained(t *testing.T) {
	var text bytes.Buffer
	require.NoError(t, Text(&text, Report{Items: []Item{
		{Part: "crashes", Status: "unsafe", Output: "a write was lost"},
		{Part: "votes", Status: "unsafe", Output: "a term has two leaders"},
	}}, lang.English))
	require.Contains(t, text.String(), "a write was lost\na term has two leaders\n")
}

// A spreadsheet runs a cell that starts with a character such as =, @ or - as a formula, and may also start a new
// cell after a semicolon. An apostrophe in front prevents that.
func TestNoCellIsAFormula(t *testing.T) {
	for student, cell := range map[string]string{"=3+3": "'=3+3", " @A1": "' @A1", "a;-1": "a;'-1", "b-01": "b-01"} {
		var out bytes.Buffer
		require.NoError(t, CSV(&out, Report{Student: student}))
		require.Contains(t, out.String(), ","+cell+",")
	}
}

func TestACommandIsNeverSplit(t *testing.T) {
	const test = "TestARecordThatLacksASectorIsTorn"
	for _, in := range lang.All {
		for indent := range 40 {
			filler := strings.Repeat("x", indent)
			notes := []string{filler + fmt.Sprintf(texts.RunItAgain.In(in), test), filler + texts.PackAgain.In(in)}

			var out strings.Builder
			require.NoError(t, Text(&out, Report{Notes: notes}, in))
			require.Contains(t, out.String(), "go run ./labs check -run "+test+"\n")
			require.Contains(t, out.String(), "`go run ./labs check`")
			require.Contains(t, out.String(), "`go run ./labs pack`")
		}
	}
}

// The second name has a private-use character, and the third a zero-width non-joiner.
func TestASpreadsheetHasNoControlCharacters(t *testing.T) {
	var written strings.Builder
	require.NoError(t, Spreadsheet(&written, [][]string{{"a\x00\r\n\tb\u0085", "王\ue000", "a\u200cb", "\x00=1", "a;\r=1"}}))
	require.Equal(t, "\"a\n\tb\",王\ue000,a\u200cb,'=1,a;'=1\n", written.String())
}
