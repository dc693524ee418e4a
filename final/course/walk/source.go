package walk

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"regexp"
	"strings"
)

// Find resolves a file or folder name that appears in a document. It looks first in dir, the document's
// folder, and then in the root of top. It returns the path from the root, or "" if there is no such
// file or folder. A name that ends in a slash must refer to a folder.
func Find(top fs.FS, dir, name string) string {
	for _, found := range []string{path.Join(dir, name), path.Clean(name)} {
		if info, err := fs.Stat(top, found); err == nil && (info.IsDir() || !strings.HasSuffix(name, "/")) {
			return found
		}
	}
	return ""
}

// A Declaration is the source code that declares a name.
type Declaration struct {
	File      string
	Line      int    // line number of the name
	FirstLine int    // line number at which Source begins
	Source    string // includes the doc comment; for a field, it is the whole enclosing type
}

// Contains reports whether the line with the given number is part of d.
func (d Declaration) Contains(line int) bool {
	return d.FirstLine <= line && line <= d.FirstLine+strings.Count(d.Source, "\n")
}

// Declaration returns the declaration that stop s refers to.
func (w Walk) Declaration(top fs.FS, s Stop) (Declaration, error) {
	file := Find(top, w.Chapter, s.Path)
	if file == "" {
		return Declaration{}, fmt.Errorf("%s:%d: no file %s", w.File(), s.Line, s.Path)
	}
	declared, err := Declarations(top, file)
	if err == nil && declared[s.Symbol].File == "" {
		err = fmt.Errorf("%s:%d: %s declares no %s", w.File(), s.Line, s.Path, s.Symbol)
	}
	return declared[s.Symbol], err
}

// Labs returns the folders of the labs that belong to the chapter with the given number.
func Labs(top fs.FS, chapter string) []string {
	folders, _ := fs.Glob(top, "labs/"+chapter+"*") // the pattern is well-formed
	return folders
}

// EmptiedByLabs finds the functions that students have to write in the labs. Each key of the result is
// a package folder and a function name, separated by a space. The value for a key lists the IDs of the
// labs that ask for that function.
func EmptiedByLabs(top fs.FS) (map[string][]string, error) {
	labs := map[string][]string{}
	files, _ := fs.Glob(top, "labs/*/lab.json") // the pattern is well-formed
	for _, file := range files {
		var lab struct {
			ID    string
			Tasks []struct {
				Functions []struct{ Package, Func string }
			}
		}
		text, err := fs.ReadFile(top, file)
		if err == nil {
			err = json.Unmarshal(text, &lab)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}

		for _, task := range lab.Tasks {
			for _, f := range task.Functions {
				key := f.Package + " " + f.Func
				labs[key] = append(labs[key], lab.ID)
			}
		}
	}
	return labs, nil
}

// Declarations returns the declarations in a file, or in all the files of a folder. For Go files,
// the keys of the result have the form Name, Type.Method or Type.Field. For .proto files, the keys are
// the names of messages, services and enums. Other files are ignored.
func Declarations(fsys fs.FS, name string) (map[string]Declaration, error) {
	files := []string{name}
	info, err := fs.Stat(fsys, name)
	if err != nil {
		return nil, err
	}
	if info.IsDir() {
		if files, err = fs.Glob(fsys, path.Join(name, "*")); err != nil {
			return nil, err
		}
	}

	declared := map[string]Declaration{}
	for _, file := range files {
		kind := path.Ext(file)
		if kind != ".go" && kind != ".proto" {
			continue
		}
		source, err := fs.ReadFile(fsys, file)
		if err != nil {
			return nil, err
		}
		if kind == ".proto" {
			addProtoDeclarations(file, string(source), declared)
		} else if err := addGoDeclarations(file, string(source), declared); err != nil {
			return nil, err
		}
	}
	return declared, nil
}

// protoDeclaration matches a message, service or enum together with its comment, and captures its
// name.
var protoDeclaration = regexp.MustCompile(
	`(?ms)(?:^//[^\n]*\n)*^(?:message|service|enum) (\w+) *\{(?:[^\n]*\}$|.*?^\})`)

func addProtoDeclarations(name, source string, declared map[string]Declaration) {
	line := func(offset int) int { return 1 + strings.Count(source[:offset], "\n") }
	for _, m := range protoDeclaration.FindAllStringSubmatchIndex(source, -1) {
		symbol := source[m[2]:m[3]]
		declared[symbol] = Declaration{File: name, Line: line(m[3]), FirstLine: line(m[0]), Source: source[m[0]:m[1]]}
	}
}

func addGoDeclarations(name, source string, declared map[string]Declaration) error {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution|parser.ParseComments)
	if err != nil {
		return err
	}

	for _, d := range file.Decls {
		begin := d.Pos()
		if doc := commentOf(d); doc != nil {
			begin = doc.Pos()
		}
		end := files.Position(d.End()).Offset
		comment, _, _ := strings.Cut(source[end:], "\n") // a trailing comment on the last line, if any
		text := source[files.Position(begin).Offset : end+len(comment)]
		for symbol, ident := range namesOf(d) {
			declared[symbol] = Declaration{
				File:      name,
				Line:      files.Position(ident.Pos()).Line,
				FirstLine: files.Position(begin).Line,
				Source:    text,
			}
		}
	}
	return nil
}

func commentOf(d ast.Decl) *ast.CommentGroup {
	if d, ok := d.(*ast.FuncDecl); ok {
		return d.Doc
	}
	return d.(*ast.GenDecl).Doc
}

func namesOf(d ast.Decl) map[string]*ast.Ident {
	if d, ok := d.(*ast.FuncDecl); ok {
		if d.Recv != nil {
			return map[string]*ast.Ident{typeName(d.Recv.List[0].Type).Name + "." + d.Name.Name: d.Name}
		}
		return map[string]*ast.Ident{d.Name.Name: d.Name}
	}

	names := map[string]*ast.Ident{}
	for _, spec := range d.(*ast.GenDecl).Specs {
		switch spec := spec.(type) {
		case *ast.ValueSpec:
			for _, name := range spec.Names {
				names[name.Name] = name
			}
		case *ast.TypeSpec:
			names[spec.Name.Name] = spec.Name
			for _, member := range membersOf(spec.Type) {
				names[spec.Name.Name+"."+member.Name] = member
			}
		}
	}
	return names
}

// typeName returns the name of the type in a receiver or in an embedded field, without its package.
func typeName(e ast.Expr) *ast.Ident {
	switch e := e.(type) {
	case *ast.StarExpr:
		return typeName(e.X)
	case *ast.IndexExpr:
		return typeName(e.X)
	case *ast.IndexListExpr:
		return typeName(e.X)
	case *ast.SelectorExpr:
		return e.Sel
	case *ast.Ident:
		return e
	}
	return ast.NewIdent("_")
}

func membersOf(e ast.Expr) (names []*ast.Ident) {
	var fields *ast.FieldList
	switch e := e.(type) {
	case *ast.StructType:
		fields = e.Fields
	case *ast.InterfaceType:
		fields = e.Methods
	default:
		return nil
	}
	for _, f := range fields.List {
		names = append(names, f.Names...)
		if f.Names == nil {
			names = append(names, typeName(f.Type))
		}
	}
	return names
}
