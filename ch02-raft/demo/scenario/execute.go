package scenario

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
)

// This file contains the parts of a script player that do not depend on the kind of cluster. The
// player in chapter 3 uses them too.

// Execute resets out, and then calls do with the words of each line in commands. It returns the text
// that the calls wrote to out, or "ok" if they wrote nothing. If a call panics or calls [Failf], Execute
// skips the remaining lines, adds the problem to the output, and also returns the problem as an error.
func Execute(commands string, out *bytes.Buffer, do func(command Words)) (output string, err error) {
	out.Reset()
	for line := range strings.Lines(commands) {
		command := strings.Fields(line)
		if len(command) == 0 {
			continue
		}
		if err := catch(func() { do(command) }); err != nil {
			fmt.Fprintf(out, "error: %v\n", err)
			return out.String(), fmt.Errorf("scenario: %s: %w", strings.TrimSpace(line), err)
		}
	}
	if out.Len() == 0 {
		return "ok\n", nil
	}
	return out.String(), nil
}

// A Failure wraps the error that [Failf] panics with.
type Failure struct{ err error }

// Failf aborts the current script command with an error, much as t.Fatalf aborts a test, so that
// commands need no error handling for bad arguments. Failf may only be called while a command is being
// executed.
func Failf(format string, args ...any) {
	panic(Failure{fmt.Errorf(format, args...)})
}

// errPanic marks a panic that did not come from Failf, for example a panic in the Raft implementation.
var errPanic = errors.New("panic")

// catch calls f, and returns an error if f calls Failf or panics.
func catch(f func()) (err error) {
	defer func() {
		switch v := recover().(type) {
		case nil:
		case Failure:
			err = v.err
		default:
			err = fmt.Errorf("%w: %v\n%s", errPanic, v, debug.Stack())
		}
	}()
	f()
	return nil
}

// Words holds the words of a script command, or just the command's arguments. The methods of Words call
// [Failf] if a word is missing or malformed.
type Words []string

// At returns word i, counting from 0.
func (w Words) At(i int) string {
	if i >= len(w) {
		Failf("an argument is missing")
	}
	return w[i]
}

// Number parses word i as a number. The result is always small enough to be converted to an int.
func (w Words) Number(i int) uint64 {
	return parseNumber(w.At(i))
}

func parseNumber(word string) uint64 {
	n, err := strconv.ParseUint(word, 10, 31)
	if err != nil {
		Failf("%q is not a number", word)
	}
	return n
}

// Options parses words of the form NAME or NAME=VALUE. It calls [Failf] if a NAME is not listed in
// known.
func (w Words) Options(known ...string) Options {
	options := Options{}
	for _, word := range w {
		name, value, _ := strings.Cut(word, "=")
		if !slices.Contains(known, name) {
			Failf("there is no option %s; use %s", name, strings.Join(known, ", "))
		}
		options[name] = value
	}
	return options
}

// Options maps the name of each option of a script command to the option's value, which may be empty.
type Options map[string]string

// Has reports whether the named option was given.
func (o Options) Has(name string) bool {
	_, given := o[name]
	return given
}

// Number returns the value of the named option, or fallback if the option was not given. It calls
// [Failf] if the value is not a number.
func (o Options) Number(name string, fallback uint64) uint64 {
	if !o.Has(name) {
		return fallback
	}
	return parseNumber(o[name])
}

// A Header holds the properties by which [Select] can filter a message.
type Header struct {
	From, To uint64
	Kind     string
	Seq      uint64
}

// Select splits messages into those that match the filter and those that do not, keeping their order.
// An empty filter matches every message. The package comment describes the syntax of filters.
func Select[M any](messages []M, filter Words, headerOf func(M) Header) (chosen, rest []M) {
	options := filter.Options("n", "from", "to", "kind", "seq")
	limit := int(options.Number("n", math.MaxInt))

	for _, m := range messages {
		header := headerOf(m)

		// A property that the filter does not mention matches any value.
		wanted := Header{
			From: options.Number("from", header.From),
			To:   options.Number("to", header.To),
			Kind: cmp.Or(options["kind"], header.Kind),
			Seq:  options.Number("seq", header.Seq),
		}
		if header == wanted && len(chosen) < limit {
			chosen = append(chosen, m)
		} else {
			rest = append(rest, m)
		}
	}
	return chosen, rest
}
