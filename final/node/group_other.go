//go:build !unix

package node

import (
	"os"
	"os/exec"
)

// These systems have no process groups, so killGroup reaches only the process itself. If that is a
// script, the real node exits when it sees the end of its input.

func ownGroup(*exec.Cmd) {}

func killGroup(p *os.Process) {
	_ = p.Kill() // it may have exited already
}
