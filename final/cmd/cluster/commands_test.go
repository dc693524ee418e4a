package main

import (
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
	"insideetcd/final/localcluster"
)

// When a storm replaces a member, Join changes the member's ID while a browser may be asking for the
// status. This test finds an unsynchronized read of the ID only if it is run with -race.
func TestStatusCanBeReadWhileAMemberJoins(t *testing.T) {
	// The member's program does not exist, so each Join returns right after it has changed the ID.
	dir := t.TempDir()
	missing := []string{filepath.Join(dir, "missing")}
	c, err := localcluster.Start(localcluster.Config{Dir: dir, Commands: [][]string{missing}, Later: 1})
	require.NoError(t, err)
	defer c.Close()
	m := c.Member("m1")

	joined := make(chan struct{})
	var browser sync.WaitGroup
	browser.Go(func() {
		for {
			select {
			case <-joined:
				return
			default:
				status(t.Context(), c)
			}
		}
	})
	for id := ids.ID(1); id <= 0x40; id++ {
		assert.Error(t, c.Join(m, id))
	}
	close(joined)
	browser.Wait()

	require.Contains(t, status(t.Context(), c), "m1  0000000000000040  stopped")
}
