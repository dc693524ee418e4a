package localcluster

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/testenv"
)

const (
	stopTimeout = 20 * time.Second // then it is killed
	readyPoll   = 50 * time.Millisecond
)

// State is the state of a member's process.
type State string

const (
	Running State = "running"
	Stopped State = "stopped" // by Member.Stop
	Killed  State = "killed"
	Ended   State = "ended" // by itself
)

// Member is one member of the cluster, whether its process runs or not. Its methods may be
// called from any goroutine.
type Member struct {
	Name      string
	ID        ids.ID
	Dir       string // data directory
	ClientURL string
	PeerURL   string // of its proxy: what the others know
	Command   []string
	Further   []string // flags that come after all others, from the next start on

	flags  []string
	output func(member, line string)
	proxy  *proxy

	mu    sync.Mutex
	state State
	cmd   *exec.Cmd
	done  chan struct{} // closed when the process has ended and all its output was read
}

// Start starts the process, unless it is running.
func (m *Member) Start() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state == Running {
		return nil
	}
	cmd := testenv.Command(context.Background(), m.Command[0], slices.Concat(m.Command[1:], m.flags, m.Further)...)
	said, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start member %s: %w", m.Name, err)
	}
	m.cmd, m.state, m.done = cmd, Running, make(chan struct{})
	go m.readOutput(cmd, said, m.done)
	return nil
}

// readOutput calls output for each line of the process, and records its end.
func (m *Member) readOutput(cmd *exec.Cmd, said io.Reader, done chan struct{}) {
	defer close(done)
	lines := bufio.NewReader(said)
	for {
		line, err := lines.ReadString('\n')
		if line = strings.TrimRight(line, "\r\n"); line != "" && m.output != nil {
			m.output(m.Name, line)
		}
		if err != nil {
			break
		}
	}
	_ = cmd.Wait() // the exit status is in cmd.ProcessState
	m.proxy.reset()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state == Running {
		m.state = Ended
	}
}

// Stop interrupts the process, and waits until it has ended.
func (m *Member) Stop() { m.end(Stopped, interrupt) }

// Kill kills the process. What it has written to files stays, also without an fsync.
func (m *Member) Kill() { m.end(Killed, func(p *os.Process) error { return p.Kill() }) }

// Pause stops the process until Resume, like the migration of a virtual machine. Its connections
// stay open, and the process does not notice the pause.
func (m *Member) Pause() error { return m.signal(pause) }

// Resume lets a paused process go on.
func (m *Member) Resume() error { return m.signal(resume) }

func (m *Member) signal(how func(*os.Process) error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state != Running {
		return fmt.Errorf("member %s does not run: it is %s", m.Name, m.state)
	}
	return how(m.cmd.Process)
}

func interrupt(p *os.Process) error {
	if runtime.GOOS == "windows" {
		return p.Kill() // there is no signal to send
	}
	return p.Signal(os.Interrupt)
}

func (m *Member) end(state State, how func(*os.Process) error) {
	m.mu.Lock()
	cmd, done := m.cmd, m.done
	if m.state != Running {
		m.mu.Unlock()
		if done != nil {
			<-done // another goroutine is stopping it: return only when it can be started again
		}
		return
	}
	m.state = state
	m.mu.Unlock()
	_ = how(cmd.Process) // it may have ended just now
	select {
	case <-done:
	case <-time.After(stopTimeout):
		_ = cmd.Process.Kill()
		<-done
	}
}

// State returns the state of the process.
func (m *Member) State() State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state
}

// Done is closed when the process that runs now has ended.
func (m *Member) Done() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.done
}

// ExitStatus waits for the end of the process and returns its status: "exit status 0".
func (m *Member) ExitStatus() string {
	<-m.Done()
	return m.cmd.ProcessState.String()
}

// PID returns the process ID, or 0 if the process is not running.
func (m *Member) PID() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state != Running {
		return 0
	}
	return m.cmd.Process.Pid
}

// Healthy waits until the member answers linearizable reads.
func (m *Member) Healthy(ctx context.Context) error {
	var err error
	for {
		if err = m.Health(ctx); err == nil {
			return nil
		}
		select {
		case <-m.Done():
			return fmt.Errorf("member %s ended: %s", m.Name, m.cmd.ProcessState)
		case <-ctx.Done():
			return fmt.Errorf("member %s is not healthy: %w", m.Name, err)
		case <-time.After(readyPoll):
		}
	}
}

// Health checks once whether the member serves linearizable reads.
func (m *Member) Health(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	_, err := m.get(ctx, "/health")
	return err
}

// Leads reports whether the member considers itself the leader. A partitioned leader may still do
// so after the others have elected another one.
func (m *Member) Leads(ctx context.Context) bool {
	metrics, err := m.get(ctx, "/metrics")
	return err == nil && bytes.Contains(metrics, []byte("\netcd_server_is_leader 1\n"))
}

const maxResponse = 4 << 20 // bytes

// get sends an HTTP request to the member and returns the body of the response.
func (m *Member) get(ctx context.Context, path string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, m.ClientURL+path, nil)
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse))
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %.200s", resp.Status, body)
	}
	return body, err
}

func dataDir(dir, name string) string { return filepath.Join(dir, name+".etcd") }

// Status is the state of a member from its own view.
type Status struct {
	Leader ids.ID // 0: unknown
	Term   uint64
	Commit uint64 // the commit index
}

// Status returns the member's status, and works without a majority. It reads /debug/vars because
// the Status call of the v3 API needs a user once authentication is on.
func (m *Member) Status(ctx context.Context) (Status, error) {
	body, err := m.get(ctx, "/debug/vars")
	if err != nil {
		return Status{}, err
	}

	var vars struct {
		Raft struct {
			Lead         string // in hexadecimal
			Term, Commit uint64
		} `json:"raft.status"`
	}
	if err := json.Unmarshal(body, &vars); err != nil {
		return Status{}, fmt.Errorf("member %s: status: %w", m.Name, err)
	}
	leader, err := ids.Parse(vars.Raft.Lead)
	return Status{Leader: leader, Term: vars.Raft.Term, Commit: vars.Raft.Commit}, err
}
