package storm

import (
	"context"
	"fmt"
	"net"
	"os"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/localcluster"
)

// Processes returns a Cluster whose members are the processes of c. Its disks can be slowed down only on
// Linux, and only if strace is installed and is permitted to trace a process.
func Processes(c *localcluster.Cluster) Cluster { return &processes{Cluster: c} }

type processes struct {
	*localcluster.Cluster
	net.Dialer
}

func (p *processes) Members() (all []Address) {
	for _, m := range p.Cluster.Members() {
		all = append(all, Address{m.Name, m.ClientURL, m.PeerURL})
	}
	return all
}

func (p *processes) Start(name string) error           { return p.Member(name).Start() }
func (p *processes) Join(name string, id ids.ID) error { return p.Cluster.Join(p.Member(name), id) }
func (p *processes) Stop(name string)                  { p.Member(name).Stop() }
func (p *processes) Kill(name string)                  { p.Member(name).Kill() }
func (p *processes) Erase(name string) error           { return os.RemoveAll(p.Member(name).Dir) }

func (p *processes) Err(name string) error {
	if m := p.Member(name); m.State() == localcluster.Ended {
		return fmt.Errorf("the member exited unexpectedly: %s", m.ExitStatus())
	}
	return nil
}

func (p *processes) Pause(ctx context.Context, name string) bool {
	m := p.Member(name)
	if err := m.Pause(); err != nil { // the member is down, or this is Windows
		return false
	}
	<-ctx.Done()
	_ = m.Resume() // the member may have been killed in the meantime
	return true
}

func (p *processes) SlowDisk(ctx context.Context, name string, delay time.Duration) bool {
	strace := testenv.Command(context.Background(), "strace", "-f", "-qq", "-o", os.DevNull,
		"-p", fmt.Sprint(p.Member(name).PID()),
		"-e", "trace=fsync,fdatasync",
		"-e", fmt.Sprint("inject=fsync,fdatasync:delay_enter=", delay.Microseconds()))
	if err := strace.Start(); err != nil {
		return false
	}

	<-ctx.Done()
	_ = strace.Process.Kill()
	_ = strace.Wait()
	return strace.ProcessState.ExitCode() != 1 // strace exits with 1 if it cannot attach
}
