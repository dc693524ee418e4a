// Command generate writes every file that is derived from other files. `go generate ./...` runs it.
//
// It works in three phases, the quick ones first, and stops after a phase that has found mistakes:
//
//  1. It generates Go code from the .proto files (proto.go).
//  2. It checks the names and code anchors of all pages. If they are right, it fills in the generated
//     parts of the walks (walks.go), the guides (guides.go) and RULES.md (rules.go), and converts the
//     Chinese pages to Simplified Chinese. It also reports English sections that have changed without
//     their translation (translations.go).
//  3. It records the scenes that the companion plays, unless they are up to date (recordings.go).
//
// .ci/run generates everything from scratch, and fails if that changes a file.
package main

//go:generate go run . ../../..

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// output holds the contents of files. The keys are slash-separated paths from the top of the project.
type output map[string][]byte

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: go generate ./...")
		os.Exit(2)
	}
	if err := run(os.Args[1]); err != nil {
		fmt.Fprintf(os.Stderr, "%v\nFix the mistakes above, and run go generate ./... again.\n", err)
		os.Exit(1)
	}
}

// run generates the files of the project whose top folder is root.
func run(root string) error {
	if err := os.Chdir(root); err != nil {
		return err
	}
	for _, generate := range []func(fs.FS) (output, error){protoCode, pages} {
		files, err := generate(os.DirFS("."))
		if err != nil {
			return err
		}
		if err := write(files); err != nil {
			return err
		}
	}
	return updateRecordings()
}

// pages returns all generated pages, or all the mistakes in their sources. It returns no page at all
// if one has a mistake, because the others would lose their links to that page.
func pages(top fs.FS) (output, error) {
	all := output{}
	var errs []error
	for _, generate := range []func(fs.FS) (output, error){walks, guides, ruleTable} {
		files, err := generate(top)
		maps.Copy(all, files)
		errs = append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}

	sums, err := checkTranslations(top, all)
	if err != nil {
		return nil, err
	}
	all[sumsFile] = sums
	return all, nil
}

// write writes the files whose contents have changed, and leaves the others untouched.
func write(files output) error {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if old, _ := os.ReadFile(name); bytes.Equal(old, files[name]) {
			continue
		}
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(name, files[name], 0o644); err != nil {
			return err
		}
		fmt.Println("wrote", name)
	}
	return nil
}
