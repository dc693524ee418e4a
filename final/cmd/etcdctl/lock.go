package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

func (c *ctl) lockCommand() *cobra.Command {
	ttl := 10
	cmd := &cobra.Command{
		Use:   "lock NAME [PROGRAM [ARGUMENT...]]",
		Short: "Wait for a lock, then hold it while a program runs or until you interrupt the command",
		Long: `If you name a program, it runs with ETCD_LOCK_KEY and ETCD_LOCK_REV in its environment, and the
lock is released when it exits. If the program fails, etcdctl exits with the same status.
Each holder gets a higher ETCD_LOCK_REV than the one before. If the program sends this number along
with its writes, the storage can reject writes from earlier holders.

While the program runs, etcdctl ignores SIGINT, SIGTERM and SIGHUP, and does not pass them on. To end
the work early, stop the program itself. If you kill or suspend etcdctl instead, the lock expires while
the program may still be running, and only ETCD_LOCK_REV can then keep its writes out.`,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return badArgs("lock takes a lock name argument and an optional command to execute")
			}
			return c.inSession(ttl, func(ctx context.Context, s *concurrency.Session) error {
				return c.lock(ctx, args[0], s, args[1:])
			})
		},
	}
	cmd.Flags().IntVar(&ttl, "ttl", ttl, "seconds until the lock is released if this client dies")
	return cmd
}

// inSession creates a session whose lease has the given TTL in seconds, and passes it to hold. The
// context passed to hold is canceled when the program receives SIGINT or SIGTERM. When hold returns,
// inSession closes the session, releasing any lock or leadership that the session held.
func (c *ctl) inSession(ttl int, hold func(context.Context, *concurrency.Session) error) error {
	client, err := c.open()
	if err != nil {
		return err
	}
	defer client.Close()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // let a second signal kill etcdctl, except during runLocked

	s, err := c.newSession(ctx, client, ttl)
	if err != nil {
		return err
	}
	err = hold(ctx, s)
	closeErr := s.Close()
	if errors.Is(closeErr, rpctypes.ErrLeaseNotFound) {
		closeErr = errors.New("the lease ended early, so another client may have taken over in the meantime")
	}
	return cmp.Or(err, closeErr)
}

// newSession grants a lease and returns a session that keeps the lease alive. Canceling ctx aborts the
// request for the lease, but has no effect once the session exists.
func (c *ctl) newSession(ctx context.Context, client *clientv3.Client, ttl int) (*concurrency.Session, error) {
	lease, err := firstResponse(ctx, c, client, func(ctx context.Context) (*clientv3.LeaseGrantResponse, error) {
		return client.Grant(ctx, int64(ttl))
	})
	if err != nil {
		return nil, err
	}
	return concurrency.NewSession(client, concurrency.WithTTL(ttl), concurrency.WithLease(lease.ID))
}

// lock acquires the named lock and holds it while the given command runs. If there is no command, lock
// prints the lock's key and holds the lock until ctx is canceled.
func (c *ctl) lock(ctx context.Context, name string, s *concurrency.Session, command []string) error {
	m := concurrency.NewMutex(s, name)
	waiting := c.printWaitingHint(name)
	err := m.Lock(ctx)
	waiting.Stop()
	if err != nil {
		return err
	}

	if len(command) > 0 {
		if err := runLocked(m, command); err != nil {
			return err
		}
		return m.Unlock(s.Client().Ctx())
	}
	if err := c.printKey(ctx, s.Client(), m.Key()); err != nil {
		return err
	}
	return c.untilSignal(ctx, s)
}

// printWaitingHint prints a hint after one second, unless the caller stops the returned timer first.
// The hint tells the user how to list the clients that are competing for the named lock or election.
func (c *ctl) printWaitingHint(name string) *time.Timer {
	return time.AfterFunc(time.Second, func() {
		c.hint("still waiting; to list the holder and the queue behind it: etcdctl get --prefix %q --sort-by CREATE",
			name+"/")
	})
}

// runLocked runs command with the lock's key and revision in its environment. It does not stop the
// command if the lock is lost. If the command fails, the error carries its exit code.
func runLocked(m *concurrency.Mutex, command []string) error {
	// If etcdctl exited before the command, the lease would expire, and the next holder would run at the same time.
	// That could also happen through SIGPIPE, when the client logs a warning. The signals are caught and dropped,
	// because the command would inherit the effect of signal.Ignore.
	dropped := make(chan os.Signal, 1)
	signal.Notify(dropped, append(stopSignals(), syscall.SIGPIPE)...)
	defer signal.Stop(dropped)

	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "ETCD_LOCK_KEY="+m.Key(), fmt.Sprintf("ETCD_LOCK_REV=%d", m.Header().Revision))
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	err := cmd.Run()

	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return fail(exit.ExitCode(), err)
	}
	return err
}

// printKey reads and prints the key that marks this client as the holder of a lock or the leader of an
// election.
func (c *ctl) printKey(ctx context.Context, client *clientv3.Client, key string) error {
	r, err := client.Get(ctx, key)
	if err != nil {
		return err
	}
	return c.display.Get(r)
}

// untilSignal waits until a signal cancels ctx. It returns an error if the session ends first,
// because another client may then take over the lock or leadership. A session ends either when its
// lease has expired or been revoked, or when no member has responded for a whole TTL.
func (c *ctl) untilSignal(ctx context.Context, s *concurrency.Session) error {
	select {
	case <-ctx.Done():
		return nil
	case <-s.Done():
	}

	// Try one more renewal, to find out whether the lease is gone or the cluster is unreachable.
	_, err := c.renewNow(s.Client(), s.Lease())
	if err != nil && !errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return fmt.Errorf("the session could not be renewed, and may have expired: %w", err)
	}
	return errors.New("session expired")
}

// electTTL is the session TTL of the elect command, in seconds. If the elected client dies, it can
// take this long for another client to replace it.
const electTTL = 60

func (c *ctl) electCommand() *cobra.Command {
	var listen bool
	cmd := &cobra.Command{
		Use:   "elect NAME [VALUE]",
		Short: "Compete with other clients to become their leader, or see who leads with --listen",
		RunE: func(_ *cobra.Command, args []string) error {
			switch {
			case len(args) != 1 && len(args) != 2:
				return badArgs("elect takes one election name argument and an optional proposal argument")
			case len(args) == 2 && listen:
				return badArgs("proposal given but -l is set")
			case len(args) == 1 && !listen:
				return badArgs("no proposal argument but -l not set")
			}

			return c.inSession(electTTL, func(ctx context.Context, s *concurrency.Session) error {
				e := concurrency.NewElection(s, args[0])
				if listen {
					return c.observe(ctx, e)
				}

				waiting := c.printWaitingHint(args[0])
				err := e.Campaign(ctx, args[1])
				waiting.Stop()
				if err != nil {
					return err
				}

				if err := c.printKey(ctx, s.Client(), e.Key()); err != nil {
					return err
				}
				return c.untilSignal(ctx, s)
			})
		},
	}
	cmd.Flags().BoolVarP(&listen, "listen", "l", false, "print the current leader and each new one")
	return cmd
}

// observe prints the current leader of an election and each new leader. It stops when ctx is canceled
// or the election's keys can no longer be read, for example because permission is denied.
func (c *ctl) observe(ctx context.Context, e *concurrency.Election) error {
	for leader := range e.Observe(ctx) {
		if err := c.display.Get(leader); err != nil {
			return err
		}
	}
	if ctx.Err() != nil {
		return nil
	}

	// Observe does not say why it stopped, so make a request that fails for the same reason.
	_, err := e.Leader(ctx)
	return err
}
