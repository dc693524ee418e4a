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

// toolsFile is the name of an optional file that lists the programs that a package's tests start. Each
// program must be declared as a tool in go.mod. The programs are built in advance, without the
// student's changes, because a test cannot run the go command during grading.
const toolsFile = "tools.txt"

// RealTime reports whether the tests start other programs, and therefore cannot use virtual time.
func (b *Binary) RealTime() bool { return len(b.tools) > 0 }

// addTools builds the programs listed in the package's toolsFile, if it has one.
func (b *Binary) addTools(ctx context.Context) error {
	list, err := os.ReadFile(filepath.Join(b.folder, toolsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	for name := range strings.FieldsSeq(string(list)) {
		built, err := buildTool(ctx, b.root, name)
		if err != nil {
			return err
		}
		b.tools = append(b.tools, built)
	}
	return nil
}

// Tool returns the command line that starts one of the programs listed in tools.txt. It is meant to be
// called from a test. If the test was started by go test instead of [Binary.Run], the program has not
// been built yet, and Tool builds it.
func Tool(ctx context.Context, name string) ([]string, error) {
	if command, ok := sandbox.Companion(name); ok {
		return command, nil
	}
	path, err := buildTool(ctx, "", name)
	return []string{path}, err
}

// builtTools caches the results of buildTool by directory and name, because the go command takes half a
// second even if nothing has changed.
var builtTools sync.Map

// buildTool builds the named tool of the module in dir. It returns the path of the executable in the
// go command's build cache, so unchanged code is linked only once.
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
