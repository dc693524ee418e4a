package walk

import (
	"fmt"
	"io/fs"
	"iter"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// BridgeFile is the path of the bridge, a table that maps etcd's declarations to this project's and
// back. Its columns are the fields of [Row]. Multiple items in a cell are separated by ", ", and a
// cell with no items contains "-".
//
// If the word "fields" follows the ID of the walk, the row explains one field of a struct in the book's etcd, or
// a few related fields. Such rows list every field of the struct, in order.
const BridgeFile = "final/course/walk/bridge.tsv"

// These are the release tags that the links in [BridgeFile] point to. BookTag is the etcd release that
// the book describes, TodayTag is a current release, and raftTag is the matching release of the Raft
// library, which is now versioned separately.
const (
	BookTag  = "v3.3.8"
	TodayTag = "v3.7.5"
	raftTag  = "v3.7.0"
)

// A Row lists the places where one piece of functionality is implemented, in etcd and in this project.
type Row struct {
	Walk        string  // ID of the walk (guided reading) that explains the functionality
	IsFields    bool    // whether Book lists fields of a struct, which Note explains
	Book, Today []Place // places in the etcd releases BookTag and TodayTag, written as path:symbol:line or path
	Ours        []Name
	Note        lang.Text // may be empty
}

// A Place is a declaration, a line or a whole file in etcd.
type Place struct {
	Tag          string // BookTag or TodayTag
	Path, Symbol string // the files of today's Raft library are under raft/, as they were in etcd 3.3
	Line         int    // 0 for a whole file
}

// Since etcd 3.6, the Raft library has its own repository.
const (
	etcdURL = "https://github.com/etcd-io/etcd/blob/"
	raftURL = "https://github.com/etcd-io/raft/blob/" + raftTag + "/"
)

// File returns the tag and the path of p, as in v3.3.8/raft/log.go.
func (p Place) File() string { return p.Tag + "/" + p.Path }

// URL returns the link to p on GitHub.
func (p Place) URL() string {
	url := strings.Replace(etcdURL+p.File(), etcdURL+TodayTag+"/raft/", raftURL, 1)
	if p.Line > 0 {
		url += fmt.Sprint("#L", p.Line)
	}
	return url
}

// PlaceAt is the inverse of [Place.URL]. It reports false if url does not lead into one of the two releases.
func PlaceAt(url string) (p Place, ok bool) {
	file, ok := strings.CutPrefix(strings.Replace(url, raftURL, etcdURL+TodayTag+"/raft/", 1), etcdURL)
	file, line, _ := strings.Cut(file, "#L")
	p.Tag, p.Path, _ = strings.Cut(file, "/")
	p.Line, _ = strconv.Atoi(line)
	return p, ok && (p.Tag == BookTag || p.Tag == TodayTag)
}

// A Name is a declaration or a whole package in this project.
type Name struct {
	Name string // pkg, pkg.Name or pkg.Type.Member, where pkg is the last element of the import path
	File string // for a package, its folder
	Line int
}

// A Bridge holds the rows of [BridgeFile], the table that maps etcd's declarations to this project's.
// The rows are in the order of the book.
type Bridge []Row

// ReadBridge reads the table in [BridgeFile], and finds where each of this project's names is
// declared in the source tree. If the table has mistakes, the error lists each on a line of its own.
func ReadBridge(top fs.FS) (Bridge, error) {
	var bridge Bridge
	r := bridgeReader{top: top, folders: packageFolders(top), declared: map[string]map[string]Declaration{}}
	r.file = BridgeFile
	for cells := range r.rows(6) {
		id, isFields := strings.CutSuffix(cells[0], " fields")
		r.checkWalk("ch*/book", id)
		bridge = append(bridge, Row{
			Walk:     id,
			IsFields: isFields,
			Book:     r.places(cells[1], BookTag),
			Today:    r.places(cells[2], TodayTag),
			Ours:     r.names(cells[3]),
			Note:     lang.Text{EN: cells[4], ZH: cells[5]},
		})
	}
	return bridge, r.joined()
}

// About returns the rows that mention this project's declaration of symbol in the given file. If any of them
// belong to walk w, it returns only those.
func (b Bridge) About(w Walk, file, symbol string) Bridge {
	name := path.Base(path.Dir(file)) + "." + symbol

	// In a lab's workspace, a name has no file while its package does not compile.
	isIt := func(n Name) bool { return n.Name == name && (n.File == file || n.File == "") }
	rows := slices.DeleteFunc(slices.Clone(b), func(r Row) bool { return !slices.ContainsFunc(r.Ours, isIt) })
	if own := rows.Of(w); len(own) > 0 {
		return own
	}
	return rows
}

// Of returns the rows that belong to walk w, except for those that explain fields.
func (b Bridge) Of(w Walk) Bridge {
	return slices.DeleteFunc(slices.Clone(b), func(r Row) bool { return r.Walk != w.ID || r.IsFields })
}

// Places returns the places that the rows list in both releases of etcd.
func (b Bridge) Places() (book, today []Place) {
	for _, r := range b {
		book = append(book, r.Book...)
		today = append(today, r.Today...)
	}
	return book, today
}

// Structs returns the rows that explain fields in walk w, grouped by struct.
func (b Bridge) Structs(w Walk) (structs []Bridge) {
	previous := ""
	for _, r := range b {
		if !r.IsFields || r.Walk != w.ID || len(r.Book) == 0 {
			continue
		}
		if name, _ := r.Fields(); name != previous {
			structs = append(structs, nil)
			previous = name
		}
		last := &structs[len(structs)-1]
		*last = append(*last, r)
	}
	return structs
}

// Fields returns the name of the struct whose fields r explains, and the names of those fields as Markdown.
func (r Row) Fields() (structName, fields string) {
	var names []string
	for _, p := range r.Book {
		var field string
		structName, field, _ = strings.Cut(p.Symbol, ".")
		names = append(names, "`"+field+"`")
	}
	return structName, strings.Join(names, ", ")
}

type bridgeReader struct {
	top      fs.FS
	folders  map[string][]string               // all folders, keyed by the last element of their path
	declared map[string]map[string]Declaration // cache of each folder's declarations
	walks    []string                          // cache of the walks' files
	line     int
	mistakes
}

// rows returns the cells of each row of r.file below the header, and keeps r.line up to date. It reports and skips
// a row that does not have the given number of cells, or whose note, in the last two cells, is in only one language.
func (r *bridgeReader) rows(columns int) iter.Seq[[]string] {
	return func(yield func([]string) bool) {
		text, err := fs.ReadFile(r.top, r.file)
		if err != nil {
			r.add(1, "%v: run this in the top folder of the project", err)
		}
		for i, line := range strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")[1:] {
			r.line = i + 2
			cells := strings.Split(line, "\t")
			if len(cells) != columns || (cells[columns-2] == "") != (cells[columns-1] == "") {
				r.add(r.line, "a row has %d cells, with tabs between them, and a note in both languages or in none",
					columns)
			} else if !yield(cells) {
				return
			}
		}
	}
}

