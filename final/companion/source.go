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
	"insideetcd/ch01-intro/support/walk"
)

// code is lines of a file, for the template "code".
type code struct {
	Folder, File string
	URL          string // of the whole file
	Lines        []codeLine
	Folded       bool   // some lines are not Shown
	SolutionOf   string // the labs that leave this code to the learner
}

type codeLine struct {
	N      int
	HTML   template.HTML
	Shown  bool   // while the code is folded
	Gap    bool   // see walk.Gap
	Closed bool   // the block that it begins is folded away
	Change string // by a planted bug: cut or added
	Hop    string // what a request has reached at this line
	Walks  []link // that have a stop at this line
}

func newCode(p *page, file, source string, first int) code {
	c := code{URL: p.Link(file)}
	c.Folder, c.File = path.Split(file)
	for i, line := range highlight(source) {
		c.Lines = append(c.Lines, codeLine{N: first + i, HTML: line})
	}
	return c
}

// sourceFile returns a whole file. Its declarations lead back to the walks that stop at them.
func (c *companion) sourceFile(p *page, file, source string) code {
	whole := newCode(p, file, strings.TrimSuffix(source, "\n"), 1)
	declared, _ := walk.Declarations(c.Project, file) // a file that does not parse can still be read
	for _, w := range p.book.walks {
		for i, s := range w.Stops {
			isInFile := s.Path == file || w.Chapter+"/"+s.Path == file
			if n := declared[s.Symbol].Line; isInFile && n > 0 && n <= len(whole.Lines) {
				line := &whole.Lines[n-1]
				line.Walks = append(line.Walks, link{Text: w.ID, URL: p.Link(w.File() + "#" + stopID(i+1))})
			}
		}
	}
	for i, line := range whole.Lines {
		if m := reportsHop.FindStringSubmatch(string(line.HTML)); m != nil {
			step := hop.Step(strings.ToLower(strings.Replace(m[1], "Up", "-up", 1)))
			whole.Lines[i].Hop = trail.Meaning(step).In(p.In)
		}
	}
	return whole
}

var reportsHop = regexp.MustCompile(`At\w*\(.*\bhop\.([A-Z]\w+)`)

// highlight returns each line as HTML. Code has weight and shade, and no hue: that belongs to the terms.
func highlight(source string) []template.HTML {
	source = strings.ReplaceAll(strings.ToValidUTF8(source, "�"), "\r", "")
	file := token.NewFileSet().AddFile("", -1, len(source))
	var s scanner.Scanner
	s.Init(file, []byte(source), nil, scanner.ScanComments)
	var out strings.Builder
	copied := 0 // the number of bytes of source that have been written to out
	for pos, kind, text := s.Scan(); kind != token.EOF; pos, kind, text = s.Scan() {
		begin, end := "<b>", "</b>"
		if kind == token.COMMENT {
			begin, end = "<i>", "</i>"
		} else if !kind.IsKeyword() {
			continue
		}
		inside := strings.ReplaceAll(html.EscapeString(text), "\n", end+"\n"+begin)
		offset := file.Offset(pos)
		out.WriteString(html.EscapeString(source[copied:offset]))
		out.WriteString(begin + inside + end)
		copied = offset + len(text)
	}
	out.WriteString(html.EscapeString(source[copied:]))

	var lines []template.HTML
	for line := range strings.SplitSeq(out.String(), "\n") {
		lines = append(lines, template.HTML(line))
	}
	return lines
}
