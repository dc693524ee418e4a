//go:build unix

package node

import (
	"os"
	"os/exec"
	"syscall"
)

// A command may be a script that starts the real node. A process group lets Kill reach both.
func ownGroup(cmd *exec.Cmd)  { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }
func killGroup(p *os.Process) { _ = syscall.Kill(-p.Pid, syscall.SIGKILL) } // it may have ended
