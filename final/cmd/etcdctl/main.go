// Etcdctl is the command line client of the v3 API, and with ETCDCTL_API=2 of the v2 API
// (package ctlv2). Its commands, flags, outputs and exit codes are those of etcdctl 3.4, so
// that scripts work with both; the texts of its help are its own.
//
// The way of a command: cobra finds it and parses its flags (main.go, globals.go). The command opens
// a client (client.go), calls ch08's clientv3, and passes the response to a display (display.go, and
// display_*.go for the formats), which --write-out selects. Errors become exit codes and hints in
// exit.go; help.go prints the usage.
//
//	kv.go, txn.go, watch.go, lease.go     get, put, del, compaction; txn; watch; lease
//	lock.go, mirror.go                    lock, elect; make-mirror
//	member.go, endpoint.go, alarm.go      member; endpoint; alarm
//	maintenance.go, check.go              defrag, move-leader; check
//	snapshot.go, restore.go               snapshot save and status; snapshot restore
//	auth.go, user.go, role.go             auth; user; role
//	diagnose.go                           diagnose, with the package of that name
//
// New compared with 3.4.23: `diagnose`, and after an error lines that begin with "hint: ".
// Different: a comparison of leases in txn works, and an unknown operator
// is an error, where 3.4.23 panics; `alarm -w fields` works; a value in the environment
// that is invalid for its flag is an error; --debug does not print passwords.
package main

import (
	"fmt"
	"log/slog"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"insideetcd/ch01-intro/version"
	"insideetcd/final/cmd/etcdctl/ctlv2"
)

func main() {
	os.Exit(run(os.Args[1:], os.Environ()))
}

// run is the whole program, and returns the exit status. ETCDCTL_API selects the API.
func run(args, environ []string) int {
	switch api := lookup(environ, "ETCDCTL_API"); api {
	case "", "3":
	case "2":
		return ctlv2.Run(args, func(name string) string { return lookup(environ, name) })
	default:
		fmt.Fprintln(os.Stderr, "unsupported API version", api)
		return exitError
	}
	ctl := &ctl{environ: environ}
	root := ctl.rootCommand()
	root.SetArgs(args)
	return exitCode(root.Execute())
}

func lookup(environ []string, name string) string {
	for _, kv := range environ {
		if value, ok := strings.CutPrefix(kv, name+"="); ok {
			return value
		}
	}
	return ""
}

// quiet is the logger of the commands that work on a data directory.
var quiet = slog.New(slog.DiscardHandler)

// ctl is one run of the program.
type ctl struct {
	globals globals
	environ []string
	display display
}

func (c *ctl) rootCommand() *cobra.Command {
	cobra.EnablePrefixMatching = true // `mem list` is `member list`, as in 3.4
	root := &cobra.Command{
		Use:               "etcdctl",
		Short:             "Read and write keys, and manage an etcd cluster, through the v3 API",
		PersistentPreRunE: c.prepare,
		SuggestFor:        []string{"etcdctl"},
	}
	c.globals.declare(root.PersistentFlags())
	root.SetUsageFunc(usage)
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return flagError(err) })
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) { _ = usage(cmd) })
	root.AddCommand(
		c.getCommand(), c.putCommand(), c.delCommand(), c.txnCommand(), c.compactionCommand(),
		c.watchCommand(), c.leaseCommand(),
		c.memberCommand(), c.endpointCommand(), c.alarmCommand(), c.moveLeaderCommand(),
		c.defragCommand(), c.snapshotCommand(), c.checkCommand(), c.diagnoseCommand(),
		c.makeMirrorCommand(), migrateCommand(), c.lockCommand(), c.electCommand(),
		c.userCommand(), c.roleCommand(), c.authCommand(),
		versionCommand(),
	)
	return root
}

// prepare runs before a command, when the flags have been parsed. After this, cobra prints neither
// errors nor the usage; exitCode does.
func (c *ctl) prepare(cmd *cobra.Command, _ []string) error {
	cmd.SilenceErrors, cmd.SilenceUsage = true, true
	if err := c.globals.fromEnvironment(cmd.Flags(), c.environ); err != nil {
		return err
	}
	if c.globals.debug {
		c.globals.print(cmd.Flags())
	}
	return nil
}

func versionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Args:  maxArgs(0),
		Short: "Show which etcd release and API this program is compatible with",
		Run: func(*cobra.Command, []string) {
			fmt.Println("etcdctl version:", version.Compatible)
			fmt.Println("API version:", apiVersion)
		},
	}
}

const apiVersion = "3.4"

// migrateCommand returns a hidden command that only says where to find the real one.
func migrateCommand() *cobra.Command {
	return &cobra.Command{
		Use:                "migrate",
		Hidden:             true,
		DisableFlagParsing: true,
		RunE: func(*cobra.Command, []string) error {
			return failf(exitError, "migrate is not included; use the etcdctl of etcd 3.4, which works on this server's data directories")
		},
	}
}

// group returns a command that only contains others. Without a subcommand it prints its usage. An
// unknown subcommand is an error, so that a script does not take the usage for success, as with 3.4.
func group(use, short string, subcommands ...*cobra.Command) *cobra.Command {
	g := &cobra.Command{Use: use + " COMMAND", Short: short, SuggestionsMinimumDistance: 3}
	g.RunE = func(_ *cobra.Command, args []string) error {
		if len(args) == 0 {
			return usage(g)
		}
		names := g.SuggestionsFor(args[0])
		if len(names) == 0 {
			for _, c := range subcommands {
				names = append(names, c.Name())
			}
		}
		return failf(exitError, "unknown command %q for %q; try one of: %s",
			args[0], g.CommandPath(), strings.Join(names, ", "))
	}
	g.AddCommand(subcommands...)
	return g
}

// maxArgs warns about arguments that the command does not use. 3.4 ignores them, and scripts may
// depend on it. The hint is for a value with spaces without quotes, and for an endpoint that was given
// as an argument.
func maxArgs(n int) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) > n {
			printWarning("hint: unused arguments: %q (quote a value that contains spaces; select members with --endpoints)\n",
				args[n:])
		}
		return nil
	}
}
