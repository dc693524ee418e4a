//go:build unix

package main

import (
	"os"
	"os/signal"
	"syscall"
	"time"
)

var stopSignals = []os.Signal{syscall.SIGINT, syscall.SIGTERM}

// endBy kills the process with sig, so that its parent can see which signal caused the exit. That does not
// work for process 1 in a container, which the kernel shields from unhandled signals. In that case endBy
// returns the conventional exit status instead.
func endBy(sig os.Signal) int {
	signal.Reset(sig)
	number := sig.(syscall.Signal)
	if err := syscall.Kill(os.Getpid(), number); err == nil && os.Getpid() != 1 {
		<-time.After(time.Second) // delivery takes a moment
	}
	return 128 + int(number)
}
