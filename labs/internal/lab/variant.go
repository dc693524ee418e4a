package lab

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"insideetcd/labs/internal/overlay"
	"insideetcd/labs/internal/texts"
)

// Variant is a task in which one rule differs from the reference, by numbers that differ between students.
// So a copy of the reference does not solve it. Without numbers its tests expect the rule of the reference.
type Variant struct {
	Task
	Parameters map[string]Range `json:"parameters"`
	Solution   []Edit           `json:"solution"` // turns the reference into a solution
}

// Range has the lowest and the highest value of a parameter.
type Range struct{ Min, Max int }

// Edit replaces a text in a file, as a planted bug does. In Replace, {name} stands for a parameter.
type Edit struct{ File, Find, Replace string }

// Values has a number for each parameter of a variant.
type Values map[string]int

// String lists the values by name.
func (v Values) String() string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(v)) {
		all = append(all, fmt.Sprintf("%s = %d", name, v[name]))
	}
	return strings.Join(all, ", ")
}

// Assign lets the tests of the variant expect these values. Their file has a variable for each.
func (l Lab) Assign(o *overlay.Overlay, values Values) error {
	if len(values) > 0 && !l.Variant.accepts(values) {
		return texts.Errorf(texts.WrongValues, values, l.ID)
	}
	for name, value := range values {
		declaration := "var " + name + " = "
		err := o.Replace(l.Folder+"/variant_test.go", declaration+"0", declaration+strconv.Itoa(value))
		if err != nil {
			return err
		}
	}
	return nil
}

func (v Variant) accepts(values Values) bool {
	return maps.EqualFunc(v.Parameters, values, func(r Range, n int) bool { return r.Min <= n && n <= r.Max })
}

// Solve changes the reference in o so that it follows the variant with these values.
func (v Variant) Solve(o *overlay.Overlay, values Values) error {
	for _, e := range v.Solution {
		for name, value := range values {
			e.Replace = strings.ReplaceAll(e.Replace, "{"+name+"}", strconv.Itoa(value))
		}
		if err := o.Replace(e.File, e.Find, e.Replace); err != nil {
			return err
		}
	}
	return nil
}
