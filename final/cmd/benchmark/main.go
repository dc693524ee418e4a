// Command benchmark measures how much CPU time our server needs per request, and compares the result
// with that of etcd or of an earlier commit. The command can read CPU times only on Linux.
//
//	benchmark compare --reference etcd --reference etcd-3.7 --picture final/cost.svg
//	benchmark compare put-1 get-3m --before etcd-of-the-last-commit
//
// It focuses on CPU time per operation instead of throughput, because throughput depends far more on
// whatever else the machine is doing.
//
// A scenario (scenario.go) defines one kind of operation, such as a put. A load (load.go) has many
// concurrent clients repeat that operation, first to warm up the server and then to measure it. Each
// row of the results runs one scenario on a single member, on a cluster of three, or over TLS. For each
// row, compare.go starts the servers being compared, and runner.go measures them in turn, several times.
// Finally, report.go prints the results and picture.go draws them.
package main

import (
	"context"
	"fmt"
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
		fmt.Fprintln(os.Stderr, "benchmark:", err)
		os.Exit(1)
	}
}

func command() *cobra.Command {
	root := &cobra.Command{
		Use:           "benchmark",
		Short:         "Compare our server's CPU time and latency with etcd's",
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.AddCommand(compareCommand(), latencyCommand())
	return root
}
