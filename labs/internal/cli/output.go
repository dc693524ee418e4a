package cli

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"insideetcd/labs/internal/atomicfile"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/texts"
	"insideetcd/labs/internal/track"
)

// This file handles the -o flag of every command, so that a wrong name or a full disk destroys nobody's work.

// prepareOutput checks that a command may write to file, and returns a function that writes it. Commands call it
// before they begin their work, which can take an hour. The inputs are the files and folders that the command reads.
func (p *program) prepareOutput(file string, inputs ...string) (save func([]byte) error, err error) {
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		// A device or a pipe cannot be replaced.
		return func(content []byte) error { return os.WriteFile(file, content, 0o644) }, nil
	}

	target, info, undo, err := atomicfile.Probe(file, 0o644)
	if err != nil {
		return nil, texts.Errorf(texts.CannotWrite, file, err)
	}
	defer undo()

	if isStdout(info) {
		// If this file were replaced, whatever else is printed would be lost.
		return func(content []byte) error {
			_, err := os.Stdout.Write(content)
			return err
		}, nil
	}

	if strings.EqualFold(filepath.Base(target), course.DecisionsFile) || filepath.Ext(target) == ".go" ||
		course.LooksLikeKey(target) {
		return nil, texts.Errorf(texts.OutputIsPrecious, file)
	}
	for _, input := range append(inputs, p.workFiles()...) {
		if contains(input, info) {
			return nil, texts.Errorf(texts.OutputIsInput, file, input)
		}
	}

	return func(content []byte) error { return atomicfile.Write(file, content, 0o644) }, nil
}

func isStdout(file fs.FileInfo) bool {
	stdout, _ := os.Stdout.Stat()
	return os.SameFile(file, stdout)
}

// wouldReplace reports whether writing the output to file would replace an earlier file.
func wouldReplace(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode().IsRegular() && !isStdout(info)
}

// keepCopy copies the earlier file that the output would replace, if there is one, and says where the copy is.
func (p *program) keepCopy(file string) error {
	if !wouldReplace(file) {
		return nil
	}

	path, err := atomicfile.KeepCopy(file)
	if err != nil {
		return texts.Errorf(texts.NotCopied, file, err)
	}
	p.say(texts.Copied, path)
	return nil
}

// workFiles returns the paths of the files that hold a student's work and progress. Some of them may not exist.
func (p *program) workFiles() (paths []string) {
	// Outside a workspace of the track, these calls fail and find no sources.
	tree := os.DirFS(p.root)
	state, _ := lab.ReadState(tree)
	languages, _ := track.ReadLanguages(state.Clone)
	_, sources, _ := languages.Sources(tree)

	names := append(state.Files, lab.StateFile, track.NodeFile, "go.mod")
	for _, name := range slices.AppendSeq(names, maps.Keys(sources)) {
		paths = append(paths, filepath.Join(p.root, name))
	}
	return paths
}

// withEntries returns dir and the paths of its entries, for a command that follows the symbolic links among them.
func withEntries(dir string) []string {
	paths := []string{dir}
	entries, _ := os.ReadDir(dir) // the command reports this error when it reads the folder
	for _, e := range entries {
		paths = append(paths, filepath.Join(dir, e.Name()))
	}
	return paths
}

// contains reports whether path is the given file, or a folder that holds it at any depth. It does not follow the
// symbolic links in a folder, because those in a submission could lead anywhere.
func contains(path string, file fs.FileInfo) bool {
	info, _ := os.Stat(path)
	entries, _ := os.ReadDir(path) // only a folder has entries
	return os.SameFile(info, file) || slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return e.Type() != fs.ModeSymlink && contains(filepath.Join(path, e.Name()), file)
	})
}
