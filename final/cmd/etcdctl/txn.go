package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/cmd/etcdctl/console"
)

func (c *ctl) txnCommand() *cobra.Command {
	var interactive bool
	cmd := &cobra.Command{
		Use:   "txn",
		Short: "Test conditions and run one of two lists of requests, all in one atomic step",
		Long: `The transaction is read from standard input as three blocks, each followed by an empty line:
the conditions, the requests to run if all of them hold, and the requests to run otherwise.
A condition has one of these forms, and can use =, !=, < or >:

  mod("key") > "0"    create("key") = "0"    ver("key") = "1"    lease("key") = "0"
  val("key") = "value"

A request is a get, put or del, written as it would be on the command line.`,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) != 0 {
				return badArgs("txn command does not accept argument")
			}
			// If the user has to enter a password, it comes before the transaction.
			if _, _, err := c.globals.credentials(); err != nil {
				return err
			}
			return c.txn(bufio.NewReader(os.Stdin), interactive)
		},
	}
	cmd.Flags().BoolVarP(&interactive, "interactive", "i", false, "print a prompt before each block")
	return cmd
}

// txn reads a transaction from in, executes it and prints the response.
func (c *ctl) txn(in *bufio.Reader, interactive bool) error {
	prompt := func(text string) {
		if interactive {
			fmt.Println(text)
		}
	}

	prompt("compares:")
	cmps, err := readBlock(in, parseCompare)
	if err != nil {
		return err
	}
	prompt("success requests (get, put, del):")
	then, err := readBlock(in, parseOp)
	if err != nil {
		return err
	}
	prompt("failure requests (get, put, del):")
	otherwise, err := readBlock(in, parseOp)
	if err != nil {
		return err
	}

	r, err := c.do(clientv3.OpTxn(cmps, then, otherwise))
	if err != nil {
		return err
	}
	return c.display.Txn(r.Txn())
}

// readBlock reads lines up to the next empty line, and returns the result of parsing each of them. It
// ignores white space around a line, including the carriage returns of a file from Windows. It fails
// if the input ends before the empty line, so that a truncated transaction is never executed.
func readBlock[T any](in *bufio.Reader, parse func(line string) (T, error)) ([]T, error) {
	var block []T
	for {
		line, err := in.ReadString('\n')
		if err == io.EOF {
			err = errors.New("the input ended too soon: each of the three blocks needs an empty line after it, even the last")
		}
		if err != nil {
			return nil, fail(exitInvalidInput, err)
		}
		line = strings.TrimSpace(line)
		if line == "" {
			return block, nil
		}

		item, err := parse(line)
		if err != nil {
			return nil, err
		}
		block = append(block, item)
	}
}

// parseCompare parses a condition. Its error sets the exit code for invalid input.
func parseCompare(line string) (clientv3.Cmp, error) {
	condition, err := console.ParseCompare(line)
	if err != nil {
		return condition, fail(exitInvalidInput, err)
	}
	return condition, nil
}

// parseOp parses a get, put or del request. The syntax is the same as on the command line, except
// that a put cannot take its value from standard input, which holds the rest of the transaction.
func parseOp(line string) (op clientv3.Op, err error) {
	words, err := console.SplitWords(line)
	if err != nil {
		return op, fail(exitInvalidInput, err)
	}
	if len(words) < 2 {
		return op, failf(exitInvalidInput, "invalid txn compare request: %s", line)
	}

	fs := pflag.NewFlagSet(words[0], pflag.ContinueOnError)
	fs.Usage = func() {}
	var parse func(args []string) (clientv3.Op, error)
	switch words[0] {
	case "get", "ge", "g":
		var f getFlags
		f.declare(fs)
		parse = f.op
	case "put", "pu", "p":
		var f putFlags
		f.declare(fs)
		parse = func(args []string) (clientv3.Op, error) { return f.op(args, strings.NewReader("")) }
	case "del", "de", "d":
		var f delFlags
		f.declare(fs)
		parse = f.op
	default:
		return op, failf(exitInvalidInput, "invalid txn request: %s", line)
	}

	if err := fs.Parse(words[1:]); err != nil {
		return op, failf(exitInvalidInput, "invalid txn request: %s", line)
	}
	isPut := strings.HasPrefix("put", words[0])
	if err := checkRange(fs, 0); err != nil && !isPut {
		return op, fail(exitInvalidInput, err)
	}
	if err := checkSurplus(nil, fs.Args()); err != nil {
		return op, fail(exitInvalidInput, err)
	}
	return parse(fs.Args())
}
