// Command benchmark compares our server with etcd, or with a build from an earlier commit.
//
//	benchmark compare --reference etcd --reference etcd-3.7 --picture final/cmd/benchmark/cost.svg
//	benchmark compare put-1 get-3m --before etcd-of-the-last-commit
//	benchmark latency get lease-renew --reference etcd --reference etcd-3.7
//
// Both subcommands use runner.go, which defines their common flags and finds the servers.
//
// "benchmark compare" measures the CPU time per operation, which it can read only on Linux. It focuses
// on that instead of throughput, because throughput depends far more on whatever else the machine is
// doing. A scenario (scenario.go) defines one kind of operation, such as a put. A load (load.go) has many
// concurrent clients repeat that operation, first to warm up the server and then to measure it. Each
// row of the results runs one scenario on a single member, on a cluster of three, or over TLS. For each
// row, compare.go starts the servers being compared, and measures them in turn, several times. Finally,
// report.go prints the results and picture.go draws them.
//
// "benchmark latency" finds a cost that CPU time does not show. An extra round trip between members is
// nearly free on one machine, but it can double the time of a call between data centers. So latency.go
// starts three members with a delay between them, times each kind of call (calls.go), and divides that
// time by the delay to count the round trips.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := command().ExecuteContext(ctx)
	stop()
	if err != nil {
		os.Exit(1) // cobra has printed the error
	}
}

func command() *cobra.Command {
	root := &cobra.Command{
		Use:          "benchmark",
		Short:        "Compare our server's CPU time and latency with etcd's",
		SilenceUsage: true,
	}
	root.AddCommand(compareCommand(), latencyCommand())
	return root
}
