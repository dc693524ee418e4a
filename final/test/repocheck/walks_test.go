package repocheck

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/planted"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/walk"
)

// TestWalksNameWhatExists checks the following rules in every lesson and walk. A lesson is a chapter's README. A
// walk is a guided reading of the code, and each of its stops shows one declaration. Their structure is checked by
// go generate instead.
//
//   - Programs that are run exist, and so do planted bugs.
//   - Text between backticks is a file, a folder or a command, or it occurs in the chapter's files, in the file of
//     a stop, or in the output that the page shows. It may also be a name from etcd that is listed in
//     walk.BridgeFile, book/functions.tsv or book/elsewhere.txt.
//   - A lesson may also use the names of other chapters. A link to another site is not checked, and neither are
//     the generated parts of a page.
//   - A walk has something to try, up to 8 stops, and a question to think about.
func TestWalksNameWhatExists(t *testing.T) {
	top := os.DirFS(".")
	inChapter, anywhere := map[string]string{}, ""
	for _, chapter := range glob(t, "ch*") {
		sources, err := textsBelow(top, chapter)
		require.NoError(t, err)
		inChapter[chapter] = sources + readFile(t, walk.BridgeFile)
		anywhere += sources
	}
	drills, err := textsBelow(top, "final/course/drill")
	require.NoError(t, err)
	anywhere += drills

	for _, w := range slices.Concat(walksIn(t, lang.English), walksIn(t, lang.Traditional)) {
		known := inChapter[w.Chapter]
		if w.IsLesson() {
			known = anywhere
		} else if w.Sections[1].Kind != walk.TryIt || len(w.Stops) == 0 || len(w.Stops) > 8 || w.Answers == 0 {
			t.Errorf("%s:1: a walk has something to try, 1 to 8 stops, and a question to think about", w.File())
		}
		for _, wrong := range misnamedInWalk(top, known, w) {
			t.Error(wrong)
		}
	}
}

// This project follows the book «etcd技術內幕». Each of its 65 sections must have a walk, which is a guided reading of
// the code. BOOK.md must link to each walk. In addition, every translated file must still have an English
// original.
func TestEverySectionHasAWalk(t *testing.T) {
	sections := map[string]bool{}
	for _, w := range walksIn(t, lang.English) {
		if !w.IsLesson() {
			sections[w.BookSection()] = true
			assert.Contains(t, readFile(t, "ch01-intro/BOOK.md"), "/"+w.ID+".md)")
		}
	}
	require.Len(t, sections, 65, "the sections of the book")
	for section := range sections {
		heading := `(?m)^- \[?` + regexp.QuoteMeta(section[:3]) + " " // such as 3.1 for the section 3.1.4
		assert.Regexp(t, heading, readFile(t, "ch01-intro/BOOK.md"))
		assert.Regexp(t, heading, readFile(t, "ch01-intro/BOOK.zh-TW.md"))
	}
	for _, file := range glob(t, "ch*/book/zh-*/*.*") {
		assert.FileExists(t, path.Join(file, "../../en", path.Base(file)), "%s is left over: delete it", file)
	}
}

// A walk (a guided reading of the code) can have sections that each show a bug in etcd. The last section of
// QUESTIONS lists these bugs, so it must link to a walk as many times as that walk has bugs.
func TestEveryBugOfEtcdIsListed(t *testing.T) {
	for _, l := range []lang.Language{lang.English, lang.Traditional} {
		sections := walk.Chunks(readFile(t, l.Document("ch01-intro/QUESTIONS")))
		list := sections[len(sections)-1].Markdown

		// bugs counts the bugs that each walk shows. The key is the end of a link to that walk.
		bugs := map[string]int{}
		for _, w := range walksIn(t, l) {
			for _, s := range w.Sections {
				if s.Kind == walk.Bug {
					bugs["/"+w.ID+".md)"]++
				}
			}
		}
		for link, count := range bugs {
			assert.Equal(t, count, strings.Count(list, link),
				"links that end in %s, in the last section of QUESTIONS (%s)", link, l)
		}
	}
}

func walksIn(t *testing.T, l lang.Language) []walk.Walk {
	t.Helper()
	walks, err := walk.Read(os.DirFS("."), l)
	assert.NoError(t, err)
	return walks
}

