package main

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

// The real scenarios are run by TestV2 in the parent directory.

// A scenario that is aborted by [must] results in an error. Any other panic is a bug in the scenario or
// in the client, and has to crash the program. Otherwise the scenario would appear to have succeeded.
func TestAnUnexpectedPanicIsNotSwallowed(t *testing.T) {
	server, err := testenv.New(testenv.Reference(t), t.TempDir(), "--enable-v2")
	require.NoError(t, err)
	server.CloseAfter(t)
	require.NoError(t, server.Start())
	endpoint := "http://" + server.ClientAddr

	aborts := scenario{"aborts", func(*env) { must("", io.ErrUnexpectedEOF) }}
	require.ErrorIs(t, play(endpoint, aborts), io.ErrUnexpectedEOF)

	panics := scenario{"panics", func(*env) { panic("a bug") }}
	require.PanicsWithValue(t, "a bug", func() { _ = play(endpoint, panics) })
}
