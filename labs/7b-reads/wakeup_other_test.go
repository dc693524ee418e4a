//go:build !linux && !darwin

package reads

import "testing"

// Package syscall cannot protect memory here (see wakeup_test.go), so this only checks that a signal which
// arrives during a round is kept.
func TestNoWakeUpIsLost(t *testing.T) { TestLaterReadsShareTheNextRound(t) }
