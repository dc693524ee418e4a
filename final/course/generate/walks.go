package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer/html"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/walk"
)

var (
	chapterWord = lang.Text{EN: "Chapter %c", ZH: "第%c章"}
	ourCode     = lang.Text{EN: "This project's code is `%s`, in %s. ", ZH: "本專案對應的程式碼是%[2]s中的`%[1]s`。"}
	demoCode    = lang.Text{EN: "The demo's code is `%s`, in %s. ", ZH: "示範的程式碼是%[2]s中的`%[1]s`。"}
	unfold      = lang.Text{EN: "Show the differences", ZH: "展開"}
	inEtcd      = lang.Text{EN: "In etcd's source: %s", ZH: "etcd的原始碼：%s"}
	bothTimes   = lang.Text{EN: "3.3 %s · today (3.7) %s", ZH: "3.3 %s · 現在（3.7） %s"}
	onlyHere    = lang.Text{EN: "no counterpart; only this project has this code", ZH: "沒有對應的部分，這段程式碼只有本專案有"}

	sideBySide = lang.Text{
		EN: "*To read this walk next to etcd's source, open it in the web pages: `go run ./final/cmd/cluster -open`.*",
		ZH: "*想對照etcd的原始碼閱讀，可以執行`go run ./final/cmd/cluster -open`，在網頁中打開本篇。*",
	}

	functionsHeading = lang.Text{EN: "## The book's functions", ZH: "## 書中的函式"}
	notesHead        = lang.Text{
		EN: "<details><summary>What they do in etcd %s, in reading order</summary>",
		ZH: "<details><summary>按閱讀順序逐個講解（etcd %s）</summary>",
	}
	functionItem = lang.Text{EN: "%d. [`%s`](%s) (%s): %s", ZH: "%d. [`%s`](%s)（%s）：%s"}
	phaseItem    = lang.Text{EN: "- [From line %d](%s): %s", ZH: "- [第%d行起](%s)：%s"}
	placesHead   = lang.Text{
		EN: "<details><summary>Where they are in etcd %s, in %s, and in this project</summary>\n\n| 3.3 | today | this project | note |",
		ZH: "<details><summary>它們在etcd %s、%s和本專案中的位置</summary>\n\n| 3.3 | 現在 | 本專案 | 說明 |",
	}
	structsHeading = lang.Text{EN: "## The structs of etcd 3.3 and their fields", ZH: "## etcd 3.3的結構體與欄位"}
	fieldsHead     = lang.Text{
		EN: "<details><summary><code>%s</code>, %d fields</summary>\n\n| field in %s | what it is for |",
		ZH: "<details><summary><code>%s</code>，%d個欄位</summary>\n\n| %s中的欄位 | 作用 |",
	}
	walksAndLabs = lang.Text{
		EN: "## Walks and labs\n\nThe walks follow the book section by section, and go into the details that this lesson leaves out.\n\n| walk | what it answers |",
		ZH: "## 導讀與實驗\n\n導讀按照書的章節逐節展開，講解本課略過的細節。\n\n| 導讀 | 回答的問題 |",
	}
	labsIntro = lang.Text{
		EN: "In the labs, you write parts of this chapter's code yourself.",
		ZH: "在實驗中，你可以親手寫出本章的部分程式碼。",
	}
)

// generated wraps text in the markers that distinguish it from the hand-written parts of a page. The
// name may be empty.
func generated(name, text string) string {
	return "<!-- " + strings.TrimSpace("generated "+name) + " -->\n" + text + "\n<!-- end -->"
}

var appliesRule = regexp.MustCompile(`(?s)func \(s \*Server\).*\bRule[A-Z]`)

