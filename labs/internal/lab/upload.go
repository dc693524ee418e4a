package lab

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing/fstest"
	"unicode/utf8"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/texts"

	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// An Upload is a submission as it reaches the teacher, with whatever the student or a learning platform has
// wrapped around the work. It is a flat list of files, in which a zip file appears as a folder. [Lab.Find] and
// package track search that list for the work. An Upload is not safe for concurrent use.
type Upload struct {
	// Files lists the files of the upload. It leaves out hidden files and folders, except for [StateFile].
	Files []UploadedFile

	// State holds the lab, the commit and the student that the upload's state files name. A field is empty if
	// those files disagree about it.
	State State

	source    io.Closer
	problem   error  // the first reason why a part of the upload could not be listed
	elements  int    // the number of path elements that have been listed
	bytesRead uint64 // the total size of the files that have been read
}

// An UploadedFile is one file of an [Upload].
type UploadedFile struct {
	Name string // a slash-separated path in UTF-8, which has no ".." elements

	read func() ([]byte, error)
}

// Open lists a submission, which may be a directory or a zip file. Nothing is extracted to disk, and symbolic
// links cannot lead out of a directory. If the submission cannot be read completely, [Upload.Err] says why. The
// caller must close the Upload in either case.
func Open(name string) *Upload {
	u := &Upload{}
	if folder, err := os.OpenRoot(name); err == nil {
		u.source = folder
		u.addFolder(folder, ".")
	} else if archive, err := zip.OpenReader(name); err == nil {
		u.source = archive
		u.addZip(&archive.Reader, ".")
	} else {
		u.fail(texts.CannotUnpack, filepath.Base(name), err)
	}

	u.openArchives()
	u.readState()
	return u
}

// Close closes the directory or the zip file.
func (u *Upload) Close() {
	if u.source != nil {
		u.source.Close()
	}
}

// Err returns an error like [Upload.Unclear] if a part of the upload could not be listed. Such an upload must
// not be graded, because that part may hold another version of the work.
func (u *Upload) Err() error {
	if u.problem == nil {
		return nil
	}
	return texts.Errorf(texts.Unclear, u.problem, u.contents())
}

// Unclear returns an error that matches texts.Unclear (see [texts.Is]). It gives the reason why the student's work
// could not be identified, and lists the files of the upload.
func (u *Upload) Unclear(reason lang.Text, args ...any) error {
	return texts.Errorf(texts.Unclear, texts.Errorf(reason, args...), u.contents())
}

func (u *Upload) fail(reason lang.Text, args ...any) {
	u.problem = cmp.Or(u.problem, texts.Errorf(reason, args...))
}

// contents lists the files for a message. If there are many, it lists those that are closest to the top.
func (u *Upload) contents() string {
	const maxListed = 20
	byDepth := func(a, b UploadedFile) int { return strings.Count(a.Name, "/") - strings.Count(b.Name, "/") }
	files := slices.SortedStableFunc(slices.Values(u.Files), byDepth)

	var names []string
	for _, f := range files[:min(len(files), maxListed)] {
		names = append(names, fmt.Sprintf("%q", f.Name))
	}
	if len(files) > maxListed {
		names = append(names, "…")
	}
	return cmp.Or(strings.Join(names, ", "), "–")
}

