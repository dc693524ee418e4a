package ctlv2

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"insideetcd/ch08-client/clientv2"
)

// A keyFunc is the body of a command that works on one key. Its context expires after
// --total-timeout, and rest holds the arguments that follow the key.
type keyFunc func(ctx context.Context, keys clientv2.KeysAPI, key string, rest []string) error

// keyCommand returns a command whose first argument is a key.
func (c *ctl) keyCommand(name, args, short string, do keyFunc) *command {
	cmd := &command{name: name, args: args, short: short, flags: newFlags()}
	cmd.run = func(args []string) error {
		client, err := c.client()
		if err != nil {
			return err
		}
		if len(args) == 0 {
			return errNoKey
		}

		ctx, cancel := c.context()
		defer cancel()
		return do(ctx, clientv2.NewKeysAPI(client), args[0], args[1:])
	}
	return cmd
}

var errNoKey = fail(exitError, errors.New("key required"))

// readValue returns the value to write, given the arguments that follow the key. The value is the
// first of those arguments or, if there are none, all of standard input, which must not be empty.
func readValue(rest []string) (string, error) {
	if len(rest) > 0 {
		return rest[0], nil
	}

	input, err := io.ReadAll(os.Stdin)
	if err == nil && len(input) == 0 {
		err = errors.New("value required")
	}
	if err != nil {
		return "", fail(exitError, err)
	}
	return string(input), nil
}

// seconds converts the value of --ttl to a duration. A negative value becomes 0, which means no TTL.
func seconds(ttl int) time.Duration { return time.Duration(max(ttl, 0)) * time.Second }

func (c *ctl) getCommand() *command {
	var o clientv2.GetOptions
	cmd := c.keyCommand("get", "KEY", "read one key and print its value",
		func(ctx context.Context, keys clientv2.KeysAPI, key string, _ []string) error {
			r, err := keys.Get(ctx, key, &o)
			if err != nil {
				return keysError(err)
			}
			if r.Node.Dir {
				return failWithText(exitError, "%s: is a directory", r.Node.Key)
			}
			return c.print(r)
		})
	cmd.flags.BoolVar(&o.Sort, "sort", false, "has no effect on a single key")
	cmd.flags.BoolVar(&o.Quorum, "quorum", false, quorumUsage)
	alias(cmd.flags, "q", "quorum")
	return cmd
}

const quorumUsage = "go through Raft, so that the result cannot be stale"

func (c *ctl) lsCommand() *command {
	var o clientv2.GetOptions
	var slash bool
	cmd := c.keyCommand("ls", "[KEY]", "list a directory",
		func(ctx context.Context, keys clientv2.KeysAPI, key string, _ []string) error {
			r, err := keys.Get(ctx, key, &o)
			if err != nil {
				return keysError(err)
			}
			if c.output != "simple" {
				return c.print(r)
			}
			if !r.Node.Dir {
				fmt.Println(r.Node.Key)
			}
			list(r.Node, slash)
			return nil
		})

	// Append the root directory to the arguments, so that it serves as the key if the user gave no key.
	run := cmd.run
	cmd.run = func(args []string) error { return run(append(args, "/")) }

	cmd.flags.BoolVar(&o.Sort, "sort", false, "sort by key")
	cmd.flags.BoolVar(&o.Recursive, "recursive", false, "also list the contents of subdirectories")
	alias(cmd.flags, "r", "recursive")
	cmd.flags.BoolVar(&slash, "p", false, "append a slash to directories")
	cmd.flags.BoolVar(&o.Quorum, "quorum", false, quorumUsage)
	alias(cmd.flags, "q", "quorum")
	return cmd
}

// list recursively prints the keys below dir. If slash is set, directories end with a slash.
func list(dir *clientv2.Node, slash bool) {
	for _, node := range dir.Nodes {
		if node.Dir && slash {
			fmt.Println(node.Key + "/")
		} else {
			fmt.Println(node.Key)
		}
		list(node, slash)
	}
}

// A storeFunc sends the request of a command that writes a value.
type storeFunc func(
	ctx context.Context, keys clientv2.KeysAPI, key, value string, ttl time.Duration,
) (*response, error)

type response = clientv2.Response

// valueCommand returns a command that writes a value to a key. To write a value that looks like one
// of the command's flags, the user has to put -- first, as in "set -- KEY --ttl".
func (c *ctl) valueCommand(name, short string, store storeFunc) *command {
	var ttl int
	cmd := c.keyCommand(name, "KEY [VALUE]", short+"; VALUE defaults to standard input",
		func(ctx context.Context, keys clientv2.KeysAPI, key string, rest []string) error {
			value, err := readValue(rest)
			if err != nil {
				return err
			}
			return c.printResult(store(ctx, keys, key, value, seconds(ttl)))
		})
	cmd.flags.IntVar(&ttl, "ttl", 0, "seconds until the key expires (0 means never)")
	return cmd.strict(2)
}

