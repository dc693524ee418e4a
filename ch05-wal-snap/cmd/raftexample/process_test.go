package main

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raftexample"
)

var (
	kills = flag.Int("kills", 3, "how often a member is killed")
	seed  = flag.Uint64("seed", 1, "seed for the kills and the requests")
)

// runMember is the environment variable that makes the test binary run as a member.
const runMember = "RAFTEXAMPLE_TEST_MEMBER"

func TestMain(m *testing.M) {
	if os.Getenv(runMember) != "" {
		main()
		return
	}
	os.Exit(m.Run())
}

// cluster runs three members as separate processes and records the requests sent to them.
type cluster struct {
	t         *testing.T
	dir       string
	addresses map[int]string // host:port
	processes map[int]*testenv.Process
	client    http.Client

	mu       sync.Mutex
	history  []sim.Op
	event    int64
	answered chan struct{} // receives one value for each response
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{
		t: t, dir: t.TempDir(), addresses: map[int]string{}, processes: map[int]*testenv.Process{},
		client: http.Client{Timeout: 3 * time.Second}, answered: make(chan struct{}, 1<<16),
	}
	for id := 1; id <= 3; id++ {
		c.addresses[id] = loopback.Free(t)
	}
	for id := 1; id <= 3; id++ {
		c.start(id)
	}
	return c
}

func (c *cluster) start(id int) {
	members := ""
	for i := 1; i <= 3; i++ {
		members += fmt.Sprintf(",%d=http://%s", i, c.addresses[i])
	}
	c.processes[id] = testenv.Launch(c.t, &testenv.Process{
		Binary: os.Args[0],
		Args: []string{"-id", fmt.Sprint(id), "-cluster", members[1:], "-dir", filepath.Join(c.dir, fmt.Sprint(id)),
			"-snap-count", "50", "-timeout", "2s", "-trace-file", c.traceFile(id)},
		Environ:     []string{runMember + "=1"},
		ReadyWithin: time.Minute,
	})
}

func (c *cluster) traceFile(id int) string { return filepath.Join(c.dir, fmt.Sprint(id, ".trace")) }

// kill sends SIGKILL to a member, so that it has no chance to finish anything.
func (c *cluster) kill(id int) {
	c.processes[id].Kill()
}

// waitUntilServing waits until a member responds to reads, which shows that it has caught up.
func (c *cluster) waitUntilServing(id int) {
	require.NoError(c.t, c.processes[id].Await(func(context.Context) error {
		code, _ := c.send(id, http.MethodGet, "/kv/a", "")
		if code != http.StatusOK && code != http.StatusNotFound {
			return fmt.Errorf("member %d answered a read with status %d", id, code)
		}
		return nil
	}))
}

// send makes an HTTP request and returns the status and body. The status is 0 if there was no response.
func (c *cluster) send(id int, method, path, body string) (int, string) {
	req, err := http.NewRequest(method, "http://"+c.addresses[id]+path, strings.NewReader(body))
	require.NoError(c.t, err)
	req.GetBody = nil // a request that may have arrived must not be sent again
	resp, err := c.client.Do(req)
	if err != nil {
		return 0, ""
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		return 0, ""
	}
	return resp.StatusCode, string(b)
}

// ask sends a request and adds it to the history.
func (c *cluster) ask(id int, op sim.Op) string {
	method, path := http.MethodPut, "/kv/"+op.Key
	switch op.Kind {
	case "get":
		method = http.MethodGet
	case "cas":
		path += "?prev=" + url.QueryEscape(op.Old)
	}
	c.mu.Lock()
	c.event++
	op.ID, op.Node, op.Call, op.Outcome = uint64(len(c.history)+1), uint64(id), c.event, sim.Unknown
	i := len(c.history)
	c.history = append(c.history, op)
	c.mu.Unlock()

	code, text := c.send(id, method, path, op.New)

	c.mu.Lock()
	defer c.mu.Unlock()
	c.event++
	switch code {
	case http.StatusNotFound:
		text = ""
		fallthrough
	case http.StatusOK, http.StatusPreconditionFailed:
		c.history[i].Seen, c.history[i].Outcome, c.history[i].Return = text, sim.Answered, c.event
		c.answered <- struct{}{}
	case http.StatusServiceUnavailable:
		c.history[i].Outcome = sim.Refused
	}
	return text
}

// askUntilAnswered repeats a request until it gets a response, because a member refuses requests while it has no
// leader. No other request may be in progress.
func (c *cluster) askUntilAnswered(id int, op sim.Op) {
	require.NoError(c.t, c.processes[id].Await(func(context.Context) error {
		c.ask(id, op)
		if last := c.history[len(c.history)-1]; last.Outcome != sim.Answered {
			return fmt.Errorf("member %d has not answered: %v", id, last)
		}
		return nil
	}))
}

