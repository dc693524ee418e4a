package demo

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// Each demo checks its own claims as it plays. The test also checks that it leaves no goroutine running.
func TestEachStepProvesItsSentence(t *testing.T) {
	for _, s := range []play.Demo{protoFileDemo, grpcServerDemo, grpcClientDemo} {
		t.Run(s.Name, func(t *testing.T) {
			defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
			require.NoError(t, s.Play(lang.Story{Out: t.Output()}))
		})
	}
}
