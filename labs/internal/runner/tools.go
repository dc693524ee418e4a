package runner

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"

	"insideetcd/labs/internal/sandbox"
)

// toolsFile lists the programs that the tests of its package start; go.mod declares them as tools. They are
// built beforehand and without the overlay, because a graded test cannot run the go command.
const toolsFile = "tools.txt"

// RealTime reports whether the tests start other programs, and so cannot use virtual time.
func (b *Binary) RealTime() bool { return len(b.tools) > 0 }

func (b *Binary) addTools(ctx context.Context) error {
	list, err := os.ReadFile(filepath.Join(b.folder, toolsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	for _, name := range strings.Fields(string(list)) {
		built, err := buildTool(ctx, b.root, name)
		if err != nil {
			return err
		}
		b.tools = append(b.tools, built)
	}
	return nil
}

// Tool is called by a test. It returns the command of a program of toolsFile, which it builds under `go test`.
func Tool(ctx context.Context, name string) ([]string, error) {
	if command, ok := sandbox.Companion(name); ok {
		return command, nil
	}
	path, err := buildTool(ctx, "", name)
	return []string{path}, err
}

// builtTools has the results of buildTool by folder and name: even to find nothing changed takes half a second.
var builtTools sync.Map

// buildTool returns a path in the cache of the go command, so unchanged code is linked only once.
func buildTool(ctx context.Context, dir, name string) (string, error) {
	key := [2]string{dir, name}
	if path, ok := builtTools.Load(key); ok {
		return path.(string), nil
	}
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "go", "tool", "-n", name)
	cmd.Dir = dir
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("runner: go tool %s: %w\n%s", name, err, &stderr)
	}
	path := strings.TrimSpace(string(out))
	builtTools.Store(key, path)
	return path, nil
}
