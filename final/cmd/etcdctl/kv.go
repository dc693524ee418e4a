package main

import (
	"context"
	"io"
	"os"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/cmd/etcdctl/console"
)

// The get, put and del commands can also appear inside a transaction (see parseOp). Each of them
// therefore has a type for its flags, with an op method that builds the request without sending it.

type getFlags struct {
	consistency, order, sortBy string
	limit, rev                 int64
	prefix, fromKey            bool
	keysOnly, valueOnly        bool
	countOnly                  bool
	minModRev, maxModRev       int64
	minCreateRev, maxCreateRev int64
}

func (f *getFlags) declare(fs *pflag.FlagSet) {
	fs.StringVar(&f.consistency, "consistency", "l", "l (linearizable) or s (serializable)")
	fs.StringVar(&f.order, "order", "", "sort order: ASCEND or DESCEND")
	fs.StringVar(&f.sortBy, "sort-by", "", "sort by KEY, VALUE, VERSION, or the revision of CREATE or MODIFY")
	fs.Int64Var(&f.limit, "limit", 0, "return at most this many keys (0 means no limit)")
	fs.BoolVar(&f.prefix, "prefix", false, "read all keys that begin with KEY")
	fs.BoolVar(&f.fromKey, "from-key", false, "read KEY and all keys that sort after it")
	fs.Int64Var(&f.rev, "rev", 0, "revision to read at (0 means the newest)")
	fs.BoolVar(&f.keysOnly, "keys-only", false, "leave out the values")
	fs.BoolVar(&f.valueOnly, "print-value-only", false, "leave out the keys (requires -w simple)")
	fs.BoolVar(&f.countOnly, "count-only", false, "print only the number of keys")
	fs.Int64Var(&f.minModRev, "min-mod-rev", 0, "skip keys last changed before this revision")
	fs.Int64Var(&f.maxModRev, "max-mod-rev", 0, "skip keys last changed after this revision (0 means no limit)")
	fs.Int64Var(&f.minCreateRev, "min-create-rev", 0, "skip keys created before this revision")
	fs.Int64Var(&f.maxCreateRev, "max-create-rev", 0, "skip keys created after this revision (0 means no limit)")
}

var sortTargets = map[string]clientv3.SortTarget{
	"":        clientv3.SortByKey,
	"KEY":     clientv3.SortByKey,
	"CREATE":  clientv3.SortByCreateRevision,
	"MODIFY":  clientv3.SortByModRevision,
	"VALUE":   clientv3.SortByValue,
	"VERSION": clientv3.SortByVersion,
}

var sortOrders = map[string]clientv3.SortOrder{
	"":        clientv3.SortNone,
	"ASCEND":  clientv3.SortAscend,
	"DESCEND": clientv3.SortDescend,
}

func (f *getFlags) op(args []string) (clientv3.Op, error) {
	var none clientv3.Op
	if len(args) == 0 {
		return none, badArgs("get command needs one argument as key and an optional argument as range_end")
	}
	opts, err := keyRange(args, f.prefix, f.fromKey)
	if err != nil {
		return none, err
	}
	consistency, err := consistencyOption(f.consistency)
	if err != nil {
		return none, err
	}
	opts = append(opts, consistency...)

	order, ok := sortOrders[strings.ToUpper(f.order)]
	if !ok {
		return none, failf(exitBadFeature, "bad sort order %v", f.order)
	}
	target, ok := sortTargets[strings.ToUpper(f.sortBy)]
	if !ok {
		return none, failf(exitBadFeature, "bad sort target %v", f.sortBy)
	}

	opts = append(opts, clientv3.WithLimit(f.limit), clientv3.WithSort(target, order),
		clientv3.WithMinModRev(f.minModRev), clientv3.WithMaxModRev(f.maxModRev),
		clientv3.WithMinCreateRev(f.minCreateRev), clientv3.WithMaxCreateRev(f.maxCreateRev))
	if f.rev > 0 {
		opts = append(opts, clientv3.WithRev(f.rev))
	}

	if f.keysOnly && f.countOnly {
		return none, badArgs("`--keys-only` and `--count-only` cannot be set at the same time, choose one")
	}
	if f.keysOnly {
		opts = append(opts, clientv3.WithKeysOnly())
	}
	if f.countOnly {
		opts = append(opts, clientv3.WithCountOnly())
	}
	return clientv3.OpGet(args[0], opts...), nil
}

// consistencyOption returns the options for a value of --consistency, which is "l" for a
// linearizable read or "s" for a serializable one.
func consistencyOption(flag string) ([]clientv3.OpOption, error) {
	switch flag {
	case "l":
		return nil, nil
	case "s":
		return []clientv3.OpOption{clientv3.WithSerializable()}, nil
	}
	return nil, failf(exitBadFeature, "unknown consistency flag %q", flag)
}

