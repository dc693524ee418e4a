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

// The exit statuses.
const (
	exitSuccess       = 0
	exitError         = 1 // wrong arguments, or any error about members, users and roles
	exitBadConnection = 2 // no member returned the list of members
	exitNoCommand     = 3
	exitServerError   = 4 // the response to a command on keys was an error
	exitUnhealthy     = 5 // cluster-health
)

// failure is an error with its exit status. Any other error is printed as it is and ends with
// exitError.
type failure struct {
	status int
	err    error
	plain  bool // printed without "Error: "
}

func (f *failure) Error() string { return f.err.Error() }
func (f *failure) Unwrap() error { return f.err }

func fail(status int, err error) error { return &failure{status: status, err: err} }

// failWithText returns a failure that is printed without "Error: ".
func failWithText(status int, format string, args ...any) error {
	return &failure{status: status, err: fmt.Errorf(format, args...), plain: true}
}

// keysError returns the failure of a command on keys, nil for nil.
func keysError(err error) error {
	if err == nil {
		return nil
	}
	return fail(exitServerError, err)
}

// exitStatus prints an error and returns the status. As in 3.4, the response of each member is printed
// twice, in the error and below it.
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
	var cluster *clientv2.ClusterError
	if errors.As(f.err, &cluster) {
		fmt.Fprintln(os.Stderr, cluster.Detail())
	}
	return f.status
}

// unreachable reports whether all errors are those of connections, so that no member has answered.
func unreachable(err error) bool {
	var cluster *clientv2.ClusterError
	if errors.As(err, &cluster) {
		return !slices.ContainsFunc(cluster.Errors, func(each error) bool { return !unreachable(each) })
	}
	var connection *net.OpError
	return errors.As(err, &connection) || errors.Is(err, context.DeadlineExceeded)
}
