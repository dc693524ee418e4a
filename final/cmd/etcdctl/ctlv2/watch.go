package ctlv2

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"

	"insideetcd/ch08-client/clientv2"
)

// watchOptions holds the flags that watch and exec-watch have in common.
type watchOptions struct {
	afterIndex int
	recursive  bool
}

func (w *watchOptions) declare(flags *flag.FlagSet) {
	flags.IntVar(&w.afterIndex, "after-index", 0, "report the changes after this index (0 means from now on)")
	flags.BoolVar(&w.recursive, "recursive", false, "also watch all keys below KEY")
	alias(flags, "r", "recursive")
}

// An eventHandler processes one event of a watch, and reports whether the watch should stop.
type eventHandler func(*clientv2.Response) (done bool, err error)

// watch calls the handler for each change to key, until the handler reports that it is done or returns
// an error. Pressing Ctrl-C is the normal way to stop a watch, so it is not treated as an error.
func watch(client clientv2.Client, key string, w watchOptions, handle eventHandler) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	opts := &clientv2.WatcherOptions{AfterIndex: uint64(w.afterIndex), Recursive: w.recursive}
	watcher := clientv2.NewKeysAPI(client).Watcher(key, opts)
	for {
		r, err := watcher.Next(ctx)
		if err != nil && ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return keysError(err)
		}
		if done, err := handle(r); done || err != nil {
			return err
		}
	}
}

func (c *ctl) watchCommand() *command {
	var w watchOptions
	var forever bool
	cmd := &command{name: "watch", args: "KEY", short: "wait until a key changes, and print it", flags: newFlags()}
	cmd.run = func(args []string) error {
		client, err := c.client()
		if err != nil {
			return err
		}
		if len(args) == 0 {
			return errNoKey
		}

		return watch(client, args[0], w, func(r *clientv2.Response) (done bool, err error) {
			if r.Node.Dir {
				return false, nil
			}
			if w.recursive {
				fmt.Printf("[%s] %s\n", r.Action, r.Node.Key)
			}
			return !forever, c.print(r)
		})
	}
	cmd.flags.BoolVar(&forever, "forever", false, "print every change until Ctrl-C")
	alias(cmd.flags, "f", "forever")
	w.declare(cmd.flags)
	return cmd
}

func (c *ctl) execWatchCommand() *command {
	var w watchOptions
	cmd := &command{
		name:  "exec-watch",
		args:  "KEY -- PROGRAM [ARGUMENT...], or: exec-watch [options] -- PROGRAM [ARGUMENT...] KEY",
		short: "run a program whenever a key changes",
		flags: newFlags(),

		keepsSeparator: true,
	}
	cmd.run = func(args []string) error {
		if slices.Index(args, "--") > 1 {
			return fail(exitError, errors.New("only KEY and flags may come before --: write exec-watch KEY -- PROGRAM"))
		}
		client, err := c.client()
		if err != nil {
			return err
		}
		key, program := keyAndProgram(args)
		if len(program) == 0 {
			return fail(exitError, errors.New("key and command to exec required"))
		}

		return watch(client, key, w, func(r *clientv2.Response) (done bool, err error) {
			if r.Node.Dir {
				fmt.Fprintf(os.Stderr, "Ignored dir %s change\n", r.Node.Key)
				return false, nil
			}
			return false, start(program, r)
		})
	}
	w.declare(cmd.flags)
	return cmd
}

// keyAndProgram splits the arguments of exec-watch into the key to watch and the program to run. If the second
// argument is "--", they have the form KEY -- PROGRAM. Otherwise the key comes last.
func keyAndProgram(args []string) (key string, program []string) {
	switch {
	case len(args) < 2:
		return "", nil
	case args[1] == "--":
		return args[0], args[2:]
	}
	last := len(args) - 1
	return args[last], args[:last]
}

// start starts the program with a description of the event in its environment. It does not wait for
// the program, so several copies may run at the same time, and their exit codes are ignored.
func start(program []string, r *clientv2.Response) error {
	cmd := exec.Command(program[0], program[1:]...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.Env = append(os.Environ(),
		"ETCD_WATCH_ACTION="+r.Action,
		fmt.Sprintf("ETCD_WATCH_MODIFIED_INDEX=%d", r.Node.ModifiedIndex),
		"ETCD_WATCH_KEY="+r.Node.Key,
		"ETCD_WATCH_VALUE="+r.Node.Value)
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() { _ = cmd.Wait() }()
	return nil
}
