package e2e

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"mvdan.cc/sh/v3/shell"

	"insideetcd/ch01-intro/support/testenv"
)

// stepTimeout is the time limit for one command. The limit is far longer than etcdctl's own default of
// five seconds, so it only catches commands that hang.
const stepTimeout = 30 * time.Second

// A Transcript is the output of one run of a scenario, with one entry per step.
type Transcript []Entry

// An Entry holds the output of one step, with run-specific values replaced by placeholders (see [Mask]).
type Entry struct {
	Step   Step
	Output string
}

// Run starts a new server and runs a scenario against it. The arguments etcd and etcdctl are the
// programs to use, and all files are created under tmp. Run returns the transcript and the server's
// log.
//
// A command that fails is simply recorded in the transcript. Run returns an error only if the scenario
// could not be completed: the server failed to start, the server exited, or a command could not be run.
func Run(s Scenario, etcd, etcdctl, tmp string) (t Transcript, log string, err error) {
	server, err := NewServer(etcd, tmp, Options{Flags: s.ServerFlags, FixedIdentity: s.FixedIdentity})
	if err != nil {
		return nil, "", err
	}
	defer server.Close()
	if !s.NoServer {
		if err := server.Start(); err != nil {
			return nil, "", err
		}
	}

	run := &run{
		server:        server,
		etcdctl:       etcdctl,
		api:           cmp.Or(s.API, "3"),
		mask:          server.Mask(s.FixedIdentity),
		dir:           tmp,
		conversations: map[string]*conversation{},
	}
	defer run.endConversations()

	for _, step := range s.Steps {
		output, err := run.step(step)
		if err == nil {
			t = append(t, Entry{Step: step, Output: output})
			if status := server.ExitStatus(); !s.NoServer && status != "" {
				err = fmt.Errorf("the server exited: %s", status)
			}
		}
		if err != nil {
			return t, server.Log(), fmt.Errorf("line %d: %s: %w", step.Line, step.Text, err)
		}
	}
	return t, server.Log(), nil
}

// A run holds the state of one scenario while it is executed with one client and one server.
type run struct {
	server        *Server
	etcdctl       string
	api           string // the value of ETCDCTL_API
	mask          *Mask
	dir           string
	leases        []string                 // hexadecimal IDs of the leases seen so far, for $LEASE1, $LEASE2, …
	conversations map[string]*conversation // the open conversations, by name
}

// step executes all repetitions of a step, and returns their output as it appears in the transcript.
func (r *run) step(step Step) (string, error) {
	var output strings.Builder
	for i := 1; i <= step.Repeat; i++ {
		text, err := r.once(step, i)
		if err != nil {
			return "", err
		}
		output.WriteString(r.visible(step, text))
	}
	return output.String(), nil
}

// values returns a replacer for the script's variables, with $I set to i.
func (r *run) values(i int) *strings.Replacer {
	pairs := []string{"$EP", r.server.ClientAddr, "$PEER", r.server.PeerAddr, "$I", strconv.Itoa(i), "$DIR", r.dir}
	// Go backward, so that $LEASE12 is not mistaken for $LEASE1 followed by a 2.
	for n := len(r.leases); n > 0; n-- {
		pairs = append(pairs, fmt.Sprintf("$LEASE%d", n), r.leases[n-1])
	}
	return strings.NewReplacer(pairs...)
}

var repeatCall = regexp.MustCompile(`\$\(repeat ([^ ()]+) (\d+)\)`)

// expand uses values to replace the variables in text. It then expands each $(repeat WORD N) into N
// copies of WORD.
func expand(text string, values *strings.Replacer) string {
	return repeatCall.ReplaceAllStringFunc(values.Replace(text), func(call string) string {
		m := repeatCall.FindStringSubmatch(call)
		n, err := strconv.Atoi(m[2])
		if err != nil {
			return call
		}
		return strings.Repeat(m[1], n)
	})
}

