package lab

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"insideetcd/labs/internal/texts"
)

// A submission is what a student hands in. It is a directory or a zip file in which the files have
// the same paths as in the workspace.

// These limits protect the grader from malicious submissions. A small zip file can expand to
// gigabytes, and a single long name in it can imply thousands of directories.
const (
	maxFileBytes    = 1 << 20 // the size of one file
	maxNameBytes    = 512     // the length of one name in a zip file
	maxPathElements = 200_000 // the total number of path elements in a zip file's names
)

// Submitted returns the paths of all files that are graded.
func (l Lab) Submitted(root string) ([]string, error) {
	files, err := l.Files(root)
	paths := []string{path.Join(l.Folder, l.Mutants.File), path.Join(l.Folder, l.Questions.File)}
	for _, f := range files {
		paths = append(paths, f.Path)
	}
	return paths, err
}

// Pack returns a zip file that contains the graded files of a workspace, ready to be handed in. It does not
// use the clone, so it works even if the clone has changed or is gone.
func Pack(workspace fs.FS, s State) ([]byte, error) {
	if len(s.Files) == 0 {
		return nil, texts.Errorf(texts.NoFilesListed, StateFile)
	}

	files := map[string][]byte{}
	for _, p := range s.Files {
		content, err := ReadFile(workspace, p)
		if err != nil {
			return nil, texts.Errorf(texts.FileMissing, err)
		}
		files[p] = content
	}
	return Zip(files, s)
}

// Zip returns a zipped submission that contains the given files, and a [StateFile] with the parts of s
// that matter for grading.
func Zip(files map[string][]byte, s State) ([]byte, error) {
	state, err := json.Marshal(State{Lab: s.Lab, Commit: s.Commit, Student: s.Student})
	if err != nil {
		return nil, err
	}

	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := addFile(archive, name, files[name]); err != nil {
			return nil, err
		}
	}
	if err := addFile(archive, StateFile, state); err != nil {
		return nil, err
	}
	err = archive.Close()
	return packed.Bytes(), err
}

func addFile(archive *zip.Writer, name string, content []byte) error {
	w, err := archive.Create(name)
	if err == nil {
		_, err = w.Write(content)
	}
	return err
}

// Open opens a submission, which may be a directory or a zip file. Nothing is extracted to disk, and
// symbolic links cannot lead out of a directory. The caller must close the returned Closer.
func Open(name string) (fs.FS, io.Closer, error) {
	if folder, err := os.OpenRoot(name); err == nil {
		return unwrap(folder.FS()), folder, nil
	}

	archive, err := zip.OpenReader(name)
	if err != nil {
		return nil, nil, texts.Errorf(texts.NoSubmission, err)
	}
	if !namesWithinLimits(&archive.Reader) {
		archive.Close()
		return nil, nil, texts.Errorf(texts.NoSubmission, "it has too many file names, or they are too long")
	}
	return unwrap(archive), archive, nil
}

// namesWithinLimits reports whether the directories of a zip file can be listed without using too
// much memory.
func namesWithinLimits(archive *zip.Reader) bool {
	elements := 0
	for _, f := range archive.File {
		if len(f.Name) > maxNameBytes {
			return false
		}
		elements += strings.Count(f.Name, "/") + strings.Count(f.Name, `\`) + 1
	}
	return elements < maxPathElements
}

// unwrap removes one level of wrapping from a submission. If the only entry in files is a workspace
// directory or a zip file, unwrap returns the contents of that entry. Otherwise it returns files
// unchanged. This is needed because students often zip their whole workspace, and learning platforms put
// each upload into a directory of its own.
func unwrap(files fs.FS) fs.FS {
	entries, _ := fs.ReadDir(files, ".") // unreadable files are graded as missing
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		return strings.HasPrefix(e.Name(), ".") || e.Name() == "__MACOSX"
	})
	if len(entries) != 1 {
		return files
	}

	only := entries[0].Name()
	_, errLab := fs.Stat(files, only+"/labs")
	_, errTrack := fs.Stat(files, only+"/node.txt")
	if errLab == nil || errTrack == nil {
		inner, _ := fs.Sub(files, only) // cannot fail, since Stat accepted the name
		return inner
	}

	content, _ := ReadFile(files, only)
	inner, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	if err == nil && namesWithinLimits(inner) {
		return inner
	}
	return files
}

// ReadFile reads a file from a submission. It refuses anything but a regular file of at most 1 MiB.
func ReadFile(files fs.FS, name string) ([]byte, error) {
	info, err := fs.Stat(files, name)
	if err != nil {
		return nil, err
	}
	if size := info.Size(); !info.Mode().IsRegular() || size < 0 || size > maxFileBytes {
		return nil, fmt.Errorf("%s is not a regular file of at most %d bytes", name, maxFileBytes)
	}

	// A zip file cannot cheat by understating the size, because package zip stops at the stated size.
	return fs.ReadFile(files, name)
}
