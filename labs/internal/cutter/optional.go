package cutter

import (
	"fmt"
	"go/ast"
	"go/token"
	"slices"
	"strings"
)

// Omitted is the string variable that the result of Optional reads. The caller declares it.
const Omitted = "labOmitted"

// Optional rewrites a function so that one build can run it without any one of its parts. A part is a
// statement that declares nothing, or an operand of && or ||. It is skipped if Omitted has its name, such as
// "Server.vote:12:2 s.votedFor = id". Lines keep their numbers.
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
			// At the same offset, an inner part begins after the outer one and ends before it.
			opening := edit{begin, begin, fmt.Sprintf(before, Omitted, name)}
			closing := edit{end, end, after}
			edits = slices.Concat([]edit{closing}, edits, []edit{opening})
		}
	}
	return apply(src, edits), parts, nil
}

// partsOf returns the children of a node that can be skipped, and the code around each that skips it.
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

// compilesWithout is false for declarations, and for statements that may be the end of a function.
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