// once executes a step a single time, with the script variable $I set to i, and returns its raw output.
func (r *run) once(step Step, i int) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()

	values := r.values(i)
	rest := expand(step.Rest, values)
	input := expand(step.Input, values)
	step.Env = slices.Clone(step.Env) // the original is shared with other runs
	for j := range step.Env {
		step.Env[j] = expand(step.Env[j], values)
	}

	switch step.Verb {
	case "etcdctl", "curl", "sh":
		return r.program(ctx, step, rest, input)
	case "until":
		return r.until(ctx, step, rest, input)
	case "open", "send", "recv", "collect", "close", "interrupt", "stop":
		return r.conversationStep(ctx, step, rest)
	case "grpc":
		return callGRPC(ctx, r.server.Conn, rest)
	case "metrics":
		return r.metrics(ctx, strings.Fields(rest))
	case "await":
		return r.await(ctx, rest)
	case "restart":
		ended, err := r.server.Stop()
		if err != nil {
			return "", err
		}
		return "server ended: " + ended + "\n", r.server.Start()
	case "kill":
		r.server.Kill()
		return "", r.server.Start()
	}
	return "", fmt.Errorf("unknown command %q", step.Verb)
}

// program runs the step's program to completion, and returns its standard output, standard error and
// exit code in a single string.
func (r *run) program(ctx context.Context, step Step, rest, input string) (string, error) {
	cmd, err := r.command(ctx, step.Verb, step.Env, rest)
	if err != nil {
		return "", err
	}
	cmd.Stdin = strings.NewReader(input)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr

	var exit *exec.ExitError
	if err := cmd.Run(); err != nil && !errors.As(err, &exit) {
		return "", fmt.Errorf("%s: %w", step.Verb, err)
	}
	if err := ctx.Err(); err != nil {
		return "", fmt.Errorf("%s did not finish: %w\n%s%s", step.Verb, err, &stdout, &stderr)
	}
	return wholeLines(stdout.String()) + exitLines(cmd, stderr.String()), nil
}

// command returns an [exec.Cmd] that runs program, which must be etcdctl, curl or sh. The rest string
// holds the program's arguments, quoted as in bash. For sh, it is the shell command to run.
func (r *run) command(ctx context.Context, program string, env []string, rest string) (*exec.Cmd, error) {
	words := []string{"-c", rest}
	if program != "sh" {
		var err error
		words, err = shell.Fields(rest, nil)
		if err != nil {
			return nil, fmt.Errorf("the arguments must be quoted as in bash: %w", err)
		}
	}

	settings := []string{"ETCDCTL_API=" + r.api}
	switch program {
	case "etcdctl":
		program = r.etcdctl
		if !strings.Contains(rest, "--endpoints") {
			settings = append(settings, "ETCDCTL_ENDPOINTS="+r.endpoint())
		}
		if r.api == "2" && !strings.Contains(rest, "timeout") {
			// The default of 2 s is not always enough to hash a password on a busy machine.
			words = append([]string{"--timeout=20s", "--total-timeout=20s"}, words...)
		}
	case "curl":
		words = append([]string{"--silent", "--show-error"}, words...)
	case "sh":
	default:
		return nil, fmt.Errorf("unknown program %q", program)
	}

	cmd := testenv.Command(ctx, program, words...)
	cmd.Dir = r.dir
	cmd.Env = slices.Concat(cmd.Env, settings, env)
	return cmd, nil
}

// endpoint returns the server's address in the form that etcdctl expects. The v2 commands need a URL.
func (r *run) endpoint() string {
	if r.api == "2" {
		return "http://" + r.server.ClientAddr
	}
	return r.server.ClientAddr
}

// metrics fetches the server's /metrics page and summarizes the named metrics with [pickMetrics].
func (r *run) metrics(ctx context.Context, names []string) (string, error) {
	exposition, err := r.exposition(ctx)
	if err != nil {
		return "", err
	}
	return pickMetrics(exposition, names), nil
}

// await polls /metrics until one of its lines equals sample. Scripts use await to wait for something that
// has no other visible effect. For example, "etcdctl watch" prints nothing when its watch is ready.
func (r *run) await(ctx context.Context, sample string) (string, error) {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		exposition, err := r.exposition(ctx)
		if err != nil {
			return "", err
		}
		if strings.Contains(exposition, "\n"+sample+"\n") {
			return sample + "\n", nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			name, _, _ := strings.Cut(sample, " ")
			return "", fmt.Errorf("%w; the last values:\n%s", ctx.Err(), pickMetrics(exposition, []string{name + "="}))
		}
	}
}

