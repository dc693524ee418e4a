package cli

import (
	"path/filepath"
	"testing"

	"insideetcd/labs/internal/lab"

	"github.com/stretchr/testify/require"
)

func TestAFormerNumberIsExplained(t *testing.T) {
	l := newLearner(t)
	require.Contains(t, l.runs("start 6.4 "+t.TempDir()), "Lab 6.4 is now called 6C.")
	require.Contains(t, l.runs("start 8.3 "+t.TempDir()), "Lab 8.3 was removed. Walks 8.3.1 and 8.3.2")
}

func TestWorkUnderAFormerNumberIsExplainedAndNotGraded(t *testing.T) {
	const explanation = "This work was started as lab 2.1, which is now called 2A."
	student, teacher := newLearner(t), newLearner(t)
	student.workspace = t.TempDir()
	write(t, student.workspace, "go.mod", read(t, student.clone, "go.mod"))
	state := lab.State{Clone: student.clone, Lab: "2.1", Student: "ann"}
	require.NoError(t, state.Write(student.workspace))
	for _, command := range []string{"check", "grade", "pack"} {
		require.Contains(t, student.runs(command), explanation, command)
	}

	packed, err := lab.Zip(nil, state)
	require.NoError(t, err)
	inbox := t.TempDir()
	write(t, inbox, "ann.zip", packed)
	submission := filepath.Join(inbox, "ann.zip")
	_, key, class := desk(t)
	for _, command := range []string{
		"grade -lab 2A -submission " + submission,
		"grade -lab 2a -all " + inbox + class,
		"oral " + submission,
	} {
		require.Contains(t, teacher.runs(command+key+" -sandbox none"), explanation, command)
	}
}

func TestTheGradebookExplainsAFormerNumber(t *testing.T) {
	dir, _, class := desk(t)
	points := t.TempDir()
	write(t, points, "2.1.csv", []byte("ann,100"))
	write(t, points, "3a.csv", []byte("ann,100"))

	said := newLearner(t).runs("gradebook" + class + " -o " + filepath.Join(dir, "book") + " " + points)
	require.Contains(t, said, "Lab 2.1 is now called 2A.")
	require.Contains(t, string(read(t, dir, "book")), "\nann,Ann Lee,5.0,", "only 3a.csv counts, for lab 3A")
}