// run acts as one client. It sends random requests to random members until ctx is done.
func (c *cluster) run(ctx context.Context, name int) {
	rng := rand.New(rand.NewPCG(*seed, uint64(name)))
	seen := map[string]string{}
	for round := 0; ctx.Err() == nil; round++ {
		key := []string{"a", "b", "c"}[rng.IntN(3)]
		op := sim.Op{Kind: []string{"get", "put", "cas"}[rng.IntN(3)], Key: key, Old: seen[key]}
		if op.Kind != "get" {
			op.New = fmt.Sprint(name, ".", round)
		}
		seen[key] = c.ask(1+rng.IntN(3), op)
	}
}

// TestKilledMembersKeepAcknowledgedWrites runs three members and four clients, and repeatedly kills and
// restarts a member. The resulting history must be linearizable.
func TestKilledMembersKeepAcknowledgedWrites(t *testing.T) {
	testenv.Long(t)
	c := newCluster(t)
	for id := 1; id <= 3; id++ {
		c.waitUntilServing(id)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	for name := range 4 {
		clients.Go(func() { c.run(ctx, name) })
	}
	rng := rand.New(rand.NewPCG(*seed, 99))
	for range *kills {
		c.waitForAnswers(50)
		id := 1 + rng.IntN(3)
		c.kill(id)
		c.waitForAnswers(20)
		c.start(id)
		c.waitUntilServing(id)
	}
	c.waitForAnswers(50)
	cancel()
	clients.Wait()
	c.checkHistory()
}

func (c *cluster) waitForAnswers(n int) {
	timeout := time.After(time.Minute)
	for range n {
		select {
		case <-c.answered:
		case <-timeout:
			require.Fail(c.t, "clients should get responses while two of the three members are up")
		}
	}
}

func (c *cluster) checkHistory() {
	answered := 0
	for _, op := range c.history {
		if op.Outcome == sim.Answered {
			answered++
		}
	}
	require.NoError(c.t, sim.Linearizable(c.history), "linearizable history: -seed %d -kills %d", *seed, *kills)
	var status raftexample.Status
	_, text := c.send(1, http.MethodGet, "/status", "")
	require.NoError(c.t, json.Unmarshal([]byte(text), &status))
	require.Positive(c.t, status.Snapshot, "the run should include a snapshot")
	c.readTraces()
	c.t.Logf("%d kills, %d requests, %d answered, applied up to %d, snapshot at %d, term %d",
		*kills, len(c.history), answered, status.Applied, status.Snapshot, status.Term)
}

// readTraces checks that each member appends to its trace file after it is killed and restarted.
func (c *cluster) readTraces() {
	runs := 0
	for id := range c.addresses {
		file, err := os.Open(c.traceFile(id))
		require.NoError(c.t, err)
		defer file.Close()
		events, err := trace.Read(file)
		require.NoError(c.t, err)
		kinds := map[trace.Kind]int{}
		for _, e := range events {
			kinds[e.Kind]++
			require.EqualValues(c.t, id, e.Node)
		}
		runs += kinds[trace.Run]
		wantKinds := []trace.Kind{
			trace.Role, trace.Save, trace.Saved, trace.Commit, trace.Call, trace.Apply, trace.Return,
		}
		for _, kind := range wantKinds {
			require.Positive(c.t, kinds[kind], "%s at member %d", kind, id)
		}
	}
	require.Equal(c.t, len(c.addresses)+*kills, runs)
}

// Writes that were acknowledged must survive even if all members are killed at the same time.
func TestAllMembersKilledAtOnceKeepAcknowledgedWrites(t *testing.T) {
	c := newCluster(t)
	c.waitUntilServing(1)
	c.askUntilAnswered(2, sim.Op{Kind: "put", Key: "a", New: "1"})
	c.askUntilAnswered(3, sim.Op{Kind: "put", Key: "b", New: "2"})
	for id := 1; id <= 3; id++ {
		c.kill(id)
	}
	for id := 1; id <= 3; id++ {
		c.start(id)
	}
	c.waitUntilServing(1)
	for id := 1; id <= 3; id++ {
		c.askUntilAnswered(id, sim.Op{Kind: "get", Key: "a"})
		c.askUntilAnswered(id, sim.Op{Kind: "get", Key: "b"})
	}
	require.NoError(t, sim.Linearizable(c.history))
}

// An invalid command line must fail with an error that says what is wrong or what to do. The first five cases
// are malformed. The others name an address that is in use, a locked log, a directory that cannot be
// created, another member's log, and another cluster's.
func TestStartupErrorsSuggestAFix(t *testing.T) {
	dir, busy := t.TempDir(), filepath.Join(t.TempDir(), "busy")
	holder, err := openLog(nil, busy, "-id 1")
	require.NoError(t, err)
	_, err = holder.Load()
	require.NoError(t, err)
	defer holder.Close()
	address := loopback.Free(t)
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	free := "1=http://" + address
	for args, want := range map[string]string{
		"-id 4":                         "-cluster has no member 4",
		"-cluster 1=127.0.0.1:1":        "is not of the form ID=http://HOST:PORT",
		"-cluster " + free + ",2=":      "is not of the form",
		"-cluster " + free + "," + free: "each ID belongs to one member",
		"serve":                         "unexpected argument",
		"-cluster 1=http://" + taken.Addr().String() + " -dir " + dir:         "choose another address with -listen",
		"-cluster " + free + " -dir " + busy:                                  "another process uses",
		"-cluster " + free + " -dir " + filepath.Join("process_test.go", "x"): "cannot use -dir",
		"-id 2 -cluster 2=http://" + address + " -dir " + oneMembersLog(t):    `was created with "-id 1`,
		"-cluster " + free + ",2=http://127.0.0.1:1 -dir " + oneMembersLog(t): "belongs to another member or cluster",
	} {
		flags, path, hasDir := strings.Cut(args, " -dir ") // the path may contain spaces
		words := strings.Fields(flags)
		if hasDir {
			words = append(words, "-dir", path)
		}

		// The timeout stops the command if it wrongly accepts the arguments.
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		err := run(ctx, words, io.Discard, io.Discard)
		cancel()
		require.ErrorContains(t, err, want, args)
	}
	require.ErrorIs(t, run(t.Context(), []string{"-help"}, io.Discard, io.Discard), flag.ErrHelp)
}

// The test follows the instructions in the package comment, with free ports in place of the ones given there.
func TestTheCommandsInThePackageCommentWorkInOrder(t *testing.T) {
	source, err := os.ReadFile("main.go")
	require.NoError(t, err)
	comment, _, _ := strings.Cut(string(source), "package main")
	for _, port := range []string{"9121", "9131", "9132", "9133", "9134"} {
		address := loopback.Free(t)
		comment = strings.ReplaceAll(comment, "127.0.0.1:"+port, address)
		if port == "9121" { // this address is the default
			comment = strings.Replace(comment, "/raftexample\n", "/raftexample -cluster 1=http://"+address+"\n", 1)
		}
	}

	t.Chdir(t.TempDir())
	var members sync.WaitGroup
	t.Cleanup(members.Wait)
	var printed []string
	for line := range strings.Lines(comment) {
		words := strings.Fields(strings.ReplaceAll(line, `"`, ""))
		switch {
		case strings.HasPrefix(line, "//\tgo run "):
			// With a shorter -tick, a busy machine would queue heartbeats faster than it can post them.
			members.Go(func() { assert.NoError(t, run(t.Context(), words[4:], io.Discard, io.Discard), line) })
		case strings.HasPrefix(line, "//\tcurl "):
			printed = append(printed, curl(t, words[4:]))
		}
	}
	require.Equal(t, []string{"", "hello", "", "", "hi"}, printed)
}

// curl repeats a request until it succeeds, and returns the body of the response. The arguments are a URL,
// which may be preceded by -X METHOD -d BODY.
func curl(t *testing.T, args []string) string {
	method, body := http.MethodGet, ""
	if len(args) > 1 {
		method, body = args[1], args[3]
	}

	var printed []byte
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		request, err := http.NewRequest(method, args[len(args)-1], strings.NewReader(body))
		require.NoError(t, err)
		request.Close = true
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		defer response.Body.Close()
		printed, err = io.ReadAll(response.Body)
		require.NoError(t, err)
		require.Less(t, response.StatusCode, 300, "%s %s: %s", method, request.URL, printed)
	}, time.Minute, 10*time.Millisecond)
	return string(printed)
}

// oneMembersLog returns a directory that member 1 has used.
func oneMembersLog(t *testing.T) string {
	dir := t.TempDir()
	ctx, cancel := context.WithCancel(t.Context())
	ready := &cancelOnWrite{cancel: cancel}
	err := run(ctx, []string{"-cluster", "1=http://" + loopback.Free(t), "-dir", dir}, ready, io.Discard)
	require.NoError(t, err)
	require.Contains(t, ready.String(), "member 1 of 1 listens on")
	return dir
}

type cancelOnWrite struct {
	bytes.Buffer
	cancel func()
}

func (w *cancelOnWrite) Write(b []byte) (int, error) {
	defer w.cancel()
	return w.Buffer.Write(b)
}