func (c *ctl) setCommand() *command {
	var o clientv2.SetOptions
	var index int
	cmd := c.valueCommand("set", "create or overwrite a key",
		func(ctx context.Context, keys clientv2.KeysAPI, key, value string, ttl time.Duration) (*response, error) {
			o.TTL = ttl
			o.PrevIndex = uint64(index)
			return keys.Set(ctx, key, value, &o)
		})
	cmd.flags.StringVar(&o.PrevValue, "swap-with-value", "", "fail unless the key has this value (not empty)")
	cmd.flags.IntVar(&index, "swap-with-index", 0, "fail unless the key was last changed at this index (not 0)")
	return cmd
}

func (c *ctl) updateCommand() *command {
	return c.valueCommand("update", "overwrite a key, but fail if it does not exist",
		func(ctx context.Context, keys clientv2.KeysAPI, key, value string, ttl time.Duration) (*response, error) {
			return keys.Set(ctx, key, value, &clientv2.SetOptions{TTL: ttl, PrevExist: clientv2.PrevExist})
		})
}

func (c *ctl) mkCommand() *command {
	var inOrder bool
	cmd := c.valueCommand("mk", "create a key",
		func(ctx context.Context, keys clientv2.KeysAPI, key, value string, ttl time.Duration) (*response, error) {
			if inOrder {
				return keys.CreateInOrder(ctx, key, value, &clientv2.CreateInOrderOptions{TTL: ttl})
			}
			return keys.Set(ctx, key, value, &clientv2.SetOptions{TTL: ttl, PrevExist: clientv2.PrevNoExist})
		})
	cmd.flags.BoolVar(&inOrder, "in-order", false,
		"treat KEY as a directory, and add a key whose name sorts after those added before")
	return cmd
}

// printResult prints the response to a command that works on a key. If err is not nil, printResult
// instead returns err with the exit code exitServerError attached.
func (c *ctl) printResult(r *clientv2.Response, err error) error {
	if err != nil {
		return keysError(err)
	}
	return c.print(r)
}

func (c *ctl) rmCommand() *command {
	var o clientv2.DeleteOptions
	var index int
	cmd := c.keyCommand("rm", "KEY", "delete a key; deleting a directory needs --dir or --recursive",
		func(ctx context.Context, keys clientv2.KeysAPI, key string, _ []string) error {
			o.PrevIndex = uint64(index)
			return c.printRemoved(keys.Delete(ctx, key, &o))
		})
	cmd.flags.BoolVar(&o.Dir, "dir", false, "allow KEY to be an empty directory")
	cmd.flags.BoolVar(&o.Recursive, "recursive", false, "allow KEY to be a directory, and delete everything in it")
	alias(cmd.flags, "r", "recursive")
	cmd.flags.StringVar(&o.PrevValue, "with-value", "", "fail unless the key has this value (not empty)")
	cmd.flags.IntVar(&index, "with-index", 0, "fail unless the key was last changed at this index (not 0)")
	return cmd.strict(1)
}

func (c *ctl) mkdirCommand() *command {
	return c.makeDirectory("mkdir", "create a directory", clientv2.PrevNoExist).strict(1)
}

func (c *ctl) setdirCommand() *command {
	cmd := c.makeDirectory("setdir", "create a directory, replacing any key with that name", clientv2.PrevIgnore)
	return cmd.strict(1)
}

func (c *ctl) updatedirCommand() *command {
	// Etcdctl 3.4 documents this command as "updatedir KEY VALUE", although it ignores the value.
	return c.makeDirectory("updatedir", "change the TTL of an existing directory", clientv2.PrevExist).strict(2)
}

// makeDirectory returns the mkdir, setdir or updatedir command. These differ only in the exist
// parameter, which says whether the directory must already exist, must not exist, or may do either.
func (c *ctl) makeDirectory(name, short string, exist clientv2.PrevExistType) *command {
	var ttl int
	cmd := c.keyCommand(name, "KEY", short,
		func(ctx context.Context, keys clientv2.KeysAPI, key string, _ []string) error {
			r, err := keys.Set(ctx, key, "", &clientv2.SetOptions{Dir: true, PrevExist: exist, TTL: seconds(ttl)})
			if err == nil && c.output == "simple" {
				return nil // a directory has no value to show
			}
			return c.printResult(r, err)
		})
	cmd.flags.IntVar(&ttl, "ttl", 0, "seconds until the directory and its contents expire (0 means never)")
	return cmd
}

func (c *ctl) rmdirCommand() *command {
	return c.keyCommand("rmdir", "KEY", "delete a directory that has nothing in it; also works on a key",
		func(ctx context.Context, keys clientv2.KeysAPI, key string, _ []string) error {
			return c.printRemoved(keys.Delete(ctx, key, &clientv2.DeleteOptions{Dir: true}))
		}).strict(1)
}

// printRemoved is like printResult, except that the simple format prints nothing for a directory,
// which has no value to show.
func (c *ctl) printRemoved(r *clientv2.Response, err error) error {
	if err == nil && r.Node.Dir && c.output == "simple" {
		return nil
	}
	return c.printResult(r, err)
}
