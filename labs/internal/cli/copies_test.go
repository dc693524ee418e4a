package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// These results pass the comparison in a [newCourseFolder], where Ann has handed in nothing, and those fail it.
const (
	resultsWithRemark = "student,points,file,notes\r\nann,,,two days late\r\n"
	resultsWithPoints = "student,points,tasks,file,notes\nann,80,80,ann.zip,\n"
)

// contents returns the text of each copy in dir, by its name.
func contents(t *testing.T, dir string) map[string]string {
	entries, _ := os.ReadDir(dir) // a missing folder has no files
	files := map[string]string{}
	for _, e := range entries {
		files[e.Name()] = string(read(t, dir, e.Name()))
	}
	delete(files, ".gitignore")
	return files
}

func TestWhatIsReplacedIsCopiedFirst(t *testing.T) {
	for _, c := range []struct{ command, file, copy string }{
		{gradeInbox, "points/2A.csv", "points/earlier/2A.1.csv"},
		{gradeInbox + " -format text", "results", "earlier/results.1"},
		{makeGradebook, "book.v2.CSV", "earlier/book.v2.1.CSV"},
	} {
		t.Run(c.file, func(t *testing.T) {
			runs := newCourseFolder(t)
			require.NotContains(t, runs(c.command, c.file), "copy")
			require.NoDirExists(t, filepath.Dir(c.copy))

			write(t, ".", c.file, []byte(resultsWithRemark))
			require.Contains(t, runs(c.command, c.file), "is in "+filepath.FromSlash(c.copy)+" ")
			require.Equal(t, resultsWithRemark, string(read(t, ".", c.copy)))
			require.NotContains(t, string(read(t, ".", c.file)), "two days late")
		})
	}
}

func TestCopiesAreNumberedAndNeverRepeated(t *testing.T) {
	runs := newCourseFolder(t)
	require.NoError(t, os.Mkdir("earlier", 0o755))
	want := map[string]string{"book.2.csv": "old", "BOOK.9.csv": "", "book.20.txt": "new", "book.1.30.csv": "new", "40.csv": "new"}
	for name, content := range want {
		write(t, "earlier", name, []byte(content))
	}

	for _, c := range [][2]string{{"new", "book.10.csv"}, {"old", "book.2.csv"}, {"newer", "book.11.csv"}, {"new", "book.10.csv"}} {
		content, name := c[0], c[1]
		write(t, ".", "book.csv", []byte(content))
		require.Contains(t, runs(makeGradebook, "book.csv"), name)
		want[name] = content
		require.Equal(t, want, contents(t, "earlier"))
	}
}

func TestOnlyANewFolderOfCopiesIsHiddenFromGit(t *testing.T) {
	for command, file := range map[string]string{makeGradebook: "book.csv", gradeInbox: "2A.csv"} {
		t.Run(file, func(t *testing.T) {
			runs := newCourseFolder(t)
			write(t, ".", file, []byte(resultsWithRemark))
			runs(command, file)
			require.Equal(t, "*\n", string(read(t, "earlier", ".gitignore")))

			// A folder that exists may be the teacher's own.
			require.NoError(t, os.Remove("earlier/.gitignore"))
			runs(command, file)
			require.Len(t, contents(t, "earlier"), 2)
			require.NoFileExists(t, "earlier/.gitignore")
		})
	}
}

func TestTheAdviceToDeleteTheResultsLosesNothing(t *testing.T) {
	for name, earlier := range map[string]string{"lower points": resultsWithPoints, "unreadable": resultsWithPoints + "\x00"} {
		t.Run(name, func(t *testing.T) {
			runs := newCourseFolder(t)
			write(t, "points", "2A.csv", []byte(earlier))
			require.Regexp(t, `2A.1.csv .*delete`, runs(gradeInbox, "points/2A.csv"))
			require.Equal(t, map[string]string{"2A.1.csv": earlier}, contents(t, "points/earlier"))
		})
	}
}

func TestNothingIsReplacedWithoutACopy(t *testing.T) {
	for name, earlier := range map[string]string{"accepted": resultsWithRemark, "refused": resultsWithPoints, "unreadable": "\x00"} {
		t.Run(name, func(t *testing.T) {
			runs := newCourseFolder(t)
			write(t, ".", "earlier", []byte("a file that is in the way"))
			write(t, ".", "2A.csv", []byte(earlier))

			for _, command := range []string{makeGradebook, gradeInbox + " -feedback reports"} {
				said := runs(command, "2A.csv")
				require.Contains(t, said, "could not be copied")
				require.NotContains(t, strings.ToLower(said), "delet")
				require.Equal(t, earlier, string(read(t, ".", "2A.csv")))
			}
			require.NoDirExists(t, "reports")
			require.FileExists(t, "2A.refused.txt")
		})
	}
}

func TestTheGradebookIgnoresTheFolderOfCopies(t *testing.T) {
	runs := newCourseFolder(t)
	before := runs(makeGradebook, "book1.csv")
	require.NoError(t, os.Mkdir("points/earlier", 0o755))
	write(t, "points/earlier", "exam.1.csv", []byte("ann,99"))
	require.Equal(t, strings.Replace(before, "book1", "book2", 1), runs(makeGradebook, "book2.csv"))
	require.Equal(t, read(t, ".", "book1.csv"), read(t, ".", "book2.csv"))

	require.NoError(t, os.RemoveAll("points/earlier"))
	write(t, "points", "earlier", []byte("ann,99"))
	require.Contains(t, runs(makeGradebook, "book3.csv"), `earlier" was not read`, "a file of that name may have marks")
}
