package main

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/localcluster"
)

// readCommands executes the commands that the user types, until the user quits or ctx is canceled.
func readCommands(ctx context.Context, c *controller, s *screen, in io.Reader) {
	var requests background
	defer requests.stop()

	typed := readLines(in)
	for {
		select {
		case <-ctx.Done():
			return
		case line, ok := <-typed:
			if !ok { // the input has ended, as it does in a script, so keep running until a signal arrives
				<-ctx.Done()
				return
			}
			s.typed(line)
			if isQuit(line) {
				return
			}
			execute(ctx, c, s, line, &requests)
		}
	}
}

// readLines returns a channel that delivers each line of the input, and is closed at its end.
func readLines(in io.Reader) <-chan string {
	typed := make(chan string)
	go func() {
		defer close(typed)
		lines := bufio.NewScanner(in)
		for lines.Scan() {
			typed <- strings.TrimSpace(lines.Text())
		}
	}()
	return typed
}

func isQuit(line string) bool { return line == "quit" || line == "q" || line == "exit" }

// background keeps track of the goroutines that run the terminal's requests. Only watches keep running after
// their first reply.
type background struct {
	running sync.WaitGroup
	cancels []context.CancelFunc
}

// start runs a request and prints its replies. It returns once it has printed the first reply or an error.
func (b *background) start(ctx context.Context, c *controller, s *screen, cmd command) {
	ctx, cancel := context.WithCancel(ctx)
	b.cancels = append(b.cancels, cancel)
	printed := make(chan struct{})
	markPrinted := sync.OnceFunc(func() { close(printed) })

	b.running.Go(func() {
		defer markPrinted()
		err := c.run(ctx, cmd, func(r reply) {
			source := r.Member
			if r.Revision > 0 { // a list of members has none
				source += fmt.Sprint(", revision ", r.Revision)
			}
			s.show(fmt.Sprintf("[%s]\n%s", source, cmp.Or(r.Output, noKeys.In(s.in))))
			if cmd.traced {
				showTrace(s, c.past.traceAt(r.TraceID))
				cmd.traced = false // the events of a watch have no traces
			}
			markPrinted()
		})
		if err != nil {
			s.sayError(err)
		}
	})
	<-printed
}

// stop cancels all watches, and waits for them to end.
func (b *background) stop() {
	for _, cancel := range b.cancels {
		cancel()
	}
	b.cancels = nil
	b.running.Wait()
}

// requestPattern matches a line that holds a request, such as "put a 1" or "trace m2 put a 1".
var requestPattern = regexp.MustCompile(
	`^(trace +)?(?:(m\d) +)?(?:etcdctl +)?((?:put|get|del|txn|watch|lease|member|endpoint)\b.*)`)

// execute executes one command.
func execute(ctx context.Context, c *controller, s *screen, line string, requests *background) {
	if match := requestPattern.FindStringSubmatch(line); match != nil {
		requests.start(ctx, c, s, command{traced: match[1] != "", member: match[2], line: match[3], in: s.in})
		return
	}

	verb, argument, _ := strings.Cut(line, " ")
	switch {
	case line == "":
	case line == "help" || line == "?":
		s.show(s.help)
	case line == "status":
		s.show(status(ctx, c.cluster))
	case line == "unwatch":
		requests.stop()
		s.say(unwatched)
	case verb == "trace":
		s.say(noRequest, argument)
	case verb == "log":
		if name, count, ok := parseLog(argument); ok && c.cluster.Member(name) != nil {
			s.showLog(name, count)
		} else {
			s.say(unknown, line)
		}
	default:
		executeAction(ctx, c, s, line)
	}
}

// executeAction executes a command that does something to a member, such as "k1", which kills member 1.
func executeAction(ctx context.Context, c *controller, s *screen, line string) {
	action, name := parseAction(line)
	if action != "" && name == "" {
		name = defaultMember(ctx, c.cluster, action)
		if name == "" {
			s.say(noDefault, line)
			return
		}
	}
	if c.cluster.Member(name) == nil {
		s.say(unknown, line)
		return
	}

	result, err := c.act(ctx, name, action)
	if err != nil {
		s.show(err.Error())
		return
	}
	s.say(result, name)
}

