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

// BridgeFile is the path of the bridge, a table that maps etcd's declarations to this project's and
// back. Its columns are the fields of [Row]. Multiple items in a cell are separated by ", ", and a
// cell with no items contains "-".
const BridgeFile = "ch01-intro/support/walk/bridge.tsv"

// These are the release tags that the links in [BridgeFile] point to. BookTag is the etcd release that
// the book describes, TodayTag is a current release, and raftTag is the matching release of the Raft
// library, which is now versioned separately.
const (
	BookTag  = "v3.3.8"
	TodayTag = "v3.7.1"
	raftTag  = "v3.7.0"
)

// A Row lists the places where one piece of functionality is implemented, in etcd and in this project.
type Row struct {
	Walk        string  // ID of the walk (guided reading) that explains the functionality
	Book, Today []Place // places in the etcd releases BookTag and TodayTag, written as path:symbol:line or path
	Ours        []Name
	Note        lang.Text // may be empty
}

// A Place is a declaration or a whole file in etcd.
type Place struct {
	Path, Symbol string
	URL          string // link to the line on GitHub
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

// About returns the rows that mention d. If any of them belong to walk w, it returns only those.
func (b Bridge) About(w Walk, d Declaration) Bridge {
	rows := slices.DeleteFunc(slices.Clone(b), func(r Row) bool {
		return !slices.ContainsFunc(r.Ours, func(n Name) bool { return n.File == d.File && n.Line == d.Line })
	})
	if own := rows.Of(w); len(own) > 0 {
		return own
	}
	return rows
}

// Of returns the rows that belong to walk w.
func (b Bridge) Of(w Walk) Bridge {
	return slices.DeleteFunc(slices.Clone(b), func(r Row) bool { return r.Walk != w.ID })
}

type bridgeReader struct {
	top      fs.FS
	folders  map[string][]string               // all folders, keyed by the last element of their path
	declared map[string]map[string]Declaration // cache of each folder's declarations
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
