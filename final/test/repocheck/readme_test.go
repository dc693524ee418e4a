package repocheck

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"insideetcd/final/course/walk"
)

// TestDocumentsNameWhatExists checks these rules in every README and REFERENCE:
//
//   - A file between backticks that ends in .go, or a folder that ends in /, exists: relative to
//     the document's folder, or to the root folder.
//   - In a table with a column "file" and a column "symbol", each row names at least one file or
//     folder between backticks, and each symbol between backticks is declared in one of them:
//     `Name`, or `Type.Name` for a method or field. A section of the book without code here has –
//     in the file column.
//   - A chapter's REFERENCE has such a table.
//   - The name of a test, fuzz target or benchmark between backticks is declared in some test file.
func TestDocumentsNameWhatExists(t *testing.T) {
	tests := declaredTests(t, os.DirFS("."))
	for _, name := range glob(t, "*.md", "*/README*.md", "*/REFERENCE.md", "final/test/REGRESSIONS.md") {
		t.Run(name, func(t *testing.T) {
			require.Empty(t, misnamed(os.DirFS("."), tests, name, readFile(t, name)))
		})
	}
}

// glob returns the paths that match, with slashes. Each pattern matches at least one.
func glob(t *testing.T, patterns ...string) (names []string) {
	t.Helper()
	for _, pattern := range patterns {
		found, err := fs.Glob(os.DirFS("."), pattern)
		require.NoError(t, err)
		require.NotEmpty(t, found, pattern)
		names = append(names, found...)
	}
	return names
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	return string(text)
}

var (
	quoted     = regexp.MustCompile("`([^`]+)`")
	codeFence  = regexp.MustCompile("(?ms)^```.*?^```")
	looksLocal = regexp.MustCompile(`^[\w][\w./-]*(\.go|/)$`)
	testName   = regexp.MustCompile(`^(Test|Fuzz|Benchmark)[A-Z_]\w*$`)
	funcName   = regexp.MustCompile(`\nfunc (\w+)\(`)
)

// declaredTests returns the names of the functions in all test files under top.
func declaredTests(t *testing.T, top fs.FS) map[string]bool {
	t.Helper()
	tests := map[string]bool{}
	require.NoError(t, fs.WalkDir(top, ".", func(name string, _ fs.DirEntry, err error) error {
		if name == ".cache" { // a release leaves the source of other modules there
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, "_test.go") {
			return err
		}

		source, err := fs.ReadFile(top, name)
		for _, m := range funcName.FindAllSubmatch(source, -1) {
			tests[string(m[1])] = true
		}
		return err
	}))
	return tests
}

// misnamed returns one line for each wrong name in the text of a document. The repository is at top, and
// tests is the result of declaredTests for it.
func misnamed(top fs.FS, tests map[string]bool, document, text string) (lines []string) {
	dir := path.Dir(document)
	text = codeFence.ReplaceAllString(text, "")
	for _, name := range quotedIn(text) {
		if looksLocal.MatchString(name) && walk.Find(top, dir, name) == "" {
			lines = append(lines, fmt.Sprintf("no file %s", name))
		}
		if testName.MatchString(name) && !tests[name] {
			lines = append(lines, fmt.Sprintf("the repository declares no %s", name))
		}
	}
	tables := 0
	var columns map[string]int
	for line := range strings.Lines(text) {
		cells := tableCells(line)
		switch {
		case cells == nil:
			columns = nil
		case columns == nil:
			columns = header(cells)
			if namesSymbols(columns) {
				tables++
			}
		case namesSymbols(columns) && !strings.HasPrefix(cells[0], "--") && !strings.HasPrefix(cells[0], ":--"):
			lines = append(lines, misnamedInRow(top, dir, columns, cells)...)
		}
	}
	if tables == 0 && strings.HasPrefix(dir, "ch") && path.Base(document) == "REFERENCE.md" {
		lines = append(lines, "no table with the columns file and symbol")
	}
	return lines
}

