package class

import (
	"bytes"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/report"

	"github.com/stretchr/testify/require"
)

// randomText returns arbitrary bytes, mixed with whatever means something to a spreadsheet or to the gradebook.
func randomText(random *rand.Rand) (text string) {
	pieces := []string{
		"\x00", "\r", "\n", "\t", "\x1a", "\u0085", "\u2028", "\ufeff", "\xff\xfe", `"`, `="7"`, "=", ",", ";", "，", " ",
		"ann", "bob", "007", "Bob Lee", "7", "100", "2.02E+11", "?", "absent", "max 50", "student,points", "缓考",
	}
	for range random.IntN(8) {
		if random.IntN(4) == 0 {
			text += string([]byte{byte(random.IntN(256))})
		} else {
			text += pieces[random.IntN(len(pieces))]
		}
	}
	return text
}

// randomTable returns a table in which each student has up to two submissions, and some files have no owner.
func randomTable(random *rand.Rand, students []string) (table Table) {
	// No file is named like a heading, because that can get the table refused.
	fileName := func() string { return randomText(random) + []string{"1", ".zip"}[random.IntN(2)] }
	for _, student := range students {
		submissions := random.IntN(3)
		if submissions == 0 {
			table = append(table, &Row{Student: student, Problem: "Nothing was handed in."})
		}
		for range submissions {
			row := &Row{Student: student, File: fileName(), unfinished: submissions == 1 && random.IntN(5) == 0}
			row.Report.Notes = []string{randomText(random), randomText(random)}[random.IntN(3):]
			row.Report.Items = []report.Item{{Part: report.Public, Points: random.IntN(56)}, {Part: report.Hidden, Points: 25}}
			table = append(table, row)
		}
	}
	for range random.IntN(3) {
		table = append(table, &Row{File: fileName(), Problem: "Not graded: " + randomText(random)})
	}
	return table
}

func TestATableIsReadBackWhateverItsNotesAndFileNames(t *testing.T) {
	students := []string{"ann", "bob", "007"}
	classFile, dir := filepath.Join(t.TempDir(), "class.csv"), t.TempDir()
	require.NoError(t, os.WriteFile(classFile, []byte("id,name\nann,Ann Lee\nbob,Bob Lee\n007,Cy Lee\n"), 0o644))
	file := filepath.Join(dir, "2A.csv")

	for seed := range uint64(1000) {
		random := rand.New(rand.NewPCG(seed, 0))
		table := randomTable(random, students)
		var written bytes.Buffer
		require.NoError(t, table.CSV(&written, lang.All[random.IntN(len(lang.All))]))
		require.NoError(t, os.WriteFile(file, written.Bytes(), 0o644))
		about := []any{"seed %d: %q", seed, &written}

		book, _, err := course.Gradebook(classFile, dir, []course.Weight{{Name: "2A", Percent: 100}}, lang.English)
		require.NoError(t, err, about...)
		earlier, err := course.ReadResults(file, classFile, students)
		require.NoError(t, err, about...)

		for i, student := range students {
			want := formatPoints(table.pointsOf(student))
			require.Equal(t, want, formatPoints(earlier.Points[student]), about...)
			if math.IsNaN(table.pointsOf(student)) {
				require.Equal(t, "held", book[i+1][2], about...)
			} else {
				require.Equal(t, want+".0", book[i+1][2], about...)
			}
		}

		var shown strings.Builder
		c := Class{Students: students, Earlier: earlier, Progress: &shown}
		require.NoError(t, c.CheckLosses(table, "", ""), about...)
		require.Empty(t, shown.String(), about...)
	}
}
