package companion

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace/trail"
	"insideetcd/final/course/walk"
)

// Outside the Raft simulator, a demo is a series of named frames, and a cue is a sentence of a walk that shows one
// of them. If the cue names a planted bug, its frame must differ from the same frame without the bug. Cues for the
// Raft simulator have a paragraph number, and are skipped.
func TestAPlantedBugChangesThePicture(t *testing.T) {
	c := &companion{Options: Options{Project: thisProject()}}
	walks, err := walk.Read(c.Project, lang.English)
	require.NoError(t, err)
	states := func(demo string) map[string]string {
		var picture lang.Picture
		text, err := c.readFrames(demo)
		require.NoError(t, err, "a demo is recorded only if a cue refers to it")
		require.NoError(t, json.Unmarshal(text, &picture))
		_, err = fs.Stat(embedded, "static/drawings/"+picture.Drawing+".js")
		require.NoError(t, err)
		byName := map[string]string{}
		for _, f := range picture.Frames {
			require.NotContains(t, byName, f.Name, demo)
			byName[f.Name] = string(f.State)
		}
		return byName
	}
	for _, w := range walks {
		for _, cue := range w.Cues {
			if cue.Bug != "" && cue.Paragraph == 0 {
				withRule := states(w.Chapter + "/" + cue.Script)[cue.Event]
				withBug := states(w.Chapter + "/" + cue.Bug)[cue.Event]
				require.NotEqual(t, withRule, withBug, "%s:%d", w.File(), cue.Line)
			}
		}
	}
}

// The drawing of a request links each step to the line that reports it. The link names a function and a step.
func TestEachRecordedHopHasAnAnchorInItsFile(t *testing.T) {
	project := thisProject()
	text, err := fs.ReadFile(project, walk.RecordingFile("ch08-client", "trace-put"))
	require.NoError(t, err)
	var picture struct {
		Steps []struct{ State trail.Waterfall }
	}
	require.NoError(t, json.Unmarshal(text, &picture))
	require.NotEmpty(t, picture.Steps)

	pages := New(Options{Project: project})
	for _, frame := range picture.Steps {
		w := frame.State
		symbol := strings.NewReplacer("(*", "", ")", "").Replace(w.Code.Function)
		anchor := fmt.Sprintf(`id="%s-%s"`, symbol, w.Hops[w.At].Step)
		require.Equal(t, 1, strings.Count(visit(pages, "/en/"+w.Code.File).Body.String(), anchor), anchor)
	}
}

func TestFramesAreTranslatedToOneLanguage(t *testing.T) {
	picture, err := json.Marshal(map[string]any{
		"a": lang.Text{EN: `say "}"`, ZH: "記錄"},
		"b": []lang.Text{{EN: "key", ZH: "鍵"}},
	})
	require.NoError(t, err)
	require.JSONEq(t, `{"a": "say \"}\"", "b": ["key"]}`, string(translate(picture, lang.English)))
	require.JSONEq(t, `{"a": "记录", "b": ["键"]}`, string(translate(picture, lang.Simplified)))
}
