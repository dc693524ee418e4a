//go:build !unix

package node

import (
	"os"
	"os/exec"
)

// Systems other than Unix have no process groups, so killGroup kills only the process itself. If that
// process is a script that started the real node, the node exits when it sees the end of its input.

func ownGroup(*exec.Cmd) {}

func killGroup(p *os.Process) {
	_ = p.Kill() // it may have exited already
}
