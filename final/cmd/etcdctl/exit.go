package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/pflag"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// These exit codes are the same as in etcdctl 3.4.
const (
	exitSuccess       = 0
	exitError         = 1   // any other error, usually from the server
	exitBadConnection = 2   // the client could not be created, or a lease could not be renewed
	exitInvalidInput  = 3   // standard input could not be parsed
	exitBadFeature    = 4   // an output format or option is unknown
	exitInterrupted   = 5   // a watch or the download of a snapshot was cut short
	exitIO            = 6   // reading the password or writing the output failed
	exitBadArgs       = 128 // the arguments are missing or malformed
)

// A failure is an error that carries an exit code. If its err field is nil, the message has already been
// printed.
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

// alreadyPrinted returns an error that sets the exit code without printing anything. Commands use
// it when they have reported the problem themselves.
func alreadyPrinted(code int) error { return &failure{code, nil} }

// exitCode prints err, followed by any hints on how to fix it, and returns the process's exit code.
// If err is nil, the code is exitSuccess. If err is not a [failure], the code is exitError.
func (c *ctl) exitCode(err error) int {
	if err == nil {
		return exitSuccess
	}

	f, ok := errors.AsType[*failure](err)
	if !ok {
		f = &failure{exitError, err}
	}
	if f.err != nil {
		fmt.Fprintln(os.Stderr, "Error:", shortText(f.err))
		c.printHints(f.err)
	}
	return f.code
}

// shortText returns the message of err without the per-endpoint details that package clientv3 adds.
// The result matches what etcdctl 3.4 prints, because scripts may depend on the wording. The details
// are printed separately, by printHints.
func shortText(err error) string {
	unanswered, ok := errors.AsType[*clientv3.UnansweredError](err)
	if !ok {
		return err.Error()
	}
	return strings.ReplaceAll(err.Error(), unanswered.Error(), unanswered.Err.Error())
}

// hint prints a line of advice to standard error. It prints nothing if the output format is meant for
// programs, because a program that runs etcdctl in a terminal receives both streams mixed together.
func (c *ctl) hint(format string, args ...any) {
	// Cobra checks the arguments, which can cause a hint, before the flags are set from the environment.
	writeOut := cmp.Or(lookup(c.environ, envName("write-out")), c.globals.writeOut)
	if writeOut == "simple" || writeOut == "table" {
		printWarning("hint: "+format+"\n", args...)
	}
}

// printHints prints the hints for errs to standard error, one per line. A hint that applies to more
// than one of the errors is printed only once.
func (c *ctl) printHints(errs ...error) {
	var lines []string
	for _, err := range errs {
		for _, line := range hints(err) {
			if !slices.Contains(lines, line) {
				c.hint("%s", line)
				lines = append(lines, line)
			}
		}
	}
}

// hints returns what the user should know beyond the error message: what went wrong at each
// endpoint, how to fix it, and whether a write may have taken effect despite the error.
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
			if advice := adviceOn(endpoint); advice != "" {
				line += " → " + advice
			}
			lines = append(lines, line)
		}
	default:
		if advice := adviceOn(err); advice != "" {
			lines = append(lines, advice)
		}
	}

	if ambiguous {
		lines = append(lines, "a write may have taken effect, or may still do so; retry it only if it is safe to repeat")
	}
	return lines
}

// isAmbiguous reports whether a request that failed with err may have been executed anyway. This is
// possible if the server timed out waiting for the request to complete, or if the connection broke.
func isAmbiguous(err error) bool {
	return errors.Is(err, rpctypes.ErrTimeout) ||
		errors.Is(err, rpctypes.ErrTimeoutDueToLeaderFail) ||
		errors.Is(err, rpctypes.ErrTimeoutDueToConnectionLost) ||
		status.Code(err) == codes.Unavailable
}

// flagError rewords an error about an invalid flag value to match etcdctl 3.4, which was built with
// an older version of pflag. The old message ends with the error from parsing the value, so flagError
// parses the value again to obtain that error.
func flagError(err error) error {
	invalid, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok {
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

// stopSignals returns the signals that ask a program to exit. Under nohup it leaves out SIGHUP, because catching that
// signal would undo nohup, both for etcdctl and for the programs that it starts.
func stopSignals() []os.Signal {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		signals = append(signals, syscall.SIGHUP)
	}
	return signals
}
