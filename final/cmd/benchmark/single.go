package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"

	"github.com/spf13/cobra"
)

// scenarioCommand returns the command `benchmark NAME`, which loads servers that are already
// running.
func scenarioCommand(s scenario) *cobra.Command {
	var o options
	var endpoints []string
	var pids []int
	cmd := &cobra.Command{
		Use:   s.name,
		Short: "Load servers: " + s.does,
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.check(); err != nil {
				return err
			}
			if len(endpoints) == 0 {
				return errors.New("--endpoints: want at least one")
			}
			stderr := cmd.ErrOrStderr()
			if len(pids) == 0 {
				var err error
				if pids, err = serverPIDs(cmd.Context(), endpoints); err != nil {
					fmt.Fprintf(stderr, "server CPU: n/a (%v)\n", err)
				}
			}
			conns, closeAll, err := dial(endpoints, o.conns)
			if err != nil {
				return err
			}
			defer closeAll()
			adapted := s.adapted(o)
			l := load{scenario: s, options: adapted, conns: conns, members: len(endpoints), transport: newTransport(), servers: pids, progress: func(what string, done int) {
				fmt.Fprintf(stderr, "%s: %d done\n", what, done)
			}}
			r, err := l.run(cmd.Context())
			if err != nil {
				return err
			}
			printSingle(cmd.OutOrStdout(), s.name, adapted, len(conns), r)
			return nil
		},
	}
	o.register(cmd.Flags())
	cmd.Flags().StringSliceVar(&endpoints, "endpoints", []string{"127.0.0.1:2379"}, "servers, as host:port")
	cmd.Flags().IntSliceVar(&pids, "server-pid", nil,
		"count the CPU time of this process; may be repeated (default: those that listen on the endpoints, on Linux)")
	return cmd
}

func printSingle(w io.Writer, name string, o *options, conns int, r result) {
	fmt.Fprintf(w, "%s: %d operations of %d clients over %d connections in %.2f s\n",
		name, r.operations, o.clients, conns, r.elapsed.Seconds())
	fmt.Fprintf(w, "throughput   %.0f/s\n", r.perSecond())
	fmt.Fprintf(w, "latency      p50 %s  p90 %s  p99 %s ms\n", milliseconds(r.p50), milliseconds(r.p90), milliseconds(r.p99))
	fmt.Fprintf(w, "server CPU   %s µs an operation\n", microseconds(r.cpuPerOp()))
	if r.requests > 0 {
		fmt.Fprintf(w, "requests     %.2f an operation\n", float64(r.requests)/float64(r.operations))
	}
}

// serverPIDs returns the process IDs of the servers at the endpoints, without duplicates. An
// endpoint on another machine is an error.
func serverPIDs(ctx context.Context, endpoints []string) ([]int, error) {
	var pids []int
	for _, endpoint := range endpoints {
		addr, err := localAddr(ctx, endpoint)
		if err != nil {
			return nil, err
		}
		pid, err := listenerPID(addr)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(pids, pid) {
			pids = append(pids, pid)
		}
	}
	return pids, nil
}

// localAddr resolves an endpoint to an address of this machine.
func localAddr(ctx context.Context, endpoint string) (netip.AddrPort, error) {
	hostport, err := hostPort(endpoint)
	if err != nil {
		return netip.AddrPort{}, err
	}
	host, port, err := net.SplitHostPort(hostport)
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("endpoint %s: %w", endpoint, err)
	}
	number, err := net.DefaultResolver.LookupPort(ctx, "tcp", port)
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("endpoint %s: %w", endpoint, err)
	}
	addrs, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("endpoint %s: %w", endpoint, err)
	}
	own, err := net.InterfaceAddrs()
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("addresses of this machine: %w", err)
	}
	for _, addr := range addrs {
		addr = addr.Unmap()
		here := addr.IsLoopback() || slices.ContainsFunc(own, func(a net.Addr) bool {
			prefix, err := netip.ParsePrefix(a.String())
			return err == nil && prefix.Addr().Unmap() == addr
		})
		if here {
			return netip.AddrPortFrom(addr, uint16(number)), nil
		}
	}
	return netip.AddrPort{}, fmt.Errorf("endpoint %s is not on this machine", endpoint)
}
