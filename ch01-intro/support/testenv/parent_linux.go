package testenv

import (
	"os/exec"
	"syscall"
)

// killWithParent asks the kernel to kill the child if this process dies without a chance to clean up.
func killWithParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
