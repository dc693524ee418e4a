package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/final/cmd/etcdctl/diagnose"
)

// The exit statuses.
const (
	exitSuccess       = 0
	exitError         = 1   // an error, usually from the server
	exitBadConnection = 2   // no client could be created, or a keep-alive found no lease
	exitInvalidInput  = 3   // invalid lines on standard input
	exitBadFeature    = 4   // an unknown output format or option
	exitInterrupted   = 5   // a watch was ended by the server
	exitIO            = 6   // a local file
	exitBadArgs       = 128 // wrong number or form of arguments
)

// failure is an error with its exit code. If err is nil, it was printed before.
type failure struct {
	code int
	err  error
}

func (f *failure) Error() string {
	if f.err == nil {
		return fmt.Sprintf("exit status %d", f.code)
	}
	return f.err.Error()
}

func (f *failure) Unwrap() error { return f.err }

func fail(code int, err error) error { return &failure{code, err} }

func failf(code int, format string, args ...any) error {
	return &failure{code, fmt.Errorf(format, args...)}
}

func badArgs(format string, args ...any) error { return failf(exitBadArgs, format, args...) }

// alreadyPrinted ends the command with a code. The error is on standard error already.
func alreadyPrinted(code int) error { return &failure{code, nil} }

// exitCode prints an error, unless it was printed before, and returns its code. An error without a code is from the server.
func exitCode(err error) int {
	if err == nil {
		return exitSuccess
	}
	var f *failure
	if !errors.As(err, &f) {
		f = &failure{exitError, err}
	}
	if f.err != nil {
		fmt.Fprintln(os.Stderr, "Error:", shortText(f.err))
		printHints(f.err)
	}
	return f.code
}

// shortText returns the text of err as in etcdctl 3.4, for scripts that compare it: without the failed
// step of each endpoint. printHints prints that.
func shortText(err error) string {
	var unanswered *clientv3.UnansweredError
	if !errors.As(err, &unanswered) {
		return err.Error()
	}
	return strings.ReplaceAll(err.Error(), unanswered.Error(), unanswered.Err.Error())
}

// printHints prints information that etcdctl 3.4 does not have, to standard error, on separate lines
// after the result. Hints for several errors are printed once.
func printHints(errs ...error) {
	var lines []string
	for _, err := range errs {
		for _, line := range hints(err) {
			if !slices.Contains(lines, line) {
				printWarning("hint: %s\n", line)
				lines = append(lines, line)
			}
		}
	}
}

// hints returns the steps that failed, their solutions, and whether a write may have happened.
func hints(err error) (lines []string) {
	var unanswered *clientv3.UnansweredError
	var alarmed *alarmedError
	ambiguous := isAmbiguous(err)
	switch {
	case errors.As(err, &alarmed):
		lines = alarmed.hints()
	case errors.As(err, &unanswered):
		ambiguous = unanswered.MayHaveTakenEffect
		for _, endpoint := range unanswered.Endpoints {
			line := endpoint.Error()
			if advice := diagnose.Advice(endpoint); advice != "" {
				line += " → " + advice
			}
			lines = append(lines, line)
		}
	default:
		if advice := diagnose.Advice(err); advice != "" {
			lines = append(lines, advice)
		}
	}
	if ambiguous {
		lines = append(lines, "a write may have taken effect, or may still do so; check before you retry it")
	}
	return lines
}

// leavesResultOpen reports whether the request may have been executed in spite of err: the server had
// a timeout, or the connection broke.
func isAmbiguous(err error) bool {
	return errors.Is(err, rpctypes.ErrTimeout) ||
		errors.Is(err, rpctypes.ErrTimeoutDueToLeaderFail) ||
		errors.Is(err, rpctypes.ErrTimeoutDueToConnectionLost) ||
		status.Code(err) == codes.Unavailable
}

// flagError formats the error of a flag's value as etcdctl 3.4 does, with the reason of the parser for
// its type. Newer versions of pflag have other texts.
func flagError(err error) error {
	var invalid *pflag.InvalidValueError
	if !errors.As(err, &invalid) {
		return err
	}
	flag, value := invalid.GetFlag(), invalid.GetValue()
	var reason error
	switch flag.Value.Type() {
	case "int64":
		_, reason = strconv.ParseInt(value, 0, 64)
	case "bool":
		_, reason = strconv.ParseBool(value)
	case "duration":
		_, reason = time.ParseDuration(value)
	}
	if reason == nil {
		return err
	}
	name := "--" + flag.Name
	if flag.Shorthand != "" {
		name = "-" + flag.Shorthand + ", " + name
	}
	return fmt.Errorf("invalid argument %q for %q flag: %w", value, name, reason)
}
