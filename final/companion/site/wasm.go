package site

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// buildRaft compiles playground/wasm, the program that runs Raft in the browser, and adds the compiled program
// to the site. It also adds the script that Go provides for running WebAssembly.
func (s site) buildRaft() error {
	built, err := filepath.Abs(filepath.Join(s.dir, "raft.wasm"))
	if err != nil {
		return err
	}
	defer os.Remove(built)
	build := s.goCommand("build", "-trimpath", "-ldflags=-s -w", "-o", built, "./final/companion/playground/wasm")
	build.Env = append(os.Environ(), "GOOS=js", "GOARCH=wasm")
	if err := build.Run(); err != nil {
		return fmt.Errorf("compiling to WebAssembly: %w", err)
	}
	program, err := os.ReadFile(built)
	if err != nil {
		return err
	}
	if err := s.save("static/raft.wasm"+gzipped, program); err != nil {
		return err
	}

	// The script wasm_exec.js has to come from the release of Go that compiled the program.
	goroot, err := s.goCommand("env", "GOROOT").Output()
	if err != nil {
		return err
	}
	script, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(goroot)), "lib", "wasm", "wasm_exec.js"))
	if err != nil {
		return err
	}
	return s.save("static/wasm_exec.js", script)
}

// compress returns data in gzip format. It ignores errors, because the compression level is valid and writing to a
// buffer never fails.
func compress(data []byte) []byte {
	var buf bytes.Buffer
	w, _ := gzip.NewWriterLevel(&buf, gzip.BestCompression)
	_, _ = w.Write(data)
	w.Close()
	return buf.Bytes()
}

// goCommand returns a go command that runs in the project's top folder.
func (s site) goCommand(arguments ...string) *exec.Cmd {
	cmd := exec.Command("go", arguments...)
	cmd.Dir = s.top
	cmd.Stderr = os.Stderr
	return cmd
}
