package ctlv2

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"

	"insideetcd/ch08-client/clientv2"
)

// These exit codes are the same as in etcdctl 3.4.
const (
	exitSuccess       = 0
	exitError         = 1 // the arguments are wrong, or a member, user or role command failed
	exitBadConnection = 2 // no member could be reached to get the list of members
	exitNoCommand     = 3 // the command is unknown
	exitServerError   = 4 // a key command failed
	exitUnhealthy     = 5 // cluster-health found an unhealthy member
)

// A failure is an error that carries an exit code. An error that is not a failure is printed without
// the usual "Error: " prefix, and the program exits with the code exitError.
type failure struct {
	status int
	err    error
	plain  bool // whether to omit the prefix "Error: "
}

func (f *failure) Error() string { return f.err.Error() }
func (f *failure) Unwrap() error { return f.err }

func fail(status int, err error) error { return &failure{status: status, err: err} }

// failWithText returns a failure that is printed without "Error: ".
func failWithText(status int, format string, args ...any) error {
	return &failure{status: status, err: fmt.Errorf(format, args...), plain: true}
}

// keysError attaches the exit code exitServerError to an error from a command that reads or writes
// keys. It returns nil if err is nil.
func keysError(err error) error {
	if err == nil {
		return nil
	}
	return fail(exitServerError, err)
}

// exitStatus prints err and returns the corresponding exit code. If a request failed on every member,
// the members' errors are printed twice, once in the message and again below it, as in etcdctl 3.4.
func exitStatus(err error) int {
	var f *failure
	switch {
	case err == nil:
		return exitSuccess
	case !errors.As(err, &f):
		f = &failure{status: exitError, err: err, plain: true}
	}

	if f.plain {
		if text := f.Error(); text != "" {
			fmt.Fprintln(os.Stderr, text)
		}
		return f.status
	}

	fmt.Fprintln(os.Stderr, "Error: ", f.err)
	if cluster, ok := errors.AsType[*clientv2.ClusterError](f.err); ok {
		fmt.Fprintln(os.Stderr, cluster.Detail())
	}
	return f.status
}

// unreachable reports whether err consists only of connection failures and timeouts, which means
// that no member responded.
func unreachable(err error) bool {
	if cluster, ok := errors.AsType[*clientv2.ClusterError](err); ok {
		return !slices.ContainsFunc(cluster.Errors, func(each error) bool { return !unreachable(each) })
	}
	var connection *net.OpError
	return errors.As(err, &connection) || errors.Is(err, context.DeadlineExceeded)
}
