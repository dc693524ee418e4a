package insideetcd_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch01-intro/walk"
)

// TestWalksNameWhatExists reads every walk.
//
//   - The file or folder of a stop exists and declares its symbol. Programs that are run exist, and so do
//     planted bugs.
//   - What is between backticks is a file, a folder or a command, or it is in the source of its stop (outside
//     the stops: in the files of the chapter), in the output that the walk shows, or in book/elsewhere.txt.
//   - A walk has something to try, and 3 to 8 stops.
func TestWalksNameWhatExists(t *testing.T) {
	top := os.DirFS(".")
	for _, chapter := range glob(t, "ch*") {
		t.Run(chapter, func(t *testing.T) {
			sources, err := textsBelow(top, chapter)
			require.NoError(t, err)
			for _, s := range walksOf(t, chapter) {
				for _, w := range []walk.Walk{s.EN, s.ZH} {
					for _, wrong := range misnamedInWalk(top, chapter, sources, w, elsewhere(top, chapter, s.Number)) {
						t.Errorf("%s/book/%s", chapter, wrong)
					}
				}
				if s.EN.Try.Commands == nil {
					t.Errorf("%s/book/%s:1: nothing to try", chapter, s.EN.File)
				}
				if n := len(s.EN.Stops); (n < 3 || n > 8) && s.Number != "1.1" { // which is not about code
					t.Errorf("%s/book/%s:1: %d stops, not 3 to 8", chapter, s.EN.File, n)
				}
			}
		})
	}
}

func TestEverySectionHasAWalk(t *testing.T) {
	var all, withoutRule []string
	for _, chapter := range glob(t, "ch*") {
		for _, s := range walksOf(t, chapter) {
			all = append(all, s.Number)
			if s.EN.Without.Bugs() == nil {
				withoutRule = append(withoutRule, s.Number)
			}
		}
	}
	require.Len(t, all, 65, "the sections of the book")
	require.LessOrEqual(t, len(withoutRule), 10, "no rule can be taken away in %v", withoutRule)
}

func walksOf(t *testing.T, chapter string) []walk.Section {
	t.Helper()
	sections, err := walk.Read(os.DirFS(path.Join(chapter, "book")))
	require.NoError(t, err, "%s/book", chapter)
	return sections
}

// elsewhere returns the code that the walk of a section names and that is not here: names of the book and
// of etcd. A line of book/elsewhere.txt has the number of a section, and then such names.
func elsewhere(top fs.FS, chapter, section string) (names []string) {
	text, _ := fs.ReadFile(top, path.Join(chapter, "book/elsewhere.txt")) // a chapter may have none
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, section+" "); ok {
			names = append(names, rest)
		}
	}
	return names
}

// textsBelow returns all files of a folder in one text, without the walks.
func textsBelow(top fs.FS, dir string) (string, error) {
	var all strings.Builder
	err := fs.WalkDir(top, dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			if name == path.Join(dir, "book") {
				return fs.SkipDir
			}
			return err
		}
		text, err := fs.ReadFile(top, name)
		all.Write(text)
		return err
	})
	return all.String(), err
}

