package cutter

import (
	"fmt"
	"go/ast"
	"go/token"
	"slices"
	"strings"
)

// Omitted is the name of the string variable that selects which part of a function to skip, after
// [Optional] has rewritten the function. The caller of Optional must declare the variable in the
// function's package.
const Omitted = "labOmitted"

// Optional rewrites a function so that any one of its parts can be skipped at run time. This avoids a
// separate build for each part that is left out. A part is either an operand of && or ||, or a statement
// that can be removed without breaking the build.
//
// Optional returns the new source and the names of the parts, such as
// "Server.vote:12:2 s.votedFor = id". A part is skipped when the [Omitted] variable holds its name.
// Line numbers do not change.
func Optional(src []byte, function string) (rewritten []byte, parts []string, err error) {
	f, err := parse(src)
	if err != nil {
		return nil, nil, err
	}
	d, err := f.function(function)
	if err != nil {
		return nil, nil, err
	}

	var edits []edit
	for parent := range ast.Preorder(d.Body) {
		nodes, before, after := partsOf(parent)
		for _, n := range nodes {
			begin, end := f.offset(n.Pos()), f.offset(n.End())
			text, _, _ := strings.Cut(string(src[begin:end]), "\n")
			name := fmt.Sprintf("%s:%s %s", function, f.set.Position(n.Pos()), text)
			parts = append(parts, name)

			// Outer parts are visited first. An inner part that shares an offset with an outer one
			// must open after the outer part and close before it, so closing edits go to the front of
			// the list and opening edits to the back.
			opening := edit{begin, begin, fmt.Sprintf(before, Omitted, name)}
			closing := edit{end, end, after}
			edits = slices.Concat([]edit{closing}, edits, []edit{opening})
		}
	}
	return apply(src, edits), parts, nil
}

// partsOf returns the children of parent that can be skipped, and the code to put before and after each
// child to make it optional. The before result is a format string that takes two arguments: the name of
// the [Omitted] variable and the name of the child.
func partsOf(parent ast.Node) (parts []ast.Node, before, after string) {
	var statements []ast.Stmt
	switch n := parent.(type) {
	case *ast.BinaryExpr:
		if n.Op == token.LAND {
			return []ast.Node{n.X, n.Y}, "(%s == %q || ", ")"
		} else if n.Op == token.LOR {
			return []ast.Node{n.X, n.Y}, "(%s != %q && (", "))"
		}
	case *ast.BlockStmt:
		statements = n.List
	case *ast.CaseClause:
		statements = n.Body
	case *ast.CommClause:
		statements = n.Body
	}

	for _, s := range statements {
		if compilesWithout(s) {
			parts = append(parts, s)
		}
	}
	return parts, "if %s != %q { ", " }"
}

// compilesWithout reports whether s can be made conditional without breaking the build. It is false
// for declarations, and for any statement that might be the terminating statement of a function.
func compilesWithout(s ast.Stmt) bool {
	switch s := s.(type) {
	case *ast.AssignStmt:
		return s.Tok != token.DEFINE
	case *ast.IfStmt:
		return s.Else == nil
	case *ast.ExprStmt:
		call, ok := s.X.(*ast.CallExpr)
		return !ok || fmt.Sprint(call.Fun) != "panic"
	case *ast.IncDecStmt, *ast.SendStmt, *ast.DeferStmt:
		return true
	}
	return false
}
