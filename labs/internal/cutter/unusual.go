package cutter

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
)

// Construct is a piece of code that does not run as part of a call from a test.
type Construct struct {
	Kind string // "init", "initializer", "go", "directive", or one of startGoroutines
	In   string // the function or variable; for a directive, its text
	Line int
}

var (
	startGoroutines = []string{"AfterFunc", "Go", "Parallel"}
	inertCalls      = []string{"errors.New", "fmt.Errorf", "make", "new"}
	directive       = regexp.MustCompile(`^//go:|^/[/*]line .*:\d`)
)

// Unusual returns the constructs of a Go file that run code before the tests or beside them, or that instruct
// the compiler. They are sorted by line.
func Unusual(src []byte) (found []Construct, err error) {
	f, err := parse(src)
	if err != nil {
		return nil, err
	}
	add := func(kind, in string, at token.Pos) {
		found = append(found, Construct{Kind: kind, In: in, Line: f.set.PositionFor(at, false).Line})
	}
	for _, d := range f.ast.Decls {
		function := nameOf(d)
		if function == "init" {
			add("init", function, d.Pos())
		}
		if g, ok := d.(*ast.GenDecl); ok && g.Tok == token.VAR {
			for _, variable := range g.Specs {
				if callsCode(variable) {
					add("initializer", variable.(*ast.ValueSpec).Names[0].Name, variable.Pos())
				}
			}
		}
		for n := range ast.Preorder(d) {
			switch n := n.(type) {
			case *ast.GoStmt:
				add("go", function, n.Pos())
			case *ast.SelectorExpr:
				if slices.Contains(startGoroutines, n.Sel.Name) {
					add(n.Sel.Name, function, n.Pos())
				}
			}
		}
	}
	for _, group := range f.ast.Comments {
		for _, c := range group.List {
			if directive.MatchString(c.Text) {
				add("directive", c.Text, c.Pos())
			}
		}
	}
	slices.SortStableFunc(found, func(a, b Construct) int { return a.Line - b.Line })
	return found, nil
}

// callsCode reports whether the value of a variable is computed by a call.
func callsCode(variable ast.Spec) (calls bool) {
	ast.Inspect(variable, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok && !calls {
			calls = !slices.Contains(inertCalls, types.ExprString(call.Fun))
		}
		_, isFunction := n.(*ast.FuncLit) // its body runs only when it is called
		return !isFunction
	})
	return calls
}
