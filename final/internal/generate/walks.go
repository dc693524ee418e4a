package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"reflect"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/walk"
)

var (
	chapterWord = lang.Text{EN: "Chapter %c", ZH: "第%c章"}
	solution    = lang.Text{EN: "The code: a solution of lab %s", ZH: "程式碼：這是實驗%s的解答"}
	inEtcd      = lang.Text{EN: "In etcd's source: %s", ZH: "etcd的原始碼：%s"}
	bothTimes   = lang.Text{EN: "3.3 %s · today (3.7) %s", ZH: "3.3 %s · 現在（3.7） %s"}
	onlyHere    = lang.Text{EN: "no counterpart; this code is only here", ZH: "沒有對應的部分，這段程式碼只有本專案有"}
	functions   = lang.Text{
		EN: "## The book's functions\n\n<details><summary>Where they are in etcd %s, in %s, and here</summary>\n\n| 3.3 | today | here | note |",
		ZH: "## 書中的函式\n\n<details><summary>它們在etcd %s、%s和本專案中的位置</summary>\n\n| 3.3 | 現在 | 本專案 | 說明 |",
	}
)

// generated wraps text in the markers that distinguish it from the hand-written parts of a page. The
// name may be empty.
func generated(name, text string) string {
	return "<!-- " + strings.TrimSpace("generated "+name) + " -->\n" + text + "\n<!-- end -->"
}

// walks returns the text of every walk (a guided tour of the code) in every language, with its generated
// parts filled in.
func walks(top fs.FS) (output, error) {
	english, walksErr := walk.Read(top, lang.English)
	bridge, bridgeErr := walk.ReadBridge(top)
	emptied, labsErr := walk.EmptiedByLabs(top)
	errs := []error{walksErr, bridgeErr, labsErr}

	// Only the English walks say which lines of code to show, so all languages use their excerpts.
	code := map[string][]stopCode{}
	for _, w := range english {
		for _, s := range w.Stops {
			c, err := codeOf(top, bridge, w, s)
			errs = append(errs, err)
			c.labs = emptied[path.Dir(c.file)+" "+s.Symbol]
			code[w.ID] = append(code[w.ID], c)
		}
		for _, cue := range w.Cues {
			if cue.Code.First != "" {
				_, err := w.LinesOf(top, cue) // only check that the anchor still matches
				errs = append(errs, err)
			}
		}
	}

	files := output{}
	for _, l := range lang.All {
		all, err := walksIn(top, l)
		// Mistakes in English were reported above, and Simplified Chinese is derived from Traditional.
		if l == lang.Traditional {
			errs = append(errs, err)
		}
		for i, w := range all {
			files[w.File()] = []byte(page(w, navigation(all, i), code[w.ID], bridge.Of(w)))
		}
	}
	return files, errors.Join(errs...)
}

// walksIn is like [walk.Read], except that it produces the Simplified Chinese walks by converting the
// Traditional ones instead of reading them.
func walksIn(top fs.FS, l lang.Language) ([]walk.Walk, error) {
	if l != lang.Simplified {
		return walk.Read(top, l)
	}

	all, err := walk.Read(top, lang.Traditional)
	for i, w := range all {
		text, _ := fs.ReadFile(top, w.File()) // walk.Read has just read this file
		w.In = l
		// The converted text parses too, because the headings that Parse expects are converted the
		// same way.
		all[i], _ = walk.Parse(w, lang.Simplify(string(text)))
	}
	return all, err
}

// stopCode holds the language-independent parts of a [walk.Stop], which is the section of a guided tour
// that presents one declaration.
type stopCode struct {
	file    string      // the file that contains the stop's declaration
	excerpt []string    // the lines of code to show
	rows    walk.Bridge // the corresponding places in etcd's source
	labs    []string    // the labs in which students write this function themselves
}

