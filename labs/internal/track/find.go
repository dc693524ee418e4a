package track

import (
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/texts"
)

// Find returns the student's node in an upload. A node is a folder with a [NodeFile], wherever that folder is.
// If there is no node, or if there are several that differ, the error is like [lab.Upload.Unclear].
func (g *Grader) Find(u *lab.Upload) (fs.FS, error) {
	if err := u.Err(); err != nil {
		return nil, err
	}

	work := u.NewWork()
	nodes := map[string][]string{} // maps the folder of each node to the paths of its source files
	venvs := map[string][]string{} // has a key for each virtual environment
	for _, f := range u.Files {
		if path.Base(f.Name) == venvFile {
			venvs[path.Dir(f.Name)] = nil
		}
		if path.Base(f.Name) != NodeFile {
			continue
		}
		if err := work.Add(NodeFile, f); err != nil {
			return nil, err
		}
		nodes[path.Dir(f.Name)] = nil
	}
	if len(nodes) == 0 {
		return nil, u.Unclear(texts.NotFound, NodeFile)
	}

	language := g.Languages[nodeLine(work.Files)] // Grade reports an unknown language
	var strays []lab.UploadedFile
	for _, f := range u.Files {
		folder, name, ok := locate(nodes, f.Name)
		_, nameInVenv, _ := locate(venvs, f.Name)
		isLibrary := len(nameInVenv) < len(name) // the environment is inside the node, and not around it
		if isLibrary || !isSource(strings.TrimSuffix(name, ".txt"), language.Files) {
			continue
		}
		if nameOfACopy.MatchString(path.Base(name)) {
			return nil, u.Unclear(texts.LooksLikeACopy, f.Name)
		}
		if !ok {
			strays = append(strays, f)
			continue
		}

		if err := work.Add(name, f); err != nil {
			return nil, err
		}
		if len(work.Files) > 1+maxFiles {
			return nil, u.Unclear(texts.TooLarge, maxFiles, maxBytes>>20)
		}
		if !slices.Contains(nodes[folder], name) { // a zip file can repeat a name many times
			nodes[folder] = append(nodes[folder], name)
		}
	}

	if err := compareCopies(u, work, nodes, strays); err != nil {
		return nil, err
	}
	return work.Files, checkComplete(u, work.Files, language)
}

// nameOfACopy matches the names that browsers, file managers and editors give to a copy of a source file.
var nameOfACopy = regexp.MustCompile(`(?i)\(\d+\)|副本|複製| copy|\.txt$`)

// locate returns the folder of the innermost node that contains a file, and the file's path within that folder. The
// contents of a zip file never belong to a node outside it. If no node contains the file, name is the whole path.
func locate(nodes map[string][]string, file string) (folder, name string, ok bool) {
	for folder = path.Dir(file); ; folder = path.Dir(folder) {
		if _, ok := nodes[folder]; ok {
			return folder, strings.TrimPrefix(file, folder+"/"), true
		}
		if folder == "." || strings.EqualFold(path.Ext(folder), ".zip") {
			return "", file, false
		}
	}
}

// compareCopies returns an error unless all nodes consist of the same files. Strays are the source files outside any
// node. One that has the name of a node's file may be a later correction, so it must not differ from that file.
func compareCopies(u *lab.Upload, work lab.Work, nodes map[string][]string, strays []lab.UploadedFile) error {
	folders := slices.Sorted(maps.Keys(nodes))
	names := slices.Sorted(slices.Values(nodes[folders[0]]))
	for _, folder := range folders[1:] {
		if !slices.Equal(names, slices.Sorted(slices.Values(nodes[folder]))) {
			return u.Unclear(texts.TwoVersions, folders[0], folder)
		}
	}

	for _, f := range strays {
		at := slices.IndexFunc(names, func(name string) bool { return path.Base(name) == path.Base(f.Name) })
		if at < 0 {
			return u.Unclear(texts.OutsideNode, f.Name, NodeFile)
		}
		if err := work.Add(names[at], f); err != nil {
			return err
		}
	}
	return nil
}

// checkComplete returns an error if a node has too many sources, or lacks its main file or a Go package of its own
// that it imports. The last case arises when the files are handed in without their folders.
func checkComplete(u *lab.Upload, tree fs.FS, language Language) error {
	files, err := sources(tree, language.Files...)
	if err != nil {
		return u.Unclear(texts.TooLarge, maxFiles, maxBytes>>20)
	}
	if len(files) == 0 && len(language.Files) > 0 {
		return u.Unclear(texts.NotFound, "*"+language.Files[0])
	}
	if found, _ := fs.Glob(tree, language.Main); language.Main != "" && len(found) == 0 {
		return u.Unclear(texts.NotFound, language.Main)
	}

	for _, imported := range allImports(files) {
		folder, isOwn := strings.CutPrefix(imported, "myetcd/")
		if !isOwn {
			continue
		}
		if _, err := fs.Stat(tree, folder); err != nil {
			return u.Unclear(texts.NotFound, folder)
		}
	}
	return nil
}
