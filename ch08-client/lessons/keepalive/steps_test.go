package main

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/lessons"
)

// All steps succeed. The bubble fails if a goroutine is left running.
func TestEachStepProvesItsSentence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		require.NoError(t, lessons.RunSteps(t.Output(), lang.English, steps))
	})
}
