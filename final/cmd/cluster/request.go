package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/cmd/cluster/inside"
	"insideetcd/final/cmd/etcdctl/console"
)

// A syntax describes the arguments and flags that one kind of request accepts.
type syntax struct {
	arguments int
	flags     []string
	usage     string
}

// syntaxes is the subset of etcdctl's commands that can be typed in the terminal and in the browser. It has
// nothing that runs a program, reads a file or names an address. In particular, watch does not accept "--",
// after which etcdctl expects a program to run.
var syntaxes = map[string]syntax{
	"put":   {2, []string{"--lease", "--"}, "KEY VALUE [--lease=ID]"},
	"get":   {1, []string{"--prefix", "--rev", "--consistency", "--"}, "KEY [--prefix] [--rev=N] [--consistency=l|s]"},
	"del":   {1, []string{"--prefix", "--"}, "KEY [--prefix]"},
	"watch": {1, []string{"--prefix", "--rev"}, "KEY [--prefix] [--rev=N]"},

	"lease grant":      {1, nil, "SECONDS"},
	"lease revoke":     {1, nil, "ID"},
	"lease timetolive": {1, nil, "ID"},
	"member list":      {},
	"endpoint status":  {},

	"txn": {usage: `if mod("KEY") = "REVISION" then REQUEST [else REQUEST]`},
}

// usages returns a line for each kind of request.
func usages() (lines string) {
	for _, kind := range slices.Sorted(maps.Keys(syntaxes)) {
		lines += kind + " " + syntaxes[kind].usage + "\n"
	}
	return lines
}

// A request is an etcd request that the user has typed.
type request struct {
	kind         string // a key of syntaxes
	key, value   string
	prefix       bool
	serializable bool
	revision     int64
	lease        int64
	ttl          int64 // in seconds
	txn          clientv3.Op
}

