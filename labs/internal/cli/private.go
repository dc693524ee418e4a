package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/texts"
)

// addPrivate adds the teacher's own tests and planted bugs, which are in the directory named by private.
// It makes a copy of the project, and then copies that directory on top of the copy. The rest of the command
// runs in the copy. If private is empty, addPrivate does nothing.
//
// A build overlay would not be enough, because it affects only the compiler, and not the code that reads
// lab.json or the planted bugs. The copy always has the same path, so that cached builds and saved
// results remain valid.
func (p *program) addPrivate(private string) error {
	if private == "" {
		return nil
	}
	if _, err := os.Stat(filepath.Join(private, "labs")); err != nil {
		return texts.Errorf(texts.NoPrivate, private)
	}
	clone, err := p.clone()
	if err != nil {
		return err
	}

	// Replace any previous copy, but keep its cache.
	p.root = p.cache("private")
	old, _ := os.ReadDir(p.root) // the directory does not exist the first time
	for _, e := range old {
		if e.Name() == ".cache" {
			continue
		}
		if err := os.RemoveAll(filepath.Join(p.root, e.Name())); err != nil {
			return err
		}
	}
	for _, from := range []string{clone, private} {
		if err := copyOver(p.root, from); err != nil {
			return err
		}
	}

	labs, err := lab.Load(p.root)
	if err != nil {
		return err
	}
	for _, l := range labs {
		if l.Points() != 100 {
			return texts.Errorf(texts.NotHundred, l.ID, l.Points())
		}
	}
	return os.WriteFile(filepath.Join(p.root, module.CommitFile), []byte(module.Commit(clone)), 0o644)
}

// copyOver copies a directory tree, except for hidden files and directories. Unlike [os.CopyFS], it
// overwrites existing files.
func copyOver(to, from string) error {
	return fs.WalkDir(os.DirFS(from), ".", func(name string, d fs.DirEntry, err error) error {
		hidden := name != "." && strings.HasPrefix(filepath.Base(name), ".")
		switch {
		case err != nil:
			return err
		case d.IsDir() && hidden:
			return fs.SkipDir
		case d.IsDir():
			return os.MkdirAll(filepath.Join(to, name), 0o755)
		case hidden || !d.Type().IsRegular():
			return nil
		}

		content, err := os.ReadFile(filepath.Join(from, name))
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(to, name), content, 0o644)
	})
}
