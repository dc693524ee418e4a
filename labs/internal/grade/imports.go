package grade

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/overlay"
	"insideetcd/labs/internal/texts"
)

// harmless are packages that only compute, or read the clock.
var harmless = []string{
	"bytes", "cmp", "encoding/binary", "errors", "fmt", "iter", "maps", "math", "math/bits", "path", "slices", "sort",
	"strconv", "strings", "time",
}

// forTests are what the labs' own tests are written with.
var forTests = []string{
	"context",
	"testing/synctest",
	"github.com/stretchr/testify/assert",
	"github.com/stretchr/testify/require",
}

// startProcesses are packages that the capstone's helpers use. Its sandbox allows processes, so a submission must
// not be able to choose their commands.
var startProcesses = []string{
	"insideetcd/ch01-intro/support/testenv",
	"insideetcd/final/localcluster",
	"insideetcd/labs/internal/runner",
}

// Forbidden returns a refusal if a learner's file imports a package that it may not. An exercise about an
// algorithm needs neither the system nor package unsafe.
func (g Grader) Forbidden(o *overlay.Overlay, file string) string {
	if g.AllowAllImports {
		return ""
	}
	allowed, err := g.allowedImports(file)
	if err != nil {
		return err.Error()
	}
	src, err := o.Read(file)
	if err != nil {
		return err.Error()
	}
	paths, err := cutter.Imports(src)
	if err != nil {
		return fmt.Sprintf("%s does not parse: %v", file, err)
	}
	for _, p := range paths {
		if !slices.Contains(allowed, p) {
			return g.say(texts.Imports, file, p, strings.Join(allowed, ", "))
		}
	}
	return ""
}

// allowedImports returns the harmless packages and those of the reference's file. A test may also import the
// project's packages that its helpers use: it needs their types to call the helpers.
func (g Grader) allowedImports(file string) ([]string, error) {
	allowed, err := g.importsOfReference(file)
	if err != nil {
		return nil, err
	}
	if strings.HasSuffix(file, "_test.go") {
		allowed = append(allowed, forTests...)
		for _, helper := range g.Lab.Mutants.Helpers {
			used, err := g.importsOfReference(path.Join(g.Lab.Folder, helper))
			if err != nil {
				return nil, err
			}
			for _, p := range used {
				if strings.HasPrefix(p, "insideetcd/") && !slices.Contains(startProcesses, p) {
					allowed = append(allowed, p)
				}
			}
		}
	}
	allowed = append(allowed, harmless...)
	slices.Sort(allowed)
	return slices.Compact(allowed), nil
}

func (g Grader) importsOfReference(file string) ([]string, error) {
	src, err := overlay.New(g.Root).Read(file)
	if err != nil {
		return nil, err
	}
	return cutter.Imports(src)
}
