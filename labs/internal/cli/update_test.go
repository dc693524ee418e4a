package cli

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/verify"
)

const description = "labs/2a-election/lab.json"

var firstCommit = strings.Repeat("1", 40)

// afterAnUpdate returns a learner who has started lab 2A at firstCommit, and whose clone has since moved to
// another commit. The clone is a small copy of the project, which the test may change.
func afterAnUpdate(t *testing.T) *learner {
	l := newLearner(t)
	clone := t.TempDir()
	for _, dir := range []string{"ch02-raft/paper", "labs/1a-history", "labs/2a-election", "labs/bugs"} {
		require.NoError(t, os.CopyFS(filepath.Join(clone, dir), os.DirFS(filepath.Join(l.clone, dir))))
	}
	write(t, clone, "go.mod", read(t, l.clone, "go.mod"))
	write(t, clone, module.CommitFile, []byte(firstCommit))

	l.clone, l.workspace = clone, clone
	l.starts("-student s1")
	write(t, clone, module.CommitFile, bytes.Repeat([]byte("2"), 40))
	return l
}

// handsIn checks that the pack command writes a zip file with the learner's code.
func (l *learner) handsIn() {
	file := filepath.Join(l.workspace, "lab-2A-s1.zip")
	require.Contains(l.t, l.runs("pack"), file)
	defer os.Remove(file)

	files, closer, err := lab.Open(file)
	require.NoError(l.t, err)
	defer closer.Close()
	packed, err := fs.ReadFile(files, election)
	require.NoError(l.t, err)
	require.Equal(l.t, read(l.t, l.workspace, election), packed)
}

func TestOnlyVerifyRejectsUnknownFields(t *testing.T) {
	l := afterAnUpdate(t)
	for _, file := range []string{description, "labs/bugs/ch02-labs.json"} {
		write(t, l.clone, file, bytes.Replace(read(t, l.clone, file), []byte("{"), []byte(`{"novelty": 1,`), 1))
		require.Contains(t, l.runs("next"), "2A.1")
		require.Contains(t, l.runs("without"), "ch02-vote-without-up-to-date-check")
		require.Regexp(t, "(?s)"+file+".*novelty", l.runs("verify 2A"))
	}
}

func TestAllFieldNamesAreKnown(t *testing.T) {
	require.NoError(t, verify.Fields(os.DirFS("../../..")))
}

func TestAWorkspaceSurvivesAChangeToAnotherLab(t *testing.T) {
	l := afterAnUpdate(t)
	write(t, l.clone, "labs/1a-history/lab.json", []byte(`{"tasks": "in a new format"}`))
	require.Contains(t, l.runs("next"), "2A.1")
	require.NotContains(t, l.runs("hint 7"), firstCommit, "a typo has nothing to do with the update")
}

func TestAWorkspaceThatNoLongerFitsCanStillHandIn(t *testing.T) {
	l := afterAnUpdate(t)
	isToldToReturn := func() {
		for _, command := range []string{"check", "next", "grade", "pack"} {
			require.Contains(t, l.runs(command), "git switch --detach "+firstCommit, command)
		}
	}

	write(t, l.clone, description, []byte(`{"tasks": "in a new format"}`))
	isToldToReturn()
	l.handsIn()

	require.NoError(t, os.Remove(filepath.Join(l.clone, description)))
	isToldToReturn()
	require.Contains(t, l.runs("next -lang zh-CN"), "你的文件都还在")

	require.NoError(t, os.RemoveAll(l.clone))
	l.handsIn()
}
