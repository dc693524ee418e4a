package lessons

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/lang"
)

func TestALessonStopsAtAFailedStep(t *testing.T) {
	sentence := lang.Text{EN: "A sentence.", ZH: "一句話。"}
	step := func(seen string, err error) Step {
		return Step{Proves: sentence, Run: func() ([]string, error) { return strings.Fields(seen), err }}
	}
	var told strings.Builder
	err := RunSteps(&told, lang.Chinese, []Step{step("this", nil), step("that", errors.New("it rains")), step("never", nil)})
	require.EqualError(t, err, "step 2 does not hold: it rains")
	require.Equal(t, "1. 一句話。\n   this\n\n2. 一句話。\n   that\n", told.String())
	require.ErrorContains(t, RunSteps(io.Discard, lang.English, []Step{step("", nil)}), "nothing was seen", "a step without output is an error")
	require.NoError(t, Expect(true, "?"))
	require.EqualError(t, Expect(1 > 2, "%d is not %d", 1, 2), "1 is not 2")
}
