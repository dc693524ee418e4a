// Package cutter generates the starter code of a lab from the reference solution.
//
// The reference solution needs no markers for this. [Empty] finds functions by name and replaces each
// body with a panic that names the task. It keeps doc comments, signatures and the rest of the file, and
// it removes the imports that are no longer used, so the result still compiles.
//
// [Graft] does the opposite, and inserts the functions of another solution into a file. [Optional] helps
// to verify labs.
//
// Throughout the package, a method is named together with its receiver type, as in
// "Server.onRequestVote".
package cutter

import (
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// An edit replaces the bytes in the range [begin, end) of a file with text.
type edit struct {
	begin, end int
	text       string
}

// Empty returns the Go file src with the body of each named function replaced by a panic with the
// given message.
func Empty(src []byte, functions []string, message string) ([]byte, error) {
	f, err := parse(src)
	if err != nil {
		return nil, err
	}

	var edits []edit
	for _, name := range functions {
		d, err := f.function(name)
		if err != nil {
			return nil, err
		}
		body := "{\n" + f.given(d) + "\tpanic(" + strconv.Quote(message) + ")\n}"
		edits = append(edits, edit{f.offset(d.Body.Lbrace), f.offset(d.Body.Rbrace) + 1, body})
	}
	return f.finish(edits)
}

// observer matches a statement that has no effect on the algorithm, because it only adds an event to a
// trace or updates a metric.
var observer = regexp.MustCompile(`^[\w.]*\b(fire|Hop\.\w+|Inc|\w+Total\.Add|count(Ops|Failed|Received))\(.*\)$`)

// given returns a comment that lists the tracing and metrics calls in a function, or "" if there are
// none. The starter code includes this list because students could not guess the calls.
func (f *file) given(d *ast.FuncDecl) string {
	var lines []string
	for n := range ast.Preorder(d.Body) {
		if _, ok := n.(*ast.ExprStmt); !ok {
			continue
		}
		call := string(f.src[f.offset(n.Pos()):f.offset(n.End())])
		line := "\t//\t" + call + "\n"
		if observer.MatchString(call) && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}

	if lines == nil {
		return ""
	}
	return givenHead + strings.Join(lines, "")
}

const givenHead = "\t// These calls feed traces and metrics. They are optional and not graded:\n"

// Given matches the comment that [Empty] leaves in a function to list its tracing and metrics calls.
var Given = regexp.MustCompile(givenHead + `(\t//\t.*\n)*`)

// Graft returns src with the named functions, including their doc comments, replaced by the versions
// in donor. The donor's other top-level declarations are appended to the file. The donor's imports are
// not copied, so the donor may use only packages that src already imports.
func Graft(src, donor []byte, functions []string) ([]byte, error) {
	f, err := parse(src)
	if err != nil {
		return nil, err
	}
	from, err := parse(donor)
	if err != nil {
		return nil, err
	}

	var edits []edit
	for _, name := range functions {
		old, err := f.function(name)
		if err != nil {
			return nil, err
		}
		replacement, err := from.function(name)
		if err != nil {
			return nil, fmt.Errorf("the alternative solution: %w", err)
		}
		begin, end := from.span(replacement)
		oldBegin, oldEnd := f.span(old)
		edits = append(edits, edit{oldBegin, oldEnd, string(donor[begin:end])})
	}

	for _, d := range from.ast.Decls {
		if isImport(d) || slices.Contains(functions, nameOf(d)) {
			continue
		}
		begin, end := from.span(d)
		edits = append(edits, edit{len(src), len(src), "\n" + string(donor[begin:end]) + "\n"})
	}
	return f.finish(edits)
}

// Text returns the source text of the named function in src, including its doc comment.
func Text(src []byte, function string) (string, error) {
	f, err := parse(src)
	if err != nil {
		return "", err
	}
	d, err := f.function(function)
	if err != nil {
		return "", err
	}
	begin, end := f.span(d)
	return string(src[begin:end]), nil
}

// Functions returns the names of all functions and methods in a Go file, in source order.
func Functions(src []byte) ([]string, error) {
	f, err := parse(src)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, d := range f.ast.Decls {
		if name := nameOf(d); name != "" {
			names = append(names, name)
		}
	}
	return names, nil
}

// BodyLines returns the number of lines in the named function's body, not counting blank lines and
// comments.
func BodyLines(src []byte, function string) (int, error) {
	f, err := parse(src)
	if err != nil {
		return 0, err
	}
	d, err := f.function(function)
	if err != nil {
		return 0, err
	}

	begin := f.set.Position(d.Body.Lbrace).Offset + 1
	end := f.set.Position(d.Body.Rbrace).Offset
	count := 0
	for line := range strings.Lines(string(src[begin:end])) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "//") {
			count++
		}
	}
	return count, nil
}

// Imports returns the import paths of a Go file.
func Imports(src []byte) ([]string, error) {
	f, err := parse(src)
	if err != nil {
		return nil, err
	}
	var paths []string
	for _, spec := range f.ast.Imports {
		paths = append(paths, importPath(spec))
	}
	return paths, nil
}

// file is a parsed Go file.
type file struct {
	src []byte
	set *token.FileSet
	ast *ast.File
}

