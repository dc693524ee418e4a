package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"insideetcd/ch08-client/clientv3"
)

// open sets up the output format and returns a new client. It sets up the format first, so that a
// mistake in --write-out is reported before any request is sent.
func (c *ctl) open() (*clientv3.Client, error) {
	if err := c.chooseDisplay(); err != nil {
		return nil, err
	}
	return c.globals.client()
}

// withClient invokes call with a new client and a context that expires after --command-timeout. It
// closes the client afterward.
func (c *ctl) withClient(call func(context.Context, *clientv3.Client) error) error {
	client, err := c.open()
	if err != nil {
		return err
	}
	defer client.Close()

	ctx, cancel := c.globals.context()
	defer cancel()
	return call(ctx, client)
}

// A runFunc is the body of a cobra command.
type runFunc = func(cmd *cobra.Command, args []string) error

// withArgs returns the body of a command that takes exactly n arguments. The command invokes call with
// those arguments, a new client, and a context that expires after --command-timeout. If the number of
// arguments is wrong, the command fails with usage as its error message.
func (c *ctl) withArgs(n int, usage string, call func(context.Context, *clientv3.Client, []string) error) runFunc {
	return func(_ *cobra.Command, args []string) error {
		if len(args) != n {
			return badArgs("%s", usage)
		}
		return c.withClient(func(ctx context.Context, client *clientv3.Client) error {
			return call(ctx, client, args)
		})
	}
}

// do opens a client and executes a single operation.
func (c *ctl) do(op clientv3.Op) (r clientv3.OpResponse, err error) {
	err = c.withClient(func(ctx context.Context, client *clientv3.Client) error {
		r, err = client.Do(ctx, op)
		return err
	})
	return r, err
}

// An endpointFunc sends a request to one particular endpoint.
type endpointFunc func(ctx context.Context, client *clientv3.Client, endpoint string) error

// forEachEndpoint invokes call for each endpoint in turn. If all is set, it uses the endpoints of every
// member instead of those that the flags select. Each call gets the full --command-timeout, and a failed
// call does not stop the loop. The first result is the error from the last call that failed, if any.
// The second result is non-nil only if the loop could not start at all.
func (c *ctl) forEachEndpoint(all bool, call endpointFunc) (failed, err error) {
	if err := c.chooseDisplay(); err != nil {
		return nil, err
	}
	endpoints, err := c.selectedEndpoints(all)
	if err != nil {
		return nil, err
	}
	client, err := c.globals.client()
	if err != nil {
		return nil, err
	}
	defer client.Close()

	for _, endpoint := range endpoints {
		ctx, cancel := c.globals.context()
		if err := call(ctx, client, endpoint); err != nil {
			failed = err
		}
		cancel()
	}
	return failed, nil
}

// selectedEndpoints returns the endpoints that the global flags select. If all is set, it instead asks
// the cluster for the client URLs of every member.
func (c *ctl) selectedEndpoints(all bool) ([]string, error) {
	if !all {
		return c.globals.endpointList()
	}

	var out []string
	err := c.withClient(func(ctx context.Context, client *clientv3.Client) error {
		// A serializable read works even if the cluster has lost its majority.
		r, err := client.MemberList(ctx, clientv3.WithSerializable())
		if err != nil {
			return fmt.Errorf("failed to fetch endpoints from etcd cluster member list: %w", err)
		}
		for _, m := range r.Members {
			if len(m.ClientURLs) == 0 {
				c.hint("skipping member %x (%s), which was added but has never started",
					m.ID, strings.Join(m.PeerURLs, ","))
			}
			out = append(out, m.ClientURLs...)
		}
		return nil
	})
	return out, err
}

// firstResponse calls open, which should make the first request of a long-running command such as
// watch, and returns the result.
//
// If the request takes longer than --command-timeout and the user set that flag explicitly,
// firstResponse returns an error. If the flag has its default value, firstResponse prints a hint and
// keeps waiting, because such commands are often started before the server is running.
//
// Once open has returned, the timeout no longer applies, and the context passed to open stays valid
// until parent is canceled.
func firstResponse[Stream any](
	parent context.Context, c *ctl, client *clientv3.Client, open func(context.Context) (Stream, error),
) (Stream, error) {
	if c.globals.commandTimeout == 0 {
		return open(parent)
	}

	if !c.globals.flags.Changed("command-timeout") {
		hint := time.AfterFunc(c.globals.commandTimeout, func() {
			reason := client.Explain(context.DeadlineExceeded)
			c.hint("still waiting (set --command-timeout to give up): %v", reason)
		})
		defer hint.Stop()
		return open(parent)
	}

	ctx, giveUp := context.WithCancel(parent)
	timer := time.AfterFunc(c.globals.commandTimeout, giveUp)
	stream, err := open(ctx)
	if !timer.Stop() {
		return stream, client.Explain(context.DeadlineExceeded)
	}
	return stream, err
}
