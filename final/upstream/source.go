// Package upstream gives access to the source of the real etcd, and to recordings of the lines that it runs.
//
// None of etcd's source is part of this project. The go command downloads it from the module proxy like any
// library, and checks it against the hashes in modules.sum (source.go). A recording holds only line numbers
// (lines.go).
package upstream

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/walk"
)

// sums holds the hashes of the modules, in the format of go.sum.
//
//go:embed modules.sum
var sums []byte

// modules lists the modules in which the two releases are published, each with the folder that it fills. A
// module comes before any other whose folder contains its own.
var modules = []struct{ folder, query string }{
	{walk.BookTag, "github.com/coreos/etcd@v3.3.8+incompatible"},
	{walk.TodayTag + "/raft", "go.etcd.io/raft/v3@v3.7.0"},
	{walk.TodayTag + "/server", "go.etcd.io/etcd/server/v3@v3.7.1"},
	{walk.TodayTag + "/client/v3", "go.etcd.io/etcd/client/v3@v3.7.1"},
	{walk.TodayTag + "/client/pkg", "go.etcd.io/etcd/client/pkg/v3@v3.7.1"},
	{walk.TodayTag + "/api", "go.etcd.io/etcd/api/v3@v3.7.1"},
	{walk.TodayTag + "/pkg", "go.etcd.io/etcd/pkg/v3@v3.7.1"},
	{walk.TodayTag + "/etcdctl", "go.etcd.io/etcd/etcdctl/v3@v3.7.1"},
	{walk.TodayTag + "/etcdutl", "go.etcd.io/etcd/etcdutl/v3@v3.7.1"},
	{walk.TodayTag, "go.etcd.io/etcd/v3@v3.7.1"},
}

// A Source is a file system with the files of both releases, under names such as v3.3.8/raft/log.go. Its
// elements are the folders in the module cache, one for each module.
type Source []string

// Open implements [fs.FS]. It opens nothing outside the modules.
func (s Source) Open(name string) (fs.File, error) {
	for i, dir := range s {
		if name == modules[i].folder {
			return os.DirFS(dir).Open(".")
		}
		if rest, ok := strings.CutPrefix(name, modules[i].folder+"/"); ok {
			return os.DirFS(dir).Open(rest)
		}
	}
	return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
}

// Cached returns the source if it has been downloaded before, and otherwise nil. It does not use the network.
func Cached() Source {
	source, _ := download(func(float64) {}, "GOPROXY=off")
	return source
}

// Download returns the source, and downloads the modules that are missing, which are about 10 MB in all. It
// calls progress before each module. An error includes the go command's explanation.
func Download(progress func(fraction float64)) (Source, error) { return download(progress) }

func download(progress func(fraction float64), environment ...string) (Source, error) {
	// The go command rejects a download whose hash differs from the one in the current module's go.sum.
	dir, err := os.MkdirTemp("", "etcd-source-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	for name, text := range map[string][]byte{"go.mod": []byte("module download\n"), "go.sum": sums} {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			return nil, err
		}
	}

	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	var source Source
	for i, m := range modules {
		progress(float64(i) / float64(len(modules)))

		var messages strings.Builder
		cmd := exec.CommandContext(ctx, "go", "mod", "download", "-json", m.query)
		cmd.Dir = dir
		cmd.Env = append(append(cmd.Environ(), "GOWORK=off", "GO111MODULE=on"), environment...)
		cmd.Stderr = &messages
		out, err := cmd.Output()

		var result struct{ Dir, Error string }
		if json.Unmarshal(out, &result) != nil || err != nil {
			return nil, fmt.Errorf("go mod download %s: %v\n%s%s", m.query, err, result.Error, &messages)
		}
		source = append(source, result.Dir)
	}
	return source, nil
}
