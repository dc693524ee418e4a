package browser

import (
	_ "embed"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/walk"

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
			sheet.replaceSync("#pane .stage { flex: none; width: 840px; height: 400px }");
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
	file = filepath.Join("../../..", file)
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
			t.Parallel() // the tour spends most of its time waiting
			folder := "final/companion/pictures/" + l.String()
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

var rerecord = flag.Bool("record", false, "record the cluster that the front door plays if none is running")

// TestRecordTheFrontDoor makes the recording that the home page plays when it has no cluster: a put, the crash of
// the leader, and a get. It does nothing without -record, because the measured times differ in each run.
func TestRecordTheFrontDoor(t *testing.T) {
	if !*rerecord {
		return
	}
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
	write(t, "final/companion/static/home-recording.json", []byte(recording+"\n"))
}
