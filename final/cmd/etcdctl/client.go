package main

import (
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"insideetcd/ch08-client/clientv3"
)

// open chooses the display and returns a new client. The display comes first, so that a mistake in
// --write-out is reported before any request is sent.
func (c *ctl) open() (*clientv3.Client, error) {
	if err := c.chooseDisplay(); err != nil {
		return nil, err
	}
	return c.globals.client()
}

// withClient opens a client, passes it to call together with a context that expires after
// --command-timeout, and closes it again.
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

// withArgs returns the body of a command that takes exactly n arguments and runs call as withClient
// does. With any other number of arguments, the command fails with the message in usage.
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

// forEachEndpoint runs call for each selected endpoint in turn, giving each the full
// --command-timeout. A failed call does not stop the loop, and the error of the last one is returned
// in failed. If err is not nil, the loop could not start at all.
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

// selectedEndpoints returns the endpoints that the flags select. If all is set, it instead asks the
// cluster for the client URLs of all its members.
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
				printWarning("hint: skipping member %x (%s), which was added but has never started\n",
					m.ID, strings.Join(m.PeerURLs, ","))
			}
			out = append(out, m.ClientURLs...)
		}
		return nil
	})
	return out, err
}

// firstResponse calls open, which makes the first request of a long-running command such as watch,
// and returns its result. What happens if open takes longer than --command-timeout depends on
// whether the user set that flag. If so, firstResponse fails. If not, it prints a hint and keeps
// waiting, because such commands are often started before the server is.
//
// Once open has returned, the timeout no longer applies, and the context that open received stays
// valid until parent is canceled.
func firstResponse[Stream any](
	parent context.Context, c *ctl, client *clientv3.Client, open func(context.Context) (Stream, error),
) (Stream, error) {
	if c.globals.commandTimeout == 0 {
		return open(parent)
	}

	if !c.globals.flags.Changed("command-timeout") {
		hint := time.AfterFunc(c.globals.commandTimeout, func() {
			reason := client.Explain(context.DeadlineExceeded)
			printWarning("hint: still waiting (set --command-timeout to give up): %v\n", reason)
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

// discover finds members by looking up the SRV records _etcd-client-ssl._tcp.DOMAIN and
// _etcd-client._tcp.DOMAIN. The second kind lists members without TLS, and is used only if insecure
// is set. A nonempty suffix is appended to the service name after a dash. It is an error only if
// both lookups fail.
func discover(domain, suffix string, insecure bool) ([]string, error) {
	kinds := []struct{ service, scheme string }{
		{"etcd-client-ssl", "https"},
		{"etcd-client", "http"},
	}

	var endpoints []string
	var errs []string
	for _, kind := range kinds {
		service := kind.service
		if suffix != "" {
			service += "-" + suffix
		}
		_, records, err := net.LookupSRV(service, "tcp", domain)
		if err != nil {
			errs = append(errs, err.Error())
			continue
		}
		if kind.scheme == "http" && !insecure {
			continue
		}
		for _, r := range records {
			host := net.JoinHostPort(strings.TrimSuffix(r.Target, "."), fmt.Sprint(r.Port))
			endpoints = append(endpoints, kind.scheme+"://"+host)
		}
	}

	if len(errs) == len(kinds) {
		return nil, fmt.Errorf("dns lookup errors: %s", strings.Join(errs, " and "))
	}
	return endpoints, nil
}
