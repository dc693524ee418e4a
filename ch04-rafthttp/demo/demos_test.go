package demo

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// Each step of these demos checks the claim that it prints. All checks must pass, and no goroutine may
// leak.
func TestEachStepProvesItsSentence(t *testing.T) {
	for _, s := range []play.Demo{httpServerDemo, roundTripperDemo} {
		t.Run(s.Name, func(t *testing.T) {
			defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
			require.NoError(t, s.Play(lang.Story{Out: t.Output()}))
		})
	}
}