// textsBelow concatenates all the files under dir. It leaves out every Markdown file except REFERENCE.md,
// so that a walk cannot vouch for its own names.
func textsBelow(top fs.FS, dir string) (string, error) {
	var all strings.Builder
	err := fs.WalkDir(top, dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || path.Ext(name) == ".md" && d.Name() != "REFERENCE.md" {
			return err
		}
		text, err := fs.ReadFile(top, name)
		all.Write(text)
		return err
	})
	return all.String(), err
}

// misnamedInWalk returns a line for each name in a walk that does not exist.
func misnamedInWalk(top fs.FS, known string, w walk.Walk) (lines []string) {
	wrong := func(line int, format string, args ...any) {
		lines = append(lines, fmt.Sprintf("%s:%d: %s", w.File(), line, fmt.Sprintf(format, args...)))
	}
	shown := ""
	for _, stop := range w.Stops {
		source, _ := fs.ReadFile(top, walk.Find(top, w.Chapter, stop.Path))
		shown += string(source)
	}
	for _, run := range w.Runs {
		for _, output := range run.Outputs {
			shown += output.Markdown
		}
		if !exists(top, w.Chapter, run.Command) {
			wrong(run.Line, "no program for %s", run.Command)
		}
		if id := run.Planted(); id != "" && !isShown(top, id) {
			wrong(run.Line, "no planted bug %s with a command that shows it", id)
		}
	}

	var texts []walk.Text
	for _, s := range w.Sections {
		texts = append(texts, walk.Text{Markdown: outsideLink.ReplaceAllString(s.Text.Prose(), ""), Line: s.Text.Line})
	}
	for _, s := range w.Stops {
		texts = append(texts, walk.Text{Markdown: s.Difference, Line: s.Line})
	}
	for _, prose := range texts {
		for _, at := range quoted.FindAllStringSubmatchIndex(prose.Markdown, -1) {
			code := strings.ReplaceAll(prose.Markdown[at[2]:at[3]], "\n", " ") // a line may end within it
			if !strings.Contains(shown, code) && !exists(top, w.Chapter, code) && !strings.Contains(known, code) {
				wrong(prose.LineAt(at[0]), "`%s` is neither in the source nor in the output; a name of etcd goes into book/elsewhere.txt", code)
			}
		}
	}
	return lines
}

// outsideLink matches a link to another site. If its text has brackets or a line break, only its URL and title match.
var outsideLink = regexp.MustCompile(`(\[[^][\n]*)?\]\(https://[^)]*\)`)

const goRun = "go run "

// exists reports whether a file or folder exists, or the program of a command: go run ./program arguments.
func exists(top fs.FS, chapter, name string) bool {
	if command, ok := strings.CutPrefix(name, goRun); ok {
		name, _, _ = strings.Cut(command, " ")
	}
	return walk.Find(top, chapter, name) != ""
}

// isShown reports whether there is a planted bug that `labs without` can show.
func isShown(top fs.FS, id string) bool {
	bugs, err := planted.ByID(top)
	return err == nil && bugs[id].Show != ""
}

