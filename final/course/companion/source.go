package companion

import (
	"go/scanner"
	"go/token"
	"html"
	"html/template"
	"path"
	"regexp"
	"strings"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/trace/trail"
	"insideetcd/final/course/walk"
)

// code is a range of lines from a source file. It is the data for the template "code".
type code struct {
	Folder, File string
	URL          string // the page that shows the whole file
	Lines        []codeLine
	Folded       bool          // whether some of the lines are hidden at first
	Difference   template.HTML // see [walk.Stop.Difference]

	// These fields are set only for etcd's code. Tag and Path are as in a [walk.Place], Licenses is the URL of the
	// folder with etcd's license, and Functions is the URL of the page that lists the functions that ran.
	Tag, Path, Licenses, Functions string
}

// IsBook reports whether c is part of the book's etcd.
func (c code) IsBook() bool { return c.Tag == walk.BookTag }

// A codeLine is one line of code.
type codeLine struct {
	N      int // the line number
	HTML   template.HTML
	Shown  bool   // whether the line is visible while the code is folded
	Gap    bool   // whether the line is the first in a run of lines that are folded away; see walk.Gap
	Change string // "cut" or "added" if a planted bug changes the line
	Hop    string // if the line reports a step of a request to a trace, a description of that step
	HopID  string // an anchor for that step which does not depend on line numbers, such as "kvServer.Put-checked"
	Walks  []link // the walks that discuss the declaration on this line
	Notes  []note
}

// newCode returns an excerpt of a file with syntax highlighting. source is the text of the excerpt, and first is the
// number of its first line.
func newCode(p *page, file, source string, first int) code {
	c := code{URL: p.Link(file)}
	c.Folder, c.File = path.Split(file)
	for i, line := range strings.Split(highlight(source), "\n") {
		c.Lines = append(c.Lines, codeLine{N: first + i, HTML: template.HTML(line)})
	}
	return c
}

// fold hides the lines that kinds does not mark as shown.
func (c *code) fold(kinds []walk.LineKind) {
	for i, kind := range kinds {
		c.Lines[i].Shown = kind == walk.Shown
		c.Lines[i].Gap = kind == walk.Gap
		c.Folded = c.Folded || kind != walk.Shown
	}
}

// lineAt returns the line at a place in etcd's source, or nil if c does not contain it.
func (c *code) lineAt(place walk.Place) *codeLine {
	i := place.Line - c.Lines[0].N
	if place.Tag != c.Tag || place.Path != c.Path || i < 0 || i >= len(c.Lines) {
		return nil
	}
	return &c.Lines[i]
}

// addNotes adds the notes that belong to the lines of c, and returns the numbers of those lines.
func (c *code) addNotes(notes []note) (noted []int) {
	for _, n := range notes {
		if line := c.lineAt(n.Place); line != nil {
			line.Notes = append(line.Notes, n)
			noted = append(noted, line.N)
		}
	}
	return noted
}

// sourceFile returns the code of a whole file. Each declaration links to the walks that discuss it.
func (c *companion) sourceFile(p *page, file, source string) code {
	whole := newCode(p, file, strings.TrimSuffix(source, "\n"), 1)

	declared, _ := walk.Declarations(c.Project, file) // show the file even if it does not parse
	for _, w := range p.book.walks {
		for i, s := range w.Stops {
			isInFile := s.Path == file || w.Chapter+"/"+s.Path == file
			if n := declared[s.Symbol].Line; !w.IsLesson() && isInFile && n > 0 && n <= len(whole.Lines) {
				line := &whole.Lines[n-1]
				line.Walks = append(line.Walks, link{Text: w.ID, URL: p.Link(w.File() + "#" + stopID(i+1))})
			}
		}
	}

	for i, line := range whole.Lines {
		if m := reportsHop.FindStringSubmatch(string(line.HTML)); m != nil {
			// The value of a hop.Step constant is its name in lower case, with a hyphen before "up".
			step := hop.Step(strings.ToLower(strings.Replace(m[1], "Up", "-up", 1)))
			whole.Lines[i].Hop = trail.Meaning(step).In(p.In)
			for symbol, d := range declared {
				if d.Contains(line.N) {
					whole.Lines[i].HopID = symbol + "-" + string(step)
				}
			}
		}
	}
	return whole
}

// reportsHop matches a line of code that adds a step to a request's trace. It captures the name of the
// step's hop.Step constant.
var reportsHop = regexp.MustCompile(`At\w*\(.*?\bhop\.([A-Z]\w+)`)

// goBlock matches a block of Go code in rendered Markdown. It captures the opening tag and the escaped code.
var goBlock = regexp.MustCompile(`(<code class="language-go">)([^<]*)`)

// highlightBlock adds syntax highlighting to a match of goBlock.
func highlightBlock(block string) string {
	m := goBlock.FindStringSubmatch(block)
	return m[1] + highlight(html.UnescapeString(m[2]))
}

// highlight converts Go source to HTML, with keywords in <b>, comments in <i>, and strings and numbers in <u>.
// The style sheet gives them their colors. Short tags keep the static site small.
func highlight(source string) string {
	source = strings.ReplaceAll(strings.ToValidUTF8(source, "�"), "\r", "")
	file := token.NewFileSet().AddFile("", -1, len(source))
	var s scanner.Scanner
	s.Init(file, []byte(source), nil, scanner.ScanComments)

	var out strings.Builder
	copied := 0 // the number of bytes of source that have been written to out
	for pos, kind, text := s.Scan(); kind != token.EOF; pos, kind, text = s.Scan() {
		var begin, end string
		switch {
		case kind.IsKeyword():
			begin, end = "<b>", "</b>"
		case kind == token.COMMENT:
			begin, end = "<i>", "</i>"
		case kind.IsLiteral() && kind != token.IDENT:
			begin, end = "<u>", "</u>"
		default:
			continue
		}

		// A comment or a string may span several lines, and each line has to be complete HTML.
		inside := strings.ReplaceAll(html.EscapeString(text), "\n", end+"\n"+begin)
		offset := file.Offset(pos)
		out.WriteString(html.EscapeString(source[copied:offset]))
		out.WriteString(begin + inside + end)
		copied = offset + len(text)
	}
	out.WriteString(html.EscapeString(source[copied:]))
	return out.String()
}
