package course

import (
	"os"
	"path/filepath"
	"testing"

	"insideetcd/ch01-intro/support/lang"

	"github.com/stretchr/testify/require"
)

func TestAGradebook(t *testing.T) {
	dir := t.TempDir()
	put := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	put("class", "First name;Last name;ID number\nAnn;Lee;b01\nBob;Wu;b02\nCy;;b03\n")
	put("2A.csv", "\ufeffstudent,points,notes\nb01,80,\"one;\ntwo\"\nb02,90,\nb02,40,\nb03,,Nothing was handed in.\n,,no student\n")
	put("own.1.csv", "\ufeff學號,總分\nB01,100\nb09,50\n")
	put("exam.csv", "b01;72,5\nb03;10\n")
	put("extra.csv", "id,points\nb01,100\n")
	weights, err := Weights("| 1 | 2A | 50 % |\n| 2 | own.1 | 20% |\n| 3 | exam | 20 % |\r\n| 3 | oral | 10 % |")
	require.NoError(t, err)

	rows, notes, err := Gradebook(filepath.Join(dir, "class"), dir, weights, lang.English)
	require.NoError(t, err)
	require.Equal(t, [][]string{
		{"student", "name", "grade", "2A (50%)", "own.1 (20%)", "exam (20%)", "oral (10%)", "extra (0%)"},
		{"b01", "Ann Lee", "74.5", "80", "100", "72.5", "", "100"},
		{"b02", "Bob Wu", "45.0", "90", "", "", "", ""},
		{"b03", "Cy", "2.0", "", "", "10", "", ""},
	}, rows)
	require.Len(t, notes, 3)
	for i, want := range []string{"b02 has several rows", `"b09" is not in the class`, "no oral.csv"} {
		require.Contains(t, notes[i], want)
	}

	for _, wrong := range []string{"b01,A", "b01,850", "b01"} {
		put("exam.csv", wrong)
		_, _, err = Gradebook(filepath.Join(dir, "class"), dir, weights, lang.English)
		require.ErrorContains(t, err, "0 to 100 points", wrong)
	}
	_, err = Weights("| 2A | 99 % |")
	require.ErrorContains(t, err, "add up to 99")
}

func TestHeldPointsCountOnlyAfterTheTeacherDecides(t *testing.T) {
	dir := t.TempDir()
	class := filepath.Join(dir, "class")
	require.NoError(t, os.WriteFile(class, []byte("id\nb01\n"), 0o644))

	for points, want := range map[string]string{
		"b01,100?": "held", "b01,?": "held", "b01,100?\nb01,20": "held", "b01,100": "100.0",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "2A.csv"), []byte(points), 0o644))
		rows, notes, err := Gradebook(class, dir, []Weight{{Name: "2A", Percent: 100}}, lang.English)
		require.NoError(t, err)
		require.Equal(t, want, rows[1][2], points)
		require.Equal(t, want == "held", len(notes) > 0, points)
	}
}