// admit counts a name toward the limits, and reports whether the listing may continue.
func (u *Upload) admit(name string) bool {
	u.elements += strings.Count(name, "/") + strings.Count(name, `\`) + 1
	if len(name) > maxNameBytes || u.elements >= maxPathElements {
		u.fail(texts.TooManyNames)
		return false
	}
	return true
}

// isHidden reports whether a file or folder belongs to a tool or an operating system, and not to the student.
func isHidden(element string) bool {
	return (strings.HasPrefix(element, ".") && element != StateFile) || element == "__MACOSX"
}

// add lists a file under the given folder, unless it is hidden.
func (u *Upload) add(folder, name string, read func() ([]byte, error)) {
	// Each element may have its own encoding. Backslashes are replaced only after decoding, because the second byte
	// of a GBK character can look like one.
	elements := strings.Split(name, "/")
	for i, element := range elements {
		elements[i] = strings.ReplaceAll(string(ToUTF8([]byte(element))), `\`, "/")
	}

	name = path.Clean("/" + strings.Join(elements, "/"))[1:]
	if name != "" && !slices.ContainsFunc(strings.Split(name, "/"), isHidden) {
		u.Files = append(u.Files, UploadedFile{Name: path.Join(folder, name), read: read})
	}
}

// addFolder lists the files in dir and below. It cannot use [fs.WalkDir], because package fs rejects names that
// are not valid UTF-8.
func (u *Upload) addFolder(root *os.Root, dir string) {
	folder, err := root.Open(dir)
	if err != nil {
		u.fail(texts.CannotRead, dir, err)
		return
	}
	entries, err := folder.ReadDir(-1)
	folder.Close()
	if err != nil {
		u.fail(texts.CannotRead, dir, err)
	}

	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	for _, e := range entries {
		name := path.Join(dir, e.Name())
		if !u.admit(name) {
			return
		}
		if !e.IsDir() {
			u.add(".", name, func() ([]byte, error) { return u.readFromFolder(root, name) })
		} else if !isHidden(e.Name()) {
			u.addFolder(root, name)
		}
	}
}

// addZip lists the files of an archive under the given folder. It does not use the archive as an [fs.FS], which
// would reject names that are not valid UTF-8, and would hide all but one of several files with the same name.
func (u *Upload) addZip(archive *zip.Reader, folder string) {
	for _, f := range archive.File {
		if !u.admit(strings.TrimPrefix(folder+"/"+f.Name, "./")) {
			return
		}
		if !f.Mode().IsDir() && !strings.HasSuffix(f.Name, `\`) {
			u.add(folder, f.Name, func() ([]byte, error) { return u.readFromZip(f) })
		}
	}
}

// archiveSuffix matches the names of archives. Only zip files can be read.
var archiveSuffix = regexp.MustCompile(`(?i)(\.tar)?\.(zip|rar|7z|tar|t?gz|bz2|xz|zst)$`)

// TrimArchiveSuffix returns name without an ending such as ".zip" or ".tar.gz".
func TrimArchiveSuffix(name string) string { return archiveSuffix.ReplaceAllString(name, "") }

// isArchive reports whether f is an archive that may contain work. The project's test data, which is part of every
// lab's workspace, does not count.
func (f UploadedFile) isArchive() bool {
	return archiveSuffix.MatchString(f.Name) && !strings.Contains("/"+f.Name, "/testdata/")
}

// openArchives adds the contents of the zip files in the upload. It does not open the archives inside those zip
// files, because an archive can contain itself.
func (u *Upload) openArchives() {
	outer := len(u.Files)
	for _, f := range u.Files[:outer] {
		if !f.isArchive() {
			continue
		}
		if err := u.openZip(f); err != nil {
			u.fail(texts.CannotUnpack, f.Name, err)
		}
	}

	for _, f := range u.Files[outer:] {
		if f.isArchive() {
			u.fail(texts.NestedArchive, f.Name)
		}
	}
}

func (u *Upload) openZip(f UploadedFile) error {
	content, err := f.read()
	if err != nil {
		return err
	}
	archive, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return err
	}
	u.addZip(archive, f.Name)
	return nil
}

// readState sets u.State. It skips state files that cannot be read, because a submission does not need one.
func (u *Upload) readState() {
	var labs, commits, students []string
	for _, f := range u.Files {
		if path.Base(f.Name) != StateFile {
			continue
		}
		var s State
		text, err := f.text()
		if err == nil && json.Unmarshal(text, &s) == nil {
			labs = append(labs, s.Lab)
			commits = append(commits, s.Commit)
			students = append(students, s.Student)
		}
	}
	u.State = State{Lab: agreed(labs), Commit: agreed(commits), Student: agreed(students)}
}

// agreed returns the value that all non-empty values have, ignoring case, or "" if they differ.
func agreed(values []string) (result string) {
	for _, value := range values {
		result = cmp.Or(result, value)
		if value != "" && !strings.EqualFold(value, result) {
			return ""
		}
	}
	return result
}

// reserve counts size bytes toward the limit on reading. It returns an error if the file must not be read.
func (u *Upload) reserve(info fs.FileInfo, size uint64) error {
	if err := checkFile(info.Name(), info); err != nil {
		return err
	}
	if size > maxUploadBytes-u.bytesRead {
		return fmt.Errorf("at most %d bytes of a submission are read", maxUploadBytes)
	}
	u.bytesRead += size
	return nil
}

func (u *Upload) readFromFolder(root *os.Root, name string) ([]byte, error) {
	info, err := root.Stat(name)
	if err != nil {
		return nil, err
	}
	if err := u.reserve(info, uint64(info.Size())); err != nil {
		return nil, err
	}
	return root.ReadFile(name)
}

func (u *Upload) readFromZip(f *zip.File) ([]byte, error) {
	// The compressed size counts too, because many entries can share one long stream that expands to nothing.
	if err := u.reserve(f.FileInfo(), max(f.UncompressedSize64, f.CompressedSize64)); err != nil {
		return nil, err
	}
	r, err := f.Open()
	if err != nil {
		return nil, err
	}
	defer r.Close()

	// A zip file cannot cheat by understating the size, because package zip stops at the stated size.
	return io.ReadAll(r)
}

// declaresEncoding matches a Python file that names its own encoding, and would be misread in any other.
var declaresEncoding = regexp.MustCompile(`\A(.*\n)?[ \t]*#.*coding[:=]`)

// text returns the text of a file in UTF-8, with no byte order mark, and with Unix line endings. It refuses
// anything but a regular file within the limits.
func (f UploadedFile) text() ([]byte, error) {
	text, err := f.read()
	if err != nil {
		return nil, err
	}
	if path.Ext(f.Name) != ".py" || !declaresEncoding.Match(text) {
		text = ToUTF8(text)
	}
	return bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), nil
}

// ToUTF8 decodes text as its byte order mark says. Without such a mark, it takes anything that is not valid UTF-8
// for GBK. That garbles the comments of a file in another encoding, such as Big5, but the file still compiles.
func ToUTF8(text []byte) []byte {
	encoding := unicode.UTF8
	if !utf8.Valid(text) {
		encoding = simplifiedchinese.GBK
	}
	decoded, _, _ := transform.Bytes(unicode.BOMOverride(encoding.NewDecoder()), text) // invalid bytes are replaced
	return decoded
}

// A Work collects the files of an upload that are graded, under the paths that they have in a workspace.
type Work struct {
	Files fstest.MapFS

	upload  *Upload
	origins map[string]string // maps each path in Files to the name of the uploaded file
}

// NewWork returns an empty Work to which the files of u can be added.
func (u *Upload) NewWork() Work {
	return Work{Files: fstest.MapFS{}, upload: u, origins: map[string]string{}}
}

// Add adds f under the given path. It returns an error like [Upload.Unclear] if f cannot be read, or if a file with
// different text already has that path. Only the student can say which of two versions is meant.
func (w Work) Add(name string, f UploadedFile) error {
	text, err := f.text()
	if err != nil {
		return w.upload.Unclear(texts.CannotRead, f.Name, err)
	}

	if first, ok := w.Files[name]; !ok {
		w.Files[name] = &fstest.MapFile{Data: text}
		w.origins[name] = f.Name
	} else if !bytes.Equal(first.Data, text) {
		return w.upload.Unclear(texts.TwoVersions, w.origins[name], f.Name)
	}
	return nil
}
