package ctlv2

import (
	"flag"
	"io"
	"slices"
	"strings"
)

// newFlags returns an empty set of flags that prints nothing by itself.
//
// The v2 commands use package flag and not cobra, because scripts for etcdctl 3.4 may write a long
// flag with a single dash, as in -no-sync, and an argument that begins with a dash, as in "set k -5".
func newFlags() *flag.FlagSet {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	return flags
}

// alias declares short as a second name for the existing flag long.
func alias(flags *flag.FlagSet, short, long string) {
	flags.Var(flags.Lookup(long).Value, short, "short for -"+long)
}

// flagsFirst moves the flags of a command before its arguments, where package flag expects them:
//
//	set k v --ttl 5          --ttl 5 k v
//	set k -5                 k -5             an unknown flag is an argument
//	exec-watch -r k -- ls    -r k -- ls       the word after a flag goes with it, also without need,
//	exec-watch k -- ls       -- k ls          and another -- comes before all arguments
//
// The last two lines determine the key of exec-watch, as in etcdctl 3.4.
func flagsFirst(known *flag.FlagSet, words []string) []string {
	var flags, args []string
	afterFlag := false
	for i, word := range words {
		switch {
		case isFlag(known, word):
			flags = append(flags, word)
			afterFlag = !strings.Contains(word, "=")
		case afterFlag:
			flags = append(flags, word)
			afterFlag = false
		case word == "--":
			return slices.Concat(flags, []string{"--"}, args, words[i+1:])
		default:
			args = append(args, word)
		}
	}
	return append(flags, args...)
}

func isFlag(known *flag.FlagSet, word string) bool {
	name, dash := strings.CutPrefix(word, "-")
	name, _, _ = strings.Cut(strings.TrimPrefix(name, "-"), "=")
	isHelp := name == "h" || name == "help"
	return dash && (isHelp || known.Lookup(name) != nil)
}
