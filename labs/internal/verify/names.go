package verify

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/texts"
)

var (
	quoted      = regexp.MustCompile("`([^`\n]+)`")
	identifier  = regexp.MustCompile(`\b[A-Za-z]\w*`)
	anyPath     = regexp.MustCompile(`\b(?:ch\d\d-[\w-]+|labs|final)/[\w./-]*\w`)
	labsCommand = regexp.MustCompile(`go run \./labs (\w+)`)
	structure   = regexp.MustCompile(`(?m)^(#+|\d+\.|-) `) // the start of a heading or a list item
	han         = regexp.MustCompile(`\p{Han}`)
	halfWidth   = regexp.MustCompile(`\p{Han}[,:;?!()]|[,;?!(]\p{Han}`) // ASCII punctuation in Chinese text

	// notGo matches quoted text that is not Go code: a path, a string, a shell variable, a file name, a
	// flag, or the ID of a planted bug.
	notGo = regexp.MustCompile(`[/"$]|\.(go|json)$|^-|^lab\d[a-z]-`)
)

// names proves that the English and Chinese versions of the lab's texts agree, and that every path,
// command and identifier that they mention exists.
func (v Verifier) names(context.Context) (string, error) {
	known, err := v.identifiers()
	if err != nil {
		return "", err
	}

	wrong := slices.Concat(v.notInReadme(lang.English), v.notInReadme(lang.Traditional))
	all := []lang.Text{v.Lab.Title, v.Lab.Readme}
	for _, q := range v.Lab.Questions.Asked {
		all = append(all, q.Text)
	}
	for _, t := range v.Lab.Steps() {
		if len(t.Hints) != 3 {
			wrong = append(wrong, fmt.Sprintf("task %s has %d hints, not three", t.ID, len(t.Hints)))
		}
		all = append(all, t.Title, t.Text)
		all = append(all, t.Hints...)
	}

	for _, text := range all {
		for _, problem := range append(disagreements(text), v.unknown(known, text.EN+"\n"+text.ZH)...) {
			wrong = append(wrong, fmt.Sprintf("%.30q: %s", text.EN, problem))
		}
	}
	if len(wrong) > 0 {
		return "", errors.New(strings.Join(wrong, "\n"))
	}
	return v.say(texts.Names, len(all)), nil
}

// notInReadme returns a complaint for each fact in lab.json that the README fails to mention.
func (v Verifier) notInReadme(in lang.Language) (wrong []string) {
	l := v.Lab
	wanted := slices.Concat([]string{fmt.Sprintf(texts.Hours.In(in), l.Hours), l.Hidden.Test},
		l.Mutants.Bugs, l.Mutants.Helpers)
	for _, t := range l.Tasks {
		lessons, walks := t.Reading("../..", in)
		wanted = slices.Concat(wanted, lessons, walks)
	}

	for _, text := range wanted {
		if !strings.Contains(l.Readme.In(in), text) {
			wrong = append(wrong, fmt.Sprintf("%s does not mention %q", l.ReadmeFile(in), text))
		}
	}
	return wrong
}

// disagreements compares the English and Chinese versions of a text, as far as a program can, and returns
// a complaint for each problem. Both versions must have the same headings and lists, and quote the same code.
func disagreements(text lang.Text) (wrong []string) {
	if text.EN == "" || !han.MatchString(text.ZH) {
		return []string{"not in both languages"}
	}
	if found := halfWidth.FindString(text.ZH); found != "" {
		wrong = append(wrong, "half-width punctuation: "+found)
	}
	if !slices.Equal(structure.FindAllString(text.EN, -1), structure.FindAllString(text.ZH, -1)) {
		wrong = append(wrong, "headings or lists differ")
	}
	for _, code := range quoted.FindAllString(text.EN+"\n"+text.ZH, -1) {
		if !strings.Contains(text.EN, code) || !strings.Contains(text.ZH, code) {
			wrong = append(wrong, "only one language has "+code)
		}
	}
	return wrong
}

// unknown returns a complaint for each path, command or quoted identifier in text that does not exist.
func (v Verifier) unknown(known map[string]bool, text string) (wrong []string) {
	for _, p := range anyPath.FindAllString(text, -1) {
		if _, err := fs.Stat(os.DirFS(v.Root), p); err != nil {
			wrong = append(wrong, "there is no "+p)
		}
	}
	for _, m := range labsCommand.FindAllStringSubmatch(text, -1) {
		if !slices.Contains(v.Commands, m[1]) {
			wrong = append(wrong, "there is no command "+m[1])
		}
	}
	for _, name := range quotedNames(text) {
		if !known[name] {
			wrong = append(wrong, "the code has no "+name)
		}
	}
	return wrong
}

// quotedNames returns the identifiers in the Go code that text has in backquotes.
func quotedNames(text string) (names []string) {
	for _, m := range quoted.FindAllStringSubmatch(text, -1) {
		if !notGo.MatchString(m[1]) {
			names = append(names, identifier.FindAllString(m[1], -1)...)
		}
	}
	return names
}

// identifiers returns the set of identifiers that the lab's texts may mention. These are the ones that a student
// can see in the starter code. It also includes the exported names that only a solution uses, because a text may
// recommend a function of another package.
func (v Verifier) identifiers() (map[string]bool, error) {
	starter := overlay.New(v.Root)
	if err := v.Lab.Cut(starter); err != nil {
		return nil, err
	}
	names, err := v.identifiersIn(starter)
	if err != nil {
		return nil, err
	}

	inSolution, err := v.identifiersIn(overlay.New(v.Root))
	if err != nil {
		return nil, err
	}
	for name := range inSolution {
		names[name] = names[name] || token.IsExported(name)
	}
	return names, nil
}

// identifiersIn returns the set of all identifiers that appear in the lab's packages, in one version of the code.
// Students do not get the alternative solutions, so only the exported names in those count.
func (v Verifier) identifiersIn(code *overlay.Overlay) (map[string]bool, error) {
	names := map[string]bool{}
	for _, p := range v.packages() {
		files, err := fs.Glob(os.DirFS(v.Root), path.Join(p, "*.go"))
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			source, err := code.Read(file)
			if err != nil {
				return nil, err
			}
			tree, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
			if err != nil {
				return nil, fmt.Errorf("verify: %w", err)
			}

			isAlternative := strings.HasPrefix(path.Base(file), "alt_")
			for n := range ast.Preorder(tree) {
				if id, ok := n.(*ast.Ident); ok && (id.IsExported() || !isAlternative) {
					names[id.Name] = true
				}
			}
		}
	}
	return names, nil
}
