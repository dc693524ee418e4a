package walk

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"regexp"
	"strings"
)

// Find returns the path from the top of a file or folder that a text in dir names, "" if it does not exist.
// The name is seen from dir, else from the top. A name that ends in / is a folder.
func Find(top fs.FS, dir, name string) string {
	for _, found := range []string{path.Join(dir, name), path.Clean(name)} {
		if info, err := fs.Stat(top, found); err == nil && (info.IsDir() || !strings.HasSuffix(name, "/")) {
			return found
		}
	}
	return ""
}

// Declaration is the place where a name is declared.
type Declaration struct {
	File    string
	NameEnd int    // bytes of the file up to the end of the name
	Source  string // with its comment; for a field, that of the whole type
}

// Declarations returns the names that a file declares, or the files of a folder: Name, Type.Method,
// Type.Field; the messages, services and enums of a .proto file. Other files declare nothing.
func Declarations(fsys fs.FS, name string) (map[string]Declaration, error) {
	files := []string{name}
	if info, err := fs.Stat(fsys, name); err != nil {
		return nil, err
	} else if info.IsDir() {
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
			for _, m := range ofProto.FindAllSubmatchIndex(source, -1) {
				declared[string(source[m[2]:m[3]])] = Declaration{file, m[3], string(source[m[0]:m[1]])}
			}
		} else if err := ofGo(file, string(source), declared); err != nil {
			return nil, err
		}
	}
	return declared, nil
}

var ofProto = regexp.MustCompile(`(?ms)(?:^//[^\n]*\n)*^(?:message|service|enum) (\w+) *\{(?:[^\n]*\}$|.*?^\})`)

func ofGo(name, source string, declared map[string]Declaration) error {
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
		comment, _, _ := strings.Cut(source[end:], "\n") // in the last line
		text := source[files.Position(begin).Offset : end+len(comment)]
		for symbol, ident := range namesOf(d) {
			declared[symbol] = Declaration{name, files.Position(ident.End()).Offset, text}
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
			return map[string]*ast.Ident{receiver(d.Recv.List[0].Type) + "." + d.Name.Name: d.Name}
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

func receiver(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.StarExpr:
		return receiver(e.X)
	case *ast.IndexExpr:
		return receiver(e.X)
	case *ast.IndexListExpr:
		return receiver(e.X)
	case *ast.Ident:
		return e.Name
	}
	return ""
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
	}
	return names
}
