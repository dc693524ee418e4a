package companion

import (
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"

	"insideetcd/final/course/walk"
)

// versions holds etcd's code for one section of a walk. It is the data for the template "versions".
type versions struct {
	Book, Today []code
}

// A note is a remark of ours that is shown next to a line of etcd's code.
type note struct {
	walk.Place
	Step string        // the number of the step in the walk's text, if the note comes from a numbered list
	HTML template.HTML // empty if the line is only highlighted

	// Above is true if the note introduces the code that begins at its line, and false if it explains that one line.
	Above bool
}

var (
	// markdownLink captures the text, the URL and the optional title of a link to another site.
	markdownLink = regexp.MustCompile(`\[((?:[^][]|\[[^][]*\])+)\]\((https://[^\s)]+)\s*"?([^"()]*)"?\)`)

	// openStep matches text that ends within an item of a numbered list, and captures the item's number.
	openStep = regexp.MustCompile(`(?m)^(\d+)\. .*(?:\n +.*)*\z`)
)

// linkNotes returns a note for each link in prose that leads to a line of etcd. The note is the link's title,
// which may be empty.
func linkNotes(prose string) (notes []note) {
	for _, at := range markdownLink.FindAllStringSubmatchIndex(prose, -1) {
		place, ok := walk.PlaceAt(prose[at[4]:at[5]])
		if !ok || place.Line == 0 {
			continue
		}

		n := note{Place: place, HTML: markdown(prose[at[6]:at[7]])}
		if m := openStep.FindStringSubmatch(prose[:at[0]]); m != nil {
			n.Step = m[1]
		}
		notes = append(notes, n)
	}
	return notes
}

// fieldNotes returns the notes on the fields of all structs. The note for a group of fields follows the last one.
func (c *companion) fieldNotes(p *page) []note {
	p.book.fieldsOnce.Do(func() {
		for _, r := range c.bridge() {
			if !r.IsFields || len(r.Book) == 0 {
				continue
			}
			text := r.Note.In(p.In)
			if _, fields := r.Fields(); len(r.Book) > 1 {
				text = fields + " — " + text
			}
			p.book.fields = append(p.book.fields, note{Place: r.Book[len(r.Book)-1], HTML: markdown(text)})
		}
	})
	return p.book.fields
}

// functionNotes returns the notes on all functions, and on their phases.
func (c *companion) functionNotes(p *page) []note {
	p.book.functionsOnce.Do(func() {
		for _, f := range c.functions() {
			for _, n := range append([]walk.Note{f.Note}, f.Phases...) {
				rendered := note{Place: n.Place, HTML: markdown(n.Text.In(p.In)), Above: true}
				p.book.functions = append(p.book.functions, rendered)
			}
		}
	})
	return p.book.functions
}

// addVersions adds etcd's code to the sections of a walk. A stop shows the declarations that the bridge lists for
// it, and any others into which its text links. The list of functions shows each of them in full.
func (c *companion) addVersions(p *page, r *reading, files fs.FS) {
	var structs, functions []walk.Place
	for _, rows := range c.bridge().Structs(r.Walk) {
		structs = append(structs, rows[0].Book[0])
	}
	for _, f := range r.Functions(c.functions()) {
		functions = append(functions, f.Place)
	}

	for i, part := range r.Parts {
		if part.ID == fieldsID {
			r.Parts[i].Versions = c.versionsOf(p, files, structs, nil)
		}
		if part.ID == functionsID {
			r.Parts[i].Versions = c.versionsOf(p, files, functions, nil)
		}
		if part.Number > 0 {
			stop := r.Stops[part.Number-1]
			file := walk.Find(c.Project, r.Chapter, stop.Path)
			book, today := c.bridge().About(r.Walk, file, stop.Symbol).Places()
			notes := linkNotes(r.SectionAt(stop.Line).Text.Prose())
			r.Parts[i].Versions = c.versionsOf(p, files, append(book, today...), notes)
		}
	}
}

// versionsOf returns the declarations that contain the given places and notes, or nil if there are none.
func (c *companion) versionsOf(p *page, files fs.FS, places []walk.Place, notes []note) *versions {
	for _, n := range notes {
		places = append(places, n.Place)
	}

	var v versions
	var shown []walk.Declaration
	for _, place := range places {
		d, ok := c.etcd.declarationAt(files, place)
		if !ok || slices.Contains(shown, d) {
			continue
		}
		shown = append(shown, d)

		listing := newEtcdCode(p, d.File, d.Source, d.FirstLine)
		listing.URL += fmt.Sprint("#L", d.Line)
		listing.addNotes(c.fieldNotes(p))
		phases := listing.addNotes(c.functionNotes(p))
		if linked := listing.addNotes(notes); len(linked) > 0 && isLongFunction(d) {
			listing.fold(d.SelectAround(append(linked, phases...)))
		}
		if place.Tag == walk.BookTag {
			v.Book = append(v.Book, listing)
		} else {
			v.Today = append(v.Today, listing)
		}
	}
	if shown == nil {
		return nil
	}
	return &v
}

// isLongFunction reports whether d is a function that does not fit on a large screen.
func isLongFunction(d walk.Declaration) bool {
	return strings.Contains("\n"+d.Source, "\nfunc ") && strings.Count(d.Source, "\n") > 60
}

// declarationAt returns the declaration that contains a place.
func (e *etcdSource) declarationAt(files fs.FS, place walk.Place) (walk.Declaration, bool) {
	for _, d := range e.declarations(files, place.File()) {
		if d.Contains(place.Line) {
			return d, true
		}
	}
	return walk.Declaration{}, false
}

// declarations returns the declarations in a file in the order of their lines, or none if the file is missing.
func (e *etcdSource) declarations(files fs.FS, name string) []walk.Declaration {
	if cached, ok := e.parsed.Load(name); ok {
		return cached.([]walk.Declaration)
	}
	declared, _ := walk.Declarations(files, name)
	all := slices.SortedFunc(maps.Values(declared), func(a, b walk.Declaration) int { return a.Line - b.Line })
	e.parsed.Store(name, all)
	return all
}
