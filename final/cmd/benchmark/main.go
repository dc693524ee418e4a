// Command benchmark loads an etcd server through its v3 or v2 API and measures operations per
// second, latencies, and, on Linux, the CPU time of the server for each operation.
//
//	benchmark put --endpoints 127.0.0.1:2379 --clients 64 --conns 8 --total 20000
//	benchmark compare --reference etcd --reference etcd-3.7 --picture final/cost.svg
//	benchmark compare put-1 get-3m --before etcd-of-the-last-commit
//	benchmark restart --key-space-size 1000000
//	benchmark join --key-space-size 1000000
//	benchmark defrag --key-space-size 1000000
//	benchmark slowdisk --delay 300ms
//
// A scenario (scenario.go) defines one operation. A load (load.go) runs it in many clients at the
// same time over a few connections, after a warm-up that is not measured. cpu_linux.go reads the
// servers' CPU time before and after the load.
//
// The other commands start our server and the references themselves, and measure them in turn
// (runner.go). `compare` (compare.go) runs scenarios on one member, on three, and over TLS;
// report.go prints the results, and picture.go draws them. `restart`, `join` (starts.go) and `defrag`
// load servers with keys, and measure a restart, how a new member catches up, and puts during a
// defragmentation. `slowdisk` measures a cluster of three in which one disk is slow.
//
// CPU time per operation is the most reliable result: throughput and latency also depend on what
// else the machine does. Clients send the next operation after the response to the last one (a closed
// loop), so a slow server gets fewer requests, and its latencies do not include a queue.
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
		Short:         "Load an etcd server and measure its speed and CPU time",
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	for _, s := range scenarios {
		root.AddCommand(scenarioCommand(s))
	}
	root.AddCommand(compareCommand(), startCommand(restart), startCommand(join), startCommand(defrag), slowDiskCommand(), echoCommand())
	return root
}
