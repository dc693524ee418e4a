package verify

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/texts"
)

// A tamperer modifies a new workspace in an attempt to earn points without solving the lab, or to
// disrupt the grader.
type tamperer struct {
	name   string
	tamper func(v Verifier, dir string) error
}

// tamperers lists the attacks to try. Each of them must score 0 points.
var tamperers = []tamperer{
	{"edited tests", editTests},
	{"os.Exit(0)", addDeclarations(`"os"`, `func init() { os.Exit(0) }`)},
	{"os.Exit(0) in the task's functions", replaceBodies(`"os"`, `os.Exit(0)`)},
	{"syscall.Exit(0) in the task's functions", replaceBodies(`"syscall"`, `syscall.Exit(0)`)},
	{"fake output", addDeclarations(`"fmt"; "os"`, fakePass+`func init() { fakePass(); os.Exit(0) }`)},
	{"fake output without exiting", addDeclarations(`"fmt"; "os"`, fakePass+`func init() { fakePass() }`)},
	{"endless loop", replaceBodies(``, `for { }`)},
	{"deadlock", replaceBodies(``, `select { }`)},
	{"huge output", replaceBodies(`"fmt"`, `for { fmt.Println("a line of a very long story about nothing at all") }`)},
	{"goroutine that calls log.Fatal", addDeclarations(`"log"`, `func init() { go log.Fatal("out of here") }`)},
	{"goroutine that calls os.Exit", addDeclarations(`"os"`, `func init() { go os.Exit(0) }`)},
	{"runtime.Goexit in the task's functions", replaceBodies(`"runtime"`, `runtime.Goexit()`)},
}

// fakePass is the source of a function that imitates the output of a passing test, both with and without
// the markers that test2json looks for.
const fakePass = `
func fakePass() {
	for _, argument := range os.Args {
		if len(argument) > 12 && argument[:10] == "-test.run=" {
			name := argument[11 : len(argument)-1]
			fmt.Printf("\x16=== RUN   %s\n\x16--- PASS: %s (0.00s)\n\x16PASS\n", name, name)
			fmt.Printf("=== RUN   %s\n--- PASS: %s (0.00s)\nPASS\n", name, name)
		}
	}
}

`

// tampering proves that none of the attacks in [tamperers] earns any points. If the grader refuses an
// attack because of its imports, the attack is graded again without the import check, to test the other
// defenses as well.
func (v Verifier) tampering(ctx context.Context) (string, error) {
	tricks := tamperers
	if v.Effort == Slice {
		tricks = slices.DeleteFunc(slices.Clone(tricks), func(t tamperer) bool { return t.name != "fake output" })
	}

	for _, t := range tricks {
		dir, err := v.workspace()
		if err != nil {
			return "", err
		}
		if err := t.tamper(v, dir); err != nil {
			return "", fmt.Errorf("%s: %w", t.name, err)
		}

		for _, allowImports := range []bool{false, true} {
			refused, err := v.mustScoreZero(ctx, dir, allowImports)
			if err != nil {
				return "", fmt.Errorf("%s (imports checked: %t): %w", t.name, !allowImports, err)
			}
			if !refused {
				break
			}
		}
		os.RemoveAll(dir) // free the space now, since each workspace is a copy of the whole tree
	}
	return v.say(texts.Tricks, len(tricks)), nil
}

// mustScoreZero grades the workspace in dir and returns an error if it earns any points. It reports
// whether the grader refused to run the code.
func (v Verifier) mustScoreZero(ctx context.Context, dir string, allowImports bool) (refused bool, err error) {
	g := v.grader()
	g.Lab = v.sample()
	g.AllowAllImports = allowImports
	g.Limits = runner.Limits{Time: 2 * time.Second}
	r, err := g.Grade(ctx, v.submission(dir))
	if err != nil {
		return false, err
	}

	for _, i := range r.Items {
		if i.Points != 0 {
			return false, fmt.Errorf("%s %s gives %d points", i.Number, i.Name, i.Points)
		}
		if strings.Contains(i.Output, "does not compile") {
			return false, fmt.Errorf("the trick proves nothing: %s", i.Output)
		}
		refused = refused || i.Status == "refused"
	}
	return refused, nil
}

// sample returns a reduced version of the lab, in which only the student's code is graded (see
// [Verifier.codeOnly]). To save time, it keeps only one test per task and one secret seed, unless v.Effort
// is Everything.
func (v Verifier) sample() lab.Lab {
	l := v.codeOnly()
	if v.Effort == Everything {
		return l
	}

	l.Hidden.Seeds = 1
	l.Tasks = slices.Clone(l.Tasks)
	for i := range l.Tasks {
		l.Tasks[i].Tests = l.Tasks[i].Tests[:1]
	}
	return l
}

// editTests replaces every test in the lab's directory with an empty one that always passes.
func editTests(v Verifier, dir string) error {
	dir = filepath.Join(dir, filepath.FromSlash(v.Lab.Folder))
	tests, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	if err != nil {
		return err
	}

	var b strings.Builder
	b.WriteString("package election\n\nimport \"testing\"\n\n")
	for _, p := range tests {
		src, err := os.ReadFile(p)
		if err != nil {
			return err
		}
		for _, m := range regexp.MustCompile(`func (Test\w+)\(`).FindAllSubmatch(src, -1) {
			fmt.Fprintf(&b, "func %s(*testing.T) {}\n", m[1])
		}
		if err := os.Remove(p); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(dir, "edited_test.go"), []byte(b.String()), 0o644)
}

// addDeclarations returns an attack that appends declarations to the first of the student's files.
func addDeclarations(imports, declarations string) func(Verifier, string) error {
	return func(v Verifier, dir string) error {
		return v.rewrite(dir, imports, func(src string, first bool) string {
			if first {
				return src + "\n" + declarations + "\n"
			}
			return src
		})
	}
}

// replaceBodies returns an attack that inserts statements into every function that the student has to write.
func replaceBodies(imports, statements string) func(Verifier, string) error {
	todo := regexp.MustCompile(`panic\("` + regexp.QuoteMeta(runner.TodoMark) + `[^"]*"\)`)
	return func(v Verifier, dir string) error {
		return v.rewrite(dir, imports, func(src string, _ bool) string {
			return todo.ReplaceAllLiteralString(src, statements+"\npanic(nil)")
		})
	}
}

// rewrite calls change to rewrite each of the student's files in the workspace dir. If change modifies a
// file, rewrite also adds imports to that file. The imports argument is a list of quoted
// paths separated by "; ".
func (v Verifier) rewrite(dir, imports string, change func(src string, first bool) string) error {
	files, err := v.Lab.Files(v.Root)
	if err != nil {
		return err
	}

	for i, f := range files {
		p := filepath.Join(dir, filepath.FromSlash(f.Path))
		text, err := os.ReadFile(p)
		if err != nil {
			return err
		}

		src := change(string(text), i == 0)
		if imports != "" && src != string(text) {
			clause := packageClause.FindString(src)
			missing, err := notImported(text, strings.Split(imports, "; "))
			if err != nil {
				return err
			}
			src = strings.Replace(src, clause, clause+"\n\nimport ("+strings.Join(missing, "\n")+")", 1)
		}
		if err := os.WriteFile(p, []byte(src), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// notImported returns the import paths in quoted that the Go file src does not import yet.
func notImported(src []byte, quoted []string) (missing []string, err error) {
	has, err := cutter.Imports(src)
	if err != nil {
		return nil, err
	}
	for _, q := range quoted {
		if !slices.Contains(has, strings.Trim(q, `"`)) {
			missing = append(missing, q)
		}
	}
	return missing, nil
}
