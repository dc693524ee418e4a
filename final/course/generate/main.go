// Command generate writes every file that is derived from other files. Run it with `go generate ./...`.
//
// It works in three phases, beginning with the quickest, and stops after any phase that finds mistakes:
//
//  1. It generates Go code from the .proto files (proto.go).
//  2. It checks that the names and code anchors on all pages still match the code. If so, it fills in
//     the generated parts of the lessons and walks (walks.go), the guides (guides.go), the paths (paths.go)
//     and RULES.md (rules.go), and converts the Chinese pages to Simplified Chinese. It also reports English
//     sections that have changed while their translation has not (translations.go).
//  3. It records the demos that a page needs and that have no recording yet (recordings.go).
//
// A lesson is a chapter's README. A walk is a page that leads the reader through the code behind one
// section of the book, as a series of stops that each show a declaration. A guide is any other translated
// page. The companion is the web application that shows all of these.
//
// After changing what a demo shows, name its chapter to record that chapter's demos again:
//
//	go run ./final/course/generate ch06-storage
package main

//go:generate go run -C ../../.. ./final/course/generate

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

// An output maps file names to their generated contents. The names are slash-separated paths relative
// to the project's root.
type output map[string][]byte

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintf(os.Stderr, "%v\nFix the mistakes above, and run the command again.\n", err)
		os.Exit(1)
	}
}

// run generates all files for the project in the current directory, and records the given chapters again.
func run(chapters []string) error {
	for _, generate := range []func(fs.FS) (output, error){protoCode, pages} {
		files, err := generate(os.DirFS("."))
		if err != nil {
			return err
		}
		if err := write(files); err != nil {
			return err
		}
	}
	return updateRecordings(chapters)
}

// pages returns all generated Markdown pages. If any page has mistakes, the result is only an error that
// lists every mistake. The valid pages are withheld too, because they would lose their links to the
// broken ones.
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