// keyRange returns the options that extend a get or del command from the single key args[0] to a range
// of keys. The range is selected by --prefix, by --from-key, or by a range end in args[1].
func keyRange(args []string, prefix, fromKey bool) ([]clientv3.OpOption, error) {
	switch {
	case prefix && fromKey:
		return nil, badArgs("`--prefix` and `--from-key` cannot be set at the same time, choose one")
	case len(args) > 1 && (prefix || fromKey):
		return nil, badArgs("too many arguments, only accept one argument when `--prefix` or `--from-key` is set")
	case len(args) > 1:
		return []clientv3.OpOption{clientv3.WithRange(args[1])}, nil
	case prefix:
		return []clientv3.OpOption{clientv3.WithPrefix()}, nil
	case fromKey:
		return []clientv3.OpOption{clientv3.WithFromKey()}, nil
	}
	return nil, nil
}

type delFlags struct {
	prefix, fromKey bool
	prevKV          bool
}

func (f *delFlags) declare(fs *pflag.FlagSet) {
	fs.BoolVar(&f.prefix, "prefix", false, "delete all keys that begin with KEY")
	fs.BoolVar(&f.prevKV, "prev-kv", false, "print the deleted keys and values")
	fs.Bool("range", false, "has no effect; accepted because etcdctl 3.6 expects it with RANGE_END")
	fs.BoolVar(&f.fromKey, "from-key", false, "delete KEY and all keys that sort after it")
}

func (f *delFlags) op(args []string) (clientv3.Op, error) {
	if len(args) == 0 || len(args) > 2 {
		return clientv3.Op{}, badArgs("del command needs one argument as key and an optional argument as range_end")
	}
	opts, err := keyRange(args, f.prefix, f.fromKey)
	if err != nil {
		return clientv3.Op{}, err
	}
	if f.prevKV {
		opts = append(opts, clientv3.WithPrevKV())
	}
	return clientv3.OpDelete(args[0], opts...), nil
}

type putFlags struct {
	lease                            string
	prevKV, ignoreValue, ignoreLease bool
}

func (f *putFlags) declare(fs *pflag.FlagSet) {
	fs.StringVar(&f.lease, "lease", "0", "hexadecimal ID of the key's lease")
	fs.BoolVar(&f.prevKV, "prev-kv", false, "print the previous key and value")
	fs.BoolVar(&f.ignoreValue, "ignore-value", false, "leave the key's value unchanged")
	fs.BoolVar(&f.ignoreLease, "ignore-lease", false, "leave the key's lease unchanged")
}

// op builds the put request. If args has no value after the key, op reads the value from stdin.
func (f *putFlags) op(args []string, stdin io.Reader) (clientv3.Op, error) {
	var none clientv3.Op
	if len(args) == 0 {
		return none, errPutArgs
	}

	var value string
	switch {
	case f.ignoreValue && len(args) > 1:
		return none, badArgs("put command needs only 1 argument when 'ignore-value' is set")
	case f.ignoreValue:
	case len(args) > 1:
		value = args[1]
	default:
		b, err := io.ReadAll(stdin)
		if err != nil || len(b) == 0 {
			return none, errPutArgs
		}
		value = string(b)
	}

	id, err := strconv.ParseInt(f.lease, 16, 64)
	if err != nil {
		return none, badArgs("bad lease ID (%w), expecting ID in Hex", err)
	}

	var opts []clientv3.OpOption
	if id != 0 {
		opts = append(opts, clientv3.WithLease(clientv3.LeaseID(id)))
	}
	if f.prevKV {
		opts = append(opts, clientv3.WithPrevKV())
	}
	if f.ignoreValue {
		opts = append(opts, clientv3.WithIgnoreValue())
	}
	if f.ignoreLease {
		opts = append(opts, clientv3.WithIgnoreLease())
	}
	return clientv3.OpPut(args[0], value, opts...), nil
}

var errPutArgs = badArgs("put command needs 1 argument and input from stdin or 2 arguments")

// checkSurplus refuses a third argument of a request. Dropping it, as etcd does, would store only the beginning
// of a value.
var checkSurplus = refuseSurplus(2,
	`quote a key or value that contains spaces, as in put k "hello world" or put k '{"port": 80}'`)

// checkRange returns an error if fs has a KEY at index i and a RANGE_END after it, and one of the two looks like
// part of a flag. Such a range would include unrelated keys. Arguments that follow "--" are not checked. The
// error leaves out the argument, because a flag may contain a password.
func checkRange(fs *pflag.FlagSet, i int) error {
	if fs.NArg() < i+2 {
		return nil
	}

	dash := fs.ArgsLenAtDash()
	for _, end := range []int{i, i + 1} {
		if (dash < 0 || end < dash) && looksLikeFlag(fs.Arg(end)) {
			return badArgs("KEY or RANGE_END is true or false, or begins with a non-ASCII dash, space, quote or " +
				"invisible character: if you mean a flag, retype it with two hyphens, as --flag or --flag=true; " +
				"if you mean a key, put -- after all flags and before the keys")
		}
	}
	return nil
}

