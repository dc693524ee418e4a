package testenv

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
)

// allTests is the environment variable that requests the full test suite. `.ci/run long` sets it.
const allTests = "INSIDEETCD_ALL"

// All reports whether the full test suite was requested. In that case long tests run too,
// table-driven and randomized tests run all their cases rather than a sample, and a missing program
// is a failure.
func All() bool { return os.Getenv(allTests) != "" }

// Size returns the number of seeds or cases that a test should use: full if the full test suite was
// requested (see [All]), and sample otherwise.
func Size[N int | int64 | uint64](sample, full N) N {
	if All() {
		return full
	}
	return sample
}

// Long skips a slow test, unless [All] is true or tests were selected with go test -run.
func Long(t T) {
	t.Helper()
	if run := flag.Lookup("test.run"); !All() && (run == nil || run.Value.String() == "") {
		t.Skipf("this test is slow; to run it, name it with -run or set %s=1", allTests)
	}
}

// T is the subset of [testing.TB] that this package uses. It exists so that commands that start
// servers do not have to link package testing.
type T interface {
	Helper()
	Cleanup(func())
	TempDir() string
	Chdir(dir string)
	Failed() bool
	Logf(format string, args ...any)
	Skipf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// Reference returns the path of the reference server, Debian's etcd 3.4. It skips the test if that
// server or any of the other named programs is not installed. If the full test suite was requested (see
// [All]), Reference fails the test instead.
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

// installed returns the path of program. It returns an error if the program is not installed, or if it
// is etcd or etcdctl and its version is not 3.4.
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

// NewReference prepares a reference server (Debian's etcd 3.4) with its data in dir, but does not
// start it. The server is closed when the test ends.
func NewReference(t T, dir string, flags ...string) *Server {
	t.Helper()
	s, err := New(Reference(t), dir, flags...)
	if err != nil {
		t.Fatalf("%v", err)
	}
	s.CloseAfter(t)
	return s
}

// StartReference is like [NewReference], but also starts the server and waits until it is ready.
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

// CloseAfter arranges for the process to be closed when the test ends. If the test has failed, the
// process's log is printed first.
func (p *Process) CloseAfter(t T) {
	t.Cleanup(func() {
		p.Kill()
		if t.Failed() {
			t.Logf("log of %s %s:\n%s", p.Binary, strings.Join(p.Args, " "), p.Log())
		}
		p.Close()
	})
}

// JSONError matches a field of an HTTP response that holds an error from package encoding/json. The
// wording of such an error depends on the version of Go that built the server. A comparison with etcd
// should therefore keep only the two groups: the name of the field, and the kind of error.
var JSONError = regexp.MustCompile(`"(error|message)":"[^"]*` +
	`(illegal base64|cannot unmarshal|invalid character|unexpected end)(?:[^"\\]|\\.)*"`)
