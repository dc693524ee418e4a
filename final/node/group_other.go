//go:build !unix

package node

import (
	"os"
	"os/exec"
)

// Here a process that the node has started ends when its input is closed.
func ownGroup(*exec.Cmd)      {}
func killGroup(p *os.Process) { _ = p.Kill() } // it may have ended