// parseLog parses the argument of the log command, such as "m1", "1" or "m1 50".
func parseLog(argument string) (name string, count int, ok bool) {
	words := strings.Fields(argument)
	count = 10
	var err error
	if len(words) == 2 {
		count, err = strconv.Atoi(words[1])
	}
	if len(words) < 1 || len(words) > 2 || err != nil || count < 1 {
		return "", 0, false
	}
	return "m" + strings.TrimPrefix(words[0], "m"), count, true
}

var (
	letters       = map[byte]string{'k': "kill", 's': "stop", 'r': "restart", 'p': "partition", 'h': "heal"}
	actionPattern = regexp.MustCompile(`^(?:[ksrph]|kill|stop|restart|partition|heal)(?: *m?(\d))?$`)
)

// parseAction parses a line such as "k", "k1", "k 1" or "kill m1". The name is empty if the line names no member,
// and both results are empty if the line is not an action.
func parseAction(line string) (action, name string) {
	match := actionPattern.FindStringSubmatch(line)
	if match == nil {
		return "", ""
	}
	if number := match[1]; number != "" {
		name = "m" + number
	}
	return letters[line[0]], name
}

// defaultMember returns the member to which an action applies if the user does not name one. For restart, that is
// the first member that is not running, and for heal, the first member that is partitioned. For all other actions
// it is the leader. defaultMember returns "" if there is no such member.
func defaultMember(ctx context.Context, c *localcluster.Cluster, action string) string {
	if action != "restart" && action != "heal" {
		if majority := awaitMajority(ctx, c); majority != nil {
			return majority[0].Name
		}
	}
	for _, a := range statuses(ctx, c) {
		needsRestart := action == "restart" && a.state != localcluster.Running && a.state != removed
		needsHeal := action == "heal" && a.cut
		if needsRestart || needsHeal {
			return a.name
		}
	}
	return ""
}

// act performs an action on a member. It returns a message for the user, with a %s for the member's name.
func (c *controller) act(ctx context.Context, name, action string) (result lang.Text, err error) {
	m := c.cluster.Member(name)
	if action == "kill" || action == "stop" {
		if m.State() != localcluster.Running {
			return notRunning, nil
		}
		c.past.saveInside(ctx, m)
	}
	if c.lines != nil && c.lines.isRecording.Load() {
		_ = c.lines.save(ctx, m) // the action must work even on a member that does not respond
	}

	switch action {
	case "kill":
		m.Kill()
	case "stop":
		m.Stop()
		if runtime.GOOS == "windows" {
			return killedInstead, nil
		}
	case "restart":
		isRemoved := func(a memberStatus) bool { return a.name == name && a.state == removed }
		if slices.ContainsFunc(statuses(ctx, c.cluster), isRemoved) {
			return wasRemoved, nil
		}
		m.Stop()
		err = m.Start()
	case "partition":
		if clusterSize(statuses(ctx, c.cluster)) == 1 {
			return hasNoPeers, nil
		}
		c.cluster.Partition(name)
	case "heal":
		if !c.cluster.IsPartitioned(name) {
			return notCut, nil
		}
		c.cluster.Rejoin(name)
	default:
		err = fmt.Errorf("%q is not one of kill, stop, restart, partition, heal", action)
	}
	return done[action], err
}

// statusTimeout is how long a member may take to report its status.
const statusTimeout = time.Second

// status describes the cluster, with one line for each member.
func status(ctx context.Context, c *localcluster.Cluster) string {
	var b strings.Builder
	for _, a := range statuses(ctx, c) {
		m := c.Member(a.name)
		fmt.Fprintf(&b, "%s  %016x  %-7s  %s", a.name, uint64(a.id), a.state, strings.TrimPrefix(m.ClientURL, "http://"))
		if a.pid != 0 {
			fmt.Fprintf(&b, "  pid %d", a.pid)
		}
		if a.cut {
			b.WriteString("  disconnected")
		}
		if a.Leader == a.id {
			b.WriteString("  leader")
		}
		if a.state == localcluster.Running && !a.cut && m.Health(ctx) != nil {
			b.WriteString("  no linearizable reads")
		}
		b.WriteString("\n")
	}
	return b.String()
}