// walks returns the text of every lesson and every walk in every language, with its generated parts
// filled in.
func walks(top fs.FS) (output, error) {
	english, walksErr := walk.Read(top, lang.English)
	bridge, bridgeErr := walk.ReadBridge(top)
	functions, functionsErr := walk.ReadFunctions(top)
	emptied, labsErr := walk.EmptiedByLabs(top)
	paths, pathsErr := walk.ReadPaths(top)
	errs := []error{walksErr, bridgeErr, functionsErr, labsErr, pathsErr}
	comments := walk.ReadComments(top)

	// Only the English walks say which lines of code to show, so all languages use their excerpts.
	code := map[string][]stopCode{}
	var sources []string
	for _, w := range english {
		for _, s := range w.Stops {
			c, err := codeOf(top, bridge, w, s)
			errs = append(errs, err)
			c.labs = emptied[path.Dir(c.file)+" "+s.Symbol]
			c.comments = comments
			code[w.ID] = append(code[w.ID], c)
			sources = append(sources, c.source)
		}
		for _, cue := range w.Cues {
			if cue.Code.First != "" {
				_, err := w.LinesOf(top, cue) // only check that the anchor still matches
				errs = append(errs, err)
			}
		}
	}

	// The playground shows the methods that apply the rules of the Raft paper.
	inPaper, _ := walk.Declarations(top, "ch02-raft/paper") // ruleTable reports any error
	for _, d := range inPaper {
		if appliesRule.MatchString(d.Source) {
			sources = append(sources, d.Source)
		}
	}

	files := output{walk.CommentsFile: commentTable(comments, sources)}
	for _, l := range lang.All {
		all, err := walksIn(top, l)
		// Mistakes in English were reported above, and Simplified Chinese is derived from Traditional.
		if l == lang.Traditional {
			errs = append(errs, err)
		}
		for i, w := range all {
			if len(code[w.ID]) != len(w.Stops) {
				continue // the English page has a mistake, which was reported above
			}
			var parts []string
			if w.IsLesson() {
				parts = append(lessonParts(w, code[w.ID]), listOfWalksAndLabs(top, w, all))
			} else {
				parts = walkParts(w, code[w.ID], bridge, functions)
				parts = slices.Insert(parts, 1, pathsThrough(top, w, paths)) // after the introduction
			}
			files[w.File()] = page(w, navigation(all, i), parts)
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

// stopCode holds the language-independent parts of a [walk.Stop].
type stopCode struct {
	file     string   // the file that contains the stop's declaration
	symbol   string   // the name of the declaration
	source   string   // the whole declaration
	excerpt  []string // the lines of code to show
	omitted  bool     // see walk.Stop.NoExcerpt
	comments walk.Comments
	rows     walk.Bridge // the corresponding places in etcd's source
	labs     []string    // the labs in which students write this function themselves
}

// isDemo reports whether the code belongs to a demo, rather than to the chapter's layer.
func (c stopCode) isDemo() bool { return strings.Contains(c.file, "/demo/") }

// codeOf looks up the code to show for the stop s of w. It returns an error if the declaration does not
// exist, or lacks the lines that s selects. A walk's stop must also have a row in bridge, the table that
// maps our code to etcd's.
func codeOf(top fs.FS, bridge walk.Bridge, w walk.Walk, s walk.Stop) (stopCode, error) {
	d, err := w.Declaration(top, s)
	if err != nil {
		return stopCode{file: s.Path}, err
	}

	c := stopCode{file: d.File, symbol: s.Symbol, source: d.Source, omitted: s.NoExcerpt}
	c.rows = bridge.About(w, d.File, s.Symbol)
	c.excerpt, err = d.Excerpt(s.Spans)
	if err != nil {
		return c, fmt.Errorf("%s:%d: %w", w.File(), s.Line, err)
	}
	if len(c.rows) == 0 && !w.IsLesson() {
		pkg := path.Base(path.Dir(d.File))
		return c, fmt.Errorf("%s:%d: add a row with %s.%s to %s", w.File(), s.Line, pkg, s.Symbol, walk.BridgeFile)
	}
	return c, nil
}

var (
	emptyLines = regexp.MustCompile(`\n{3,}`)
	brackets   = strings.NewReplacer("[", `\[`, "]", `\]`)
)

// page returns the complete Markdown text of w, given the parts that follow its title. The text is rebuilt
// from the parsed page, so even the hand-written parts come out in a standard layout, much as source code
// does with gofmt.
func page(w walk.Walk, navigation string, parts []string) []byte {
	text := strings.Join(slices.Concat([]string{navigation, "# " + w.Title, w.Layer}, parts, []string{navigation}), "\n\n")

	cues := w.Cues
	text = walk.CueComment.ReplaceAllStringFunc(text, func(comment string) string {
		cue := cues[0]
		cues = cues[1:]
		if cue.Figure == "" {
			return comment
		}
		description := strings.Join(append([]string{cue.Sentence}, cue.Notes...), " ")
		image := "!" + linkTo(w.File(), brackets.Replace(description), cue.Figure)
		return comment + "\n" + generated("figure", image+"\n\n*"+cue.Sentence+"*")
	})
	return []byte(emptyLines.ReplaceAllString(text, "\n\n") + "\n")
}

// walkParts returns the headings and texts of a walk, with the generated parts between them.
func walkParts(w walk.Walk, code []stopCode, bridge walk.Bridge, functions []walk.Function) (parts []string) {
	var headings []string
	for _, s := range w.Sections {
		if s.Kind == walk.AtStop {
			headings = append(headings, stopHeading(s, code[s.Stop-1]))
		}
	}

	rows := bridge.Of(w)
	for _, s := range w.Sections {
		heading, text := "## "+s.Heading, walk.LinkStops(s.Text.Markdown, headings)
		switch s.Kind {
		case walk.Intro:
			parts = append(parts, text+"\n\n"+generated("hint", sideBySide.In(w.In)))

		case walk.TryIt:
			parts = append(parts, heading, text, fieldTables(w.In, bridge.Structs(w)))

		case walk.AtStop:
			stop, c := w.Stops[s.Stop-1], code[s.Stop-1]
			links := generated("", counterparts(c.rows, w.In))
			listing := excerpt(w, c, walk.LinkStops(stop.Difference, headings))
			parts = append(parts, "## "+headings[s.Stop-1]+stopComments(stop), text, links, listing)

			// The table at the end of the page repeats a row of this stop only if the row has a note.
			rows = slices.DeleteFunc(rows, func(r walk.Row) bool {
				shown := slices.ContainsFunc(c.rows, func(at walk.Row) bool { return reflect.DeepEqual(at, r) })
				return shown && r.Note.EN == ""
			})

		case walk.Differences:
			begin := generated("", "<details><summary>"+unfold.In(w.In)+"</summary>\n")
			parts = append(parts, heading, begin, text, generated("", "</details>\n"))

		case walk.Think:
			if lists := functionList(w, functions) + functionTable(w, rows); lists != "" {
				parts = append(parts, generated("", functionsHeading.In(w.In)+"\n"+lists))
			}
			parts = append(parts, heading, text)

		default:
			parts = append(parts, heading, text)
		}
	}
	return parts
}

// stopHeading returns the heading of a stop, which names the first of etcd's declarations that correspond to c.
// If a stop demonstrates a part of Go's standard library, its subject is not in etcd, and the heading names nothing.
func stopHeading(s walk.Section, c stopCode) string {
	heading := fmt.Sprintf("%d. %s", s.Stop, s.Heading)
	if c.isDemo() && strings.Contains(s.Text.Markdown, "github.com/golang/go/") {
		return heading
	}

	for _, place := range slices.Concat(c.rows.Places()) {
		if place.Symbol != "" {
			return heading + " · `" + place.Symbol + "`"
		}
	}
	return heading
}

// stopComments returns the comments about a stop's code, which follow its heading.
func stopComments(stop walk.Stop) (lines string) {
	comment := func(name, value string) {
		if value != "" {
			lines += "\n<!-- " + name + ": " + value + " -->"
		}
	}
	comment("ours", stop.Path+" "+stop.Symbol)
	comment("differs", stop.Difference)
	comment("recording", stop.Recording)
	if stop.NoExcerpt {
		lines += "\n" + walk.NoExcerptComment
	}
	for _, span := range stop.Spans {
		comment("code", span.String())
	}
	return lines
}

// lessonParts returns the headings and texts of a lesson, with code after each excerpt comment.
func lessonParts(w walk.Walk, code []stopCode) (parts []string) {
	for _, s := range w.Sections {
		if s.Kind != walk.Intro {
			parts = append(parts, "## "+s.Heading)
		}
		parts = append(parts, walk.ExcerptComment.ReplaceAllStringFunc(s.Text.Markdown, func(comment string) string {
			c := code[0]
			code = code[1:]
			return comment + "\n" + excerpt(w, c, "")
		}))
	}
	return parts
}

// listOfWalksAndLabs returns the last section of a lesson. It lists the chapter's walks, each with the
// first two questions that it answers, and the chapter's labs. It returns "" if there are no walks.
func listOfWalksAndLabs(top fs.FS, lesson walk.Walk, all []walk.Walk) string {
	rows := ""
	for _, w := range all {
		if w.Chapter == lesson.Chapter && !w.IsLesson() {
			questions := w.Questions[:min(2, len(w.Questions))]
			rows += "| " + linkTo(lesson.File(), w.Title, w.File()) + " | " + strings.Join(questions, "<br>") + " |\n"
		}
	}
	if rows == "" {
		return ""
	}

	list := walksAndLabs.In(lesson.In) + "\n|---|---|\n" + rows + "\n" + labsIntro.In(lesson.In) + "\n\n"
	for _, lab := range walk.Labs(top, lesson.ID) {
		text, _ := readGuide(top, lab+"/README", lesson.In) // the guides function reports a missing file
		list += "- " + linkTo(lesson.File(), walk.TitleOf(text), lesson.In.Document(lab+"/README")) + "\n"
	}
	return generated("", list)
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

// navigation returns the line of links at the top and bottom of the page all[i]. The links lead to the
// previous page, the chapter's lesson, the next page, and this page in the other languages.
func navigation(all []walk.Walk, i int) string {
	w := all[i]
	previous, next := walk.Neighbors(all, i)
	var links []string
	if previous.ID != "" {
		links = append(links, linkTo(w.File(), "← "+previous.Title, previous.File()))
	}
	if !w.IsLesson() {
		chapter := fmt.Sprintf(chapterWord.In(w.In), w.ID[0])
		links = append(links, linkTo(w.File(), chapter, w.In.Document(w.Chapter+"/README")))
	}
	if next.ID != "" {
		links = append(links, linkTo(w.File(), next.Title+" →", next.File()))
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

// excerpt formats the code in c as a Markdown code block for the page w, below a line that says where the code is. If
// the code differs from etcd's, the block is folded under the sentence that says how. If it is the solution to a lab
// exercise, the marker comment before the block names the lab, so that "labs start" can remove the block.
func excerpt(w walk.Walk, c stopCode, difference string) string {
	file := linkTo(w.File(), strings.TrimPrefix(c.file, w.Chapter+"/"), c.file)
	sentence := ourCode
	if c.isDemo() {
		sentence = demoCode
	}
	source := fmt.Sprintf(sentence.In(w.In), c.symbol, file)
	if c.omitted {
		return generated("code", strings.TrimSpace(source+difference))
	}

	marker := "code"
	if c.labs != nil {
		marker += ", a solution of " + strings.Join(c.labs, " ")
	}
	language := strings.TrimPrefix(path.Ext(c.file), ".")
	code := c.comments.Translate(strings.Join(c.excerpt, "\n"), w.In)
	block := "```" + language + "\n" + code + "\n```"
	if difference != "" {
		block = "<details><summary>" + inlineHTML(difference) + "</summary>\n\n" + block + "\n\n</details>"
	}
	return generated(marker, strings.TrimSpace(source)+"\n\n"+block)
}

// inlineHTML converts a sentence to HTML, because code hosts do not render Markdown within a summary.
func inlineHTML(markdown string) string {
	var out strings.Builder
	source := []byte(markdown)
	_ = html.New().Render(&out, source, parser.New().Parse(source)) // writing to a strings.Builder never fails
	return strings.TrimSuffix(strings.TrimPrefix(out.String(), "<p>"), "</p>\n")
}

// counterparts returns the line at the end of a stop that links to the corresponding code in etcd, both
// in the version that the book describes (3.3) and in the current version.
func counterparts(rows walk.Bridge, l lang.Language) string {
	book, today := rows.Places()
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
			links = append(links, "["+strings.TrimSpace(text)+"]("+p.URL()+")")
		}
	}
	return orDash(links)
}

func orDash(links []string) string { return cmp.Or(strings.Join(links, ", "), "–") }

// functionList returns a collapsed list of the functions that belong to w, with their notes and phases. It returns ""
// if there are none.
func functionList(w walk.Walk, functions []walk.Function) string {
	var list strings.Builder
	for i, f := range w.Functions(functions) {
		fmt.Fprintf(&list, functionItem.In(w.In)+"\n", i+1, f.Symbol, f.URL(), f.Path, f.Text.In(w.In))
		for _, phase := range f.Phases {
			fmt.Fprintf(&list, "    "+phaseItem.In(w.In)+"\n", phase.Line, phase.URL(), phase.Text.In(w.In))
		}
	}
	if list.Len() == 0 {
		return ""
	}
	return "\n" + fmt.Sprintf(notesHead.In(w.In), walk.BookTag) + "\n\n" + list.String() + "\n</details>\n"
}

// functionTable returns a collapsed table that shows where each function discussed in the book is found
// in etcd 3.3, in the current version of etcd, and in this project. It returns "" if there are no rows.
func functionTable(w walk.Walk, rows walk.Bridge) string {
	if len(rows) == 0 {
		return ""
	}

	table := "\n" + fmt.Sprintf(placesHead.In(w.In), walk.BookTag, walk.TodayTag) + "\n|---|---|---|---|\n"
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

// fieldTables returns a section with a collapsed table for each struct, or "" if there are no structs.
func fieldTables(l lang.Language, structs []walk.Bridge) string {
	if structs == nil {
		return ""
	}

	section := structsHeading.In(l) + "\n"
	for _, rows := range structs {
		name, _ := rows[0].Fields()
		all, _ := rows.Places()
		file := "[" + all[0].Path + "](" + all[0].URL() + ")"
		section += "\n" + fmt.Sprintf(fieldsHead.In(l), name, len(all), file) + "\n|---|---|\n"
		for _, r := range rows {
			_, fields := r.Fields()
			section += fmt.Sprintf("| %s | %s |\n", fields, r.Note.In(l))
		}
		section += "\n</details>\n"
	}
	return generated("", section)
}