func misnamedInRow(top fs.FS, dir string, columns map[string]int, cells []string) (lines []string) {
	if len(cells) != len(columns) {
		return []string{fmt.Sprintf("row %q: %d cells under %d columns", cells[0], len(cells), len(columns))}
	}
	files, symbols := quotedIn(cells[columns["file"]]), quotedIn(cells[columns["symbol"]])
	if len(files) == 0 {
		if cells[columns["file"]] == "–" && len(symbols) == 0 {
			return nil
		}
		return []string{fmt.Sprintf("row %q: names no file", cells[0])}
	}
	declared := map[string]bool{}
	for _, name := range files {
		path := walk.Find(top, dir, name)
		if path == "" {
			lines = append(lines, fmt.Sprintf("row %q: no file %s", cells[0], name))
			continue
		}
		found, err := walk.Declarations(top, path)
		if err != nil {
			lines = append(lines, fmt.Sprintf("row %q: %v", cells[0], err))
		}
		for symbol := range found {
			declared[symbol] = true
		}
	}
	for _, symbol := range symbols {
		if !declared[strings.TrimSuffix(symbol, "()")] {
			lines = append(lines, fmt.Sprintf("row %q: %s declares no %s", cells[0], strings.Join(files, ", "), symbol))
		}
	}
	return lines
}

func quotedIn(text string) (names []string) {
	for _, m := range quoted.FindAllStringSubmatch(text, -1) {
		names = append(names, m[1])
	}
	return names
}

func tableCells(line string) []string {
	line = strings.TrimSpace(line)
	if !strings.HasPrefix(line, "|") || !strings.HasSuffix(line, "|") || len(line) < 2 {
		return nil
	}
	cells := strings.Split(line[1:len(line)-1], "|")
	for i := range cells {
		cells[i] = strings.TrimSpace(cells[i])
	}
	return cells
}

func header(cells []string) map[string]int {
	columns := map[string]int{}
	for i, c := range cells {
		columns[strings.ToLower(c)] = i
	}
	return columns
}

func namesSymbols(columns map[string]int) bool {
	_, file := columns["file"]
	_, symbol := columns["symbol"]
	return file && symbol
}

// The rules are listed above TestDocumentsNameWhatExists: the files and symbols that a document names must exist.
// The first two cases are correct, and each other one violates a rule. The column 原題 holds a section of the book.
func TestTheREADMERuleCanFail(t *testing.T) {
	top := fstest.MapFS{"ch03-x/raft/log.go": {Data: []byte(`package raft
type Log[T any] struct { committed, applied uint64 }
type Storage interface { Term(i uint64) uint64 }
const First, Second = 1, 2
var ErrGap error
func (l *Log[T]) Append() {}
func Open() {}
`)}}
	top["final/log_test.go"] = &fstest.MapFile{Data: []byte("package final\nfunc TestLog_Append(t *testing.T) {}\n")}
	tests := declaredTests(t, top)

	const table = "| 原題 | file | symbol |\n|---|---|---|\n"
	for _, c := range []struct{ name, text, want string }{
		{"all is there", table +
			"| 3.1 | `raft/log.go` | `Log`, `Log.Append`, `Log.applied` and `Storage.Term` |\n" +
			"| 3.2 | `raft/` | `Open()`, `First`, `Second`, `ErrGap` |\n" +
			"| 3.3 | `ch03-x/raft/log.go` | |\n| 3.4 | – | |\nRead `raft/log.go`, run `go run ./ch03-x`.\n", ""},
		{"a test is in another folder", table + "\nSee `TestLog_Append`.\n", ""},
		{"a test is gone", table + "\nSee `TestLog_Cut`.\n", "declares no TestLog_Cut"},
		{"a test has a longer name", table + "\nSee `TestLog`.\n", "declares no TestLog"},
		{"a file is gone", table + "| 3.1 | `raft/node.go` | `Log` |\n", "no file raft/node.go"},
		{"a symbol is gone", table + "| 3.1 | `raft/log.go` | `Node` |\n", "declares no Node"},
		{"a method is gone", table + "| 3.1 | `raft/log.go` | `Log.Cut` |\n", "declares no Log.Cut"},
		{"a row names nothing", table + "| 3.1 | later | |\n", "names no file"},
		{"a row without code has a symbol", table + "| 3.1 | – | `Log` |\n", "names no file"},
		{"a cell too many", table + "| 3.1 | `raft/log.go` | `Log` | x |\n", "4 cells under 3 columns"},
		{"a file in the text is gone", table + "\nStart with `raft/node.go`.\n", "no file raft/node.go"},
		{"a folder in the text is gone", table + "\nStart with `quorum/`.\n", "no file quorum/"},
		{"a file is named as a folder", table + "\nStart with `raft/log.go/`.\n", "no file raft/log.go/"},
		{"no table", "# Chapter 3\n", "no table"},
		{"a table in a code block does not count", "```\n" + table + "```\n", "no table"},
	} {
		got := misnamed(top, tests, "ch03-x/REFERENCE.md", c.text)
		if c.want == "" {
			require.Empty(t, got, c.name)
			continue
		}
		require.NotEmpty(t, got, c.name)
		require.Contains(t, got[0], c.want, c.name)
	}
}