// checkWalk reports a mistake unless the walk with the given ID is in a folder that matches the pattern.
func (r *bridgeReader) checkWalk(pattern, id string) {
	if r.walks == nil {
		r.walks, _ = fs.Glob(r.top, pattern+"/en/*.md") // the pattern is well-formed
	}
	if !slices.ContainsFunc(r.walks, func(file string) bool { return path.Base(file) == id+".md" }) {
		r.add(r.line, "there is no walk %s", id)
	}
}

func list(cell string) []string {
	if cell == "-" {
		return nil
	}
	return strings.Split(cell, ", ")
}

var etcdPlace = regexp.MustCompile(`^([\w./-]+)(?::([\w.]+):(\d+))?$`)

func (r *bridgeReader) places(cell, tag string) (places []Place) {
	for _, text := range list(cell) {
		m := etcdPlace.FindStringSubmatch(text)
		if m == nil {
			r.add(r.line, "%q is not path:symbol:line", text)
			continue
		}

		line, _ := strconv.Atoi(m[3])
		places = append(places, Place{Tag: tag, Path: m[1], Symbol: m[2], Line: line})
	}
	return places
}

func (r *bridgeReader) names(cell string) (names []Name) {
	for _, text := range list(cell) {
		name, ok := r.find(text)
		if !ok {
			r.add(r.line, "there is no %s", text)
		}
		names = append(names, name)
	}
	return names
}

func (r *bridgeReader) find(name string) (found Name, ok bool) {
	pkg, symbol, _ := strings.Cut(name, ".")
	for _, folder := range r.folders[pkg] {
		if symbol == "" {
			return Name{Name: name, File: folder}, true
		}
		if r.declared[folder] == nil {
			r.declared[folder], _ = Declarations(r.top, folder) // leave syntax errors to the compiler
		}
		if d, ok := r.declared[folder][symbol]; ok {
			return Name{Name: name, File: d.File, Line: d.Line}, true
		}
	}
	return Name{Name: name}, false
}

// Declared searches all packages for declarations of name. The name may have the form Name, Type.Name,
// pkg.Name or pkg.Type.Name.
func Declared(top fs.FS, name string) (found []Name) {
	for pkg, folders := range packageFolders(top) {
		for _, folder := range folders {
			declared, _ := Declarations(top, folder) // leave syntax errors to the compiler
			for symbol, d := range declared {
				if strings.HasSuffix("."+pkg+"."+symbol, "."+name) {
					found = append(found, Name{Name: pkg + "." + symbol, File: d.File, Line: d.Line})
				}
			}
		}
	}
	slices.SortFunc(found, func(a, b Name) int { return strings.Compare(a.File+a.Name, b.File+b.Name) })
	return found
}

func packageFolders(top fs.FS) map[string][]string {
	folders := map[string][]string{}
	_ = fs.WalkDir(top, ".", func(name string, d fs.DirEntry, err error) error { // unreadable folders are skipped
		if err != nil || name == "." || !d.IsDir() {
			return nil
		}
		if d.Name()[0] == '.' || d.Name() == "testdata" {
			return fs.SkipDir
		}
		folders[path.Base(name)] = append(folders[path.Base(name)], name)
		return nil
	})
	return folders
}
