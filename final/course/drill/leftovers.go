package drill

import (
	"net"
	"os/exec"
	"strings"
)

// leftovers describes what the reader has started by hand, and left running. It kills the runbook's scratch member,
// which holds only a copy. Any other program may be one that the reader still needs.
func (d *Drill) leftovers() (all []string) {
	processes, _ := exec.Command("ps", "-A", "-ww", "-o", "pid=", "-o", "args=").Output()
	for line := range strings.Lines(string(processes)) {
		pid, command, _ := strings.Cut(strings.TrimSpace(line), " ")
		if strings.HasPrefix(command, d.path("bin/etcd --data-dir scratch ")) {
			_ = exec.Command("kill", "-9", pid).Run() // it may just have exited
		} else if strings.HasPrefix(command, d.path("bin")+"/") {
			all = append(all, "PID "+pid+": "+command)
		}
	}

	// A member that was started in another way shows only by its port.
	for _, address := range d.cluster.Endpoints() {
		if conn, err := net.DialTimeout("tcp", address, callTimeout); err == nil {
			conn.Close()
			all = append(all, address)
		}
	}
	return all
}
