package main

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/lessons"
)

// All steps succeed, and no goroutine is left running.
func TestEachStepProvesItsSentence(t *testing.T) {
	defer goleak.VerifyNone(t)
	require.NoError(t, lessons.RunSteps(t.Output(), lang.English, steps))
}
