package e2e

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
)

// A Side says whether a program is Debian's or ours.
type Side int

// These are the two sides of every comparison.
const (
	Debian Side = iota
	Ours
)

// String returns the possessive that goes before a program's name, as in "our etcd".
func (s Side) String() string { return [...]string{"Debian's", "our"}[s] }

// A Combo is a combination of one side's etcdctl with one side's server.
type Combo struct{ Client, Server Side }

// Reference is the combination with which the others are compared.
var Reference = Combo{Client: Debian, Server: Debian}

// String describes the combination for use in messages.
func (c Combo) String() string { return fmt.Sprintf("%s etcdctl on %s etcd", c.Client, c.Server) }

// An Axis selects one of the two programs in a combination. To compare along an axis is to swap that
// program while keeping the other one the same.
type Axis int

// These axes select the server and etcdctl, respectively.
const (
	ServerAxis Axis = iota
	ClientAxis
)

// String returns the plural name of the programs that the axis selects.
func (a Axis) String() string { return [...]string{"servers", "etcdctl programs"}[a] }

// side returns whose program c uses on axis a.
func (c Combo) side(a Axis) Side {
	if a == ServerAxis {
		return c.Server
	}
	return c.Client
}

// with returns a copy of c that uses side s on axis a.
func (c Combo) with(a Axis, s Side) Combo {
	if a == ServerAxis {
		c.Server = s
	} else {
		c.Client = s
	}
	return c
}

// Programs holds the paths of the binaries under test. Both arrays are indexed by [Side].
type Programs struct{ Etcd, Etcdctl [2]string }

// Axes returns the axes along which the scenario is worth comparing. It leaves out the server if the
// scenario has none, and etcdctl if no step calls it.
func (s Scenario) Axes() (axes []Axis) {
	if !s.NoServer {
		axes = append(axes, ServerAxis)
	}
	if slices.ContainsFunc(s.Steps, Step.callsEtcdctl) {
		axes = append(axes, ClientAxis)
	}
	return axes
}

// Combos returns the combinations in which the scenario runs, beginning with the reference.
func (s Scenario) Combos() []Combo {
	combos := []Combo{Reference}
	for _, axis := range s.Axes() {
		for _, c := range slices.Clone(combos) {
			combos = append(combos, c.with(axis, Ours))
		}
	}
	return combos
}

// Played is the result of running a scenario in one combination. Its fields are the results of [Run].
type Played struct {
	Transcript Transcript
	Log        string // the server's log
	Err        error  // non-nil if the run could not be completed
}

// PlayAll runs a scenario in all its combinations concurrently. Each run gets its own server, and its
// own directory from newDir.
func PlayAll(s Scenario, p Programs, newDir func() string) map[Combo]Played {
	results := map[Combo]Played{}
	var mu sync.Mutex
	var runs sync.WaitGroup
	for _, combo := range s.Combos() {
		dir := newDir()
		runs.Go(func() {
			var r Played
			r.Transcript, r.Log, r.Err = Run(s, p.Etcd[combo.Server], p.Etcdctl[combo.Client], dir)
			mu.Lock()
			defer mu.Unlock()
			results[combo] = r
		})
	}
	runs.Wait()
	return results
}

// pairs returns every pair of combinations in played that differ only along axis a. The first element
// of each pair is the one with Debian's program.
func pairs[T any](played map[Combo]T, a Axis) (all [][2]Combo) {
	for c := range played {
		if _, ok := played[c.with(a, Ours)]; ok && c.side(a) == Debian {
			all = append(all, [2]Combo{c, c.with(a, Ours)})
		}
	}
	slices.SortFunc(all, func(x, y [2]Combo) int { return compareCombos(x[0], y[0]) })
	return all
}

// compareCombos orders combinations by client and then by server, with Debian's first.
func compareCombos(x, y Combo) int {
	return cmp.Or(cmp.Compare(x.Client, y.Client), cmp.Compare(x.Server, y.Server))
}

// inOrder returns the combinations in played, sorted so that the reference comes first.
func inOrder[T any](played map[Combo]T) []Combo {
	return slices.SortedFunc(maps.Keys(played), compareCombos)
}

// Diffs returns the diff of each transcript against the reference, one after another.
func Diffs(played map[Combo]Transcript) string {
	var b strings.Builder
	for _, combo := range inOrder(played) {
		if combo != Reference {
			b.WriteString(Diff(played[Reference], played[combo], combo.String()))
		}
	}
	return b.String()
}
