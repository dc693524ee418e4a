package ctlv2

import (
	"flag"
	"io"
	"slices"
	"strings"
)

// newFlags returns an empty flag set that leaves the printing of errors to its caller.
//
// The v2 commands use package flag instead of cobra, because scripts written for etcdctl 3.4 may spell
// a long flag with a single dash, as in -no-sync, or pass an argument that begins with a dash, as in
// "set k -5".
func newFlags() *flag.FlagSet {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	return flags
}

// alias defines a short name for an existing flag, such as -o for -output.
func alias(flags *flag.FlagSet, short, long string) {
	flags.Var(flags.Lookup(long).Value, short, "short for -"+long)
}

// flagsFirst reorders words so that the flags come before the arguments, as package flag requires.
// It follows the rules of etcdctl 3.4:
//
//	command line             result
//	set k v --ttl 5          --ttl 5 k v
//	set k -5                 k -5          An unknown flag is treated as an argument.
//	exec-watch -r k -- ls    -r k -- ls    The word after a flag moves with it, even after a boolean.
//	exec-watch k -- ls       -- k ls       A -- moves in front of the arguments that are left.
//
// The last two rules affect which argument exec-watch takes as its key (see keyAndProgram).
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
