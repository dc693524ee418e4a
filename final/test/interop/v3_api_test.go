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
	exported := Load(t, ".", importsV3, paths...)

	var found []string
	total := 0
	for _, p := range packages {
		official, ours := exported[officialV3+p], exported[ourV3+p]
		require.NotEmpty(t, official, p)
		total += len(official)
		for _, name := range slices.Sorted(maps.Keys(official)) {
			if official[name] != ours[name] {
				found = append(found, strings.TrimPrefix(p+"."+name, "."))
			}
		}
	}
	requireListed(t, different, found)
	t.Logf("%d names, fields and methods are equal, %d are different on purpose", total-len(found), len(found))
}
