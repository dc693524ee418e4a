package main

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/final/course/planted"
	"insideetcd/final/course/walk"
)

// stampsFile has a line for each [recording], called its stamp. The stamp is a checksum of the recording
// and all its inputs, so a recording is up to date as long as its stamp is in the file. The file is
// committed, which means that a new clone has nothing to record. To record everything again, delete it.
const stampsFile = "final/course/generate/recordings.sum"

// A recording is the saved output of a scene, which is a small demo program. The project's web application
// does not start other programs, so it plays back recordings instead of running the scenes. Some scenes
// are recorded with a deliberate (planted) bug in the code. A documentation page refers to a recording
// with a cue, which is a Markdown comment that names a scene and a moment in that scene.
type recording struct {
	file    string
	cue     string   // the file and line of the first cue that needs the recording
	command []string // the arguments for "go run"
	bug     string   // the ID of the planted bug, if there is one
	inputs  []byte   // a checksum of the chapter's source code, followed by the bug's definition
}

// updateRecordings reruns each demo scene whose [recording] is out of date, and saves the new output.
func updateRecordings() error {
	all, err := neededRecordings()
	if err != nil {
		return err
	}
	stamps, _ := os.ReadFile(stampsFile) // without the file, every recording is out of date
	stale := slices.DeleteFunc(slices.Clone(all), func(r recording) bool { return bytes.Contains(stamps, r.stamp()) })
	if len(stale) > 0 {
		fmt.Printf("The pages are done. Recordings to bring up to date: %d. This can take a few minutes.\n", len(stale))
	}
	if err := recordAll(stale); err != nil {
		return err
	}

	stamps = nil
	for _, r := range all {
		stamps = append(stamps, r.stamp()...)
	}
	return write(output{stampsFile: stamps})
}

// recordAll makes the recordings concurrently, and returns the errors of all that failed.
func recordAll(stale []recording) error {
	errs := make([]error, len(stale))
	var workers errgroup.Group
	workers.SetLimit(runtime.NumCPU())
	for i, r := range stale {
		workers.Go(func() error {
			if err := r.record(); err != nil {
				errs[i] = fmt.Errorf("%s: go run %s: %w", r.cue, strings.Join(r.command, " "), err)
			}
			return nil
		})
	}
	_ = workers.Wait() // the errors are in errs, so that all of them are reported
	return errors.Join(errs...)
}

// neededRecordings returns every [recording] that a [walk.Cue] in the documentation refers to.
func neededRecordings() ([]recording, error) {
	walks, err := walk.Read(os.DirFS("."), lang.English)
	if err != nil {
		return nil, err
	}
	bugs, err := planted.ByID(os.DirFS("."))
	if err != nil {
		return nil, err
	}

	var all []recording
	sources := map[string][]byte{}
	for _, w := range walks {
		for _, cue := range w.Cues {
			if sources[cue.Chapter] == nil {
				sources[cue.Chapter], err = sourceSum(cue.Chapter)
				if err != nil {
					return nil, err
				}
			}

			bug := bugs[cue.Bug]
			r := recording{
				file:   walk.RecordingFile(cue.Chapter, cmp.Or(cue.Bug, cue.Script)),
				cue:    fmt.Sprintf("%s:%d", w.File(), cue.Line),
				bug:    cue.Bug,
				inputs: slices.Concat(sources[cue.Chapter], []byte(bug.Path()+bug.Find+bug.Replace)),
			}

			// The companion web app runs chapter 2's scripts itself, unless they need a planted bug.
			playedLive := cue.Paragraph > 0 && cue.Bug == ""
			listed := slices.ContainsFunc(all, func(other recording) bool { return other.file == r.file })
			if playedLive || listed {
				continue
			}

			r.command, err = commandOf(cue)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", r.cue, err)
			}
			all = append(all, r)
		}
	}
	return all, nil
}

// commandOf returns the "go run" arguments that produce the [recording] for cue.
func commandOf(cue walk.Cue) ([]string, error) {
	command := []string{"./" + cue.Chapter, cue.Script, "-frames"}
	if cue.Paragraph > 0 {
		demo, err := scenario.DemoOf(cue.Script, cue.Paragraph)
		if err != nil {
			return nil, err
		}
		command = []string{"./" + cue.Chapter, "record", demo.Name}
	}
	if cue.Bug != "" {
		command = append([]string{"./labs", "without", cue.Bug}, command...)
	}
	return command, nil
}

// listSources is a template for go list. For a package of this project, it prints the files that are
// compiled or embedded, one per line.
const listSources = `{{if and .Module .Module.Main}}{{range .GoFiles}}{{$.Dir}}/{{.}}
{{end}}{{range .EmbedFiles}}{{$.Dir}}/{{.}}
{{end}}{{end}}`

// sourceSum returns a checksum of the code that a chapter's program is built from. Third-party modules
// are represented only by go.mod, which pins their versions.
func sourceSum(chapter string) ([]byte, error) {
	list := exec.Command("go", "list", "-deps", "-f", listSources, "./"+chapter)
	list.Env = append(os.Environ(), "GOOS=linux", "GOARCH=amd64") // so that every system gets the same sum
	files, err := outputOf(list)
	if err != nil {
		return nil, fmt.Errorf("listing the files of %s: %w", chapter, err)
	}

	sum := sha256.New()
	for file := range strings.Lines("go.mod\n" + string(files)) {
		text, err := os.ReadFile(strings.TrimSpace(file))
		if err != nil {
			return nil, err
		}
		sum.Write(text)
	}
	return sum.Sum(nil), nil
}

// record runs the demo scene and saves its output.
func (r recording) record() error {
	text, err := outputOf(exec.Command("go", append([]string{"run"}, r.command...)...))
	if err != nil {
		return err
	}
	var picture struct{ Failure string }
	if err := json.Unmarshal(text, &picture); err != nil {
		return err
	}
	if picture.Failure != "" && r.bug == "" { // with a planted bug, a failure is not an error
		return errors.New(picture.Failure)
	}
	return write(output{r.file: text})
}

// stamp returns the line of [stampsFile] that matches the recording as it is on disk.
func (r recording) stamp() []byte {
	text, _ := os.ReadFile(r.file) // a missing file matches no stamp
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %s %s", r.command, r.inputs, text))
	return fmt.Appendf(nil, "%s %x\n", r.file, sum[:6])
}

// outputOf runs cmd and returns its standard output. If the command fails, the returned error includes
// what the command wrote to standard error.
func outputOf(cmd *exec.Cmd) ([]byte, error) {
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%w\n%s", err, &stderr)
	}
	return out, nil
}
