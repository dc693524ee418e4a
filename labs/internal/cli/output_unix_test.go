//go:build unix

package cli

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"insideetcd/labs/internal/journal"
	"insideetcd/labs/internal/lab"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSymbolicLinksDoNotHideAnInput(t *testing.T) {
	runs := newCourseFolder(t)
	for i, target := range []string{"class.csv", "elsewhere/Decisions.CSV", "points/new.csv"} {
		link := fmt.Sprint("link", i)
		require.NoError(t, os.Symlink(target, link))
		require.Contains(t, runs(makeGradebook, link), refusal)
	}
	require.NoFileExists(t, "points/new.csv")

	require.NoError(t, os.Rename("points/exam.csv", "exam.csv"))
	require.NoError(t, os.Symlink("../exam.csv", "points/exam.csv"))
	require.Contains(t, runs(makeGradebook, "exam.csv"), refusal)

	require.NoError(t, os.Rename("inbox/visitor", "visitor"))
	require.NoError(t, os.Symlink("../visitor", "inbox/visitor"))
	require.Contains(t, runs(gradeInbox, "visitor/answers.txt"), refusal)

	// Grading does not follow a link that leads out of a submission, so such a link must not stop it.
	require.NoError(t, os.Symlink("..", "visitor/up"))
	require.Contains(t, runs(gradeInbox, "2A.csv"), "The report is in")
}

// ranInChild runs the test again in a process of its own, and reports true. In that process, it reports false.
func ranInChild(t *testing.T) bool {
	if os.Getenv("LABS_TEST_CHILD") != "" {
		return false
	}
	t.Setenv("LABS_TEST_CHILD", "1")
	output, err := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$").CombinedOutput()
	require.NoError(t, err, "%s", output)
	return true
}

// withFullDisk calls f while the size of files is limited. That would also hit the log that `go test` keeps, so the
// test must use [ranInChild].
func withFullDisk(t *testing.T, f func()) {
	var original syscall.Rlimit
	require.NoError(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &original))
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 10, Max: original.Max}))
	f()
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &original))
}

func TestAFullDiskLeavesEarlierWorkWhole(t *testing.T) {
	if ranInChild(t) {
		return
	}

	syscall.Umask(0o077)
	judge = lenientJudge{}
	inLab, onTrack := afterAnUpdate(t), newLearner(t)
	workspace := t.TempDir()
	onTrack.runs("start own -in python -student s1", workspace)
	onTrack.workspace = workspace

	for zip, l := range map[string]*learner{"lab-2A-s1.zip": inLab, "own-s1.zip": onTrack} {
		l.runs("pack")
		for command, file := range map[string]string{"pack": zip, "hint": lab.StateFile} {
			before := read(t, l.workspace, file)
			var said string
			withFullDisk(t, func() { said = l.runs(command) })
			assert.Equal(t, len(before), len(read(t, l.workspace, file)), file)
			assert.Contains(t, said, "disk")

			info, err := os.Stat(filepath.Join(l.workspace, file))
			require.NoError(t, err)
			assert.EqualValues(t, 0o600, info.Mode(), "the umask applies")
		}
	}

	file := filepath.Join(t.TempDir(), "grades.json")
	grade := func(student string) (resumed bool) {
		_, resumed, _ = journal.Open[int](file, "v1").Do(student, func() (int, error) { return 80, nil })
		return resumed
	}
	grade("ann")
	withFullDisk(t, func() { grade("bob") })
	assert.True(t, grade("ann"))
}

func TestTheOutputIsReplacedWholeOrNotAtAll(t *testing.T) {
	if ranInChild(t) {
		return
	}

	runs := newCourseFolder(t)
	require.NoError(t, os.Symlink("elsewhere/book.csv", "link"))
	require.Contains(t, runs(makeGradebook, "link"), "The report is in")
	require.NoError(t, os.Chmod("link", 0o640))
	before := string(read(t, "elsewhere", "book.csv"))
	write(t, "points", "exam.csv", []byte("ann,70\n"))

	var said string
	withFullDisk(t, func() {
		said = runs(makeGradebook, "link")
		runs(makeGradebook, "elsewhere/new.csv")
	})

	require.Equal(t, before, string(read(t, "elsewhere", "book.csv")))
	require.Contains(t, said, "disk")
	left, err := filepath.Glob("elsewhere/*")
	require.NoError(t, err)
	require.Equal(t, []string{"elsewhere/Decisions.CSV", "elsewhere/book.csv"}, left)

	runs(makeGradebook, "link")
	require.Contains(t, string(read(t, "elsewhere", "book.csv")), "70.0")
	info, err := os.Stat("link")
	require.NoError(t, err)
	require.EqualValues(t, 0o640, info.Mode(), "grades stay private")
}

func TestTheOutputMayBeAPipe(t *testing.T) {
	runs := newCourseFolder(t)
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer r.Close()

	runs(makeGradebook, fmt.Sprint("/dev/fd/", w.Fd()))
	require.NoError(t, w.Close())
	book, err := io.ReadAll(r)
	require.NoError(t, err)
	require.Contains(t, string(book), "ann,Ann Lee,50.0")
}

