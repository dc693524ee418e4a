package lab

import (
	"fmt"
	"path"
	"regexp"

	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/cutter"
)

// Part is a statement or a condition in one of a task's functions.
type Part struct {
	Name string // its position and source text, as returned by cutter.Optional
	Task Task
}

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

// Optional rewrites the lab's functions in o so that any one of their statements or conditions can be
// skipped at run time, and returns the list of those parts. To skip a part, pass its name as the last
// command-line argument of the test binary.
func (l Lab) Optional(o *overlay.Overlay) (parts []Part, err error) {
	files, err := l.Files(o.Root)
	if err != nil {
		return nil, err
	}

	for _, f := range files {
		src, err := o.Read(f.Path)
		if err != nil {
			return nil, err
		}

		for _, t := range l.Tasks {
			for _, function := range f.FunctionsOf(t.ID) {
				var names []string
				if src, names, err = cutter.Optional(src, function); err != nil {
					return nil, err
				}
				for _, name := range names {
					parts = append(parts, Part{Name: name, Task: t})
				}
			}
		}
		o.Put(f.Path, src)

		// Declare the variable that the rewritten functions consult.
		const declaration = "%s\nimport \"os\"\nvar %s = os.Args[len(os.Args)-1]\n"
		o.Put(path.Dir(f.Path)+"/zz_omitted.go", fmt.Appendf(nil, declaration, packageClause.Find(src), cutter.Omitted))
	}
	return parts, nil
}
