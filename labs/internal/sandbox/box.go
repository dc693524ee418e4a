package sandbox

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// Box is what a node of the track sees, or its compiler: the system's libraries, and some folders. A node can write nowhere.
type Box struct {
	Dir      string   // the working directory; a sandboxed node starts in / instead
	ReadOnly []string // the directories that the program can read
	Writable []string // the directories that it can also write to; a node has none
	Env      []string // additional environment variables
	Compiler bool     // whether it is a compiler, which may start processes and gets more memory
}

const nobody = 65534

// Lend lets programs at this level use a folder. All users must be able to reach it.
func (l Level) Lend(dir string) error {
	if !l.restricts() || os.Geteuid() != 0 {
		return nil
	}
	return os.Chown(dir, nobody, nobody)
}

// Command returns a command that runs in a box. The caller closes its ExtraFiles after the start.
func (l Level) Command(ctx context.Context, b Box, command []string) (*exec.Cmd, error) {
	if !l.restricts() {
		cmd := exec.CommandContext(ctx, command[0], command[1:]...)
		cmd.Dir = b.Dir
		cmd.Env = append(os.Environ(), b.Env...)
		return cmd, nil
	}
	if _, err := l.commandLine(); err != nil { // only checks that the level is usable
		return nil, err
	}
	var line []string
	if os.Geteuid() == 0 {
		line = strings.Fields(dropRoot)
	}
	limits := "prlimit " + limitProgram
	if b.Compiler {
		limits = limitCompiler + " --nproc=512"
	}
	if l == Full {
		line = append(line, b.isolate()...)
		limits = "/" + limits // bwrap mounts prlimit in the root directory
	}
	line = slices.Concat(line, strings.Fields(limits), command)
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.Env = slices.Concat(environment, b.Env)
	cmd.Dir = "/"
	if b.Compiler {
		cmd.Dir = b.Dir
	}
	if l != Full || b.Compiler {
		return cmd, nil
	}
	filter, err := openFilter(true)
	cmd.ExtraFiles = []*os.File{filter}
	return cmd, err
}

func (b Box) isolate() []string {
	line := strings.Fields(namespaces)
	for _, dir := range b.ReadOnly {
		line = append(line, "--ro-bind", dir, dir)
	}
	for _, dir := range b.Writable {
		line = append(line, "--bind", dir, dir)
	}
	if !b.Compiler {
		line = append(line, "--seccomp", "3")
	}
	return append(line, "--remount-ro", "/")
}
