package main

import (
	"strings"
	"testing"
	"testing/fstest"

	"insideetcd/final/course/walk"

	"github.com/stretchr/testify/require"
)

// The test records the checksums of an English document and its translation, and each case then edits them. An
// error is expected if an English section has changed while its translation has not, unless the section is marked
// as awaiting translation. An empty want means that no error is expected.
//
// A cue is a Markdown comment that ties a sentence to an animation. Only its sentence is translated. The rest of a
// cue and the "code:" comments are anchors, which may change freely.
func TestAnEnglishSectionThatChangesAloneIsReported(t *testing.T) {
	const (
		english = "# Log\n\nIt grows.\n\n## Cut\n<!-- recording: put-leader -->\n<!-- code: cut -->\n\n" +
			"It shrinks.\n\n<!-- cue: Gone. | log | cut -->\n"
		chinese = "# 日誌\n\n變長。\n\n## 截斷\n\n變短。\n\n<!-- cue: 沒了。 -->\n"
	)
	both := func(english, chinese string) output {
		return output{"a/README.md": []byte(english), "a/README.zh-TW.md": []byte(chinese)}
	}
	sums, err := checkTranslations(fstest.MapFS{}, both(english, chinese))
	require.NoError(t, err)
	top := fstest.MapFS{sumsFile: {Data: sums}}

	for _, c := range []struct {
		name  string
		edits []string // pairs of old and new text
		want  string
	}{
		{"English alone", []string{"shrinks", "is cut"}, `a/README.md: the section "Cut" has changed`},
		{"the sentence of a cue", []string{"Gone.", "Lost."}, `"Cut" has changed`},
		{"Chinese in another section", []string{"shrinks", "is cut", "變長", "增長"}, `"Cut" has changed`},
		{"a mark in another section", []string{"shrinks", "is cut", "grows.", "grows.\n" + walk.AwaitingTranslation},
			`"Cut" has changed`},
		{"a new section", []string{"It grows.", "It grows.\n\n## More"}, "has 3 sections, but a/README.zh-TW.md has 2"},
		{"both languages", []string{"shrinks", "is cut", "變短", "被截斷"}, ""},
		{"Chinese alone", []string{"變短", "被截斷"}, ""},
		{"marked", []string{"shrinks.", "is cut.\n" + walk.AwaitingTranslation}, ""},
		{"wrapped differently", []string{"It shrinks", "It\nshrinks"}, ""},
		{"anchors", []string{"code: cut", "code: truncate", "log | cut", "log | truncate"}, ""},
		{"a generated part", []string{"It grows.", "It grows.\n" + generated("", "## Contents")}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			edit := strings.NewReplacer(c.edits...).Replace
			_, err := checkTranslations(top, both(edit(english), edit(chinese)))
			if c.want == "" {
				require.NoError(t, err)
			} else {
				require.ErrorContains(t, err, c.want)
			}
		})
	}
}
