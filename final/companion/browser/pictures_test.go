package browser

import (
	_ "embed"
	"flag"
	"fmt"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/walk"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

var pictures = flag.Bool("pictures", false, "write the figures and the screenshots; bash .ci/run pictures does that")

//go:embed testdata/still.js
var still string

// TestPicturesOfTheWalks draws the figures of the lessons and the walks.
func TestPicturesOfTheWalks(t *testing.T) {
	testenv.Long(t)
	b, size := newTab(t, pages), 0
	var drawn []string
	compare := func(file string) {
		figure := eval[string](b, fmt.Sprintf(`(%s)($(".stage > svg"))`, still))
		drawn, size = append(drawn, file), size+len(figure)
		if *pictures {
			write(t, file, []byte(figure))
		}
		saved, _ := fs.ReadFile(project, file)
		assert.True(t, string(saved) == figure, "%s is out of date: bash .ci/run pictures", file)
	}
	for _, l := range lang.All {
		walks, err := walk.Read(project, l)
		require.NoError(t, err)
		for _, w := range slices.DeleteFunc(walks, func(w walk.Walk) bool { return len(w.Cues) == 0 }) {
			b.open(fmt.Sprintf("/%s/%s", l, w.File()))
			b.waitSentence("")
			eval[any](b, `$(".stage").style.cssText = "flex: none; width: 840px; height: 400px"`)
			for i, cue := range w.Cues {
				if cue.Figure == "" {
					continue
				}
				eval[any](b, fmt.Sprintf(`$$(".cue")[%d].click()`, i))
				b.waitFor(`$$(".cue")[%d].ariaCurrent && $(".stage > svg[width='840'][height='400']")`, i)
				compare(cue.Figure)
			}
		}
	}
	saved, _ := fs.Glob(project, "*/book/*/figures/*")
	assert.Subset(t, drawn, saved, "no walk shows these: remove them")
	t.Log(len(drawn), "figures,", size, "bytes")
	assert.Less(t, size, 4_500_000, "with the screenshots they should stay below 6 MB")
}

func write(t *testing.T, file string, data []byte) {
	file = filepath.Join("../../..", file)
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
	require.NoError(t, os.WriteFile(file, data, 0o644))
}

// TestPicturesOfTheReadme does nothing without -pictures: their times differ in each run.
func TestPicturesOfTheReadme(t *testing.T) {
	if !*pictures {
		return
	}
	cluster, terminal := startCluster(t)
	fmt.Fprint(terminal, "put /config/color blue\nput /config/replicas 3\nput /flags/beta on\nput /config/color green\nput /config/replicas 5\n")
	b := newTab(t, cluster)
	for _, l := range lang.All {
		b.open(fmt.Sprintf("/%s/live", l))
		b.waitFor(`$$("[data-key]").length === 3`)
		b.click("form button")
		b.waitFor(`$(".followed figcaption a") && $(".logs .marked") && $('[data-key="/config/color"] .marked')`)
		write(t, fmt.Sprintf("final/companion/pictures/%s/cluster.png", l), run(b, chromedp.CaptureScreenshot()))
	}
}
