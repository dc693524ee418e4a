package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch01-intro/walk"
)

// tour is a file of CodeTour.
type tour struct {
	Title string `json:"title"`
	Steps []step `json:"steps"`
}

// step is a text in Markdown. The editor shows it at its place, or alone if it has none.
type step struct {
	Title string `json:"title"`
	place
	Description string `json:"description"`
}

var (
	tourTitle = lang.Text{EN: "English: %s", ZH: "中文：%s"}
	stopTitle = lang.Text{EN: "%s, stop %d: %s", ZH: "%s，第%d站：%s"}
)

// generate returns the content of each tour by the name of its file.
func generate(top fs.FS) (map[string][]byte, error) {
	books, _ := fs.Glob(top, "ch*/book") // the pattern is well-formed
	if len(books) == 0 {
		return nil, errors.New("no walks here: run this in the top folder of the repository")
	}
	files := map[string][]byte{}
	for _, book := range books {
		for _, l := range []lang.Language{lang.English, lang.Chinese} {
			t, err := tourOf(top, book, l)
			if err != nil {
				return nil, fmt.Errorf("%s/%w", book, err)
			}
			var text bytes.Buffer
			encoder := json.NewEncoder(&text)
			encoder.SetEscapeHTML(false)
			encoder.SetIndent("", "  ")
			if err := encoder.Encode(t); err != nil {
				return nil, err
			}
			files[fmt.Sprintf("%s.%s.tour", path.Dir(book), l)] = text.Bytes()
		}
	}
	return files, nil
}

// tourOf has for each walk in the folder book one step with what to try, the stops, and one step with the rest.
func tourOf(top fs.FS, book string, l lang.Language) (tour, error) {
	folder, err := fs.Sub(top, book)
	if err != nil {
		return tour{}, err
	}
	sections, err := walk.Read(folder)
	if err != nil {
		return tour{}, err
	}
	t := tour{Title: fmt.Sprintf(tourTitle.In(l), path.Dir(book))}
	add := func(title string, at place, markdown string) {
		t.Steps = append(t.Steps, step{title, at, linksFromTop(book, "### "+title+"\n\n"+markdown)})
	}
	part := func(heading lang.Text, markdown string) string {
		if markdown == "" {
			return ""
		}
		return "\n\n#### " + heading.In(l) + "\n\n" + markdown
	}
	for _, s := range sections {
		w := s.In(l)
		add(s.Number+" "+w.Title, place{}, w.Intro.Markdown+part(walk.TryHeading, example(w.Try)))
		for i, stop := range w.Stops {
			at, err := placeOf(top, path.Dir(book), stop)
			if err != nil {
				return tour{}, fmt.Errorf("%s:%d: %w", w.File, stop.Line, err)
			}
			add(fmt.Sprintf(stopTitle.In(l), s.Number, i+1, cmp.Or(stop.Symbol, stop.Path)), at, stop.Text.Markdown)
		}
		add(s.Number+" "+walk.WithoutHeading.In(l), place{},
			example(w.Without)+part(walk.DiffersHeading, w.Differs.Markdown)+part(walk.ThinkHeading, w.Think.Markdown))
	}
	return t, nil
}

// example returns an example as Markdown. CodeTour makes a link of a line ">> command", which runs it.
func example(e walk.Example) string {
	if e.Commands == nil {
		return e.Text.Markdown
	}
	commands := ">> " + strings.Join(e.Commands, "\n\n>> ")
	if e.ByHand { // one terminal may not be enough
		commands = fence(e.Commands)
	}
	var output []string
	for _, line := range e.Output {
		if line.Stop != 0 {
			line.Text += fmt.Sprintf("    ← %d", line.Stop)
		}
		output = append(output, line.Text)
	}
	return commands + "\n\n" + fence(output) + "\n\n" + e.Text.Markdown
}

func fence(lines []string) string { return "```\n" + strings.Join(lines, "\n") + "\n```" }

var link = regexp.MustCompile(`\]\(([^):#]*[./][^):#]*)(?:#[^)]*)?\)`)

// linksFromTop rewrites the links of a text in dir: in a tour they lead to a file, seen from the top folder.
func linksFromTop(dir, markdown string) string {
	return link.ReplaceAllStringFunc(markdown, func(found string) string {
		return "](./" + path.Join(dir, link.FindStringSubmatch(found)[1]) + ")"
	})
}
