// Package bubble runs a program in a bubble of testing/synctest. The clock of a bubble advances only
// when all goroutines wait. So a timeout of 30 s takes no time, and printed times are the same on every
// machine. Sockets do not work there; the network of package memnet does.
package bubble

import (
	"flag"
	"os"
	"testing"
	"testing/synctest"
)

// Run calls program in a bubble, and exits. A bubble needs a *testing.T, so program runs as a test.
// Package testing adds its flags to flag.CommandLine, so program needs its own flag.FlagSet.
func Run(program func()) {
	_ = flag.CommandLine.Parse(nil) // otherwise package testing would read the command line
	test := func(t *testing.T) {
		synctest.Test(t, func(*testing.T) { program() })
		os.Exit(0) // otherwise package testing would print PASS
	}
	all := func(string, string) (bool, error) { return true, nil }
	testing.Main(all, []testing.InternalTest{{Name: "bubble", F: test}}, nil, nil)
}
