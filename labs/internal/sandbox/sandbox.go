// Package sandbox runs a program that is not trusted, on Linux. Three tools do the work, and each starts the
// next: setpriv gives up the rights of root, bwrap (bubblewrap) hides files, processes and network, and prlimit
// sets the limits.
package sandbox

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"insideetcd/labs/internal/texts"
)

// Level says how much a program is restricted.
type Level string

// The levels.
const (
	Trusted Level = ""     // the user's own code needs no sandbox
	None    Level = "none" // the user has decided to do without
	User    Level = "user" // limits, and a user without rights: for root in a container that forbids namespaces
	Full    Level = "full"
)

const (
	// Linux does not apply the limit of threads to root.
	dropRoot = "setpriv --reuid=65534 --regid=65534 --clear-groups --no-new-privs"

	// The limit is on addresses, of which Go reserves about half without using them. A limit on data would
	// not stop one huge allocation, because Go maps it into what it has reserved.
	limitAddresses = "--as=2684354560"

	// The program sees the system's libraries and an empty /tmp. It comes as descriptor 3, and cannot read
	// itself. Descriptor 4 is the filter of system calls.
	limitThreads  = "--nproc=128"
	limitProgram  = limitAddresses + " " + limitThreads + " --nofile=256 --fsize=67108864 --cpu=120 --core=0"
	limitCompiler = "prlimit --as=4294967296 --fsize=268435456 --cpu=120 --core=0"

	// namespaces starts a bwrap command line that hides everything but the system's libraries.
	namespaces = `bwrap --unshare-all --unshare-user --die-with-parent --new-session
		--ro-bind-try /lib /lib --ro-bind-try /lib64 /lib64
		--ro-bind-try /usr/lib /usr/lib --ro-bind-try /usr/lib64 /usr/lib64
		--ro-bind /usr/bin/prlimit /prlimit --dev-bind /dev/null /dev/null `
	isolate = namespaces + noProcesses + `
		--perms 0111 --ro-bind-data 3 /program
		` + limitTmp + ` --tmpfs /tmp --chdir /tmp --remount-ro /`
	noProcesses = "--seccomp 4"
	limitTmp    = "--size 67108864"
)

// environment replaces that of the grader, which may have secrets. With more threads, or an arena of the C
// library for each, the limits would depend on the number of cores.
var environment = []string{"PATH=/usr/local/bin:/usr/bin:/bin", "GOMAXPROCS=2", "MALLOC_ARENA_MAX=1"}

func (l Level) restricts() bool { return l != Trusted && l != None }

// Check returns an error that says what to do, if this machine cannot run a program at this level.
func (l Level) Check(ctx context.Context) error {
	if !l.restricts() {
		return nil
	}
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "prlimit", "--version")
	cmd.Stderr = &stderr
	if err := l.Run(cmd); err != nil {
		return texts.Errorf(texts.NoSandbox, l, stderr.String()+err.Error())
	}
	return nil
}

// Run is cmd.Run at this level. The variables are added to the environment.
func (l Level) Run(cmd *exec.Cmd, variables ...string) error {
	return l.RunWith(nil, cmd, variables...)
}

// RunWith is Run for a program that may have companions.
func (l Level) RunWith(companions Companions, cmd *exec.Cmd, variables ...string) error {
	variables = append(companions.variables(l), variables...)
	if !l.restricts() || cmd.Err != nil {
		cmd.Env = append(os.Environ(), variables...)
		return cmd.Run()
	}
	line, err := l.commandLine()
	if err != nil {
		return err
	}
	program, err := os.Open(cmd.Path) // another user could not reach it by its path
	if err != nil {
		return err
	}
	defer program.Close()
	filter, err := openFilter(false)
	if err != nil {
		return err
	}
	defer filter.Close()
	cmd.ExtraFiles = []*os.File{program, filter}
	for _, path := range companions {
		companion, err := os.Open(path)
		if err != nil {
			return err
		}
		defer companion.Close()
		cmd.ExtraFiles = append(cmd.ExtraFiles, companion)
	}
	cmd.Args = append(strings.Fields(companions.widen(line)), cmd.Args[1:]...)
	cmd.Path, cmd.Err = exec.LookPath(cmd.Args[0])
	cmd.Dir = "/"
	cmd.Env = slices.Concat(environment, variables)
	return cmd.Run()
}

// tools returns the command line that starts the program.
func (l Level) commandLine() (string, error) {
	full := isolate + " /prlimit " + limitProgram + " /program"
	root := os.Geteuid() == 0
	switch {
	case l == Full && root:
		return dropRoot + " " + full, nil
	case l == Full:
		return full, nil
	case l == User && root:
		return dropRoot + " prlimit " + limitProgram + " /proc/self/fd/3", nil
	case l == User:
		return "", errors.New("only root can change the user")
	}
	return "", fmt.Errorf("the levels are %s, %s and %s", Full, User, None)
}

// Go returns a go command. The compiler runs no submitted code, so it is not isolated. But it needs limits:
// a few lines can declare gigabytes.
func (l Level) Go(ctx context.Context, arguments ...string) *exec.Cmd {
	command := append([]string{"go"}, arguments...)
	if l.restricts() {
		command = append(strings.Fields(limitCompiler), command...)
	}
	return exec.CommandContext(ctx, command[0], command[1:]...)
}
