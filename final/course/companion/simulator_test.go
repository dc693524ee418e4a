package companion

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/final/course/companion/game"
)

// The real simulator is tested in a browser: see browser/simulator_test.go.

const wasmMain = "final/course/companion/playground/wasm/main.go"

// smallSimulator returns a project whose simulator has the given body. The first level's bug replaces the word "rule".
func smallSimulator(t *testing.T, body string) (top string, pages http.Handler) {
	const bugs = `[{"id": %q, "package": %q, "file": "main.go", "find": "rule", "replace": "bug",
		"caught_by": "-", "rule": "-", "story": "-"}]`
	top, _ = smallProject(t, map[string]string{
		"go.mod":           "module small\n",
		"labs/bugs/a.json": fmt.Sprintf(bugs, game.Bugs()[0], path.Dir(wasmMain)),
		wasmMain:           "package main\n\nfunc main() { " + body + " }\n",
	})
	return top, New(Options{Root: top})
}

func compile(pages http.Handler, bug, fetchSite string) *httptest.ResponseRecorder {
	request, response := httptest.NewRequest("POST", "http://localhost/compile?bug="+bug, nil), httptest.NewRecorder()
	request.Header.Set("Sec-Fetch-Site", fetchSite)
	pages.ServeHTTP(response, request)
	return response
}

// Only a POST from the companion's own pages may start a build, and only for a bug that a level uses. The first
// build responds with its progress, as one fraction per line. A second request must reuse the result.
func TestALevelIsCompiledOnceAndOnlyForOurOwnPages(t *testing.T) {
	// The path of a new temporary folder makes the source unique, so that the build cache cannot have the program.
	top, pages := smallSimulator(t, fmt.Sprintf(`println("rule", %q)`, t.TempDir()))
	bug := game.Bugs()[0]
	file := "/static/wasm/" + simulatorFile(bug)

	assert.Equal(t, 403, compile(pages, bug, "cross-site").Code)
	assert.Equal(t, 404, compile(pages, "ch06-tombstone-dropped", "same-origin").Code)
	assert.Equal(t, 404, visit(pages, "/compile?bug="+bug).Code)
	assert.Equal(t, 404, visit(pages, file).Code)

	assert.Regexp(t, `^0\n(0\.\d+\n)*$`, compile(pages, bug, "same-origin").Body.String())
	assert.Equal(t, 200, visit(pages, file).Code)

	// Without its source, a second build would fail and print an error. An empty response shows that none ran.
	require.NoError(t, os.Remove(filepath.Join(top, wasmMain)))
	assert.Empty(t, compile(pages, bug, "same-origin").Body.String(), "a second build would have failed")
}

// The game compiles a simulator with a deliberate bug in it. If that fails, the page must say what to do.
func TestAFailedBuildSaysWhatToDo(t *testing.T) {
	problem := func(pages http.Handler) string { return compile(pages, game.Bugs()[0], "same-origin").Body.String() }

	// There are no sources.
	assert.Contains(t, problem(New(Options{Root: t.TempDir()})), "specify that folder with -root")

	// The bug is planted by replacing the word "rule" with "bug", but this source lacks that word.
	_, workspace := smallSimulator(t, "")
	assert.Contains(t, problem(workspace), "an unchanged copy of the project")

	// After the replacement, this source does not compile.
	_, broken := smallSimulator(t, "rule()")
	assert.Regexp(t, "Fix the following error.*undefined: bug", problem(broken))

	// The go command is missing.
	t.Setenv("PATH", "")
	assert.Contains(t, problem(broken), "go.dev/dl")
}

func TestAnOrdinaryPageMayNotRunWebAssembly(t *testing.T) {
	assert.NotContains(t, visit(thesePages(), "/en/README.md").Header().Get("Content-Security-Policy"), "eval")
}
