package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/localcluster"
)

// readCommands executes the commands that the user types, until the user quits or ctx is canceled.
func readCommands(ctx context.Context, c *localcluster.Cluster, s *screen, in io.Reader) {
	var watches sync.WaitGroup
	defer watches.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	typed := make(chan string)
	go func() {
		defer close(typed)
		lines := bufio.NewScanner(in)
		for lines.Scan() {
			typed <- strings.TrimSpace(lines.Text())
		}
	}()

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
			if line == "quit" || line == "q" || line == "exit" {
				return
			}
			execute(ctx, c, s, line, &watches)
		}
	}
}

// execute executes one command. If the command starts a watch, the watch's goroutine is added to watches.
func execute(ctx context.Context, c *localcluster.Cluster, s *screen, line string, watches *sync.WaitGroup) {
	command, argument, _ := strings.Cut(line, " ")
	switch {
	case line == "":
	case line == "help" || line == "?":
		s.show(help.In(s.in))
	case line == "status":
		s.show(status(ctx, c))
	case command == "put" || command == "get" || command == "del" || command == "watch":
		sendRequest(ctx, c, s, line, watches)
	case command == "trace":
		trace(ctx, c, s, strings.TrimSpace(argument))
	case command == "log":
		if name, count, ok := parseLog(argument); ok && c.Member(name) != nil {
			s.showLog(name, count)
		} else {
			s.say(unknown, line)
		}
	default:
		executeAction(ctx, c, s, line)
	}
}

// executeAction executes a command that does something to a member, such as "k1", which kills member 1.
func executeAction(ctx context.Context, c *localcluster.Cluster, s *screen, line string) {
	action, name := parseAction(line)
	if action != "" && name == "" {
		name = defaultMember(ctx, c, action)
		if name == "" {
			s.say(noDefault, line)
			return
		}
	}
	if c.Member(name) == nil {
		s.say(unknown, line)
		return
	}

	result, err := act(c, name, action)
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
		awaitMajority(ctx, c)
		if leader, _ := connectedLeader(ctx, c); leader != nil {
			return leader.Name
		}
	}
	for _, m := range c.Members() {
		needsRestart := action == "restart" && m.State() != localcluster.Running
		needsHeal := action == "heal" && c.IsPartitioned(m.Name)
		if needsRestart || needsHeal {
			return m.Name
		}
	}
	return ""
}

// act performs an action on a member. It returns a message for the user, with a %s for the member's name.
func act(c *localcluster.Cluster, name, action string) (result lang.Text, err error) {
	m := c.Member(name)
	if m.State() != localcluster.Running && (action == "kill" || action == "stop") {
		return notRunning, nil
	}
	switch action {
	case "kill":
		m.Kill()
	case "stop":
		m.Stop()
	case "restart":
		m.Stop()
		err = m.Start()
	case "partition":
		c.Partition(name)
	case "heal":
		c.Rejoin(name)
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
	for _, m := range c.Members() {
		address := strings.TrimPrefix(m.ClientURL, "http://")
		fmt.Fprintf(&b, "%s  %016x  %-7s  %s", m.Name, uint64(c.ID(m)), m.State(), address)
		if pid := m.PID(); pid != 0 {
			fmt.Fprintf(&b, "  pid %d", pid)
		}
		if c.IsPartitioned(m.Name) {
			b.WriteString("  disconnected")
		}
		if m.State() == localcluster.Running {
			asking, cancel := context.WithTimeout(ctx, statusTimeout)
			if m.Leads(asking) {
				b.WriteString("  leader")
			}
			if m.Health(asking) != nil && !c.IsPartitioned(m.Name) {
				b.WriteString("  no linearizable reads")
			}
			cancel()
		}
		b.WriteString("\n")
	}
	return b.String()
}
