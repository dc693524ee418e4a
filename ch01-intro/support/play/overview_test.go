package play

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// asChapter is the environment variable that turns the test binary into a chapter's program, so that a
// overview can start it to play a demo.
const asChapter = "PLAY_TEST_AS_CHAPTER"

func TestMain(m *testing.M) {
	if os.Getenv(asChapter) == "" {
		os.Exit(m.Run())
	}
	night := func(story lang.Story) error {
		story.Title(lang.Text{EN: "Evening", ZH: "晚上"})
		time.Sleep(8 * time.Hour)
		story.Title(lang.Text{EN: "Morning", ZH: "早上"})
		story.Show("%s", time.Now().UTC().Format(time.Kitchen))
		return nil
	}
	broken := func(lang.Story) error {
		Check(false, "one leader")
		return nil
	}
	Main(Overview{}, Demo{Name: "night", Play: night, Virtual: true}, Demo{Name: "broken", Play: broken})
}

// An overview prints each part after its introduction, and ends with the lesson and the next command. It must
// continue even if a demo runs in virtual time. The demo "night" (see TestMain) does so, and sleeps from
// midnight until 8:00.
func TestAnOverviewContinuesAfterADemoInVirtualTime(t *testing.T) {
	t.Setenv(asChapter, "1")
	overview := Overview{
		Chapter: "ch00-sleep",
		Opening: lang.Text{ZH: "開場"},
		Parts:   []Part{{lang.Text{ZH: "首先"}, "night 1"}, {lang.Text{ZH: "然後"}, "night 2"}},
		Next:    []Command{{"go run ./ch01-intro", lang.Text{ZH: "下一章"}}},
	}

	var out strings.Builder
	require.NoError(t, overview.play(lang.Story{Out: &out, In: lang.Traditional}))

	require.Contains(t, out.String(), `
開場

首先

$ go run ./ch00-sleep night 1
│ 晚上

然後

$ go run ./ch00-sleep night 2
│ 早上
│    8:00AM

ch00-sleep/README.zh-TW.md`)
	require.Contains(t, out.String(), "go run ./ch01-intro       下一章")
}

// The demo "broken" fails its check "one leader", so the overview must report that and must not play "night".
func TestAnOverviewStopsAtADemoThatFails(t *testing.T) {
	t.Setenv(asChapter, "1") // Make the test binary play the demos (see TestMain).
	overview := Overview{Parts: []Part{{Demo: "broken"}, {Demo: "night"}}}

	var out strings.Builder
	err := overview.play(lang.Story{Out: &out})

	require.ErrorContains(t, err, `playing demo "broken"`)
	require.Contains(t, out.String(), "does not hold: one leader")
	require.NotContains(t, out.String(), "night")
}
