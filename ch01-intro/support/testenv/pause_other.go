//go:build !unix

package testenv

import "errors"

// Pause always fails, because only Unix can suspend a process with a signal.
func (p *Process) Pause() error { return errors.New("this system has no signal that pauses a process") }

// Resume does nothing, because the process cannot have been paused.
func (p *Process) Resume() error { return nil }
