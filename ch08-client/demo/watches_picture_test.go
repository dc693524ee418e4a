package demo

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/demo/sequence"
)

func TestThePictureShowsTheEventsThatTheCallerGets(t *testing.T) {
	var printed strings.Builder
	var picture lang.Picture
	require.NoError(t, playClient(lang.Story{Out: &printed, Picture: &picture}))
	var last sequence.Frame
	require.NoError(t, json.Unmarshal(picture.Frames[len(picture.Frames)-1].State, &last))
	written, got := last.Rows[0].Boxes, last.Rows[1].Boxes
	require.Equal(t, written, got)

	var drawn []string
	for _, box := range got {
		drawn = append(drawn, fmt.Sprintf("event %s, revision %d", box.Text, box.Rev))
	}
	require.Equal(t, regexp.MustCompile(`event b=.*`).FindAllString(printed.String(), -1), drawn)
}
