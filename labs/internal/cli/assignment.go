package cli

import (
	"os"
	"path/filepath"
	"slices"

	"insideetcd/ch01-intro/support/overlay"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/texts"
)

// addAssignment applies an assignment file from the teacher to an existing workspace, as if the file had
// been passed to the start command. It does not touch the student's own files.
func (p *program) addAssignment(file string) error {
	if p.isTrack {
		return texts.Errorf(texts.OnlyForLabs, "-assignment")
	}
	l, state, err := p.workspace()
	if err != nil {
		return err
	}
	a, err := course.ReadAssignment(file, l.ID)
	if err != nil {
		return err
	}
	state.Student = a.Student
	state.Values = a.Labs[l.ID]

	// The variant task and the checkpoint depend on the assignment's values, so they must be checked again.
	state.Done = slices.DeleteFunc(state.Done, func(id string) bool {
		return id == l.Variant.ID || id == l.Checkpoint().ID
	})

	o := overlay.New(state.Clone)
	if err := l.Assign(o, state.Values); err != nil {
		return err
	}
	tests := l.Folder + "/variant_test.go"
	content, _ := o.Read(tests) // cannot fail, since Assign put the file there
	if err := os.WriteFile(filepath.Join(p.root, tests), content, 0o644); err != nil {
		return err
	}
	if err := state.Write(p.root); err != nil {
		return err
	}

	p.say(texts.AssignmentAdded, state.Student, state.Values)
	return nil
}