// misnamedInWalk returns a line for each name in a walk that does not exist.
func misnamedInWalk(top fs.FS, chapter, sources string, w walk.Walk, elsewhere []string) (lines []string) {
	wrong := func(line int, format string, args ...any) {
		lines = append(lines, fmt.Sprintf("%s:%d: %s", w.File, line, fmt.Sprintf(format, args...)))
	}
	shown := strings.Join(slices.Concat(outputOf(w.Try), outputOf(w.Without), elsewhere), "\n")
	checkCode := func(text walk.Text, source string) {
		for _, at := range quoted.FindAllStringSubmatchIndex(text.Markdown, -1) {
			code := strings.ReplaceAll(text.Markdown[at[2]:at[3]], "\n", " ") // a line may end within it
			if !strings.Contains(source, code) && !strings.Contains(shown, code) && !exists(top, chapter, code) {
				line := text.Line + strings.Count(text.Markdown[:at[0]], "\n")
				wrong(line, "`%s` is neither in the source nor in the output", code)
			}
		}
	}
	for _, text := range []walk.Text{w.Intro, w.Try.Text, w.Without.Text, w.Differs, w.Think} {
		checkCode(text, sources)
	}
	for _, stop := range w.Stops {
		source, err := sourceOf(top, chapter, stop)
		if err != nil {
			wrong(stop.Line, "%v", err)
			continue
		}
		checkCode(stop.Text, source)
	}
	for _, e := range []walk.Example{w.Try, w.Without} {
		for _, command := range e.Commands {
			if strings.HasPrefix(command, goRun) && !exists(top, chapter, command) {
				wrong(e.Line, "no program for %s", command)
			}
		}
		for _, id := range e.Bugs() {
			if !isShown(top, id) {
				wrong(e.Line, "no planted bug %s with a command that shows it", id)
			}
		}
	}
	return lines
}

const goRun = "go run "

// exists reports whether a file or folder exists, or the program of a command: go run ./program arguments.
func exists(top fs.FS, chapter, name string) bool {
	if command, ok := strings.CutPrefix(name, goRun); ok {
		name, _, _ = strings.Cut(command, " ")
	}
	return walk.Find(top, chapter, name) != ""
}

func outputOf(e walk.Example) (lines []string) {
	for _, line := range e.Output {
		lines = append(lines, line.Text)
	}
	return lines
}

// sourceOf returns the declaration at which a stop looks, or the whole file or folder.
func sourceOf(top fs.FS, chapter string, stop walk.Stop) (string, error) {
	place := walk.Find(top, chapter, stop.Path)
	if place == "" {
		return "", fmt.Errorf("no file %s", stop.Path)
	}
	if stop.Symbol == "" {
		return textsBelow(top, place)
	}
	declared, err := walk.Declarations(top, place)
	if err == nil && declared[stop.Symbol].Source == "" {
		err = fmt.Errorf("%s declares no %s", stop.Path, stop.Symbol)
	}
	return declared[stop.Symbol].Source, err
}

// isShown reports whether there is a planted bug that `labs without` can show.
func isShown(top fs.FS, id string) bool {
	type bug struct{ ID, Show string }
	files, _ := fs.Glob(top, "labs/bugs/*.json")
	return slices.ContainsFunc(files, func(name string) bool {
		var planted []bug
		text, err := fs.ReadFile(top, name)
		return err == nil && json.Unmarshal(text, &planted) == nil &&
			slices.ContainsFunc(planted, func(b bug) bool { return b.ID == id && b.Show != "" })
	})
}

