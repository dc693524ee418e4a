package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"insideetcd/ch01-intro/version"
)

// usage prints the help page of a command in the layout of etcdctl 3.4. Like etcdctl 3.4, it always
// writes to standard output. (Cobra would use standard error when printing the page after an error.)
func usage(cmd *cobra.Command) error {
	w := tabwriter.NewWriter(os.Stdout, 0, 8, 1, '\t', 0)
	section := func(name string) { fmt.Fprintf(w, "\n%s:\n", name) }

	fmt.Fprintf(w, "NAME:\n\t%s - %s\n", name(cmd), cmd.Short)
	section("USAGE")
	fmt.Fprintf(w, "\t%s\n", cmd.UseLine())
	if !cmd.HasParent() {
		section("VERSION")
		fmt.Fprintf(w, "\t%s\n", version.Compatible)
	}
	if commands := leafCommands(cmd); len(commands) > 0 {
		section("API VERSION")
		fmt.Fprintf(w, "\t%s\n\n", apiVersion)
		section("COMMANDS")
		for _, c := range commands {
			fmt.Fprintf(w, "\t%s\t%s\n", relativeName(cmd, c), c.Short)
		}
	}
	if cmd.Long != "" {
		section("DESCRIPTION")
		for line := range strings.SplitSeq(strings.TrimSpace(cmd.Long), "\n") {
			fmt.Fprintf(w, "\t%s\n", line)
		}
	}

	cmd.InitDefaultHelpFlag()
	if flags := cmd.LocalFlags(); flags.HasAvailableFlags() {
		section("OPTIONS")
		printFlags(w, flags)
	}
	if flags := cmd.InheritedFlags(); flags.HasAvailableFlags() {
		section("GLOBAL OPTIONS")
		printFlags(w, flags)
	}

	fmt.Fprintln(w)
	return w.Flush()
}

// name returns the words that select cmd on the command line, such as "lease grant". For the root
// command, the result is "etcdctl".
func name(cmd *cobra.Command) string {
	if !cmd.HasParent() {
		return cmd.Name()
	}
	return relativeName(cmd.Root(), cmd)
}

func relativeName(ancestor, cmd *cobra.Command) string {
	return strings.TrimPrefix(cmd.CommandPath(), ancestor.CommandPath()+" ")
}

// leafCommands returns all commands below cmd, at any depth, that have no subcommands of their own.
func leafCommands(cmd *cobra.Command) (out []*cobra.Command) {
	for _, c := range cmd.Commands() {
		if c.HasAvailableSubCommands() {
			out = append(out, leafCommands(c)...)
		} else if c.IsAvailableCommand() || c.Name() == "help" {
			out = append(out, c)
		}
	}
	return out
}

func printFlags(w io.Writer, flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}

		short := "    "
		if f.Shorthand != "" {
			short = "-" + f.Shorthand + ", "
		}
		value := f.DefValue
		switch f.Value.Type() {
		case "bool":
			value = "[=" + value + "]"
		case "string":
			value = "=" + fmt.Sprintf("%q", value)
		default:
			value = "=" + value
		}
		fmt.Fprintf(w, "  %s--%s%s\t%s\n", short, f.Name, value, f.Usage)
	})
}
