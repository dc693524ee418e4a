package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/sandbox"
)

// memoryLimit is the maximum amount of memory that a program may use, in bytes.
const memoryLimit = 1 << 30

// outOfMemoryExit is the exit status of a program that exceeded memoryLimit.
const outOfMemoryExit = 97

// memorySource is the source of a Go file that is compiled into each program to make the program exit
// before it exhausts the machine's memory. An operating system limit would need separate code for
// Linux, macOS and Windows, and would be imprecise, because Go reserves more memory than it uses.
const memorySource = `package main

import (
	"os"
	"runtime/metrics"
	"time"
)

func init() {
	go func() {
		used := []metrics.Sample{{Name: "/memory/classes/total:bytes"}}
		for ; ; time.Sleep(20 * time.Millisecond) {
			if metrics.Read(used); used[0].Value.Uint64() > %d {
				os.Exit(%d)
			}
		}
	}()
}
`

// RunProgram builds a program with the overlay o and runs it with limits on time, output and memory.
// The command slice holds the arguments that `go run` would take, starting with the directory of the main
// package. Any variables are added to the program's environment. The result's Output holds standard output
// and standard error, interleaved. Compiler errors are returned as a [*BuildError].
func RunProgram(
	ctx context.Context, o *overlay.Overlay, command []string, limits Limits, variables ...string,
) (Result, error) {
	scratch, err := os.MkdirTemp("", "labs-")
	if err != nil {
		return Result{}, fmt.Errorf("runner: %w", err)
	}
	defer os.RemoveAll(scratch)

	folder := filepath.ToSlash(filepath.Clean(command[0]))
	program := filepath.Join(scratch, "program.exe")
	o = o.Clone()
	o.Put(folder+"/zz_memory.go", fmt.Appendf(nil, memorySource, memoryLimit, outOfMemoryExit))
	err = compile(ctx, sandbox.Trusted, o, scratch, folder, "build", "-ldflags=-s", "-buildvcs=false", "-o", program)
	if err != nil {
		return Result{}, err
	}

	limits = limits.orDefault()
	inner, cancel := context.WithTimeout(ctx, limits.Time)
	defer cancel()
	output := &limitedBuffer{limit: limits.Output, full: cancel}
	cmd := exec.CommandContext(inner, program, command[1:]...)
	cmd.Dir = o.Root
	cmd.Stdout, cmd.Stderr = output, output
	// A program that panics or is killed leaves its temporary files behind, so have the program create
	// them in scratch. Windows uses TMP instead of TMPDIR.
	cmd.Env = slices.Concat(os.Environ(), variables, []string{"TMPDIR=" + scratch, "TMP=" + scratch})
	cmd.WaitDelay = time.Second

	start := time.Now()
	err = cmd.Run()
	result := Result{Status: Passed, Output: output.kept.String(), Elapsed: time.Since(start)}

	exit, exited := errors.AsType[*exec.ExitError](err)
	switch {
	case ctx.Err() != nil:
		return result, ctx.Err()
	case output.overflow:
		result.Status = TooMuchOutput
	case inner.Err() != nil:
		result.Status = TimedOut
	case exited && exit.ExitCode() == outOfMemoryExit:
		result.Status = OutOfMemory
	case exited:
		result.Status = Failed
	case err != nil:
		return result, fmt.Errorf("runner: %w", err)
	}
	return result.orTodo(), nil
}
