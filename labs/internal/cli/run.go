package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/texts"
)

// scenes has for each lab a program that calls its functions, as after `go run`. The scene of a task's walk often does
// not suit: it calls few of them, or compares its output with a recording from which variants differ. The capstone has
// none: only its tests start a cluster.
var scenes = map[string]string{
	"1.2": "./ch01-intro model",
	"2.1": "./ch02-raft election", "2.2": "./ch02-raft replication",
	"2.4": "./ch02-raft sim -seeds 100", "2.5": "./ch02-raft sim -seeds 100",
	"3.1": "./ch07-server replace", "3.2": "./ch07-server replace", "3.3": "./ch03-etcdraft http",
	"4.2": "./ch04-rafthttp channels", "4.3": "./ch04-rafthttp",
	"5.1": "./ch05-wal-snap read", "5.2": "./ch05-wal-snap files",
	"6.1": "./ch06-storage hub", "6.2": "./ch06-storage mvcc", "6.3": "./ch08-client progress",
	"6.4": "./ch06-storage lessor", "6.5": "./ch08-client kubernetes",
	"7.2": "./ch07-server replace", "7.3": "./ch08-client reads", "7.4": "./ch07-server v3",
	"8.2": "./ch08-client client", "8.3": "./ch08-client failover", "8.4": "./ch08-client lock",
}

// runRun shows the learner's code at work. Like check, it exits with status 0 also if that code fails.
func runRun(ctx context.Context, p *program) error {
	l, state, err := p.workspace()
	if err != nil {
		return err
	}
	scene, ok := scenes[l.ID]
	if !ok {
		return p.trace(ctx, l, state, l.Hidden.Test)
	}
	o, err := p.toCheck(l, state, "")
	if err != nil {
		return err
	}
	p.say(texts.Running, scene)
	result, err := runner.RunProgram(ctx, o, strings.Fields(scene), runner.Limits{Time: 30 * time.Second}, "LC_ALL="+p.in.String())
	if refused := (*runner.BuildError)(nil); errors.As(err, &refused) {
		p.say(texts.NotBuilt)
		fmt.Fprintln(p.out, strings.TrimSpace(refused.Output))
		return nil
	} else if err != nil {
		return err
	}
	if result.Status != runner.Todo { // that would be a stack
		fmt.Fprintln(p.out, result.Output)
	}
	switch result.Status {
	case runner.Passed:
		p.say(texts.Ran)
	case runner.Failed:
		p.say(texts.RunFailed)
	default:
		p.show(grade.Reason(result, p.in))
	}
	return nil
}
