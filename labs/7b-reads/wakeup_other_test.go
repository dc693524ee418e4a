//go:build !linux && !darwin

package reads

import "testing"

// On this system, package syscall cannot protect memory as wakeup_test.go does. This version of the test
// therefore only checks that a signal is not lost if it arrives during a round.
func TestNoWakeUpIsLost(t *testing.T) { TestLaterReadsShareTheNextRound(t) }