// exposition returns the text of the server's /metrics page.
func (r *run) exposition(ctx context.Context) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+r.server.ClientAddr+"/metrics", nil)
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return "", fmt.Errorf("reading /metrics: %w", err)
	}
	return string(body), nil
}

// pickMetrics summarizes the named metrics, given the text of a /metrics page. For each name, it returns
// a line with the metric's type, or with "absent" if the page lacks that metric. If a name ends with "=",
// the metric's samples follow in sorted order.
func pickMetrics(exposition string, names []string) string {
	var b strings.Builder
	for _, name := range names {
		name, withSamples := strings.CutSuffix(name, "=")
		kind := "absent"
		typeLine := regexp.MustCompile(`(?m)^# TYPE ` + name + ` (\w+)$`)
		if m := typeLine.FindStringSubmatch(exposition); m != nil {
			kind = m[1]
		}
		fmt.Fprintf(&b, "%s %s\n", name, kind)

		if withSamples {
			samples := regexp.MustCompile(`(?m)^`+name+`(\{.*\})? .*$`).FindAllString(exposition, -1)
			slices.Sort(samples)
			for _, sample := range samples {
				b.WriteString(sample + "\n")
			}
		}
	}
	return b.String()
}

var (
	// leaseGranted matches the hexadecimal ID in the default output of "etcdctl lease grant".
	leaseGranted = regexp.MustCompile(`(?m)^lease ([0-9a-f]{16}) granted with TTL`)

	// leaseID matches the decimal ID in a gRPC or gateway response, or in etcdctl's other formats.
	leaseID = regexp.MustCompile(`(?m)^ID: (\d+)$|"(?:ID|id)" ?: ?"?(\d+)`)

	// grantsLease matches the commands whose output may reveal a new lease.
	grantsLease = regexp.MustCompile(`^Lease/LeaseGrant|^lease grant|/lease/(grant|leases)`)
)

// learnLeases looks for new lease IDs in the output of a step. Each server chooses different IDs, so
// once an ID has been seen, the transcript shows a placeholder instead of it. The script can refer to
// the IDs as $LEASE1, $LEASE2 and so on.
func (r *run) learnLeases(step Step, text string) {
	if !grantsLease.MatchString(step.Rest) {
		return
	}

	var ids []uint64
	for _, m := range leaseGranted.FindAllStringSubmatch(text, -1) {
		if id, err := strconv.ParseUint(m[1], 16, 64); err == nil {
			ids = append(ids, id)
		}
	}
	for _, m := range leaseID.FindAllStringSubmatch(text, -1) {
		// Skip small IDs. They were chosen by the script, so they are the same on every server.
		if id, err := strconv.ParseUint(m[1]+m[2], 10, 64); err == nil && id>>32 != 0 {
			ids = append(ids, id)
		}
	}

	for _, id := range ids {
		if hex := strconv.FormatUint(id, 16); !slices.Contains(r.leases, hex) {
			r.leases = append(r.leases, hex)
			r.mask.HideID(id, fmt.Sprintf("<lease%d>", len(r.leases)))
		}
	}
}

// visible converts the raw output of a step to the form in which it appears in the transcript.
func (r *run) visible(step Step, text string) string {
	r.learnLeases(step, text)

	text = strings.ReplaceAll(r.mask.Apply(text), r.dir, "$DIR")
	if step.Verb == "etcdctl" {
		text = hideHelp(text)
	}
	if strings.Contains(step.Rest, "-w table") {
		text = squeezeTable(text)
	}

	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString(printable(strings.TrimSuffix(line, "\n")) + "\n")
	}
	return b.String()
}

// printable makes a line safe to show in a diff. It quotes a line with unprintable characters, and
// shortens a very long line to its beginning, its length and its hash.
func printable(line string) string {
	const longest, head = 2000, 60
	if len(line) > longest {
		return fmt.Sprintf("%s… (%d bytes, sha256 %x)", printable(line[:head]), len(line), sha256.Sum256([]byte(line)))
	}
	unprintable := strings.ContainsFunc(line, func(c rune) bool { return !unicode.IsPrint(c) && c != '\t' })
	if unprintable || !utf8.ValidString(line) {
		return strconv.Quote(line)
	}
	return line
}
