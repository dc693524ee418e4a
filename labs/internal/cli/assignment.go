package cli

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"

	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/overlay"
	"insideetcd/labs/internal/texts"
)

// addAssignment gives a workspace the variant that start would have given it. The learner's files stay.
func (p *program) addAssignment(file string) error {
	l, state, err := p.workspace()
	if err != nil {
		return err
	}
	a, err := course.ReadAssignment(file, l.ID)
	if err != nil {
		return err
	}
	state.Student, state.Values = a.Student, a.Labs[l.ID]
	state.Done = slices.DeleteFunc(state.Done, func(id string) bool { return id == l.Variant.ID || id == l.Checkpoint().ID })
	o, tests := overlay.New(state.Clone), l.Folder+"/variant_test.go"
	if err := l.Assign(o, state.Values); err != nil {
		return err
	}
	content, _ := o.Read(tests) // Assign has put it there
	if err := cmp.Or(os.WriteFile(filepath.Join(p.root, tests), content, 0o644), state.Write(p.root)); err != nil {
		return err
	}
	p.say(texts.AssignmentAdded, state.Student, state.Values)
	return nil
}
