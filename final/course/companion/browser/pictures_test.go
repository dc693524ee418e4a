package browser

import (
	_ "embed"
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/walk"

	"github.com/stretchr/testify/assert"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

var pictures = flag.Bool("pictures", false, "write the figures and the screenshots; bash .ci/run pictures does that")

//go:embed testdata/still.js
var still string

// TestPicturesOfTheWalks draws the figures of the lessons and the walks, and compares them with the saved files.
// Unless the full test suite was requested, it checks only a sample of the walks in each language.
func TestPicturesOfTheWalks(t *testing.T) {
	testenv.Long(t)
	chapters := map[string][]walk.Walk{}
	for i, l := range lang.All {
		walks, err := walk.Read(project, l)
		require.NoError(t, err)
		for _, w := range sample(walks, i) {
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
			if testenv.All() {
				saved, _ := fs.Glob(project, chapter+"/book/*/figures/*")
				assert.Subset(t, slices.Collect(maps.Keys(figures)), saved, "no walk shows these: remove them")
			}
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
		eval[any](b, `(sheet => {
			sheet.replaceSync("#pane .stage { flex: none; width: 840px; height: 400px; --zoom: 1 !important }");
			document.adoptedStyleSheets.push(sheet);
		})(new CSSStyleSheet())`)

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
	file = filepath.Join("../../../..", file)
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
	require.NoError(t, os.WriteFile(file, data, 0o644))
}

//go:embed testdata/film.js
var film string

// TestPicturesOfTheFrontDoor draws the animation in the README. With -pictures, it also takes the screenshot for link
// previews.
func TestPicturesOfTheFrontDoor(t *testing.T) {
	testenv.Long(t)
	for _, l := range lang.All {
		t.Run(l.String(), func(t *testing.T) {
			t.Parallel() // the page spends most of its time waiting
			folder := "final/course/companion/pictures/" + l.String()
			b := newTab(t, pages)
			b.resize(1280, 720)
			b.open(fmt.Sprintf("/%s/", l))
			b.waitFor(`$("#kill") && $("[data-clock]")`)
			if *pictures {
				write(t, folder+"/map.png", run(b, chromedp.CaptureScreenshot()))
			}

			eval[any](b, `$(".stage").style.cssText = "flex: none; width: 1120px; height: 480px"`)
			b.waitFor(`$(".stage > svg[width='1120'][height='480']")`)
			b.allowMotion()
			comparePicture(t, folder+"/map.svg", eval[string](b, fmt.Sprintf(`(%s)(%s)`, film, still)))
		})
	}
}

var rerecord = flag.Bool("record", false, "replace the recording that the front door plays if no cluster is running")

// When the home page has no cluster, it plays a recording of a put, the crash of the leader, and a get. The test
// makes that recording again. The times and the leader differ in each run, but the saved recording must have the
// same fields and results as the new one. With -record, the test saves the new recording.
func TestRecordingOfTheFrontDoor(t *testing.T) {
	testenv.Long(t)
	cluster, _ := startCluster(t)
	b := newTab(t, cluster)
	b.open("/en/")

	eval[any](b, `import("/static/home-cluster.js").then(({runningCluster}) => {
		window.cluster = runningCluster;
		cluster.watch(status => window.latest = status);
	})`)
	b.waitFor(`window.latest?.leader`)
	eval[any](b, `cluster.put("put greeting hello", latest.leader).then(write => window.recording = {before: latest, write})`)
	eval[any](b, `cluster.act(latest.leader, "kill")`)
	b.waitFor(`latest.leader && latest.term > recording.before.term`)
	recording := eval[string](b, `cluster.get("get greeting", latest.leader).then(output => JSON.stringify({...recording, after: latest, output}))`)
	const file = "final/course/companion/static/home-recording.json"
	if *rerecord {
		write(t, file, []byte(recording+"\n"))
	}

	var saved, fresh struct {
		Before, Write, After map[string]any
		Output               string
	}
	text, err := fs.ReadFile(project, file)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &saved))
	require.NoError(t, json.Unmarshal([]byte(recording), &fresh))

	fields := func(object map[string]any) []string { return slices.Sorted(maps.Keys(object)) }
	assert.Equal(t, fields(fresh.Before), fields(saved.Before))
	assert.Equal(t, fields(fresh.Write), fields(saved.Write))
	assert.Equal(t, fields(fresh.After), fields(saved.After))
	assert.Equal(t, fresh.Write["revision"], saved.Write["revision"])
	assert.Equal(t, fresh.Output, saved.Output)
}
