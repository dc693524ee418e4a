//go:build unix

package localcluster

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Stop must wait for the process to exit even if another goroutine is already stopping the member.
// Otherwise a new process would find the data directory in use.
func TestAStoppingMemberRestartsOnlyAfterItHasExited(t *testing.T) {
	said := make(chan string, 10)
	m := &Member{Name: "m1", proxy: &proxy{}, output: func(_, line string) { said <- line }, Command: []string{
		"/bin/sh", "-c", `trap 'echo stopping; sleep 0.2; echo ended; exit' TERM; echo up; while :; do sleep 0.01; done`,
	}}
	require.NoError(t, m.Start())
	require.Equal(t, "up", <-said)
	go m.Stop()
	require.Equal(t, "stopping", <-said)
	m.Stop()
	require.NoError(t, m.Start())
	require.Equal(t, "ended", <-said)
	require.Equal(t, "up", <-said)
	require.Equal(t, Running, m.State())
	m.Kill()
}