// A walk is a guided reading of the code. The check must report a program or a name that a walk mentions but that
// does not exist. Each case makes one replacement in a correct walk, and gives a part of the expected report. The
// first five cases leave the walk correct, so they expect no report.
//
// `Gone` occurs only in another walk, which does not count. The planted (deliberate) bug "silent" exists, but has
// no command that shows it.
func TestTheWalkCheckCanFail(t *testing.T) {
	const required = `"package": "-", "file": "-", "find": "-", "caught_by": "-", "rule": "-", "story": "-"`
	const bugs = `[{"id": "a-bug", "show": "./ch02-x", ` + required + `}, {"id": "silent", ` + required + `}]`
	top := fstest.MapFS{
		"ch02-x/main.go":            {Data: []byte("package main // Cut\n")},
		"ch02-x/book/elsewhere.txt": {Data: []byte("MsgApp\n")},
		"ch02-x/book/en/2.9.md":     {Data: []byte("Gone")},
		"labs/log.go":               {Data: []byte("package main\n\n// Append grows.\nfunc Append() {}\n")},
		"labs/bugs/ch02.json":       {Data: []byte(bugs)},
	}
	known, err := textsBelow(top, "ch02-x")
	require.NoError(t, err)
	good := strings.ReplaceAll("# 2.2 A\n\n- Why ~Cut~?\n\n## Try it\n\n~~~\ngo run ./ch02-x\n~~~\n\n~~~\none\n~~~\n\n~one~\n\n"+
		"## 1. A\n<!-- ours: labs/log.go Append -->\nText,\n~grows~, ~MsgApp~.\n\n"+
		"## Without this rule\n\n~~~\ngo run ./labs without a-bug\n~~~\n\n~~~\n- two\n~~~\n\n~two~\n", "~", "`")
	for _, c := range []struct{ old, new, want string }{
		{"", "", ""},
		{"`grows`", "`book/`, `go run\n./ch02-x -a`", ""},
		{"`grows`", "[`Gone`](https://etcd.io)", ""},
		{"`grows`", "[a[0]](https://etcd.io \"`Gone` is a title.\")", ""},
		{"Text,", "<!-- generated -->\n`Gone`\n<!-- end -->", ""},
		{"./ch02-x", "./ch02-y", "2.2.md:8: no program for go run ./ch02-y"},
		{"`Cut`", "`go run ./ch02-y`", "2.2.md:3: `go run ./ch02-y` is neither"},
		{"`grows`", "`Gone`", "2.2.md:20: `Gone` is neither"},
		{"a-bug", "no-bug", "2.2.md:25: no planted bug no-bug"},
		{"a-bug", "silent", "2.2.md:25: no planted bug silent with a command"},
		{"`two`", "`three`", "2.2.md:32: `three` is neither"},
	} {
		w, err := walk.Parse(walk.Walk{Chapter: "ch02-x", ID: "2.2"}, strings.Replace(good, c.old, c.new, 1))
		require.NoError(t, err)
		got := strings.Join(misnamedInWalk(top, known, w), "\n")
		require.Contains(t, got, c.want)
		require.Equal(t, c.want == "", got == "", got)
		require.NotContains(t, got, "\n")
	}
}

var (
	allWalks  = flag.Bool("walks.all", false, "run the commands of every walk that -run selects, not just a sample")
	slowWalks = flag.Bool("walks.slow", false, "the machine is busy: a command may take ten times as long")
)

// sampleWalk is a walk whose commands are quick, because none of them plants a bug or needs a server.
const sampleWalk = "6.2.1a"

// longestOutput limits how many lines a command may print, so that a reader can find the lines that a
// page shows in the real output.
const longestOutput = 80

// The output that a lesson (a chapter's README) shows must be what its commands really print. The test skips the
// commands that need a running server, and those that plant a deliberate bug, because each of those has to compile
// two programs. TestWalksShowWhatTheirCommandsPrint runs the skipped commands too.
func TestLessonsShowWhatTheirCommandsPrint(t *testing.T) {
	testenv.Long(t)
	built := programs{t.TempDir()}
	for _, w := range slices.Concat(walksIn(t, lang.English), walksIn(t, lang.Simplified)) {
		for _, run := range w.Runs {
			if w.IsLesson() && run.Planted() == "" && !run.ByHand {
				output := built.run(t, run.Command, w.In, 2*time.Minute) // other tests run at the same time
				compareOutput(t, w, run, output)
			}
		}
	}
}

// The output that a walk (a guided reading of the code) or a lesson shows must be what its commands really print,
// in every language. Checking all the pages takes long, so without -walks.all the test checks only sampleWalk.
// To check another section, or a lesson:
//
//	go test ./final/test/repocheck -run TestWalksShow/2.1 --walks.all
//	go test ./final/test/repocheck -run TestWalksShow/lesson2 --walks.all
func TestWalksShowWhatTheirCommandsPrint(t *testing.T) {
	testenv.Long(t)
	built := programs{t.TempDir()}
	english := walksIn(t, lang.English)
	if !*allWalks {
		english = slices.DeleteFunc(slices.Clone(english), func(w walk.Walk) bool { return w.ID != sampleWalk })
		require.Len(t, english, 1)
		require.NotEmpty(t, english[0].Runs)
	}

	chinese := slices.Concat(walksIn(t, lang.Traditional), walksIn(t, lang.Simplified))
	for _, w := range english {
		name := w.ID
		if w.IsLesson() {
			name = "lesson" + w.ID
		}
		t.Run(name, func(t *testing.T) {
			compareRuns(t, built, w, w.Runs)
			for _, other := range chinese {
				if other.ID == w.ID {
					compareRuns(t, built, other, translatedRuns(other, w))
				}
			}
		})
	}
}

// translatedRuns returns the runs of w that show other output than in English. Most runs show only events,
// which are the same in all languages.
func translatedRuns(w, english walk.Walk) (runs []walk.Run) {
	sameText := func(a, b walk.Text) bool { return a.Markdown == b.Markdown }
	for i, run := range w.Runs {
		if run.ByHand || !slices.EqualFunc(run.Outputs, english.Runs[i].Outputs, sameText) {
			runs = append(runs, run)
		}
	}
	return runs
}

