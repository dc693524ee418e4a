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

// demos maps each lab to a demo that exercises the lab's functions, written as the arguments
// to `go run`. Lab 9A has no entry, because only its tests start a cluster.
//
// The demos are chosen here because the ones in a lab's reading material are often unsuitable. They may
// call few of the lab's functions.
var demos = map[string]string{
	"1A": "./ch01-intro model",
	"2A": "./ch02-raft election",
	"2B": "./ch02-raft replication",
	"2C": "./ch02-raft sim -seeds 100",
	"2D": "./ch02-raft sim -seeds 100",
	"3A": "./ch07-server replace",
	"3B": "./ch07-server replace",
	"3C": "./ch03-etcdraft http",
	"4A": "./ch04-rafthttp channels",
	"5A": "./ch05-wal-snap read",
	"5B": "./ch05-wal-snap files",
	"6A": "./ch06-storage mvcc",
	"6B": "./ch08-client progress",
	"6C": "./ch06-storage lessor",
	"7A": "./ch07-server replace",
	"7B": "./ch08-client reads",
	"7C": "./ch07-server v3",
	"8A": "./ch08-client client",
	"8B": "./ch08-client lock",
}

// runRun implements the run command, which runs the lab's demo on the student's code. Like the
// check command, it exits with status 0 even if that code fails.
func runRun(ctx context.Context, p *program) error {
	l, state, err := p.workspace()
	if err != nil {
		return err
	}
	demo, ok := demos[l.ID]
	if !ok {
		return p.trace(ctx, l, state, l.Hidden.Test, false)
	}
	o, err := p.overlayFor(l, state, "")
	if err != nil {
		return err
	}

	p.say(texts.Running, demo)
	limits := runner.Limits{Time: 30 * time.Second}
	result, err := runner.RunProgram(ctx, o, strings.Fields(demo), limits, "LC_ALL="+p.in.String())
	if refused, ok := errors.AsType[*runner.BuildError](err); ok {
		p.say(texts.NotBuilt)
		fmt.Fprintln(p.out, strings.TrimSpace(refused.Output))
		return nil
	}
	if err != nil {
		return err
	}

	if result.Status != runner.Todo { // the stack trace of an unwritten function would not help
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
	p.warnOfIgnored(l, state)
	return nil
}