// parseRequest parses a line such as "put a 1". It rejects anything that it does not fully understand, because
// guessing could change a key in a way that the user did not intend. Errors are in the given language.
func parseRequest(line string, in lang.Language) (request, error) {
	if strings.ContainsFunc(withoutQuotedText(line), console.IsSpecial) {
		return request{}, errors.New(specialCharacter.In(in))
	}
	if strings.HasPrefix(line, "txn ") { // its condition does not consist of words
		return parseTxn(line, in)
	}

	var r request
	words, err := console.SplitWords(line)
	if errors.Is(err, console.ErrMisplacedQuote) {
		return r, errors.New(misplacedQuote.In(in))
	}
	if err != nil {
		_, err := console.SplitWords(strings.ReplaceAll(line, `\`, `\\`))
		if err == nil || errors.Is(err, console.ErrMisplacedQuote) {
			return r, errors.New(badEscape.In(in))
		}
		return r, errors.New(openQuote.In(in))
	}

	if len(words) > 1 && slices.Contains([]string{"lease", "member", "endpoint"}, words[0]) {
		r.kind, words = words[0]+" "+words[1], words[2:]
	} else if len(words) > 0 {
		r.kind, words = words[0], words[1:]
	}
	allowed, ok := syntaxes[r.kind]
	if !ok {
		return r, fmt.Errorf(noRequest.In(in), inside.Printable([]byte(r.kind)))
	}
	if r.kind == "txn" {
		return parseTxn(line, in)
	}

	for _, word := range words {
		name, _, _ := strings.Cut(word, "=")
		if strings.HasPrefix(name, "-") && !slices.Contains(allowed.flags, name) {
			return r, fmt.Errorf(badFlag.In(in), inside.Printable([]byte(name)), r.kind, allowed.usage)
		}
		if word == "--" { // the remaining words are not flags
			break
		}
	}
	if !r.parseArguments(words, allowed.arguments) {
		return r, fmt.Errorf(badArguments.In(in), r.kind, allowed.usage)
	}
	return r, nil
}

// withoutQuotedText returns the parts of a line that are outside quotes. As in [console.SplitWords], a quote counts
// only at the start of a word, so that of "it's" does not. The only exception is the key in a transaction's condition.
func withoutQuotedText(line string) string { return wordPattern.ReplaceAllString(line, "$1") }

// wordPattern matches a transaction up to the key of its condition, or a word in quotes, or any other word, which it
// captures. A word's closing quote is optional, because a line that lacks one gets an error of its own.
var wordPattern = regexp.MustCompile(`^txn +if +\w+\(` + quoted + `|` + quoted + `?|'[^']*'?|(\S+)`)

// txnPattern captures the condition and the two requests of a transaction. etcdctl reads these from several lines,
// but the console has only one. In the first request, the pattern matches each quoted word as a whole, so that an
// "else" within quotes does not end that request.
var txnPattern = regexp.MustCompile(`^txn +if +(\w+\(` + quoted + `\) +\S+ +` + quoted + `) +` +
	`then +((?: ` + quoted + `| '[^']*'|.)+?)(?: +else +(.+))?$`)

// quoted is a regular expression for text in double quotes.
const quoted = `"(?:[^"\\]|\\.)*"`

// parseTxn is like parseRequest, for a line that begins with txn.
func parseTxn(line string, in lang.Language) (request, error) {
	malformed := fmt.Errorf(badTxn.In(in), syntaxes["txn"].usage)
	m := txnPattern.FindStringSubmatch(line)
	if m == nil {
		return request{}, malformed
	}
	condition, err := console.ParseCompare(m[1])
	if err != nil {
		return request{}, malformed
	}

	var branches [2][]clientv3.Op
	for i, text := range m[2:] {
		if text == "" {
			continue
		}
		r, err := parseRequest(text, in)
		switch {
		case err != nil:
			return request{}, err
		case r.kind == "put":
			branches[i] = []clientv3.Op{clientv3.OpPut(r.key, r.value, r.options()...)}
		case r.kind == "get":
			branches[i] = []clientv3.Op{clientv3.OpGet(r.key, r.options(clientv3.WithLimit(maxResults))...)}
		case r.kind == "del":
			branches[i] = []clientv3.Op{clientv3.OpDelete(r.key, r.options()...)}
		default:
			return request{}, malformed
		}
	}
	return request{kind: "txn", txn: clientv3.OpTxn([]clientv3.Cmp{condition}, branches[0], branches[1])}, nil
}

// isInspection reports whether r asks a member about itself or its peers. It needs no leader, and has no trace.
func (r *request) isInspection() bool { return r.kind == "member list" || r.kind == "endpoint status" }

// parseArguments fills in r from the words that follow its kind. It reports whether they consist of
// exactly count arguments and any number of flags, all with valid values.
func (r *request) parseArguments(words []string, count int) bool {
	flags := pflag.NewFlagSet(r.kind, pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.BoolVar(&r.prefix, "prefix", false, "")
	flags.Int64Var(&r.revision, "rev", 0, "")
	consistency := flags.String("consistency", "l", "")
	lease := flags.String("lease", "0", "")
	err := flags.Parse(words)
	if err != nil || flags.NArg() != count {
		return false
	}

	switch r.kind {
	case "lease grant":
		r.ttl, err = strconv.ParseInt(flags.Arg(0), 10, 64)
	case "lease revoke", "lease timetolive":
		r.lease, err = strconv.ParseInt(flags.Arg(0), 16, 64)
	default:
		r.key, r.value = flags.Arg(0), flags.Arg(1)
		r.lease, err = strconv.ParseInt(*lease, 16, 64)
	}
	r.serializable = *consistency == "s"
	return err == nil && r.revision >= 0 && (r.serializable || *consistency == "l")
}

// options returns the client options that correspond to the request's flags, followed by extra.
func (r *request) options(extra ...clientv3.OpOption) []clientv3.OpOption {
	options := []clientv3.OpOption{clientv3.WithRev(r.revision), clientv3.WithLease(clientv3.LeaseID(r.lease))}
	if r.prefix {
		options = append(options, clientv3.WithPrefix())
	}
	if r.serializable {
		options = append(options, clientv3.WithSerializable())
	}
	return append(options, extra...)
}

// newPrinter returns a printer that escapes control characters. It truncates only keys and values that are too
// long to have been typed in the browser.
func newPrinter(out io.Writer) console.Printer {
	format := func(data []byte) string { return inside.PrintableUpTo(data, maxRequestBytes) }
	return console.Printer{Out: out, Format: format}
}

// call sends the request through client, prints the response to out, and returns the store's revision. For a
// watch, it only checks that the watch can be created; [controller.streamEvents] delivers the events.
func (r *request) call(ctx context.Context, client *clientv3.Client, out io.Writer, in lang.Language) (int64, error) {
	printer := newPrinter(out)
	switch r.kind {
	case "put":
		response, err := client.Put(ctx, r.key, r.value, r.options()...)
		if err != nil {
			return 0, err
		}
		return response.Header.GetRevision(), printer.Put(response)
	case "get":
		response, err := client.Get(ctx, r.key, r.options(clientv3.WithLimit(maxResults))...)
		if err != nil {
			return 0, err
		}
		if response.More {
			fmt.Fprintf(out, moreKeys.In(in), maxResults, response.Count)
		}
		return response.Header.GetRevision(), printer.Get(response)
	case "del":
		response, err := client.Delete(ctx, r.key, r.options()...)
		if err != nil {
			return 0, err
		}
		return response.Header.GetRevision(), printer.Del(response)
	case "txn":
		response, err := client.Do(ctx, r.txn)
		if err != nil {
			return 0, err
		}
		return response.Txn().Header.GetRevision(), printer.Txn(response.Txn())
	case "member list":
		response, err := client.MemberList(ctx, clientv3.WithSerializable())
		if err != nil {
			return 0, err
		}
		return response.Header.GetRevision(), printer.MemberList(response)
	case "endpoint status":
		endpoint := client.Endpoints()[0]
		response, err := client.Status(ctx, endpoint)
		if err != nil {
			return 0, err
		}
		err = printer.Rows([][]string{console.StatusRow(endpoint, response)})
		fmt.Fprintf(out, appliedTerm.In(in), response.RaftTerm)
		return response.Header.GetRevision(), err
	case "lease grant", "lease revoke", "lease timetolive":
		return r.callLease(ctx, client, printer)
	default:
		created := <-client.Watch(ctx, r.key, r.options(clientv3.WithCreatedNotify())...)
		return created.Header.GetRevision(), cmp.Or(created.Err(), ctx.Err())
	}
}

// callLease is like call, for a request about a lease.
func (r *request) callLease(ctx context.Context, client *clientv3.Client, printer console.Printer) (int64, error) {
	lease := clientv3.LeaseID(r.lease)
	switch r.kind {
	case "lease grant":
		response, err := client.Grant(ctx, r.ttl)
		if err != nil {
			return 0, err
		}
		return response.GetRevision(), printer.Grant(response)
	case "lease revoke":
		response, err := client.Revoke(ctx, lease)
		if err != nil {
			return 0, err
		}
		return response.Header.GetRevision(), printer.Revoke(lease, response)
	default:
		response, err := client.TimeToLive(ctx, lease)
		if err != nil {
			return 0, err
		}
		return response.GetRevision(), printer.TimeToLive(response, false)
	}
}