// looksLikeFlag reports whether word may have been meant as a flag, or as the value of a boolean flag. A web page
// may turn the two hyphens of a flag into a dash, or put a character before them that a shell does not take as a space.
func looksLikeFlag(word string) bool {
	first, _ := utf8.DecodeRuneInString(word)
	isDash := first > unicode.MaxASCII && unicode.Is(unicode.Dash, first)
	return isDash || console.IsSpecial(first) || strings.EqualFold(word, "true") || strings.EqualFold(word, "false")
}

// rangeAt returns an argument validator that applies checkRange to the KEY at index i. Commands run it as
// their PreRunE, because after an error from Args, cobra would print the help page to standard output.
func rangeAt(i int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, _ []string) error { return checkRange(cmd.Flags(), i) }
}

// rangeHelp explains checkRange on the help page of a command.
const rangeHelp = `In a range, a KEY or RANGE_END that looks like part of a flag has to follow '--'. That applies to
true and false, and to a word that begins with a non-ASCII dash, space, quote or invisible character.`

func (c *ctl) getCommand() *cobra.Command {
	var f getFlags
	cmd := &cobra.Command{
		Use:     "get KEY [RANGE_END]",
		Short:   "Read one key, or all keys from KEY up to but not including RANGE_END",
		Long:    rangeHelp,
		PreRunE: cobra.MatchAll(rangeAt(0), c.maxArgs(2)),
		RunE: func(_ *cobra.Command, args []string) error {
			op, err := f.op(args)
			if err != nil {
				return err
			}
			r, err := c.do(op)
			if err != nil {
				return err
			}

			simple, isSimple := c.display.(*simpleDisplay)
			if f.valueOnly {
				if !isSimple {
					return badArgs("print-value-only is only for `--write-out=simple`")
				}
				simple.ValueOnly = true
			}
			if isSimple && f.countOnly {
				printf("%d\n", r.Get().Count)
				return nil
			}
			return c.display.Get(r.Get())
		},
	}
	f.declare(cmd.Flags())
	return cmd
}

func (c *ctl) putCommand() *cobra.Command {
	var f putFlags
	cmd := &cobra.Command{
		Use:   "put KEY [VALUE]",
		Short: "Write a value to a key, creating the key if necessary",
		Long: `If you leave out VALUE, all of standard input becomes the value.
A key or value that begins with '-' looks like a flag, so write it after '--':

$ etcdctl put -- temperature -5`,
		PreRunE: cobra.MatchAll(checkSurplus, c.maxArgs(2)),
		RunE: func(_ *cobra.Command, args []string) error {
			op, err := f.op(args, os.Stdin)
			if err != nil {
				return err
			}
			r, err := c.do(op)
			if err != nil {
				return err
			}
			return c.display.Put(r.Put())
		},
	}
	f.declare(cmd.Flags())
	return cmd
}

func (c *ctl) delCommand() *cobra.Command {
	var f delFlags
	cmd := &cobra.Command{
		Use:     "del KEY [RANGE_END]",
		Short:   "Delete one key, or all keys from KEY up to but not including RANGE_END",
		Long:    rangeHelp,
		PreRunE: rangeAt(0),
		RunE: func(_ *cobra.Command, args []string) error {
			op, err := f.op(args)
			if err != nil {
				return err
			}
			r, err := c.do(op)
			if err != nil {
				return err
			}
			return c.display.Del(r.Del())
		},
	}
	f.declare(cmd.Flags())
	return cmd
}

func (c *ctl) compactionCommand() *cobra.Command {
	var physical bool
	cmd := &cobra.Command{
		Use:   "compaction REVISION",
		Short: "Discard the history before a revision, so that its space can be reused",
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return badArgs("compaction command needs 1 argument")
			}
			rev, err := strconv.ParseInt(args[0], 10, 64)
			if err != nil {
				return fail(exitError, err)
			}

			var opts []clientv3.CompactOption
			if physical {
				opts = append(opts, clientv3.WithCompactPhysical())
			}
			return c.withClient(func(ctx context.Context, client *clientv3.Client) error {
				if _, err := client.Compact(ctx, rev, opts...); err != nil {
					return err
				}
				printf("compacted revision %d\n", rev)
				return nil
			})
		},
	}
	cmd.Flags().BoolVar(&physical, "physical", false, "wait until the old revisions are removed from the database")
	return cmd
}
