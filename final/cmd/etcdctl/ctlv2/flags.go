package ctlv2

import (
	"errors"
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

// flagsFirst reorders words so that the flags come before the arguments, as package flag requires:
//
//	command line          result
//	set k v --ttl 5       --ttl 5 k v       A flag moves together with its value.
//	mk k --in-order v     --in-order k v    A boolean flag moves alone.
//	set k -5              k -5              An unknown flag is treated as an argument.
//	set k -- --ttl        -- k --ttl        A -- moves in front of the arguments.
//	exec-watch k -- ls    -- k -- ls        It also stays in place if c.keepsSeparator is set.
func (c *command) flagsFirst(words []string) []string {
	var flags, args []string
	needsValue := false
	for i, word := range words {
		name, dash := strings.CutPrefix(word, "-")
		name, _, hasValue := strings.Cut(strings.TrimPrefix(name, "-"), "=")
		known := c.flags.Lookup(name)

		switch {
		case needsValue, dash && (name == "h" || name == "help"):
			flags = append(flags, word)
			needsValue = false
		case dash && known != nil:
			flags = append(flags, word)
			_, isBool := known.Value.(interface{ IsBoolFlag() bool })
			needsValue = !isBool && !hasValue
		case word == "--":
			if c.keepsSeparator && len(args) > 0 {
				args = append(args, word)
			}
			return slices.Concat(flags, []string{"--"}, args, words[i+1:])
		default:
			args = append(args, word)
		}
	}
	return append(flags, args...)
}

// conditionFlags are the flags that make set or rm depend on what is stored.
var conditionFlags = []string{"swap-with-value", "swap-with-index", "with-value", "with-index"}

// strict makes c refuse more than maxArgs arguments, or a condition that is empty or 0, and returns c. It is meant for
// commands that write. Etcdctl 3.4 ignores such an argument or condition, and so "rm k --dry-run" deletes k.
func (c *command) strict(maxArgs int) *command {
	run := c.run
	c.run = func(args []string) (err error) {
		c.flags.Visit(func(f *flag.Flag) {
			if slices.Contains(conditionFlags, f.Name) && f.Value.String() == f.DefValue {
				err = errEmptyCondition
			}
		})
		if len(args) > maxArgs {
			err = errSurplus
		}
		if err != nil {
			return fail(exitError, err)
		}
		return run(args)
	}
	return c
}

// These errors quote no argument, because an argument may be a password.
var (
	errSurplus = errors.New("too many arguments: put quotes around text with spaces, " +
		"check the spelling of flags (-h lists them), and write a boolean as --flag=false")
	errEmptyCondition = errors.New("an empty value or the index 0 cannot be a condition: " +
		`use mk to create a key only if it is missing, or compare the index that "etcdctl -o extended get KEY" shows ` +
		"as Modified-Index")
)