func parse(src []byte) (*file, error) {
	set := token.NewFileSet()
	tree, err := parser.ParseFile(set, "", src, parser.ParseComments)
	if err != nil {
		return nil, fmt.Errorf("cutter: %w", err)
	}
	return &file{src: src, set: set, ast: tree}, nil
}

func (f *file) offset(p token.Pos) int { return f.set.Position(p).Offset }

// function returns the declaration of the named function, which must have a body.
func (f *file) function(name string) (*ast.FuncDecl, error) {
	for _, d := range f.ast.Decls {
		if nameOf(d) == name && d.(*ast.FuncDecl).Body != nil {
			return d.(*ast.FuncDecl), nil
		}
	}
	return nil, fmt.Errorf("cutter: there is no function %s", name)
}

// span returns the offsets of a declaration, including its doc comment.
func (f *file) span(d ast.Decl) (begin, end int) {
	begin = f.offset(d.Pos())
	switch d := d.(type) {
	case *ast.FuncDecl:
		if d.Doc != nil {
			begin = f.offset(d.Doc.Pos())
		}
	case *ast.GenDecl:
		if d.Doc != nil {
			begin = f.offset(d.Doc.Pos())
		}
	}
	return begin, f.offset(d.End())
}

func isImport(d ast.Decl) bool {
	g, ok := d.(*ast.GenDecl)
	return ok && g.Tok == token.IMPORT
}

// nameOf returns "Name" for a function, "Receiver.Name" for a method, and "" for other declarations.
func nameOf(d ast.Decl) string {
	fn, ok := d.(*ast.FuncDecl)
	if !ok {
		return ""
	}
	if fn.Recv.NumFields() == 0 { // a nil check is not enough, because the parser accepts "func () f()"
		return fn.Name.Name
	}
	return receiver(fn.Recv.List[0].Type) + "." + fn.Name.Name
}

// receiver returns the name of a receiver's type, without any pointer or type parameters.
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

// finish applies the edits, removes the imports that only the old text used, and formats the result.
func (f *file) finish(edits []edit) ([]byte, error) {
	edited, err := parse(apply(f.src, edits))
	if err != nil {
		return nil, err
	}
	clean, err := format.Source(apply(edited.src, edited.dropUnused(f)))
	if err != nil {
		return nil, fmt.Errorf("cutter: %w", err)
	}
	return clean, nil
}

// apply returns src with the edits applied. The edits must not overlap. Edits that begin at the same
// offset are applied in the order given.
func apply(src []byte, edits []edit) []byte {
	slices.SortStableFunc(edits, func(a, b edit) int { return a.begin - b.begin })
	var out []byte
	at := 0
	for _, e := range edits {
		out = append(out, src[at:e.begin]...)
		out = append(out, e.text...)
		at = e.end
	}
	return append(out, src[at:]...)
}

// dropUnused returns edits that remove the imports that f no longer uses. The before argument is the
// original, unedited version of f.
func (f *file) dropUnused(before *file) (edits []edit) {
	used := f.unresolved()
	usedBefore := before.unresolved()
	for _, d := range f.ast.Decls {
		if !isImport(d) {
			continue
		}

		g := d.(*ast.GenDecl)
		var gone []edit
		for _, s := range g.Specs {
			spec := s.(*ast.ImportSpec)
			if name := localName(spec, usedBefore); name != "" && !used[name] {
				gone = append(gone, f.removeImport(spec))
			}
		}

		// If no import is left, remove the whole declaration.
		if len(gone) == len(g.Specs) && len(gone) > 0 {
			begin, end := f.span(g)
			gone = []edit{{begin, end, ""}}
		}
		edits = append(edits, gone...)
	}
	return edits
}

// removeImport returns an edit that removes an import together with its comments.
func (f *file) removeImport(spec *ast.ImportSpec) edit {
	begin, end := spec.Pos(), spec.End()
	if spec.Doc != nil {
		begin = spec.Doc.Pos()
	}
	if spec.Comment != nil {
		end = spec.Comment.End()
	}
	return edit{f.offset(begin), f.offset(end), ""}
}

// unresolved returns the set of names that the file uses but does not declare. These include the names
// of imported packages, and anything that other files of the package declare.
func (f *file) unresolved() map[string]bool {
	names := map[string]bool{}
	for _, ident := range f.ast.Unresolved {
		names[ident.Name] = true
	}
	return names
}

func importPath(spec *ast.ImportSpec) string {
	p, _ := strconv.Unquote(spec.Path.Value) // the parser has already validated the string
	return p
}

// localName returns the name by which a file refers to an imported package. Unless the import is
// renamed, localName has to guess, by looking for a likely name among the names that the file uses. It
// returns "" if it finds no such name, or for a blank or dot import. The caller then keeps the import.
func localName(spec *ast.ImportSpec, used map[string]bool) string {
	if spec.Name != nil {
		if spec.Name.Name == "_" || spec.Name.Name == "." {
			return ""
		}
		return spec.Name.Name
	}

	p := importPath(spec)
	base := path.Base(p)
	candidates := []string{base, strings.TrimPrefix(base, "go-"), strings.TrimSuffix(base, "-go")}
	isMajorVersion := len(base) > 1 && base[0] == 'v' && strings.Trim(base[1:], "0123456789") == ""
	if isMajorVersion { // as in math/rand/v2
		candidates = append(candidates, path.Base(path.Dir(p)))
	}

	for _, name := range candidates {
		if used[name] {
			return name
		}
	}
	return ""
}
