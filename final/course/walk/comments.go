package walk

import (
	"io/fs"
	"regexp"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// CommentsFile is the path of the table that translates the comments in the code that the pages show. Each line
// has a paragraph of a comment, a tab, and its Traditional Chinese translation. Running go generate adds the
// missing paragraphs, with [AwaitingTranslation] in place of the Chinese, and removes the unused ones.
const CommentsFile = "final/course/walk/comments.tsv"

// AwaitingTranslation marks an English text whose Chinese counterpart is missing or out of date.
const AwaitingTranslation = "<!-- awaiting translation -->"

// Comments maps paragraphs of comments to their Traditional Chinese translations.
type Comments map[string]string

// ReadComments returns the translations in [CommentsFile]. If there is no such file, the result is empty.
func ReadComments(top fs.FS) Comments {
	text, _ := fs.ReadFile(top, CommentsFile)
	comments := Comments{}
	for line := range strings.Lines(string(text)) {
		english, chinese, _ := strings.Cut(strings.TrimSpace(line), "\t")
		if chinese != "" && chinese != AwaitingTranslation {
			comments[english] = chinese
		}
	}
	return comments
}

// Translate returns source with its comments in language l, as far as they have translations. Every line of
// code keeps its number, because a translation is spread over as many lines as the original has.
func (c Comments) Translate(source string, l lang.Language) string {
	lines := strings.Split(source, "\n")
	for _, p := range Paragraphs(source) {
		if c[p.Text] == "" || l == lang.English {
			continue
		}
		for i, text := range spread(lang.Text{ZH: c[p.Text]}.In(l), len(p.prefixes)) {
			lines[p.first+i] = strings.TrimRight(p.prefixes[i]+text, " ")
		}
	}
	return strings.Join(lines, "\n")
}

// spread wraps text into n lines of about the same width.
func spread(text string, n int) []string {
	for width := lang.Width(text) / n; ; width++ {
		if lines := lang.Fold(text, width); len(lines) <= n {
			return append(lines, make([]string, n-len(lines))...)
		}
	}
}

// A Paragraph is the unit in which comments are translated. An item of a list, a preformatted line and a comment
// after code each count as one.
type Paragraph struct {
	Text     string   // without line breaks
	first    int      // the index of its first line
	prefixes []string // what comes before the text on each of its lines
}

// commentLine matches a comment that has words. It captures the indentation after the slashes, the marker of a
// list item, and the text.
var commentLine = regexp.MustCompile(`^\s*//(\s+)(\d+\. |- )?(.*\w.*)`)

// Paragraphs returns the paragraphs of all comments in source.
func Paragraphs(source string) (all []Paragraph) {
	code := withoutComments(source)
	isOpen := false // whether the previous line's paragraph can be continued
	for i, line := range strings.Split(source, "\n") {
		m := commentLine.FindStringSubmatch(strings.TrimPrefix(line, code[i]))
		if m == nil {
			isOpen = false
			continue
		}

		indentation, marker, text := m[1], m[2], m[3]
		standsAlone := code[i] != "" || indentation[0] == '\t'
		if !isOpen || standsAlone || marker != "" {
			all = append(all, Paragraph{first: i})
		}
		p := &all[len(all)-1]
		p.Text = strings.Join(strings.Fields(p.Text+" "+text), " ")
		p.prefixes = append(p.prefixes, strings.TrimSuffix(line, text))
		isOpen = !standsAlone
	}
	return all
}