// This is what "-o /dev/stdout >>log" does.
func TestTheOutputMayBeARedirectedStandardOutput(t *testing.T) {
	runs := newCourseFolder(t)
	log, err := os.Create("log")
	require.NoError(t, err)
	defer log.Close()
	original := os.Stdout
	os.Stdout = log
	defer func() { os.Stdout = original }()

	fmt.Println("before")
	runs(makeGradebook, fmt.Sprint("/dev/fd/", log.Fd()))
	fmt.Println("after")
	require.Regexp(t, `(?s)^before.*ann,Ann Lee,50.0.*after`, string(read(t, ".", "log")))

	// Points that are already in the log are not replaced, so they must not stop the grading.
	require.NoError(t, log.Truncate(0))
	_, err = log.Seek(0, io.SeekStart)
	require.NoError(t, err)
	fmt.Println("ann,80")
	require.Contains(t, runs(gradeInbox, fmt.Sprint("/dev/fd/", log.Fd())), "The report is in")
}

func TestACopyIsAsPrivateAsItsOriginal(t *testing.T) {
	if ranInChild(t) {
		return
	}

	for _, umask := range []int{0, 0o077} {
		t.Run(fmt.Sprint("umask ", umask), func(t *testing.T) {
			runs := newCourseFolder(t)
			write(t, "elsewhere", "book.csv", []byte("remarks"))
			require.NoError(t, os.Symlink("elsewhere/book.csv", "link"))
			require.NoError(t, os.Chmod("elsewhere", 0o750))
			require.NoError(t, os.Chmod("link", 0o640))

			syscall.Umask(umask)
			runs(makeGradebook, "link")
			for file, mode := range map[string]os.FileMode{
				"elsewhere/earlier":            0o750,
				"elsewhere/earlier/book.1.csv": 0o640,
				"elsewhere/earlier/.gitignore": 0o644, // the git of an assistant must be able to read it
			} {
				info, err := os.Stat(file)
				require.NoError(t, err)
				require.Equal(t, mode, info.Mode().Perm(), file)
			}
		})
	}
}

// changeGroup gives file another group than the user's primary one, and returns that group.
func changeGroup(t *testing.T, file string) int {
	groups, err := os.Getgroups()
	require.NoError(t, err)
	for _, group := range append(groups, 12345) { // root may choose any group
		if group != os.Getegid() && os.Chown(file, -1, group) == nil {
			return group
		}
	}
	t.Skip("this user is in only one group")
	return 0
}

func TestGradesStayInTheirGroup(t *testing.T) {
	for command, name := range map[string]string{makeGradebook: "book", gradeInbox: "2A"} {
		t.Run(name, func(t *testing.T) {
			runs := newCourseFolder(t)
			file := "elsewhere/" + name + ".csv"
			write(t, ".", file, []byte(resultsWithRemark))
			staff := changeGroup(t, file)
			require.NoError(t, os.Chown("elsewhere", -1, staff))

			require.Contains(t, runs(command, file), "The report is in")
			for _, file := range []string{file, "elsewhere/earlier", "elsewhere/earlier/" + name + ".1.csv"} {
				info, err := os.Stat(file)
				require.NoError(t, err)
				assert.EqualValues(t, staff, info.Sys().(*syscall.Stat_t).Gid, file)
			}
		})
	}
}

func TestAReplacedReportKeepsItsPermissions(t *testing.T) {
	for _, report := range []string{"ann.txt", "ann.txt.old"} {
		t.Run(report, func(t *testing.T) {
			runs := newCourseFolder(t)
			require.NoError(t, os.Mkdir("inbox/ann", 0o755))
			write(t, "inbox/ann", "election.go", []byte("not Go, so nothing has to be compiled"))
			write(t, "elsewhere", report, []byte("about an earlier version"))
			require.NoError(t, os.Chmod("elsewhere/"+report, 0o440))

			runs(gradeInbox+" -feedback elsewhere", "2A.csv")
			require.Contains(t, string(read(t, "elsewhere", "ann.txt")), "0 of 100 points")
			info, err := os.Stat("elsewhere/ann.txt")
			require.NoError(t, err)
			require.EqualValues(t, 0o440, info.Mode())
		})
	}
}

// The disk may be too full for the marker's text, but the gradebook only looks at the marker's name.
func TestAMarkerWithoutItsTextStillCounts(t *testing.T) {
	if ranInChild(t) {
		return
	}

	runs := newCourseFolder(t)
	var said string
	withFullDisk(t, func() { said = runs(gradeInbox, "points/2A.csv") })
	require.Regexp(t, `disk.*Until grading has written the results`, said)
	require.FileExists(t, "points/2A.refused.txt")
}

func TestAnErrorDuringTheGradingEndsWithTheNoteOnTheMarker(t *testing.T) {
	runs := newCourseFolder(t)
	require.NoError(t, os.Mkdir("inbox/ann", 0o755))
	write(t, "inbox/ann", "election.go", []byte("not Go, and unlike any work that has a saved report"))
	t.Setenv("TMPDIR", "missing")

	said := runs(gradeInbox, "points/2A.csv")
	require.Regexp(t, `^ann: .*missing.*gradebook holds .*2A.refused.txt`, said)
	require.Equal(t, 1, strings.Count(said, "gradebook holds"))
	require.FileExists(t, "points/2A.refused.txt")
}

// The gradebook looks for the marker only in its own folder.
func TestTheMarkerIsBesideALinkAndTheCopyBesideItsTarget(t *testing.T) {
	runs := newCourseFolder(t)
	write(t, "elsewhere", "lab.csv", []byte(resultsWithPoints))
	require.NoError(t, os.Symlink("../elsewhere/lab.csv", "points/2A.csv"))
	runs(gradeInbox, "points/2A.csv")
	require.FileExists(t, "points/2A.refused.txt")
	require.FileExists(t, "elsewhere/earlier/lab.1.csv")
}
