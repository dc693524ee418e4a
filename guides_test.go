package insideetcd_test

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

	"insideetcd/ch01-intro/lang"
)

var (
	guide       = lang.Text{EN: "README.md", ZH: "README.zh.md"}
	toOtherOne  = lang.Text{EN: "[中文](README.zh.md)", ZH: "[English](README.md)"}
	link        = regexp.MustCompile(`\]\(([^):#]*)(?:#([^)]+))?\)`) // to a file of the repository
	notInAnchor = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

// TestGuidesLeadToEveryWalk: a README is a pair. Each of the two begins with a link to the other, and has a
// link to every walk below its folder, in its own language.
func TestGuidesLeadToEveryWalk(t *testing.T) {
	for _, dir := range glob(t, ".", "ch*", "final", "labs") {
		t.Run(dir, func(t *testing.T) {
			for _, l := range languages {
				readme := path.Join(dir, guide.In(l))
				text := readFile(t, readme)
				first, _, _ := strings.Cut(text, "\n")
				require.Equal(t, toOtherOne.In(l), first, readme)
				for _, file := range glob(t, "ch*/book/*."+l.String()+".md") {
					target, below := strings.CutPrefix(file, dir+"/")
					if (below || dir == ".") && !strings.Contains(text, "]("+target+")") {
						t.Errorf("%s has no link to %s", readme, target)
					}
				}
			}
		})
	}
}

func TestDocumentsLinkToWhatExists(t *testing.T) {
	for _, name := range glob(t, "*.md", "*/*.md", "*/*/*.md") {
		for _, wrong := range deadLinks(os.DirFS("."), name, readFile(t, name)) {
			t.Errorf("%s: %s", name, wrong)
		}
	}
}

// deadLinks returns a line for each link of a document to a file or heading that does not exist.
func deadLinks(top fs.FS, document, text string) (lines []string) {
	for _, m := range link.FindAllStringSubmatch(withoutCode(text), -1) {
		target := document
		if m[1] != "" {
			target = path.Join(path.Dir(document), m[1])
		}
		if _, err := fs.Stat(top, target); err != nil {
			lines = append(lines, "no file "+target)
		} else if m[2] != "" && path.Ext(target) == ".md" && !hasHeading(top, target, m[2]) {
			lines = append(lines, fmt.Sprintf("no heading #%s in %s", m[2], target))
		}
	}
	return lines
}

func withoutCode(text string) string {
	return quoted.ReplaceAllString(codeFence.ReplaceAllString(text, ""), "code")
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

func TestTheRuleOfLinksCanFail(t *testing.T) {
	top := fstest.MapFS{"a/one.md": {Data: []byte("## From etcd 3.4\ntext\n")}, "two.md": {}}
	require.Empty(t, deadLinks(top, "a/one.md", "[a](../two.md) [b](#from-etcd-34) [c](https://etcd.io) `f[T](x)`"))
	require.Equal(t, []string{"no file a/two.md", "no heading #text in a/one.md"},
		deadLinks(top, "a/one.md", "[a](two.md) [b](one.md#text)"))
}

func TestChineseDocumentsHaveFullWidthPunctuation(t *testing.T) {
	for _, name := range glob(t, "*.zh.md", "*/*.zh.md", "*/*/*.zh.md") {
		prose := link.ReplaceAllString(withoutCode(readFile(t, name)), "]")
		prose = strings.ReplaceAll(prose, "()", "") // the book has the title run()方法
		if found := halfWidth.FindAllString(prose, -1); found != nil {
			t.Errorf("%s: half-width punctuation: %q", name, found)
		}
	}
}

// notEverywhere matches a go command that needs bash. Cmd.exe, and the zsh of macOS, pass a comment on as
// arguments.
var notEverywhere = regexp.MustCompile(`(?m)^(go .*[#|~$']|[A-Z_]+=\S* go ).*`)

func TestCommandsOfGuidesSuitEveryShell(t *testing.T) {
	for _, name := range glob(t, "README*.md", "*/README*.md", "*/*/README*.md", "labs/*.md", "ch*/book/*.md") {
		if found := notEverywhere.FindAllString(readFile(t, name), -1); found != nil {
			t.Errorf("%s: %q", name, found)
		}
	}
}
