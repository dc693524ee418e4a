// Command generate writes everything that is derived from other files. `go generate ./...` runs it.
//
//	proto.go   Go code, from the .proto files
//	walks.go   in each walk: navigation, code and the places in etcd; the walks in Simplified Chinese
//	guides.go  in each guide: the lists of walks and questions; the guides in Simplified Chinese
//	recordings.go  the scenes and planted bugs that the companion plays
//	rules.go   ch03-etcdraft/RULES.md, from package paper and the library
//
// .ci/run fails if that changes a file.
package main

// The list of differences in final/REFERENCE.md comes second, because its test needs the generated code.
//go:generate go run . ../../..
//go:generate go test -count=1 ../../e2e -run TestTheReferenceListsTheDifferences -update

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// output has the contents of files by their path from the top, with slashes.
type output map[string][]byte

func main() {
	chapter := flag.String("chapter", "", "record only the scenes of this `folder`")
	if flag.Parse(); flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "use: go generate ./..., or go run ./final/internal/generate -chapter ch06-storage .")
		os.Exit(2)
	}
	if err := run(flag.Arg(0), *chapter); err != nil {
		fmt.Fprintln(os.Stderr, "generate:", err)
		os.Exit(1)
	}
}

// run writes what it can, and reports the mistakes of all generators.
func run(root, chapter string) error {
	var errs []error
	for _, generate := range []func(fs.FS) (output, error){protoCode, walks, guides, ruleTable} {
		files, err := generate(os.DirFS(root))
		errs = append(errs, err, write(root, files))
	}
	files, err := recordings(root, chapter)
	return errors.Join(append(errs, err, write(root, files))...)
}

// write touches only the files that have changed.
func write(root string, files output) error {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		path := filepath.Join(root, name)
		if old, _ := os.ReadFile(path); bytes.Equal(old, files[name]) {
			continue
		}
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, files[name], 0o644)); err != nil {
			return err
		}
		fmt.Println("wrote", name)
	}
	return nil
}
