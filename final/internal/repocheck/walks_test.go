package repocheck

import (
	"bufio"
	"context"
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

	"github.com/stretchr/testify/assert"

	"insideetcd/ch01-intro/support/testenv"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/walk"
)

// TestWalksNameWhatExists reads every walk. Their form, their stops and the bridge are checked by go generate.
//
//   - Programs that are run exist, and so do planted bugs.
//   - What is between backticks is a file, a folder or a command, or it is in the files of the chapter or of a stop,
//     in the output that the walk shows, or among the names of etcd: in the bridge or in book/elsewhere.txt.
//   - A walk has something to try, up to 8 stops, and a question to think about.
func TestWalksNameWhatExists(t *testing.T) {
	top, known := os.DirFS("."), map[string]string{}
	for _, chapter := range glob(t, "ch*") {
		sources, err := textsBelow(top, chapter)
		require.NoError(t, err)
		known[chapter] = sources + readFile(t, walk.BridgeFile)
	}
	for _, w := range slices.Concat(walksIn(t, lang.English), walksIn(t, lang.Traditional)) {
		for _, wrong := range misnamedInWalk(top, known[w.Chapter], w) {
			t.Error(wrong)
		}
		if w.Try.Commands == nil || len(w.Stops) == 0 || len(w.Stops) > 8 || w.Answers == 0 {
			t.Errorf("%s:1: a walk has something to try, 1 to 8 stops, and a question to think about", w.File())
		}
	}
}

func TestEverySectionHasAWalk(t *testing.T) {
	sections := map[string]bool{}
	for _, w := range walksIn(t, lang.English) {
		sections[w.Section()] = true
	}
	require.Len(t, sections, 65, "the sections of the book")
	for _, file := range glob(t, "ch*/book/zh-*/*.*") {
		assert.FileExists(t, path.Join(file, "../../en", path.Base(file)), "%s is left over: delete it", file)
	}
}

func walksIn(t *testing.T, l lang.Language) []walk.Walk {
	t.Helper()
	walks, err := walk.Read(os.DirFS("."), l)
	assert.NoError(t, err)
	return walks
}

