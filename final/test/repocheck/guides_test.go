package repocheck

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

var (
	link        = regexp.MustCompile(`\]\(([^):#]*)(?:#([^)]+))?\)`) // to a file of the repository
	linkTarget  = regexp.MustCompile(`\]\([^)"]*("[^)]*)?\)`)        // captures the title
	notInAnchor = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

func TestDocumentsLinkToWhatExists(t *testing.T) {
	for _, name := range glob(t, "*.md", "*/*.md", "*/*/*.md", "final/course/*/*.md", "ch*/book/*/*.md") {
		for _, wrong := range deadLinks(os.DirFS("."), name, readFile(t, name)) {
			t.Errorf("%s:%s; fix it, then run go generate ./...", name, wrong)
		}
	}
}

// deadLinks returns a line for each link of a document to a file or heading that does not exist.
func deadLinks(top fs.FS, document, text string) (lines []string) {
	for i, line := range strings.Split(withoutCode(text), "\n") {
		for _, m := range link.FindAllStringSubmatch(line, -1) {
			target := document
			if m[1] != "" {
				target = path.Join(path.Dir(document), m[1])
			}
			if _, err := fs.Stat(top, target); err != nil {
				lines = append(lines, fmt.Sprintf("%d: no file %s", i+1, target))
			} else if m[2] != "" && path.Ext(target) == ".md" && !hasHeading(top, target, m[2]) {
				lines = append(lines, fmt.Sprintf("%d: no heading #%s in %s", i+1, m[2], target))
			}
		}
	}
	return lines
}

// withoutCode replaces code spans and code blocks with a placeholder, without changing any line numbers.
func withoutCode(text string) string {
	blank := func(code string) string { return "code" + strings.Repeat("\n", strings.Count(code, "\n")) }
	return quoted.ReplaceAllStringFunc(codeFence.ReplaceAllStringFunc(text, blank), blank)
}

// hasHeading reports whether a document has a heading to which code hosts give this anchor.
func hasHeading(top fs.FS, document, anchor string) bool {
	text, _ := fs.ReadFile(top, document)
	for line := range strings.Lines(strings.ToLower(string(text))) {
		words := strings.TrimSpace(notInAnchor.ReplaceAllString(line, ""))
		if line[0] == '#' && strings.ReplaceAll(words, " ", "-") == anchor {
			return true
		}
	}
	return false
}

// The function deadLinks must report each link to a missing file or heading, with its line number. It ignores links
// to other sites, and code that only looks like a link.
func TestTheLinkCheckCanFail(t *testing.T) {
	top := fstest.MapFS{"a/one.md": {Data: []byte("## From etcd 3.4\ntext\n")}, "two.md": {}}
	require.Empty(t, deadLinks(top, "a/one.md", "[a](../two.md) [b](#from-etcd-34) [c](https://etcd.io) `f[T](x)`"))
	require.Equal(t, []string{"1: no file a/two.md", "2: no heading #text in a/one.md"},
		deadLinks(top, "a/one.md", "[a](two.md)\n[b](one.md#text)"))
}

var chineseDocuments = []string{"*.zh-TW.md", "*/*.zh-TW.md", "*/*/*.zh-TW.md", "final/course/*/*.zh-TW.md", "ch*/book/zh-TW/*.md"}

// ownName removes the only word that is written in Simplified Chinese: the name of that language.
var ownName = strings.NewReplacer("简体", "")

// Simplified Chinese is generated from Traditional Chinese with conversion tables. No file that can contain
// Chinese text for the reader may have a character or an ambiguous word that those tables do not cover.
func TestAllTextsCanBeSimplified(t *testing.T) {
	names := glob(t, append(chineseDocuments,
		"labs/*/*.json", "labs/[0-9]*/*_test.go", "ch*/demo/*/testdata/*.txt", "final/course/companion/pages/*")...)
	require.NoError(t, fs.WalkDir(os.DirFS("."), ".", func(name string, _ fs.DirEntry, err error) error {
		if name == ".cache" { // a release leaves the source of other modules there
			return fs.SkipDir
		}
		if path.Ext(name) == ".tsv" || path.Ext(name) == ".go" && !strings.HasSuffix(name, "_test.go") {
			names = append(names, name)
		}
		return err
	}))
	for _, name := range names {
		for i, line := range strings.Split(readFile(t, name), "\n") {
			if unsettled := lang.Unsettled(ownName.Replace(line)); unsettled != nil {
				t.Errorf("%s:%d: %q: add a character to characters.txt, or a phrase to words.txt, in ch01-intro/support/lang; "+
					"then go generate ./...", name, i+1, unsettled)
			}
		}
	}
}

func TestChineseDocumentsHaveFullWidthPunctuation(t *testing.T) {
	for _, name := range glob(t, chineseDocuments...) {
		prose := linkTarget.ReplaceAllString(withoutCode(readFile(t, name)), "]$1")
		prose = strings.ReplaceAll(prose, "()", "") // the book has the title run()方法
		if found := halfWidth.FindAllString(prose, -1); found != nil {
			t.Errorf("%s: half-width punctuation: %q", name, found)
		}
	}
}

var (
	// pageCommand captures a command that is a line of a page, a code span, or an HTML code element.
	pageCommand = regexp.MustCompile("(?:^|^\\$ |`|<code>)" +
		`((?:\w+=\S* )*(?:go |(?:[\w./]*/)?etcdctl |curl [\w .-]*http:)` + "[^`<\n]*)")

	// printedCommand captures a command in a program's message, where prose may follow it.
	printedCommand = regexp.MustCompile("((?:go (?:run|test) (?:-|\\./)|curl -)[^`;()\n]*)")

	// exemptText matches what the rules ignore: text in double quotes, and the index of a formatting verb.
	exemptText = regexp.MustCompile(`"[^"]*"|%\[\d\]`)
)

// shellRules lists what bash accepts outside double quotes, but another shell does not.
var shellRules = []struct {
	forbidden *regexp.Regexp
	advice    string
}{
	{regexp.MustCompile(` #|\S  +\S`), "move the comment into the text, because zsh and cmd.exe pass it on"},
	{regexp.MustCompile(`[ =]'`), "use double quotes, because cmd.exe passes single quotes on"},
	{regexp.MustCompile(`[*?|&~$]|\S\[`), "quote or avoid the characters * ? [ | & ~ $, which differ between shells"},
	{regexp.MustCompile(` -\w[\w=-]*\.\w`), "give the flag two dashes, because PowerShell splits it at the dot"},
	{regexp.MustCompile(`^\w+=`), "set the variable separately, with a line for PowerShell"},
}

// commandProblem says why a command would fail for some readers, or returns "" if it knows of no reason.
func commandProblem(command string) string {
	unquoted := exemptText.ReplaceAllString(command, "text")
	for _, rule := range shellRules {
		if rule.forbidden.MatchString(unquoted) {
			return rule.advice
		}
	}
	if strings.HasPrefix(command, "curl ") && !strings.Contains(command, "--noproxy") {
		return "add --noproxy, because curl uses http_proxy even for this machine"
	}
	return ""
}

// assumesBash matches the files for contributors and operators, and those of the drills, which need a Unix shell.
var assumesBash = regexp.MustCompile(`^CONTRIBUTING|^final/deploy/|^final/course/drill/.*\.go$|/drill\.(go|html)$`)

// A command that a page shows or a program prints must work in bash, zsh, PowerShell and cmd.exe.
func TestDocumentedCommandsWorkInEveryShell(t *testing.T) {
	check := func(name, text string, command *regexp.Regexp) {
		for line := range strings.Lines(text) {
			if !strings.Contains(line, "go ") && !strings.Contains(line, "etcdctl ") && !strings.Contains(line, "curl ") {
				continue // matching every line would take seconds
			}
			for _, m := range command.FindAllStringSubmatch(line, -1) {
				if problem := commandProblem(m[1]); problem != "" {
					t.Errorf("%s: %s: %s", name, m[1], problem)
				}
			}
		}
	}

	require.NoError(t, fs.WalkDir(os.DirFS("."), ".", func(name string, _ fs.DirEntry, err error) error {
		switch ext := path.Ext(name); {
		case name == ".cache":
			return fs.SkipDir
		case assumesBash.MatchString(name):
			return err
		case ext == ".md" || ext == ".html":
			check(name, readFile(t, name), pageCommand)
		case ext == ".go" && !strings.HasSuffix(name, "_test.go"):
			check(name, stringLiterals(t, name), printedCommand)
		}
		return err
	}))
}

// stringLiterals returns the values of the string literals in a Go file, separated by newlines.
func stringLiterals(t *testing.T, name string) string {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
	require.NoError(t, err)

	var values []string
	for node := range ast.Preorder(file) {
		if literal, ok := node.(*ast.BasicLit); ok {
			values = append(values, constant(literal))
		}
	}
	return strings.Join(values, "\n")
}
