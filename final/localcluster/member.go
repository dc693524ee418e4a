package localcluster

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/testenv"
)

const readyPoll = 50 * time.Millisecond

// State is the state of a member's process.
type State string

// These are the states of a member's process.
const (
	Running State = "running"
	Stopped State = "stopped" // shut down by Member.Stop, or never started
	Killed  State = "killed"  // killed by Member.Kill
	Ended   State = "ended"   // exited on its own
)

// A Member is one member of a cluster, whether or not its process is running. Its methods are safe for
// concurrent use.
type Member struct {
	Name      string
	ID        ids.ID
	Dir       string // the data directory
	ClientURL string
	PeerURL   string   // the URL that the other members use, which leads to the member's proxy
	Command   []string // the program and its first arguments
	Further   []string // extra flags that are passed last; a change takes effect at the next Start

	// ConfigFile is the path of the member's configuration file, or "" if it is configured with flags.
	ConfigFile string

	flags  []string
	output func(member, line string)
	proxy  *proxy // nil if the member has a configuration file
	caFile string // "" without TLS

	mu      sync.Mutex
	state   State
	process *testenv.Process // replaced by each Start; initially a Process that was never launched
}

// Start starts the member's process. It does nothing if the process is already running.
func (m *Member) Start() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state == Running {
		return nil
	}

	output := &lineWriter{member: m}
	process := &testenv.Process{
		Binary: m.Command[0],
		Args:   slices.Concat(m.Command[1:], m.flags, m.Further),
		Output: output,
		OnExit: func() {
			output.flush()
			m.exited()
		},
	}
	if err := process.Launch(); err != nil {
		return fmt.Errorf("start member %s: %w", m.Name, err)
	}
	m.process = process
	m.state = Running
	return nil
}

// lineWriter passes a member's output to Config.Output line by line.
type lineWriter struct {
	member *Member
	line   []byte // the incomplete current line
}

func (w *lineWriter) Write(data []byte) (int, error) {
	for piece := range bytes.Lines(data) {
		w.line = append(w.line, piece...)
		if bytes.HasSuffix(piece, []byte("\n")) {
			w.flush()
		}
	}
	return len(data), nil
}

func (w *lineWriter) flush() {
	line := strings.TrimRight(string(w.line), "\r\n")
	w.line = w.line[:0]
	if line != "" && w.member.output != nil {
		w.member.output(w.member.Name, line)
	}
}

// exited is called when the member's process has exited. It closes the connections that the member's proxy
// still holds, and sets the state to Ended unless the process was stopped or killed on purpose.
func (m *Member) exited() {
	if m.proxy != nil {
		m.proxy.reset()
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state == Running {
		m.state = Ended
	}
}

// Stop shuts the process down cleanly, and waits until it has exited.
func (m *Member) Stop() {
	m.end(Stopped, func(p *testenv.Process) {
		_, _ = p.Stop() // Stop kills the process if it takes too long
	})
}

// Kill kills the process, and waits until it has exited. Unlike a power failure, this loses nothing that
// the process has written to its files, even without an fsync.
func (m *Member) Kill() { m.end(Killed, (*testenv.Process).Kill) }

// Pause suspends the process until Resume is called, as can happen while a virtual machine is being
// migrated. The process is not notified, and its connections stay open.
func (m *Member) Pause() error { return m.signal((*testenv.Process).Pause) }

// Resume continues a process that was suspended by Pause.
func (m *Member) Resume() error { return m.signal((*testenv.Process).Resume) }

func (m *Member) signal(how func(*testenv.Process) error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state != Running {
		return fmt.Errorf("member %s is not running (its state is %q)", m.Name, m.state)
	}
	return how(m.process)
}

// end sets the member's state, and terminates the process by calling the function how. If the member is no
// longer running, end just waits for the process to exit.
func (m *Member) end(state State, how func(*testenv.Process)) {
	m.mu.Lock()
	process := m.process
	running := m.state == Running
	if running {
		m.state = state
	}
	m.mu.Unlock()

	if running {
		how(process)
	} else if done := process.Done(); done != nil {
		<-done // another goroutine may be stopping the process, which must exit before it can be restarted
	}
}

// State returns the state of the process.
func (m *Member) State() State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state
}

func (m *Member) latestProcess() *testenv.Process {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.process
}

// Done returns a channel that is closed when the most recently started process has exited.
func (m *Member) Done() <-chan struct{} { return m.latestProcess().Done() }

// ExitStatus waits for the process to exit, and returns its status, such as "exit status 0".
func (m *Member) ExitStatus() string {
	process := m.latestProcess()
	<-process.Done()
	return process.ExitStatus()
}

// PID returns the process ID, or 0 if the process is not running.
func (m *Member) PID() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state != Running {
		return 0
	}
	return m.process.PID()
}

// Healthy waits until the member serves linearizable reads.
func (m *Member) Healthy(ctx context.Context) error {
	if err := m.latestProcess().Poll(ctx, readyPoll, m.Health); err != nil {
		return fmt.Errorf("member %s: %w", m.Name, err)
	}
	return nil
}

// Health checks once whether the member serves linearizable reads.
func (m *Member) Health(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	_, err := m.get(ctx, "/health")
	return err
}

// Leads reports whether the member considers itself the leader. A leader that is cut off from the other
// members may still report true after they have elected a new leader.
func (m *Member) Leads(ctx context.Context) bool {
	isLeader, _ := m.Metric(ctx, "etcd_server_is_leader")
	return isLeader == 1
}

// Metric returns the value of one of the member's metrics, which must not have labels.
func (m *Member) Metric(ctx context.Context, name string) (value float64, err error) {
	metrics, err := m.get(ctx, "/metrics")
	if err != nil {
		return 0, err
	}

	_, rest, _ := strings.Cut(string(metrics), "\n"+name+" ")
	if _, err := fmt.Sscan(rest, &value); err != nil {
		return 0, fmt.Errorf("member %s has no metric %s: %w", m.Name, name, err)
	}
	return value, nil
}

const maxResponse = 4 << 20 // in bytes

// get sends an HTTP request to the member and returns the body of the response.
func (m *Member) get(ctx context.Context, path string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, m.ClientURL+path, nil)
	if err != nil {
		return nil, err
	}
	client, err := m.httpClient()
	if err != nil {
		return nil, err
	}
	resp, err := client.Do(req)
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

// Status is a member's own view of its Raft state.
type Status struct {
	Leader ids.ID // 0 if the member does not know of a leader
	Term   uint64
	Commit uint64 // the commit index
}

// Status returns the member's Raft status, even if the cluster has no majority. It reads /debug/vars
// because the v3 API's Status method requires credentials once authentication is enabled.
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
