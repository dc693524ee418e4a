package site

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// buildRaft writes the program of playground/wasm, and the script of this release of Go that starts it.
func (s site) buildRaft() error {
	built, err := filepath.Abs(filepath.Join(s.dir, "raft.wasm"))
	if err != nil {
		return err
	}
	defer os.Remove(built)
	build := s.goCommand("build", "-trimpath", "-ldflags=-s -w", "-o", built, "./final/companion/playground/wasm")
	build.Env = append(os.Environ(), "GOOS=js", "GOARCH=wasm")
	if err := build.Run(); err != nil {
		return fmt.Errorf("go build, for WebAssembly: %w", err)
	}
	goroot, err1 := s.goCommand("env", "GOROOT").Output()
	starter, err2 := os.ReadFile(filepath.Join(strings.TrimSpace(string(goroot)), "lib", "wasm", "wasm_exec.js"))
	program, err3 := os.ReadFile(built)
	var packed bytes.Buffer
	packer, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // the level exists, and a buffer does not fail
	_, _ = packer.Write(program)
	packer.Close()
	return errors.Join(err1, err2, err3, s.save("static/wasm_exec.js", starter), s.save("static/raft.wasm.gzipped", packed.Bytes()))
}

func (s site) goCommand(arguments ...string) *exec.Cmd {
	cmd := exec.Command("go", arguments...)
	cmd.Dir, cmd.Stderr = s.top, os.Stderr
	return cmd
}
