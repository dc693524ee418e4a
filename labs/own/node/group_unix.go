//go:build unix

package node

import (
	"os"
	"os/exec"
	"syscall"
)

// ownGroup makes the command start in a process group of its own. The command may be a script that
// starts the real node, and the group lets killGroup kill both the script and the node.
func ownGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

func killGroup(p *os.Process) {
	_ = syscall.Kill(-p.Pid, syscall.SIGKILL) // it may have exited already
}
