package cli

import (
	"archive/zip"
	"bytes"
	"context"
	"embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"text/template"
	"time"

	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/texts"
	"insideetcd/labs/internal/track"
)

//go:embed gradescope
var gradescopeScripts embed.FS

// gradescopeZip returns the zip file from which Gradescope builds the autograder for a lab. The file
// contains the two scripts that Gradescope runs, the latest commit of the clone at root, and the modules
// that the code depends on. Uncommitted files are left out, so that the teacher's secret key does not
// leak if it is stored in the clone.
func gradescopeZip(ctx context.Context, root, labID string) ([]byte, error) {
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	if err := addScripts(archive, labID, runtime.Version()); err != nil {
		return nil, err
	}
	if err := addCommit(ctx, archive, root); err != nil {
		return nil, err
	}
	if err := addVendor(ctx, archive, root); err != nil {
		return nil, err
	}
	err := archive.Close()
	return packed.Bytes(), err
}

// goRelease matches the name of the release in a version such as "go1.27.2-X:nodwarf5". It does not match a
// development version, such as "go1.28-devel_0123abc".
var goRelease = regexp.MustCompile(`^go1\.\d+(\.|rc)\d+`)

// addScripts adds the scripts that Gradescope runs to archive, filling in the lab's ID and the Go version.
func addScripts(archive *zip.Writer, labID, goVersion string) error {
	values := map[string]any{"Lab": labID, "IsStage": track.IsID(labID), "Go": goRelease.FindString(goVersion)}
	for _, script := range template.Must(template.ParseFS(gradescopeScripts, "gradescope/*")).Templates() {
		header := &zip.FileHeader{Name: script.Name(), Modified: time.Now()}
		header.SetMode(0o755)
		w, err := archive.CreateHeader(header)
		if err != nil {
			return err
		}
		if err := script.Execute(w, values); err != nil {
			return err
		}
	}
	return nil
}

// addCommit adds the source files of the latest Git commit at root to archive, along with a file that
// holds the commit's hash.
func addCommit(ctx context.Context, archive *zip.Writer, root string) error {
	packed, err := commandOutput(ctx, root,
		"git", "archive", "--format=zip", "HEAD", "go.mod", "go.sum", "ch[0-9]*", "final", "labs")
	if err != nil {
		return texts.Errorf(texts.ExportNeedsClone, err)
	}
	commit, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
	if err != nil {
		return err
	}

	w, err := archive.CreateHeader(&zip.FileHeader{Name: module.CommitFile, Modified: time.Now()})
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintln(w, module.Commit(root)); err != nil {
		return err
	}
	return archive.AddFS(commit)
}

// addVendor adds a vendor directory to archive, so that the autograder does not have to download modules.
func addVendor(ctx context.Context, archive *zip.Writer, root string) error {
	scratch, err := os.MkdirTemp("", "labs-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)

	if _, err := commandOutput(ctx, root, "go", "mod", "vendor", "-o", filepath.Join(scratch, "vendor")); err != nil {
		return err
	}
	return archive.AddFS(os.DirFS(scratch))
}

// commandOutput runs a tool in dir and returns its standard output. If the tool fails, the error
// includes its standard error.
func commandOutput(ctx context.Context, dir, tool string, arguments ...string) ([]byte, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, tool, arguments...)
	cmd.Dir = dir
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("labs: %s: %w\n%s", cmd, err, &stderr)
	}
	return out, nil
}