// Each rule for walks is violated once.
func TestTheRuleOfWalksCanFail(t *testing.T) {
	top := fstest.MapFS{
		"ch02-x/main.go":       {Data: []byte("package main\n")},
		"ch02-x/paper/log.go":  {Data: []byte("package paper\n\n// Append grows.\nfunc Append() {}\n\nfunc Cut() {}\n")},
		"labs/main.go":         {Data: []byte("package main\n")},
		"labs/bugs/ch02.json":  {Data: []byte(`[{"id": "a-bug", "show": "./ch02-x"}, {"id": "silent"}]`)},
		"ch02-x/book/2.9.what": {Data: []byte("Gone")},
	}
	sources, err := textsBelow(top, "ch02-x")
	require.NoError(t, err)
	good := strings.ReplaceAll("# 2.2 A\n\n~Cut~\n\n## Try it\n\n~~~\ngo run ./ch02-x\n~~~\n\n~~~\none\n~~~\n\n~one~\n\n"+
		"## 1. paper/log.go ~Append~\n\nText,\n~grows~, ~MsgApp~.\n\n## 2. paper/\n\n~Cut~\n\n"+
		"## Without this rule\n\n~~~\ngo run ./labs without a-bug\n~~~\n\n~~~\n- two\n~~~\n\n~two~\n", "~", "`")
	for _, c := range []struct{ old, new, want string }{
		{"", "", ""},
		{"`Cut`", "`paper/`, `go run\n./ch02-x -a`", ""},
		{"```\ngo run ./ch02-x", "```try\netcdctl version", ""},
		{"./ch02-x", "./ch02-y", "2.2.en.md:5: no program for go run ./ch02-y"},
		{"`Cut`", "`go run ./ch02-y`", "2.2.en.md:3: `go run ./ch02-y` is neither"},
		{"`Cut`", "`Gone`", "2.2.en.md:3: `Gone` is neither"},
		{"paper/log.go", "paper/node.go", "2.2.en.md:17: no file paper/node.go"},
		{"`Append`", "`Close`", "2.2.en.md:17: paper/log.go declares no Close"},
		{"`grows`", "`Cut`", "2.2.en.md:20: `Cut` is neither"}, // of another stop
		{"a-bug", "no-bug", "2.2.en.md:26: no planted bug no-bug"},
		{"a-bug", "silent", "2.2.en.md:26: no planted bug silent with a command"},
		{"`two`", "`three`", "2.2.en.md:36: `three` is neither"},
	} {
		text := []byte(strings.Replace(good, c.old, c.new, 1))
		sections, err := walk.Read(fstest.MapFS{"2.2.en.md": {Data: text}})
		require.ErrorContains(t, err, "other language") // and nothing else
		require.NotContains(t, err.Error(), "\n")
		got := strings.Join(misnamedInWalk(top, "ch02-x", sources, sections[0].EN, []string{"MsgApp"}), "\n")
		if c.want == "" {
			require.Empty(t, got)
			continue
		}
		require.Contains(t, got, c.want)
		require.NotContains(t, got, "\n")
	}
}

var (
	runWalks  = flag.Bool("walks.run", false, "run the commands of the walks, in both languages, and compare what they print")
	slowWalks = flag.Bool("walks.slow", false, "the machine is busy: a command may take ten times as long")
	walksFor  = flag.Duration("walks.for", time.Hour, "begin no further walk after this time")
	walksFrom = flag.Uint("walks.from", 0, "how many walks to pass over at first; they are run last")
)

// TestWalksShowWhatTheirCommandsPrint does nothing without -walks.run. For one section:
//
//	go test . -run TestWalksShow/2.1 -walks.run
func TestWalksShowWhatTheirCommandsPrint(t *testing.T) {
	if !*runWalks {
		return
	}
	built, begin := programs{t.TempDir()}, time.Now()
	files := glob(t, "ch*/book/*.en.md")
	first := *walksFrom % uint(len(files))
	for i, file := range slices.Concat(files[first:], files[:first]) {
		if time.Since(begin) > *walksFor {
			t.Logf("%d of %d walks were run; continue with -walks.from %d", i, len(files), int(first)+i)
			return
		}
		chapter, number, _ := strings.Cut(strings.TrimSuffix(file, ".en.md"), "/book/")
		t.Run(number, func(t *testing.T) {
			sections := walksOf(t, chapter)
			s := sections[slices.IndexFunc(sections, func(s walk.Section) bool { return s.Number == number })]
			for _, l := range languages {
				w := s.In(l)
				file := path.Join(chapter, "book", w.File)
				compareExample(t, built, file, w.Try, l, 10*time.Second)
				compareExample(t, built, file, w.Without, l, 2*time.Minute) // it builds two programs
			}
		})
	}
}

// compareExample runs the commands of an example, each within the limit, and looks for the lines that it shows.
func compareExample(t *testing.T, built programs, file string, e walk.Example, l lang.Language, limit time.Duration) {
	t.Helper()
	if e.ByHand {
		return
	}
	if *slowWalks {
		limit *= 10
	}
	var output string
	for _, command := range e.Commands {
		output += built.run(t, command, l, limit)
	}
	if wrong := missing(outputOf(e), strings.Split(output, "\n")); wrong != "" {
		t.Errorf("%s:%d: %s\n%s", file, e.Line, wrong, output)
	}
}
