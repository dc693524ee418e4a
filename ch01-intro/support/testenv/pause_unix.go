//go:build unix

package testenv

import "syscall"

// Pause suspends the process until Resume is called. Its connections stay open.
func (p *Process) Pause() error { return p.Signal(syscall.SIGSTOP) }

// Resume lets a paused process continue.
func (p *Process) Resume() error { return p.Signal(syscall.SIGCONT) }
