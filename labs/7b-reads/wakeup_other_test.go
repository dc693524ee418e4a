//go:build !linux && !darwin

package reads

import "testing"

// On this system, package syscall cannot protect memory as wakeup_test.go does. This version of the test therefore
// only checks that a signal that arrives during a round is not lost.
func TestNoWakeUpIsLost(t *testing.T) { TestLaterReadsShareTheNextRound(t) }
