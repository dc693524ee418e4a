package demo

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// A demo's picture must show the same events that the demo prints. In this demo, a watch's first stream delivers
// revision 2 and loses revision 3, which a second stream then delivers. The picture draws each stream as a band.
func TestThePictureShowsTheEventsThatTheCallerGets(t *testing.T) {
	var printed strings.Builder
	var picture lang.Picture
	require.NoError(t, playClient(lang.Story{Out: &printed, Picture: &picture}))
	var last historyPicture
	require.NoError(t, json.Unmarshal(picture.Frames[len(picture.Frames)-1].State, &last))
	require.Len(t, last.Bands, 2)
	require.Equal(t, map[int64]string{2: "delivered", 3: "lost"}, last.Bands[0].Fates)
	require.Equal(t, map[int64]string{3: "delivered"}, last.Bands[1].Fates)

	// Each stream delivers exactly one event, which is at the revision where its band starts.
	var drawn []string
	for _, stream := range last.Bands {
		drawn = append(drawn, fmt.Sprintf("event %s, revision %d", last.Changes[stream.From], stream.From))
	}
	require.Equal(t, regexp.MustCompile(`event b=.*`).FindAllString(printed.String(), -1), drawn)
}
