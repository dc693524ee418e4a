// Tours writes the walks as tours for an editor: .tours/ has one file for each chapter and language, in the
// format of CodeTour, an extension of Visual Studio Code. Run it in the top folder after a change of a walk:
//
//	go run ./ch01-intro/cmd/tours
//	go run ./ch01-intro/cmd/tours -check    only compares
package main

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

func main() {
	check := flag.Bool("check", false, "write nothing, and fail if a tour is not what the walks say")
	flag.Parse()
	if err := update(".", *check); err != nil {
		fmt.Fprintln(os.Stderr, "tours:", err)
		os.Exit(1)
	}
}

// update writes the tours of the repository at top that have changed. With check it reports the first of them.
func update(top string, check bool) error {
	files, err := generate(os.DirFS(top))
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		file := filepath.Join(top, ".tours", name)
		if old, _ := os.ReadFile(file); bytes.Equal(old, files[name]) {
			continue
		}
		if check {
			return fmt.Errorf("%s is not what the walks say: go run ./ch01-intro/cmd/tours", file)
		}
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(file, files[name], 0o644); err != nil {
			return err
		}
		fmt.Println("wrote", file)
	}
	return nil
}
