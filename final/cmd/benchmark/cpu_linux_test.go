package main

import (
	"crypto/sha256"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestCPUTimeGrowsWithWork(t *testing.T) {
	self := []int{os.Getpid()}
	before, err := cpuTime(self)
	require.NoError(t, err)
	work := make([]byte, 1<<20)
	require.Eventually(t, func() bool {
		sha256.Sum256(work)
		now, err := cpuTime(self)
		return err == nil && now-before >= 50*time.Millisecond
	}, time.Minute, time.Millisecond)

	// No process can have this ID, because it is above the limit of Linux.
	_, err = cpuTime([]int{1 << 23})
	require.ErrorContains(t, err, "process 8388608")
}
