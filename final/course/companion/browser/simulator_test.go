package browser

import (
	"fmt"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/companion"
)

// fillBuildCache compiles the simulator once. With an empty build cache, that can take longer than a tab will wait.
var fillBuildCache = sync.OnceValue(func() error {
	_, err := companion.CompileSimulator(".", "", lang.English, func(float64) {})
	return err
})

// newGameTab returns a tab for a test that makes the companion compile the simulator.
func newGameTab(t *testing.T) *tab {
	require.NoError(t, fillBuildCache())
	return newTab(t, pages)
}

// One page loads two builds of the simulator at the same time: a correct one, and one that grants votes without
// comparing logs. They must not affect each other, so their results differ only in a demo that needs the
// comparison.
func TestBuildsWithAndWithoutABugShareAPage(t *testing.T) {
	// The query gives the test its own copy of the module, without the builds that the page loads.
	const script = `(async () => {
		const { loadSimulator } = await import(new URL("simulator.js?test", $("script[type=module]").src));
		window.reports = [];
		[window.broken, window.correct] = await Promise.all([
			loadSimulator(%[1]q, report => reports.push(report.phase + " " + report.fraction)),
			loadSimulator(""),
		]);
		window.loadedAgain = await loadSimulator(%[1]q);
	})(), true`

	b := newGameTab(t)
	b.open("/en/game")
	eval[bool](b, fmt.Sprintf(script, "ch02-vote-without-up-to-date-check"))
	b.waitFor(`window.loadedAgain`)

	assert.True(t, eval[bool](b, `loadedAgain === broken`), "a build is loaded once")

	// The last progress report has the fraction 1, which means that the download is complete.
	assert.Equal(t, "downloading 1", eval[string](b, `reports.at(-1)`))

	// The error for an invalid query reaches JavaScript as an exception.
	assert.Contains(t, eval[string](b, `Promise.resolve("nodes=0").then(broken).catch(String)`), "1 to 9 nodes")

	agree := func(query string) bool {
		return eval[bool](b, fmt.Sprintf(`JSON.stringify(broken(%[1]q)) === JSON.stringify(correct(%[1]q))`, query))
	}
	assert.True(t, agree("nodes=3"), "the rule does not matter while all logs are equal")
	assert.False(t, agree("demo=election-3"), "only one of the builds lacks the rule")
}
