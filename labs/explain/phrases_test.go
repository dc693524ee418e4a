package explain

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestEveryPhraseHasItsChinese reads the code of the labs, and of the packages that their tests share.
func TestEveryPhraseHasItsChinese(t *testing.T) {
	paths, err := filepath.Glob("../*/*.go")
	require.NoError(t, err)
	folders := map[string][]*ast.File{}
	for _, p := range paths {
		if filepath.Base(p) == "mutant_test.go" {
			continue // students write this file, and its phrases would tell them how
		}
		file, err := parser.ParseFile(token.NewFileSet(), p, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		folder := filepath.Base(filepath.Dir(p))
		folders[folder] = append(folders[folder], file)
	}
	delete(folders, "explain") // its tests invent phrases
	for name, files := range folders {
		t.Run(name, func(t *testing.T) {
			for _, problem := range untranslated(files...) {
				t.Error(problem)
			}
		})
	}
}

func TestTheRuleOfPhrasesCanFail(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "", `package p; func f() {
		explain.Chinese(map[string]string{"gone": "舊", "term %d": "任期%s", "%s has %d": "%[2]d屬於%[1]s"})
		s.Tell("term %d", 1); s.Tell("%s has %d", a, 1); s.Tell("%s", a); s.Tell("it votes")
		expect(s, rule, "role of "+name, 1, 2)
	}`, 0)
	require.NoError(t, err)
	require.ElementsMatch(t, []string{`"gone" is not used`, `"term %d" has other verbs in Chinese`,
		`"it votes" is not in phrases.go`, `"role of " + name needs explain.Sprintf`}, untranslated(file))
}

var (
	// phraseAt has the position of the phrase among the arguments of a function.
	phraseAt = map[string]int{"Tell": 0, "explain.Sprintf": 0, "explain.Phrase": 0, "expect": 2, "explain.Expect": 2}
	verb     = regexp.MustCompile(`%[-+# 0-9.*]*(?:\[(\d)\])?([a-zA-Z])`)
	word     = regexp.MustCompile(`\b[a-z]{3,}\b`)
	composed = regexp.MustCompile(`^fmt\.Sprint|" \+ | \+ "`)
)

// untranslated compares the phrases that a package shows with those that it translates.
func untranslated(files ...*ast.File) (problems []string) {
	chinese, uses, shown := map[string]string{}, map[string]int{}, []ast.Expr{}
	for _, file := range files {
		for n := range ast.Preorder(file) {
			uses[literal(n)]++
			call, ok := n.(*ast.CallExpr)
			if !ok {
				continue
			}
			name := types.ExprString(call.Fun)
			if strings.HasSuffix(name, ".Tell") {
				name = "Tell"
			}
			if at, ok := phraseAt[name]; ok {
				shown = append(shown, call.Args[at])
			} else if name == "explain.Chinese" {
				for _, e := range call.Args[0].(*ast.CompositeLit).Elts {
					pair := e.(*ast.KeyValueExpr)
					chinese[literal(pair.Key)] = literal(pair.Value)
				}
			}
		}
	}
	for _, e := range shown {
		if code := types.ExprString(e); composed.MatchString(code) {
			problems = append(problems, code+" needs explain.Sprintf")
		} else if word.MatchString(literal(e)) && chinese[literal(e)] == "" {
			problems = append(problems, code+" is not in phrases.go")
		}
	}
	for en, zh := range chinese {
		if uses[en] < 2 {
			problems = append(problems, fmt.Sprintf("%q is not used", en))
		} else if !slices.Equal(verbs(en), verbs(zh)) {
			problems = append(problems, fmt.Sprintf("%q has other verbs in Chinese", en))
		}
	}
	return problems
}

// literal returns the value of a string literal, and "" for other nodes.
func literal(n ast.Node) (text string) {
	if l, ok := n.(*ast.BasicLit); ok {
		text, _ = strconv.Unquote(l.Value)
	}
	return text
}

// verbs returns the number of each argument that a format uses, with its verb.
func verbs(format string) (all []string) {
	argument := 0
	for _, m := range verb.FindAllStringSubmatch(format, -1) {
		if argument++; m[1] != "" {
			argument, _ = strconv.Atoi(m[1])
		}
		all = append(all, fmt.Sprint(argument, m[2]))
	}
	slices.Sort(all)
	return slices.Compact(all)
}
