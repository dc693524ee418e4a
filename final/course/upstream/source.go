// Package upstream gives access to the source of the real etcd, and to recordings of the lines that it runs.
//
// None of etcd's source is part of this project. It is in the modules from which the programs etcd33 and etcd37
// in final/test/interop are built. The go command downloads those modules like any library, at the versions in the
// programs' go.mod files, and checks them against their go.sum files (source.go). A recording holds only line
// numbers (lines.go). For five of the recorded events, paths.tsv puts the functions that matter in order; see
// [walk.PathsFile]. An index finds the declaration and the uses of each name in the book's etcd (index.go).
package upstream

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/walk"
)

// These are the project's folders for the programs that run the book's etcd and today's.
const (
	BookProgram  = "final/test/interop/etcd33"
	TodayProgram = "final/test/interop/etcd37"
)

// A module is the part of a release of etcd that is published under one module path.
type module struct {
	path    string
	folder  string // where its files appear in a Source
	program string // the program that requires it
}

// modules lists the modules of etcd that the two programs compile. Today's etcd has a few files outside of them,
// such as raftexample, to which the pages can only link.
var modules = []module{
	{"github.com/coreos/etcd", walk.BookTag, BookProgram},
	{"go.etcd.io/raft/v3", walk.TodayTag + "/raft", TodayProgram},
	{"go.etcd.io/etcd/server/v3", walk.TodayTag + "/server", TodayProgram},
	{"go.etcd.io/etcd/client/v3", walk.TodayTag + "/client/v3", TodayProgram},
	{"go.etcd.io/etcd/client/pkg/v3", walk.TodayTag + "/client/pkg", TodayProgram},
	{"go.etcd.io/etcd/api/v3", walk.TodayTag + "/api", TodayProgram},
	{"go.etcd.io/etcd/pkg/v3", walk.TodayTag + "/pkg", TodayProgram},
	{"go.etcd.io/etcd/etcdctl/v3", walk.TodayTag + "/etcdctl", TodayProgram},
	{"go.etcd.io/etcd/etcdutl/v3", walk.TodayTag + "/etcdutl", TodayProgram},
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

// Cached returns the source if it is in the module cache, and otherwise nil. It does not use the network. The
// argument holds this project's files.
func Cached(project fs.FS) Source {
	source, _ := download(project, func(float64) {}, "GOPROXY=off", "GONOPROXY=none")
	return source
}

// CachedOrSkip is like [Cached], but skips the test if the source is missing. Tests never download it.
func CachedOrSkip(t testenv.T, project fs.FS) Source {
	t.Helper()
	source := Cached(project)
	if source == nil {
		t.Skipf("etcd's source is not in the module cache; to get it, build etcd with: bash .ci/run build_etcd")
	}
	return source
}

// Download returns the source, and downloads the modules that are missing, which are about 6 MB in all. It
// calls progress before each module. An error includes the go command's explanation.
func Download(project fs.FS, progress func(fraction float64)) (Source, error) {
	return download(project, progress)
}

func download(project fs.FS, progress func(fraction float64), environment ...string) (source Source, err error) {
	for i, m := range modules {
		progress(float64(i) / float64(len(modules)))
		dir, err := m.download(project, environment)
		if err != nil {
			return nil, fmt.Errorf("go mod download %s: %w", m.path, err)
		}
		source = append(source, dir)
	}
	return source, nil
}

// download runs go mod download, and returns the folder in the module cache that holds m. The command runs next to
// a copy of the program's go.mod and go.sum, because it may write to them.
func (m module) download(project fs.FS, environment []string) (string, error) {
	dir, err := os.MkdirTemp("", "etcd-source-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := fs.ReadFile(project, m.program+"/"+name)
		if err != nil {
			return "", err
		}
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			return "", err
		}
	}

	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	var messages strings.Builder
	cmd := exec.CommandContext(ctx, "go", "mod", "download", "-json", m.path)
	cmd.Dir = dir
	cmd.Env = append(append(cmd.Environ(), "GOWORK=off", "GO111MODULE=on"), environment...)
	cmd.Stderr = &messages
	out, err := cmd.Output()

	var result struct{ Dir, Error string }
	if json.Unmarshal(out, &result) != nil || err != nil {
		return "", fmt.Errorf("%v\n%s%s", err, result.Error, &messages)
	}
	return result.Dir, nil
}