// compareRuns runs commands of the page w, and looks for the lines that the page shows.
func compareRuns(t *testing.T, built programs, w walk.Walk, runs []walk.Run) {
	t.Helper()
	var byHand []walk.Run
	for _, run := range runs {
		if strings.HasPrefix(run.Command, "go run ./final/cmd/cluster drill") {
			continue // final/course/drill plays the drills
		}
		if run.ByHand {
			byHand = append(byHand, run)
			continue
		}

		limit := 10 * time.Second
		if run.Planted() != "" {
			limit = 2 * time.Minute // it builds two programs
		}
		if *slowWalks || !*allWalks { // the sample runs concurrently with other tests
			limit *= 10
		}
		output := built.run(t, run.Command, w.In, limit)
		assert.NotEmpty(t, run.Outputs, "%s:%d: show some of the output", w.File(), run.Line)
		assert.Less(t, strings.Count(output, "\n"), longestOutput,
			"%s:%d: the command prints too many lines", w.File(), run.Line)
		compareOutput(t, w, run, output)
	}
	if byHand != nil {
		playServerAndClients(t, built, w, byHand)
	}
}

// compareOutput checks that each piece of output that the page shows for run is part of the real output.
func compareOutput(t *testing.T, w walk.Walk, run walk.Run, output string) {
	t.Helper()
	for _, piece := range run.Outputs {
		if wrong := missing(piece.Markdown, output); wrong != "" {
			t.Errorf("%s:%d: %s\n%s", w.File(), piece.Line, wrong, output)
		}
	}
	if !w.IsLesson() || run.ByHand || w.In != lang.English {
		return
	}

	printed, shown := countLines(output), 0
	for _, piece := range run.Outputs {
		shown += countLines(piece.Markdown)
	}
	t.Logf("prints %2d, shows %2d: %s", printed, shown, run.Command)

	// The command that plants a bug also says which code it has changed.
	allowed := 6
	if run.Planted() != "" {
		allowed = 18
	}
	assert.LessOrEqual(t, printed-shown, allowed,
		"%s:%d: the lesson leaves out too many lines of the output\n%s", w.File(), run.Line, output)
}

// countLines counts the lines of an output, except those that are empty or stand for omitted lines.
func countLines(output string) (n int) {
	for line := range strings.Lines(output) {
		if strings.Trim(line, " \n…") != "" {
			n++
		}
	}
	return n
}

// playServerAndClients plays the commands that are marked "try". The first is a server, which gets free ports and a
// new data directory. The others are its clients. The last keeps running, and is stopped when its output has appeared.
// The commands must name a port of their own, because the cluster that serves the page has the default one.
func playServerAndClients(t *testing.T, built programs, w walk.Walk, runs []walk.Run) {
	const endpoint = ":4379"
	for _, run := range runs {
		require.Contains(t, run.Command, endpoint)
	}

	server, err := testenv.New(built.command(t, runs[0].Command, w.In).Path, t.TempDir())
	require.NoError(t, err)
	defer server.Close()
	server.Environ = []string{"LC_ALL=" + w.In.String()}
	require.NoError(t, server.Start())
	environ := append(server.Environ,
		"ETCDCTL_DIAL_TIMEOUT=30s", "ETCDCTL_COMMAND_TIMEOUT=30s") // the machine may be busy

	clients := runs[1:]
	for i, run := range clients {
		args := built.command(t, strings.Replace(run.Command, endpoint, server.ClientAddr, 1), w.In).Args
		ctx, stop := context.WithTimeout(t.Context(), time.Minute)
		defer stop()
		client := testenv.Command(ctx, args[0], args[1:]...)
		client.Env, client.Stderr = append(client.Env, environ...), t.Output()
		stdout, err := client.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, client.Start())

		isLast := i == len(clients)-1
		output := ""
		for lines := bufio.NewScanner(stdout); lines.Scan(); {
			output += lines.Text() + "\n"
			if isLast && missing(run.Outputs[0].Markdown, output) == "" {
				stop()
			}
		}
		if err := client.Wait(); !isLast {
			require.NoError(t, err, run.Command)
		}
		compareOutput(t, w, run, output)
	}
	compareOutput(t, w, runs[0], server.Log())
}
