package walk

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// A cue is a comment in a walk that links the text to a moment of an animation (see Cue). Parse must split a cue
// into its fields. An English cue must name the moment, whereas a Chinese cue must not. The test inserts each
// cue at line 27 of the sample walk.
func TestCues(t *testing.T) {
	parse := func(l lang.Language, text, cue string) (Walk, error) {
		text = strings.Replace(text, "The state.", "The state.\n\n<!-- cue: "+cue+" -->", 1)
		return Parse(Walk{Chapter: "ch02", ID: "2.1", In: l}, string(file(text).Data))
	}
	w, err := parse(lang.English, english,
		"S1 leads. // S2: follows | election 3 | IS LEADER | 2/t1 +term -match | a || b … c")
	require.NoError(t, err)
	// The fields are Sentence, Notes, Chapter, Script, Paragraph, Bug, Event, Mark, Parts, Code, Line and
	// Figure.
	require.Equal(t, []Cue{{
		"S1 leads.", []string{"S2: follows"}, "ch02", "election", 3, "", "IS LEADER", "2/t1",
		"+term -match", Span{"a || b", "c"}, 27, "",
	}}, w.Cues)
	require.Contains(t, w.Sections[2].Text.Markdown, "<!-- cue:", "go generate writes the text back")
	require.Equal(t, "The state.\n\n", w.Sections[2].Text.Prose())

	w, err = parse(lang.Traditional, chinese, "S1當選。")
	require.NoError(t, err)
	require.Equal(t, []Cue{{Sentence: "S1當選。", Line: 27}}, w.Cues)

	_, err = parse(lang.Traditional, chinese, "S1當選。 | election 3")
	require.ErrorContains(t, err, "2.1.md:27: only the English cue")
	for _, wrong := range []string{"S1 leads.", "S1 leads. | election", "S1 leads. | election 3 | | the leader"} {
		_, err = parse(lang.English, english, wrong)
		require.ErrorContains(t, err, "2.1.md:27: a cue is", wrong)
	}
}

// Only the comments that begin with "figure:" get a numbered picture. A figure marked "without" shows a planted
// bug, which it takes from the nearest command above it. For the first figure, that command is "labs without
// a-bug" in the sample walk.
func TestFiguresAreNumberedAndShowTheNearestBug(t *testing.T) {
	text := strings.Replace(english, "Two leaders.", `<!-- figure: One. | election 1 without -->

<!-- cue: Two. | election 2 -->

~~~
go run ./labs without another
~~~

<!-- figure: Three. | election 3 without -->`, 1)
	w, err := Parse(Walk{Chapter: "ch02", ID: "2.1"}, string(file(text).Data))
	require.NoError(t, err)

	var got [][2]string
	for _, c := range w.Cues {
		got = append(got, [2]string{c.Figure, c.Bug})
	}
	require.Equal(t, [][2]string{
		{"ch02/book/en/figures/2.1_1.svg", "a-bug"}, {"", ""},
		{"ch02/book/en/figures/2.1_2.svg", "another"},
	}, got)
}
