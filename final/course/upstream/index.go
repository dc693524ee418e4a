package upstream

import (
	"errors"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// An Index knows what each name in the book's etcd refers to. It covers the files that are compiled for Linux, without
// the tests. It is not safe for concurrent use.
//
// Only etcd's own packages are type-checked. All other imports, including the standard library, are treated as
// unknown, so nothing has to be downloaded or compiled.
type Index struct {
	// dir is the folder in the module cache that holds the book's etcd.
	dir   string
	files *token.FileSet

	// packages holds the packages that have been checked so far, keyed by import path.
	packages map[string]*types.Package

	// mentions holds every name, keyed by its position, such as raft/log.go:76:19.
	mentions map[string]*Mention

	// uses maps the position of a declaration to the names that refer to it.
	uses map[token.Pos][]*Mention

	// members holds the declarations of fields and methods, keyed by [types.Id].
	members map[string][]*Mention

	// receivers maps each method to the types that have it, directly or through embedding.
	receivers map[types.Object][]types.Type
}

// A Mention is one occurrence of a name in the book's etcd.
type Mention struct {
	token.Position        // the file's name is relative to etcd's top folder
	Within         string // the enclosing function or type, if any
	Text           string // the whole line, without its indentation

	object types.Object // nil if the type checker could not resolve the name
	member string       // the name's [types.Id], if it selects a field or a method
}

// A Name is the result of [Index.Lookup].
type Name struct {
	Declaration     *Mention // nil if it is unknown, or not part of etcd
	Uses            []*Mention
	Implementations []*Mention // for a method of an interface
	Implements      []*Mention // for any other method, the methods of interfaces through which it can be called

	// Candidates is set for a field or method of a value whose type is unknown. It lists all of etcd's fields and
	// methods that have the same name.
	Candidates []*Mention
}

// NewIndex type-checks the book's etcd, which takes a few seconds. It calls progress before each folder.
func NewIndex(source Source, progress func(fraction float64)) (*Index, error) {
	x := &Index{
		dir:       source[0],
		files:     token.NewFileSet(),
		packages:  map[string]*types.Package{},
		mentions:  map[string]*Mention{},
		uses:      map[token.Pos][]*Mention{},
		members:   map[string][]*Mention{},
		receivers: map[types.Object][]types.Type{},
	}

	var folders []string
	err := fs.WalkDir(os.DirFS(x.dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() {
			folders = append(folders, name)
		}
		return err
	})
	if err != nil {
		return nil, err
	}

	for i, folder := range folders {
		progress(float64(i) / float64(len(folders)))
		_, _ = x.Import(path.Join(modules[0].path, folder)) // many folders hold no package
	}
	return x, nil
}

// Import implements [types.Importer]. It adds one of etcd's packages to the index, and fails for any other package.
func (x *Index) Import(importPath string) (*types.Package, error) {
	if pkg := x.packages[importPath]; pkg != nil {
		return pkg, nil
	}
	folder, ok := strings.CutPrefix(importPath, modules[0].path+"/")
	if !ok {
		return nil, errors.ErrUnsupported
	}
	linux := build.Context{GOOS: "linux", GOARCH: "amd64", Compiler: "gc"}
	found, err := linux.ImportDir(filepath.Join(x.dir, folder), 0)
	if err != nil {
		return nil, err
	}

	var files []*ast.File
	var texts []string
	for _, name := range found.GoFiles {
		text, err := os.ReadFile(filepath.Join(found.Dir, name))
		if err != nil {
			return nil, err
		}
		file, err := parser.ParseFile(x.files, folder+"/"+name, text, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		ast.Inspect(file, trustAssertion)
		files = append(files, file)
		texts = append(texts, string(text))
	}

	// The unknown imports cause errors in almost every package. With an error handler, the checker continues anyway.
	config := types.Config{Importer: x, Error: func(error) {}}
	info := &types.Info{Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}}
	pkg, _ := config.Check(importPath, x.files, files, info)
	x.packages[importPath] = pkg
	for i, file := range files {
		x.addFile(pkg, info, file, strings.Split(texts[i], "\n"))
	}
	return pkg, nil
}

// toAny is an expression for a function that accepts any value, and returns an empty interface.
var toAny, _ = parser.ParseExpr("(func(any) any)(nil)")

// trustAssertion passes the operand of a type assertion through toAny. The checker would otherwise ignore the asserted
// type if the operand's type is unknown, as it is for everything that etcd takes out of a B-tree or an atomic.Value.
func trustAssertion(node ast.Node) bool {
	if assertion, ok := node.(*ast.TypeAssertExpr); ok {
		assertion.X = &ast.CallExpr{Fun: toAny, Args: []ast.Expr{assertion.X}}
	}
	return true
}

// addFile records all names in a file that has been type-checked.
func (x *Index) addFile(pkg *types.Package, info *types.Info, file *ast.File, lines []string) {
	members := map[*ast.Ident]string{}
	for _, declaration := range file.Decls {
		within := ""
		for node := range ast.Preorder(declaration) {
			switch node := node.(type) {
			case *ast.FuncDecl:
				within = node.Name.Name
				if node.Recv != nil {
					within = strings.TrimPrefix(types.ExprString(node.Recv.List[0].Type), "*") + "." + within
				}
			case *ast.TypeSpec:
				if _, isLocal := declaration.(*ast.FuncDecl); !isLocal {
					within = node.Name.Name
				}
				x.addReceiver(info.Defs[node.Name].Type())
			case *ast.SelectorExpr:
				qualifier, _ := node.X.(*ast.Ident)
				if _, isPackage := info.Uses[qualifier].(*types.PkgName); !isPackage {
					members[node.Sel] = types.Id(pkg, node.Sel.Name)
				}
			case *ast.Ident:
				if node.Pos() < declaration.Pos() { // the name is part of toAny
					continue
				}
				m := &Mention{Position: x.files.Position(node.Pos()), Within: within, member: members[node]}
				m.Text = strings.TrimSpace(lines[m.Line-1])
				x.addMention(m, info.Defs[node], info.Uses[node])
			}
		}
	}
}

// addReceiver records the methods of a type. For an interface, there are none to record.
func (x *Index) addReceiver(t types.Type) {
	pointer := types.NewPointer(t)
	for method := range types.NewMethodSet(pointer).Methods() {
		x.receivers[method.Obj()] = append(x.receivers[method.Obj()], pointer)
	}
}

// addMention records a name that declares one object or uses another. The name of an embedded field does both.
func (x *Index) addMention(m *Mention, declared, used types.Object) {
	x.mentions[m.String()] = m
	m.object = declared
	if used != nil {
		m.object = used
		x.uses[used.Pos()] = append(x.uses[used.Pos()], m)
	} else if declared != nil && declared.Parent() == nil { // fields and methods belong to no scope
		x.members[declared.Id()] = append(x.members[declared.Id()], m)
	}
}

// Lookup describes the name that begins at a position such as raft/log.go:76:19, where the column counts bytes from 1.
// It returns the zero Name if there is no name at that position, or if the name is declared outside of etcd.
func (x *Index) Lookup(position string) (name Name) {
	m := x.mentions[position]
	if m == nil {
		return name
	}
	if m.object == nil {
		return Name{Candidates: x.members[m.member]}
	}

	// A predeclared name has no position, and an imported package has no name at its position.
	name.Declaration = x.mentions[x.files.Position(m.object.Pos()).String()]
	if name.Declaration == nil {
		return name
	}

	name.Uses = x.uses[m.object.Pos()]
	for _, other := range x.members[m.object.Id()] {
		if x.implements(other.object, m.object) {
			name.Implementations = append(name.Implementations, other)
		}
		if x.implements(m.object, other.object) {
			name.Implements = append(name.Implements, other)
		}
	}
	return name
}

// implements reports whether a call of abstract, a method of an interface, can run the concrete method.
func (x *Index) implements(concrete, abstract types.Object) bool {
	required := interfaceOf(abstract)
	if required == nil || interfaceOf(concrete) != nil {
		return false
	}

	// [types.Implements] would accept every struct that embeds an unknown type, such as sync.Mutex.
	return slices.ContainsFunc(x.receivers[concrete], func(t types.Type) bool {
		missing, _ := types.MissingMethod(t, required, true)
		return missing == nil
	})
}

// interfaceOf returns the interface that declares a method, or nil if the object is anything else.
func interfaceOf(object types.Object) *types.Interface {
	method, ok := object.(*types.Func)
	if !ok || method.Signature().Recv() == nil {
		return nil
	}
	declaring, _ := method.Signature().Recv().Type().Underlying().(*types.Interface)
	return declaring
}
