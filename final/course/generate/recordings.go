package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/final/course/walk"
)

// A recording is the saved output of a demo. The companion does not start other programs, so it plays back
// recordings instead of running the demos. Some demos are recorded with a deliberate (planted) bug in the
// code. A page refers to a recording with a cue, which is a Markdown comment that names a demo and a moment
// in that demo.
//
// A demo must produce the same recording on every run, and must leave out details that change with unrelated
// edits, such as line numbers. .ci/run checks this by recording the demos again.
type recording struct {
	file    string
	chapter string
	cue     string   // the file and line of the first cue that needs the recording
	command []string // the arguments for "go run"
	bug     string   // the ID of the planted bug, if there is one
}

// updateRecordings makes the recordings that are missing, and removes those that no page needs. It records
// a demo again only if the demo belongs to one of the given chapters.
func updateRecordings(chapters []string) error {
	needed, err := neededRecordings()
	if err != nil {
		return err
	}
	for _, chapter := range chapters {
		if !slices.ContainsFunc(needed, func(r recording) bool { return r.chapter == chapter }) {
			return fmt.Errorf("%q has no recordings: name a chapter's folder, such as ch06-storage", chapter)
		}
	}

	saved, _ := fs.Glob(os.DirFS("."), walk.RecordingFile("ch*", "*")) // the pattern is well-formed
	for _, file := range saved {
		if slices.ContainsFunc(needed, func(r recording) bool { return r.file == file }) {
			continue
		}
		if err := os.Remove(file); err != nil {
			return err
		}
		fmt.Println("removed", file)
	}

	return recordAll(slices.DeleteFunc(needed, func(r recording) bool {
		return slices.Contains(saved, r.file) && !slices.Contains(chapters, r.chapter)
	}))
}

// recordAll makes the recordings concurrently, and returns the errors of all that failed.
func recordAll(all []recording) error {
	errs := make([]error, len(all))
	var workers errgroup.Group
	workers.SetLimit(runtime.NumCPU())
	for i, r := range all {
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

	var all []recording
	for _, w := range walks {
		for _, cue := range w.Cues {
			r := recording{
				file:    walk.RecordingFile(cue.Chapter, cmp.Or(cue.Bug, cue.Script)),
				chapter: cue.Chapter,
				cue:     fmt.Sprintf("%s:%d", w.File(), cue.Line),
				bug:     cue.Bug,
			}

			// The companion runs chapter 2's scripts itself, unless they need a planted bug.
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

// record runs the demo and saves its output.
func (r recording) record() error {
	var stderr strings.Builder
	cmd := exec.Command("go", append([]string{"run"}, r.command...)...)
	cmd.Stderr = &stderr
	text, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("%w\n%s", err, &stderr)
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
