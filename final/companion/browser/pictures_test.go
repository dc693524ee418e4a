package browser

import (
	_ "embed"
	"flag"
	"fmt"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/walk"
	"io/fs"
	"maps"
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

// TestPicturesOfTheWalks draws the figures of the lessons and the walks. It has a subtest for each chapter.
func TestPicturesOfTheWalks(t *testing.T) {
	testenv.Long(t)
	chapters := map[string][]walk.Walk{}
	for _, l := range lang.All {
		walks, err := walk.Read(project, l)
		require.NoError(t, err)
		for _, w := range walks {
			chapters[w.Chapter] = append(chapters[w.Chapter], w)
		}
	}

	size := 0
	for chapter, walks := range chapters {
		t.Run(chapter, func(t *testing.T) {
			figures := newTab(t, pages).drawFigures(walks)
			for file, figure := range figures {
				comparePicture(t, file, figure)
				size += len(figure)
			}
			saved, _ := fs.Glob(project, chapter+"/book/*/figures/*")
			assert.Subset(t, slices.Collect(maps.Keys(figures)), saved, "no walk shows these: remove them")
		})
	}
	assert.Less(t, size, 4_500_000, "the total size of the figures in bytes")
}

// drawFigures returns the figures of the walks as SVG, by file name.
func (b *tab) drawFigures(walks []walk.Walk) map[string]string {
	figures := map[string]string{}
	for _, w := range walks {
		if len(w.Cues) == 0 {
			continue
		}
		b.open(fmt.Sprintf("/%s/%s", w.In, w.File()))
		b.waitSentence("")
		eval[any](b, `$(".stage").style.cssText = "flex: none; width: 840px; height: 400px"`)

		for i, cue := range w.Cues {
			if cue.Figure == "" {
				continue
			}
			eval[any](b, fmt.Sprintf(`$$(".cue")[%d].click()`, i))
			b.waitFor(`$$(".cue")[%d].ariaCurrent && $(".stage > svg[width='840'][height='400']")`, i)
			figures[cue.Figure] = eval[string](b, fmt.Sprintf(`(%s)($(".stage > svg"))`, still))
		}
	}
	return figures
}

// comparePicture checks that a file holds the given picture. With -pictures, it writes the file first.
func comparePicture(t *testing.T, file, picture string) {
	if *pictures {
		write(t, file, []byte(picture))
	}
	saved, _ := fs.ReadFile(project, file)
	assert.True(t, string(saved) == picture, "%s is out of date: bash .ci/run pictures", file)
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
