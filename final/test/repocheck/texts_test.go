package repocheck

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// TestTextsAreConsistentInBothLanguages checks these rules for every lang.Text in the programs and the labs:
//   - It has both languages, with the same formatting verb, such as %d, for each argument.
//   - A headline, which begins with a number such as "1. ", takes at most 100 columns. Other texts may be
//     longer, because lang.Story wraps them.
//   - The Chinese has full-width punctuation, as it is printed in Taiwan.
//
// A test cannot check that both have the same meaning.
func TestTextsAreConsistentInBothLanguages(t *testing.T) {
	files, texts := token.NewFileSet(), 0
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") {
			return err
		}
		inLab, _ := filepath.Match("labs/[0-9]*/*", filepath.ToSlash(path))
		if strings.HasSuffix(path, "_test.go") && !inLab {
			return nil
		}
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, text := range textsOf(file) {
			texts++
			// A text is empty here if it is not a constant.
			if wrong := textProblem(text); text.EN+text.ZH != "" && wrong != "" {
				t.Errorf("%s: %s", files.Position(text.at), wrong)
			}
		}
		return nil
	})
	require.NoError(t, err)
	require.NotZero(t, texts)
}

// The function textProblem must report each kind of mistake in a bilingual text. The map's key is a part of the
// expected report, or empty for a correct text. The last text is a numbered headline of 101 columns, which is one
// too many.
func TestTheTranslationCheckCanFail(t *testing.T) {
	for wrong, text := range map[string]lang.Text{
		"":                           {EN: "S%d leads", ZH: "S%d當選。"},
		"not in both languages":      {EN: "S1 leads"},
		"no Chinese in it":           {EN: "S1 leads", ZH: "S1 leads"},
		"do not have the same verbs": {EN: "S%d leads", ZH: "S%s當選"},
		"half-width punctuation":     {EN: "It leads: now", ZH: "當選:現在"},
		"columns":                    {EN: "1. " + strings.Repeat("x", 98), ZH: "很多"},
	} {
		require.Contains(t, textProblem(textAt{Text: text}), wrong)
		require.Equal(t, wrong == "", textProblem(textAt{Text: text}) == "")
	}
	require.Empty(t, textProblem(textAt{Text: lang.Text{EN: "%s has %d", ZH: "%[2]d屬於%[1]s"}}))

	// The function textsOf must find a lang.Text on its own, in a map and in a slice, but ignore other.Text.
	source := `package p
		var a = lang.Text{EN: "one", ZH: "一" + "二"}
		var b = map[string]lang.Text{"x": {"two", "二"}}
		var c = []lang.Text{{"three", "三"}}
		var d = other.Text{"four", "四"}`
	file, err := parser.ParseFile(token.NewFileSet(), "p.go", source, 0)
	require.NoError(t, err)
	require.Len(t, textsOf(file), 3)
	require.Equal(t, "一二", textsOf(file)[0].ZH)
}

type textAt struct {
	lang.Text
	at token.Pos
}

// textsOf returns the literals of type lang.Text in a file, including slice and map elements whose type
// is elided.
func textsOf(file *ast.File) (found []textAt) {
	ast.Inspect(file, func(n ast.Node) bool {
		literal, ok := n.(*ast.CompositeLit)
		if !ok {
			return true
		}
		if isText(literal.Type) {
			found = append(found, readText(literal))
		}
		var element ast.Expr
		switch kind := literal.Type.(type) {
		case *ast.ArrayType:
			element = kind.Elt
		case *ast.MapType:
			element = kind.Value
		}
		if !isText(element) {
			return true
		}
		for _, e := range literal.Elts {
			if pair, ok := e.(*ast.KeyValueExpr); ok {
				e = pair.Value
			}
			if text, ok := e.(*ast.CompositeLit); ok && text.Type == nil {
				found = append(found, readText(text))
			}
		}
		return true
	})
	return found
}

func isText(kind ast.Expr) bool {
	name, ok := kind.(*ast.SelectorExpr)
	if !ok || name.Sel.Name != "Text" {
		return false
	}
	from, ok := name.X.(*ast.Ident)
	return ok && from.Name == "lang"
}

func readText(literal *ast.CompositeLit) textAt {
	text := textAt{at: literal.Pos()}
	for i, e := range literal.Elts {
		to := []*string{&text.EN, &text.ZH}[i%2]
		if pair, ok := e.(*ast.KeyValueExpr); ok {
			to = map[string]*string{"EN": &text.EN, "ZH": &text.ZH}[fmt.Sprint(pair.Key)]
			e = pair.Value
		}
		*to = constant(e)
	}
	return text
}

// constant returns the value of a string constant, which may consist of several parts.
func constant(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value)
		return text
	case *ast.BinaryExpr:
		return constant(e.X) + constant(e.Y)
	}
	return ""
}

var (
	headline  = regexp.MustCompile(`^\d+\. `)
	verb      = regexp.MustCompile(`%([-+# 0-9.*]*)(?:\[(\d)\])?([a-zA-Z])`)
	han       = regexp.MustCompile(`[\p{Han}，。；：、？（）]`)
	notation  = regexp.MustCompile(`\w\(\w*\)|\[\w+, \w+\)|\w!!`) // a call, an interval, a large value
	halfWidth = regexp.MustCompile(`\p{Han}[,:;?!()]|[,;?!()]\p{Han}`)
)

// verbs returns the number of each argument that a format uses, with its verb.
func verbs(format string) (all []string) {
	argument := 0
	for _, m := range verb.FindAllStringSubmatch(format, -1) {
		argument++
		if m[2] != "" {
			argument, _ = strconv.Atoi(m[2])
		}
		all = append(all, fmt.Sprint(argument, m[1], m[3]))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// textProblem returns what is wrong with a text, "" if nothing is.
func textProblem(text textAt) string {
	switch {
	case text.EN == "" || text.ZH == "":
		return fmt.Sprintf("%q is not in both languages", text.EN+text.ZH)
	case text.EN != text.ZH && strings.EqualFold(text.EN, text.ZH):
		return "" // a term that the book leaves in English, such as Leader
	case han.MatchString(text.EN) || !han.MatchString(text.ZH):
		return fmt.Sprintf("%q: no Chinese in it, or %q: some", text.ZH, text.EN)
	case !slices.Equal(verbs(text.EN), verbs(text.ZH)):
		return fmt.Sprintf("%q and %q do not have the same verbs", text.EN, text.ZH)
	case halfWidth.MatchString(notation.ReplaceAllString(text.ZH, "x")):
		return fmt.Sprintf("%q has half-width punctuation", text.ZH)
	}
	for _, line := range []string{text.EN, text.ZH} {
		if width := lang.Width(line); headline.MatchString(line) && width > 100 {
			return fmt.Sprintf("%q takes %d columns", line, width)
		}
	}
	return ""
}
