// Etcdctl is the command-line client for etcd. It uses the v3 API unless ETCDCTL_API=2 is set, in
// which case package ctlv2 takes over. Its commands, flags, output and exit codes match those of
// etcdctl 3.4, so a script works with either program. Only the help texts are different.
//
// Every command goes through the same steps. Cobra finds the command and parses its flags (main.go
// and globals.go). The command opens a client (client.go) and calls chapter 8's clientv3. It passes
// the response to a display, which prints it in the format selected by --write-out (display.go and
// display_*.go). If anything fails, exit.go turns the error into a message, hints (advice.go) and an
// exit code.
//
// The commands are in these files:
//
//	kv.go, txn.go, watch.go, lease.go     get, put, del, compaction; txn; watch; lease
//	lock.go, mirror.go                    lock, elect; make-mirror
//	member.go, endpoint.go, alarm.go      member; endpoint; alarm
//	maintenance.go, check.go              defrag, move-leader; check
//	snapshot.go, restore.go               snapshot save and status; snapshot restore
//	auth.go, user.go, role.go             auth; user; role
//
// This program differs from etcdctl 3.4.23 in a few ways:
//   - An error may be followed by lines that begin with "hint: ". They are left out if the output
//     format is meant for programs.
//   - A txn can compare leases, and an unknown operator causes an error instead of a panic.
//   - In get, del and role grant-permission, it is an error if either end of a range looks like part of a
//     flag, such as "—prefix" or "true", unless it follows "--".
//   - Surplus arguments are an error in put, in a txn, and when a permission is granted or revoked. So is
//     granting a range whose KEY is empty.
//   - No command sets an empty password, or takes only the first word of a line as the password.
//   - With the v2 API, backup and the commands that change a key or a directory refuse surplus arguments,
//     and set and rm refuse a condition that is empty or 0. Flags without a value may come between the
//     arguments, and exec-watch accepts KEY -- PROGRAM.
//   - The alarm commands support -w fields.
//   - An environment variable whose value is invalid for its flag causes a warning or an error.
//   - The --debug flag does not print passwords.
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

// run executes the command line in args and returns the exit code.
func run(args, environ []string) int {
	switch api := lookup(environ, "ETCDCTL_API"); api {
	case "", "3":
	case "2":
		return ctlv2.Run(args, func(name string) string { return lookup(environ, name) })
	default:
		fmt.Fprintln(os.Stderr, "unsupported API version", api)
		return exitError
	}

	c := &ctl{environ: environ}
	root := c.rootCommand()
	root.SetArgs(args)
	return c.exitCode(root.Execute())
}

// lookup returns the value of a variable in environ, or "" if it is not set.
func lookup(environ []string, name string) string {
	for _, kv := range environ {
		if value, ok := strings.CutPrefix(kv, name+"="); ok {
			return value
		}
	}
	return ""
}

// quiet discards the log output of the storage packages while a command works on a data directory.
var quiet = slog.New(slog.DiscardHandler)

// ctl holds the state that all commands share during one run of the program.
type ctl struct {
	globals globals
	environ []string
	display display // nil until chooseDisplay is called
}

func (c *ctl) rootCommand() *cobra.Command {
	cobra.EnablePrefixMatching = true // as in etcdctl 3.4, "mem list" means "member list"
	root := &cobra.Command{
		Use:               "etcdctl",
		Short:             "Use and manage an etcd cluster through the v3 API (for the v2 API, set ETCDCTL_API=2)",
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
		c.defragCommand(), c.snapshotCommand(), c.checkCommand(),
		c.makeMirrorCommand(), migrateCommand(), c.lockCommand(), c.electCommand(),
		c.userCommand(), c.roleCommand(), c.authCommand(),
		c.versionCommand(),
	)
	return root
}

// prepare runs before every command, once the command line has been parsed. It sets global flags from
// their environment variables. It also stops cobra from printing errors and usage messages, because
// any later error is printed by [ctl.exitCode].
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

func (c *ctl) versionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Args:  c.maxArgs(0),
		Short: "Show which etcd release and API this program is compatible with",
		Run: func(*cobra.Command, []string) {
			fmt.Println("etcdctl version:", version.Compatible)
			fmt.Println("API version:", apiVersion)
		},
	}
}

// apiVersion is the version of etcd's API that this program reports.
const apiVersion = "3.4"

// migrateCommand returns a hidden placeholder for etcdctl's migrate command, which is not
// implemented here. The placeholder tells the user to run etcd 3.4's etcdctl instead.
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

// group returns a command whose only purpose is to contain subcommands. When run without arguments,
// the command prints its usage. Unlike in etcdctl 3.4, an unknown subcommand is an error, so that a
// script with a typo does not appear to succeed.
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

// maxArgs returns an argument validator that prints a hint if there are more than n arguments. Extra
// arguments usually mean that the user forgot to quote a value, or gave an endpoint as an argument.
// They are not an error, because etcdctl 3.4 ignores them and scripts may depend on that. The hint does
// not repeat them, because a mistyped flag may contain a password.
func (c *ctl) maxArgs(n int) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) > n {
			c.hint("unused arguments: this command takes at most %d (quote a value that contains spaces; "+
				"select members with --endpoints; begin a flag with two hyphens)", n)
		}
		return nil
	}
}

// refuseSurplus is like [ctl.maxArgs], but for commands that would make the wrong change if they dropped an
// argument. Its validator returns an error with the given advice, unless the extra arguments are a note that
// begins with #. Like [rangeAt], it has to run as a command's PreRunE.
func refuseSurplus(n int, advice string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) <= n || strings.HasPrefix(args[n], "#") {
			return nil
		}
		return badArgs("too many arguments: %s; type a flag with two hyphens, as --flag or --flag=value", advice)
	}
}
