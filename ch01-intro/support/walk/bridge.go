package walk

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// BridgeFile is the table that leads from etcd's declarations to this project's, and back. Its columns are the
// fields of Row. A cell lists its places or names with ", " between them, and has "-" if there is none.
const BridgeFile = "ch01-intro/support/walk/bridge.tsv"

// The releases to which the bridge refers: that of the book's time, and a current one with its raft library.
const (
	BookTag  = "v3.3.8"
	TodayTag = "v3.7.1"
	raftTag  = "v3.7.0"
)

// Row is one piece of work, and where it is done.
type Row struct {
	Walk        string  // the ID of the walk that tells it
	Book, Today []Place // written as path:symbol:line, or as a path alone
	Ours        []Name
	Note        lang.Text // may be empty
}

// Place is a declaration of etcd, or a whole file.
type Place struct {
	Path, Symbol string
	URL          string // of its line, at the tag
}

// Name is a declaration of this project, or a whole package.
type Name struct {
	Name string // package, package.Name or package.Type.Member, with the last element of the package's path
	File string // or the package's folder
	Line int
}

// Bridge is all rows, in the order of the book.
type Bridge []Row

// ReadBridge reads the table, and finds each of our names in the tree. The error has a line for each mistake.
func ReadBridge(top fs.FS) (Bridge, error) {
	text, err := fs.ReadFile(top, BridgeFile)
	if err != nil {
		return nil, fmt.Errorf("%w: run this in the top folder of the project", err)
	}
	var bridge Bridge
	r := bridgeReader{top: top, folders: packageFolders(top), declared: map[string]map[string]Declaration{}}
	r.file = BridgeFile
	walks, _ := fs.Glob(top, "ch*/book/en/*.md") // the pattern is well-formed
	for i, line := range strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")[1:] {
		r.line = i + 2
		cells := strings.Split(line, "\t")
		if len(cells) != 6 || (cells[4] == "") != (cells[5] == "") {
			r.add(r.line, "a row has 6 cells, with tabs between them, and a note in both languages or in none")
			continue
		}
		if !slices.ContainsFunc(walks, func(file string) bool { return path.Base(file) == cells[0]+".md" }) {
			r.add(r.line, "there is no walk %s", cells[0])
		}
		bridge = append(bridge, Row{
			Walk:  cells[0],
			Book:  r.places(cells[1], BookTag),
			Today: r.places(cells[2], TodayTag),
			Ours:  r.names(cells[3]),
			Note:  lang.Text{EN: cells[4], ZH: cells[5]},
		})
	}
	return bridge, r.joined()
}

// About returns the rows with the declaration of a stop: those of the stop's walk, if it has any.
func (b Bridge) About(w Walk, d Declaration) Bridge {
	rows := slices.DeleteFunc(slices.Clone(b), func(r Row) bool {
		return !slices.ContainsFunc(r.Ours, func(n Name) bool { return n.File == d.File && n.Line == d.Line })
	})
	if own := rows.Of(w); len(own) > 0 {
		return own
	}
	return rows
}

// Of returns the rows that a walk tells.
func (b Bridge) Of(w Walk) Bridge {
	return slices.DeleteFunc(slices.Clone(b), func(r Row) bool { return r.Walk != w.ID })
}

type bridgeReader struct {
	top      fs.FS
	folders  map[string][]string               // by their last element
	declared map[string]map[string]Declaration // by folder, as far as they were read
	line     int
	mistakes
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
		p := Place{Path: m[1], Symbol: m[2], URL: "https://github.com/etcd-io/etcd/blob/" + tag + "/" + m[1]}
		// Since etcd 3.6, the Raft library has its own repository.
		if inRaft, ok := strings.CutPrefix(p.Path, "raft/"); ok && tag == TodayTag {
			p.URL = "https://github.com/etcd-io/raft/blob/" + raftTag + "/" + inRaft
		}
		if m[3] != "" {
			p.URL += "#L" + m[3]
		}
		places = append(places, p)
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
			r.declared[folder], _ = Declarations(r.top, folder) // the compiler reports a file that does not parse
		}
		if d, ok := r.declared[folder][symbol]; ok {
			return Name{Name: name, File: d.File, Line: d.Line}, true
		}
	}
	return Name{Name: name}, false
}

// Declared returns the declarations of all packages that have this name, with or without their package and type.
func Declared(top fs.FS, name string) (found []Name) {
	for pkg, folders := range packageFolders(top) {
		for _, folder := range folders {
			declared, _ := Declarations(top, folder) // the compiler reports a file that does not parse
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
	_ = fs.WalkDir(top, ".", func(name string, d fs.DirEntry, err error) error { // what cannot be read has no names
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