// codeOf looks up the code to show for s, a section of the guided tour w that presents one declaration.
// It returns an error if the declaration does not exist, lacks the lines that s selects, or has no row
// in bridge, the table that maps our code to etcd's.
func codeOf(top fs.FS, bridge walk.Bridge, w walk.Walk, s walk.Stop) (stopCode, error) {
	d, err := w.Declaration(top, s)
	if err != nil {
		return stopCode{file: s.Path}, err
	}

	c := stopCode{file: d.File, rows: bridge.About(w, d)}
	c.excerpt, err = d.Excerpt(s.Spans)
	if err != nil {
		return c, fmt.Errorf("%s:%d: %w", w.File(), s.Line, err)
	}
	if len(c.rows) == 0 {
		pkg := path.Base(path.Dir(d.File))
		return c, fmt.Errorf("%s:%d: add a row with %s.%s to %s", w.File(), s.Line, pkg, s.Symbol, walk.BridgeFile)
	}
	return c, nil
}

// page returns the complete Markdown text of w. The text is rebuilt from the parsed page, so even the
// hand-written parts come out in a standard layout, much as source code does with gofmt.
func page(w walk.Walk, navigation string, code []stopCode, rows walk.Bridge) string {
	parts := []string{navigation, "# " + w.Title, w.Intro.Markdown, examplePart(w.Try)}
	if len(w.Cues) > 0 {
		parts = append(parts, generated("", figure(w.File(), w)))
	}

	for i, s := range w.Stops {
		c := code[i]
		heading := fmt.Sprintf("## %d. %s · %s `%s`", i+1, s.Subject, linkTo(w.File(), s.Path, c.file), s.Symbol)
		for _, span := range s.Spans {
			heading += "\n<!-- code: " + strings.TrimSuffix(span.First+" … "+span.Last, " … ") + " -->"
		}
		parts = append(parts, heading, excerpt(c, w.In), s.Text.Markdown, generated("", counterparts(c.rows, w.In)))

		// The table at the end of the page repeats a row of this stop only if the row has a note.
		rows = slices.DeleteFunc(rows, func(r walk.Row) bool {
			shown := slices.ContainsFunc(c.rows, func(at walk.Row) bool { return reflect.DeepEqual(at, r) })
			return shown && r.Note.EN == ""
		})
	}

	for _, e := range w.Examples()[1:] { // the first example is w.Try
		parts = append(parts, examplePart(e))
	}
	if len(rows) > 0 {
		parts = append(parts, generated("", functionTable(w, rows)))
	}
	parts = append(parts, "## "+walk.ThinkHeading.In(w.In), w.Think.Markdown, navigation)

	parts = slices.DeleteFunc(parts, func(p string) bool { return p == "" })
	return strings.Join(parts, "\n\n") + "\n"
}

// linkTo returns a Markdown link to file with the given text. The link is relative to from, the path of
// the page on which it will appear. Both file and from are relative to the project's root.
func linkTo(from, text, file string) string {
	dir := path.Dir(from)
	up := ""
	for dir != "." && !strings.HasPrefix(file, dir+"/") {
		dir = path.Dir(dir)
		up += "../"
	}
	return "[" + text + "](" + up + strings.TrimPrefix(file, dir+"/") + ")"
}

// figure returns the Markdown that embeds w's figure in the given file, followed by a caption taken
// from w's first [walk.Cue].
func figure(file string, w walk.Walk) string {
	return "!" + linkTo(file, w.Title, w.Figure()) + "\n\n" + w.Cues[0].Sentence
}

// navigation returns the line of links at the top and bottom of the page all[i]. The links lead to the
// previous page, the chapter's README, the next page, and this page in the other languages.
func navigation(all []walk.Walk, i int) string {
	w := all[i]
	var links []string
	if i > 0 {
		links = append(links, linkTo(w.File(), "← "+all[i-1].Title, all[i-1].File()))
	}
	chapter := fmt.Sprintf(chapterWord.In(w.In), w.ID[0])
	links = append(links, linkTo(w.File(), chapter, w.In.Document(w.Chapter+"/README")))
	if i+1 < len(all) {
		links = append(links, linkTo(w.File(), all[i+1].Title+" →", all[i+1].File()))
	}
	return generated("", strings.Join(links, " · ")+" ｜ "+languageLinks(w.In, w.FileIn))
}

// languageLinks returns the links that lead from a page to its translations. The in parameter is the
// page's own language, and file(l) returns the path of the page in language l.
func languageLinks(in lang.Language, file func(lang.Language) string) string {
	var links []string
	for _, l := range slices.Backward(lang.All) {
		if l == in {
			links = append(links, l.Name())
		} else {
			links = append(links, linkTo(file(in), l.Name(), file(l)))
		}
	}
	return strings.Join(links, " · ")
}

