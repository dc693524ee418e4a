package lab

import (
	"fmt"
	"path"
	"regexp"

	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/overlay"
)

// Part is a statement or a condition in a function of a task.
type Part struct {
	Name string // see cutter.Optional
	Task Task
}

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

// Optional changes the lab's functions in o, so that they leave out the part which the last argument of the
// process names.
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
		const declaration = "%s\nimport \"os\"\nvar %s = os.Args[len(os.Args)-1]\n"
		o.Put(path.Dir(f.Path)+"/zz_omitted.go", fmt.Appendf(nil, declaration, packageClause.Find(src), cutter.Omitted))
	}
	return parts, nil
}
