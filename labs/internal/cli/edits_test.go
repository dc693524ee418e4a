package cli

import (
	"fmt"
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/overlay"
	"insideetcd/final/course/planted"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/verify"
)

// edits returns, by name, every edit that the labs make to the chapters' code. These are the planted bugs, the
// starter code, and the alternative solutions.
func edits(t *testing.T, root string) map[string]func(*overlay.Overlay) error {
	bugs, err := planted.All(os.DirFS(root))
	require.NoError(t, err)
	labs, err := lab.Load(root)
	require.NoError(t, err)
	all := map[string]func(*overlay.Overlay) error{}
	for _, b := range bugs {
		all["planted bug "+b.ID] = b.Plant
	}
	for _, l := range labs {
		all["the start of lab "+l.ID] = func(o *overlay.Overlay) error { return l.Cut(o) }
		donors, err := l.Alternatives(root)
		require.NoError(t, err)
		for _, donor := range donors {
			all[l.Folder+"/"+filepath.Base(donor)] = func(o *overlay.Overlay) error { return l.Graft(o, donor) }
		}
	}
	return all
}

// The labs edit the chapters' code to produce planted bugs, starter code and alternative solutions. This test reports
// each edit whose target no longer exists. When long tests are enabled, it also reports each edit that no longer
// compiles.
func TestEveryEditStillAppliesToTheCode(t *testing.T) {
	root := newLearner(t).clone
	edited := map[string]*overlay.Overlay{}
	for name, edit := range edits(t, root) {
		edited[name] = overlay.New(root)
		assert.NoError(t, edit(edited[name]), name)
	}

	testenv.Long(t)
	checker := newTypeChecker(t, root)
	for name, o := range edited {
		assert.NoError(t, checker.check(o), name)
	}
}

// In the clone, proof 7 accepts a name that is left only as a local variable of a solution, such as a former parameter.
// This test repeats the proof on the starter code, and includes the lab's rules and answers. It ignores exported names,
// because a text may recommend a function of another package that only the solution calls.
func TestTheTextsNameOnlyWhatStudentsCanSee(t *testing.T) {
	testenv.Long(t)
	missing := regexp.MustCompile(`the code has no ([a-z]\w*)`)
	inOtherPackage := map[string]string{"3C": "autoLeave"}

	l := newLearner(t)
	l.starts("")
	write(t, l.workspace, election, read(t, l.clone, election))
	labs, err := lab.Load(l.clone)
	require.NoError(t, err)
	for _, one := range labs {
		starter := overlay.New(l.clone)
		require.NoError(t, one.Cut(starter))
		for _, file := range starter.Paths() {
			content, err := starter.Read(file)
			require.NoError(t, err)
			write(t, l.workspace, file, content)
		}

		_, section, _ := strings.Cut(string(read(t, l.clone, "labs/ANSWERS.md")), "\n## ["+one.ID)
		section, _, _ = strings.Cut(section, "\n## ")
		one.Readme.EN += section + string(read(t, l.clone, one.Folder+"/rules.go"))
		v := verify.Verifier{Root: l.workspace, Lab: one, Only: 7}
		require.NoError(t, v.Run(t.Context(), func(p verify.Proof) {
			for _, m := range missing.FindAllStringSubmatch(fmt.Sprint(p.Err), -1) {
				if m[1] != inOtherPackage[one.ID] {
					t.Errorf("lab %s mentions a name, but its starter code does not declare %s", one.ID, m[1])
				}
			}
		}))

		for _, file := range starter.Paths() {
			write(t, l.workspace, file, read(t, l.clone, file))
		}
	}
}

// typeChecker checks the packages that an overlay changes, in milliseconds each. It takes their imports
// from the build cache.
type typeChecker struct {
	files  *token.FileSet
	config types.Config
	parsed map[string]*ast.File // caches parsed files by their content
}

func newTypeChecker(t *testing.T, root string) *typeChecker {
	list := exec.Command("go", "list", "-export", "-deps", "-f", "{{.ImportPath}}={{.Export}}", "./...")
	list.Dir, list.Stderr = root, t.Output()
	out, err := list.Output()
	require.NoError(t, err)
	exports := map[string]string{}
	for line := range strings.Lines(string(out)) {
		name, file, _ := strings.Cut(strings.TrimSpace(line), "=")
		exports[name] = file
	}
	files := token.NewFileSet()
	open := func(name string) (io.ReadCloser, error) { return os.Open(exports[name]) }
	return &typeChecker{files, types.Config{Importer: importer.ForCompiler(files, "gc", open)}, map[string]*ast.File{}}
}

func (c *typeChecker) check(o *overlay.Overlay) error {
	folders := map[string]bool{}
	for _, name := range o.Paths() {
		if path.Ext(name) == ".go" {
			folders[path.Dir(name)] = true
		}
	}
	for folder := range folders {
		p, err := build.ImportDir(filepath.Join(o.Root, folder), 0)
		if err != nil {
			return err
		}
		var files []*ast.File
		for _, name := range p.GoFiles {
			src, err := o.Read(folder + "/" + name)
			if err == nil && c.parsed[string(src)] == nil {
				filename := folder + "/" + name
				c.parsed[string(src)], err = parser.ParseFile(c.files, filename, src, parser.SkipObjectResolution)
			}
			if err != nil {
				return err
			}
			files = append(files, c.parsed[string(src)])
		}
		if _, err := c.config.Check("insideetcd/"+folder, c.files, files, nil); err != nil {
			return err
		}
	}
	return nil
}
