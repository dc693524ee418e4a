package testenv

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
)

// allTests names the variable of the environment that asks for every test; .ci/run sets it.
const allTests = "INSIDEETCD_ALL"

// All reports whether every test is asked for: those that take long run too, tables and random
// tests run in full instead of as a sample, and a missing program is a failure.
func All() bool { return os.Getenv(allTests) != "" }

// Size returns the number of seeds or cases of a test: full if all tests are asked for, else sample.
func Size[N int | int64 | uint64](sample, full N) N {
	if All() {
		return full
	}
	return sample
}

// Long skips a test that takes long, unless all tests are asked for, or this one by go test -run.
func Long(t T) {
	t.Helper()
	if run := flag.Lookup("test.run"); !All() && (run == nil || run.Value.String() == "") {
		t.Skipf("this test is slow; to run it, name it with -run or set %s=1", allTests)
	}
}

// T is the part of testing.TB that this package needs. So commands that start servers do not link
// the package testing.
type T interface {
	Helper()
	Cleanup(func())
	Failed() bool
	Logf(format string, args ...any)
	Skipf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// Reference returns the path of the reference. If that or one of the further programs is missing,
// the test is skipped, or fails if all tests are asked for.
func Reference(t T, others ...string) (etcd string) {
	t.Helper()
	for _, program := range append(others, "etcd") {
		path, err := installed(program)
		if err != nil && All() {
			t.Fatalf("%s is set, but %v", allTests, err)
		}
		if err != nil {
			t.Skipf("NOT COMPARED: %v. To compare: apt-get install etcd-server etcd-client curl haproxy nginx-light", err)
		}
		etcd = path
	}
	return etcd
}

// installed returns the path of a program. A program of etcd must be of version 3.4.
func installed(program string) (path string, err error) {
	path, err = exec.LookPath(program)
	if checkVersion := versions[program]; checkVersion != nil && err == nil {
		err = checkVersion()
	}
	return path, err
}

var versions = map[string]func() error{
	"etcd":    sync.OnceValue(func() error { return requireVersion34("etcd", "--version") }),
	"etcdctl": sync.OnceValue(func() error { return requireVersion34("etcdctl", "version") }),
}

func requireVersion34(program, versionArg string) error {
	out, err := Command(context.Background(), program, versionArg).Output()
	if err != nil {
		return fmt.Errorf("%s %s: %w", program, versionArg, err)
	}
	first, _, _ := strings.Cut(string(out), "\n")
	if !strings.Contains(strings.ToLower(first), "version: 3.4.") {
		return fmt.Errorf("%s is %q, not 3.4", program, first)
	}
	return nil
}

// NewReference prepares the reference for a test, with its data in dir. It ends with the test.
func NewReference(t T, dir string, flags ...string) *Server {
	t.Helper()
	s, err := New(Reference(t), dir, flags...)
	if err != nil {
		t.Fatalf("%v", err)
	}
	s.CloseAfter(t)
	return s
}

// StartReference starts the reference and returns when it serves.
func StartReference(t T, dir string, flags ...string) *Server {
	t.Helper()
	s := NewReference(t, dir, flags...)
	if err := s.Start(); err != nil {
		t.Fatalf("%v", err)
	}
	return s
}

// Launch launches p and returns it. The process is closed when the test ends.
func Launch(t T, p *Process) *Process {
	t.Helper()
	p.CloseAfter(t)
	if err := p.Launch(); err != nil {
		t.Fatalf("%v", err)
	}
	return p
}

// CloseAfter closes the process when the test ends, and shows its log if the test has failed.
func (p *Process) CloseAfter(t T) {
	t.Cleanup(func() {
		p.Kill()
		if t.Failed() {
			t.Logf("log of %s %s:\n%s", p.Binary, strings.Join(p.Args, " "), p.Log())
		}
		p.Close()
	})
}