// examplePart formats a section that shows commands and their output. It returns "" if the example is
// absent.
func examplePart(e walk.Example) string {
	if e.Heading == "" {
		return ""
	}
	mark := ""
	if e.ByHand {
		mark = "try"
	}
	intro := strings.TrimSpace("## " + e.Heading + "\n\n" + e.Before.Markdown)
	return intro + "\n\n" + fence(mark, e.Commands) + "\n\n" + outputAndText(e)
}

// outputAndText formats an example's output and the text that follows it. A line of output that refers to
// a numbered section of the page (a [walk.Stop]) ends with an arrow and that section's number. The
// arrows are aligned.
func outputAndText(e walk.Example) string {
	width := 0
	for _, line := range e.Output {
		if line.Stop != 0 {
			width = max(width, lang.Width(line.Text))
		}
	}

	var lines []string
	for _, line := range e.Output {
		if line.Stop != 0 {
			line.Text = fmt.Sprintf("%s  ← %d", lang.Pad(line.Text, width), line.Stop)
		}
		lines = append(lines, line.Text)
	}
	return fence("", lines) + "\n\n" + e.Text.Markdown
}

func fence(mark string, lines []string) string {
	return "```" + mark + "\n" + strings.Join(lines, "\n") + "\n```"
}

// excerpt formats the code in c as a Markdown code block. If the code is the solution to a lab exercise,
// the block is collapsed so that readers do not see it by accident. The marker comment before such a
// block names the lab, so that "labs start" can remove the block.
func excerpt(c stopCode, l lang.Language) string {
	code := fence(strings.TrimPrefix(path.Ext(c.file), "."), c.excerpt)
	if c.labs == nil {
		return generated("", code)
	}

	summary := fmt.Sprintf(solution.In(l), strings.Join(c.labs, ", "))
	collapsed := "<details><summary>" + summary + "</summary>\n\n" + code + "\n\n</details>\n"
	return generated("solution of "+strings.Join(c.labs, " "), collapsed)
}

// counterparts returns the line below a code excerpt that links to the corresponding code in etcd, both
// in the version that the book describes (3.3) and in the current version.
func counterparts(rows walk.Bridge, l lang.Language) string {
	var book, today []walk.Place
	for _, r := range rows {
		book = append(book, r.Book...)
		today = append(today, r.Today...)
	}

	where := onlyHere.In(l)
	if len(book)+len(today) > 0 {
		where = fmt.Sprintf(bothTimes.In(l), placeLinks(book), placeLinks(today))
	}
	return "> " + fmt.Sprintf(inEtcd.In(l), where)
}

// placeLinks returns links to places in etcd's source, skipping duplicates. When consecutive places are
// in the same file, only the first link names the file.
func placeLinks(places []walk.Place) string {
	var links []string
	for i, p := range places {
		text := p.Path
		if i > 0 && places[i-1].Path == p.Path {
			text = ""
		}
		if p.Symbol != "" {
			text += " `" + p.Symbol + "`"
		}
		if slices.Index(places, p) == i {
			links = append(links, "["+strings.TrimSpace(text)+"]("+p.URL+")")
		}
	}
	return orDash(links)
}

func orDash(links []string) string { return cmp.Or(strings.Join(links, ", "), "–") }

// functionTable returns a collapsed table that shows where each function discussed in the book is found
// in etcd 3.3, in the current version of etcd, and in this project.
func functionTable(w walk.Walk, rows walk.Bridge) string {
	table := fmt.Sprintf(functions.In(w.In), walk.BookTag, walk.TodayTag) + "\n|---|---|---|---|\n"
	for _, r := range rows {
		var ours []string
		for _, name := range r.Ours {
			ours = append(ours, linkTo(w.File(), "`"+name.Name+"`", name.File))
		}
		table += fmt.Sprintf("| %s | %s | %s | %s |\n",
			placeLinks(r.Book), placeLinks(r.Today), orDash(ours), r.Note.In(w.In))
	}
	return table + "\n</details>\n"
}
