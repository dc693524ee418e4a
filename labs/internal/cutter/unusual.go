package cutter

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
)

// Construct is a piece of source code that can take effect without being called by a test, such as an
// init function. A student could use such code to interfere with grading.
type Construct struct {
	Kind string // "init", "initializer", "go", "directive", or a name from startGoroutines
	In   string // the enclosing function or variable, or the text of a directive
	Line int
}

var (
	// startGoroutines lists the names of functions and methods that start a goroutine.
	startGoroutines = []string{"AfterFunc", "Go", "Parallel"}

	// inertCalls lists the functions that are harmless in the initializer of a variable.
	inertCalls = []string{"errors.New", "fmt.Errorf", "make", "new"}

	// directive matches a comment that instructs the compiler.
	directive = regexp.MustCompile(`^//go:|^/[/*]line .*:\d`)
)

// Unusual returns the constructs in a Go file that run code before the tests or concurrently with
// them, as well as any compiler directives. The result is sorted by line.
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

// callsCode reports whether initializing a variable calls any function that is not listed in inertCalls.
func callsCode(variable ast.Spec) (calls bool) {
	ast.Inspect(variable, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok && !calls {
			calls = !slices.Contains(inertCalls, types.ExprString(call.Fun))
		}
		_, isFunction := n.(*ast.FuncLit) // the body of a function literal does not run yet
		return !isFunction
	})
	return calls
}
