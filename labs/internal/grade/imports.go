package grade

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/texts"
)

// harmless lists the packages that any submitted file may import. Apart from reading the clock and printing, they
// do nothing but computation.
//
// The list makes it harder to forge a pass, but not impossible. Any code can print the lines of a pass, so a forger
// only needs a way to exit with status 0 (see package runner). Package log offers none, because log.Fatal exits with
// status 1. Package reflect is not listed, because it gives access to any memory. Neither is encoding/json, because
// one of its errors contains a reflect.Value. However, a deliberate data race gives the same access without any import.
var harmless = []string{
	"bytes", "cmp", "encoding/binary", "encoding/hex", "errors", "fmt", "iter", "log", "log/slog", "maps",
	"math", "math/bits", "path", "slices", "sort", "strconv", "strings", "time",
}

// forTests lists the additional packages that a student's own test may import.
var forTests = []string{
	"context",
	"testing/synctest",
	"github.com/stretchr/testify/assert",
	"github.com/stretchr/testify/require",
}

// startProcesses lists packages that can start processes. The test helpers of lab 9A use them, but a
// submission may not, because the sandbox for that lab would let the submission run any command.
var startProcesses = []string{
	"insideetcd/ch01-intro/support/testenv",
	"insideetcd/final/localcluster",
	"insideetcd/labs/internal/runner",
}

// Forbidden checks the imports of one of the student's files in o. It returns the reason for refusing
// to run the file, or "" if all imports are allowed. The labs are about algorithms, so a solution should
// not need packages such as os or unsafe.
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

// allowedImports returns the packages that a submitted file may import: those listed in [harmless], and
// those that the reference solution imports in the same file. A test may also import the project's
// packages that the lab's test helpers use, because the test needs those packages' types to call the helpers.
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