// textsBelow returns all files of a folder in one text, without the walks and what is made from them.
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
	texts, shown := []walk.Text{w.Intro, w.Think}, ""
	for _, stop := range w.Stops {
		source, _ := fs.ReadFile(top, walk.Find(top, w.Chapter, stop.Path))
		texts, shown = append(texts, stop.Text), shown+string(source)
	}
	for _, e := range w.Examples() {
		texts, shown = append(texts, e.Before, e.Text), shown+strings.Join(outputOf(e), "\n")
		for _, command := range e.Commands {
			if strings.HasPrefix(command, goRun) && !exists(top, w.Chapter, command) {
				wrong(e.Line, "no program for %s", command)
			}
		}
		for _, id := range e.Planted() {
			if !isShown(top, id) {
				wrong(e.Line, "no planted bug %s with a command that shows it", id)
			}
		}
	}
	for _, text := range texts {
		prose := text.Prose()
		for _, at := range quoted.FindAllStringSubmatchIndex(prose, -1) {
			code := strings.ReplaceAll(prose[at[2]:at[3]], "\n", " ") // a line may end within it
			if !strings.Contains(shown, code) && !exists(top, w.Chapter, code) && !strings.Contains(known, code) {
				line := text.Line + strings.Count(prose[:at[0]], "\n")
				wrong(line, "`%s` is neither in the source nor in the output; a name of etcd goes into book/elsewhere.txt", code)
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
		"ch02-x/main.go":            {Data: []byte("package main // Cut\n")},
		"ch02-x/book/elsewhere.txt": {Data: []byte("MsgApp\n")},
		"ch02-x/book/en/2.9.md":     {Data: []byte("Gone")},
		"labs/log.go":               {Data: []byte("package main\n\n// Append grows.\nfunc Append() {}\n")},
		"labs/bugs/ch02.json":       {Data: []byte(`[{"id": "a-bug", "show": "./ch02-x"}, {"id": "silent"}]`)},
	}
	known, err := textsBelow(top, "ch02-x")
	require.NoError(t, err)
	good := strings.ReplaceAll("# 2.2 A\n\n- Why ~Cut~?\n\n## Try it\n\n~~~\ngo run ./ch02-x\n~~~\n\n~~~\none\n~~~\n\n~one~\n\n"+
		"## 1. A · labs/log.go ~Append~\n\nText,\n~grows~, ~MsgApp~.\n\n"+
		"## Without this rule\n\n~~~\ngo run ./labs without a-bug\n~~~\n\n~~~\n- two\n~~~\n\n~two~\n", "~", "`")
	for _, c := range []struct{ old, new, want string }{
		{"", "", ""},
		{"`grows`", "`book/`, `go run\n./ch02-x -a`", ""},
		{"```\ngo run ./ch02-x", "```try\netcdctl version", ""},
		{"./ch02-x", "./ch02-y", "2.2.md:5: no program for go run ./ch02-y"},
		{"`Cut`", "`go run ./ch02-y`", "2.2.md:3: `go run ./ch02-y` is neither"},
		{"`grows`", "`Gone`", "2.2.md:20: `Gone` is neither"},
		{"a-bug", "no-bug", "2.2.md:22: no planted bug no-bug"},
		{"a-bug", "silent", "2.2.md:22: no planted bug silent with a command"},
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
	runWalks  = flag.Bool("walks.run", false, "run the commands of the walks, and compare what they print")
	slowWalks = flag.Bool("walks.slow", false, "the machine is busy: a command may take ten times as long")
	walksFor  = flag.Duration("walks.for", time.Hour, "begin no further walk after this time")
	walksFrom = flag.Uint("walks.from", 0, "how many walks to pass over at first; they are run last")
)

// longestOutput is in lines: a command prints about what its walk shows.
const longestOutput = 70

// TestWalksShowWhatTheirCommandsPrint does nothing without -walks.run. For one section:
//
//	go test ./final/internal/repocheck -run TestWalksShow/2.1 -walks.run
func TestWalksShowWhatTheirCommandsPrint(t *testing.T) {
	if !*runWalks {
		return
	}
	built, begin := programs{t.TempDir()}, time.Now()
	english, chinese := walksIn(t, lang.English), slices.Concat(walksIn(t, lang.Traditional), walksIn(t, lang.Simplified))
	first := *walksFrom % uint(len(english))
	for i, w := range slices.Concat(english[first:], english[:first]) {
		if time.Since(begin) > *walksFor {
			t.Logf("%d of %d walks were run; continue with -walks.from %d", i, len(english), int(first)+i)
			return
		}
		t.Run(w.ID, func(t *testing.T) {
			for n, e := range w.Examples() {
				compareExample(t, built, w, e)
				for _, other := range chinese { // most show only events, which are the same in all languages
					if other.ID == w.ID && !slices.Equal(other.Examples()[n].Output, e.Output) {
						compareExample(t, built, other, other.Examples()[n])
					}
				}
			}
		})
	}
}

// compareExample runs the commands of an example, and looks for the lines that it shows.
func compareExample(t *testing.T, built programs, w walk.Walk, e walk.Example) {
	t.Helper()
	limit := 10 * time.Second
	if e.Planted() != nil {
		limit = 2 * time.Minute // it builds two programs
	}
	if *slowWalks {
		limit *= 10
	}
	var output []string
	if e.ByHand {
		output = playServerAndClients(t, built, e, w.In)
	} else {
		for _, command := range e.Commands {
			lines := strings.Split(built.run(t, command, w.In, limit), "\n")
			assert.LessOrEqual(t, len(lines), longestOutput, "%s:%d: lines that %s prints", w.File(), e.Line, command)
			output = append(output, lines...)
		}
	}
	if wrong := missing(outputOf(e), output); wrong != "" {
		t.Errorf("%s:%d: %s\n%s", w.File(), e.Line, wrong, strings.Join(output, "\n"))
	}
}

// playServerAndClients plays a fence marked "try". The first command is a server; it gets free ports and a new data
// directory. The others are its clients. The last keeps running, and is ended when all lines have appeared.
func playServerAndClients(t *testing.T, built programs, e walk.Example, l lang.Language) []string {
	var commands [][]string
	for _, line := range e.Commands {
		commands = append(commands, built.command(t, line, l).Args)
	}
	environ := []string{"LC_ALL=" + l.String()}
	server, err := testenv.New(commands[0][0], t.TempDir(), commands[0][1:]...)
	require.NoError(t, err)
	defer server.Close()
	server.Environ = environ
	require.NoError(t, server.Start())
	environ = append(environ, "ETCDCTL_ENDPOINTS="+server.ClientAddr,
		"ETCDCTL_DIAL_TIMEOUT=30s", "ETCDCTL_COMMAND_TIMEOUT=30s") // the machine may be busy

	var answers []string
	output := func() []string { return append(strings.Split(server.Log(), "\n"), answers...) }
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	clients := commands[1:]
	for i, args := range clients {
		client := testenv.Command(ctx, args[0], args[1:]...)
		client.Env, client.Stderr = append(client.Env, environ...), t.Output()
		stdout, err := client.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, client.Start())
		last := i == len(clients)-1
		for lines := bufio.NewScanner(stdout); lines.Scan(); {
			answers = append(answers, lines.Text())
			if last && missing(outputOf(e), output()) == "" {
				cancel()
			}
		}
		if err := client.Wait(); !last {
			require.NoError(t, err, e.Commands[i+1])
		}
	}
	return output()
}
