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

// notEverywhere matches a go command that needs bash. Cmd.exe, and the zsh of macOS, pass a comment on as
// arguments.
var notEverywhere = regexp.MustCompile(`(?m)^(go .*[#|~$']|[A-Z_]+=\S* go ).*`)

// A go command in a document must also work in cmd.exe and zsh. notEverywhere matches those that rely on bash, for
// example by having a trailing comment, a pipe, or NAME=value in front.
func TestDocumentedCommandsWorkInEveryShell(t *testing.T) {
	for _, name := range glob(t, "README*.md", "*/README*.md", "*/*/README*.md", "final/course/*/README*.md", "labs/*.md", "ch*/book/*/*.md") {
		if found := notEverywhere.FindAllString(readFile(t, name), -1); found != nil {
			t.Errorf("%s: %q", name, found)
		}
	}
}
