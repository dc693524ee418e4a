package interop

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// packages lists the packages of the official client that this project also has. The empty string stands
// for the client itself.
var packages = []string{"", "/concurrency", "/mirror", "/namespace", "/naming/endpoints", "/naming/resolver"}

// Our client must have every exported name, field and method of the official one, with the same type, apart from
// the known differences. It may have additional names. The test also fails if a known difference no longer exists.
func TestV3ProgramsCompileWithTheOtherImport(t *testing.T) {
	var paths []string
	for _, p := range packages {
		paths = append(paths, officialV3+p, ourV3+p)
	}
	exported, met := Load(t, importsV3, paths...), knownDifferences()
	equal, others := 0, 0
	for _, p := range packages {
		official, ours := exported[officialV3+p], exported[ourV3+p]
		require.NotEmpty(t, official, p)
		for _, name := range slices.Sorted(maps.Keys(official)) {
			if official[name] == ours[name] {
				equal++
				continue
			}
			excuse := strings.TrimPrefix(p+"."+name, ".")
			if _, ok := met[excuse]; !ok {
				excuse, _, _ = strings.Cut(excuse, ".") // Try the name of the enclosing type instead.
			}
			if _, ok := met[excuse]; !ok {
				t.Errorf("%s.%s\nofficial: %s\nours:     %s", p, name, official[name], ours[name])
			}
			met[excuse] = true
			others++
		}
	}
	for name, differs := range met {
		require.True(t, differs, "%s is no longer different", name)
	}
	t.Logf("%d names, fields and methods are equal, %d are different on purpose", equal, others)
}
