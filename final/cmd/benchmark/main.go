// Command benchmark compares the CPU time that our server needs for a request with that of etcd, or
// with that of an earlier commit. It can read CPU times only on Linux.
//
//	benchmark compare --reference etcd --reference etcd-3.7 --picture final/cost.svg
//	benchmark compare put-1 get-3m --before etcd-of-the-last-commit
//
// A scenario (scenario.go) defines one operation, and a load (load.go) runs it in many clients
// concurrently, after a warm-up that is not measured. compare.go starts the servers with one member,
// with three, or with TLS, and runner.go measures them in turn. report.go prints the results, and
// picture.go draws them.
//
// CPU time per operation is more reliable than throughput, which also depends on what else the
// machine is doing.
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
		Short:         "Compare our server's CPU time per request with etcd's",
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.AddCommand(compareCommand())
	return root
}
