package e2e

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
)

// Side says whether a program is Debian's or ours.
type Side int

const (
	Debian Side = iota
	Ours
)

// String returns the word before a program's name.
func (s Side) String() string { return [...]string{"Debian's", "our"}[s] }

// Combo is a client program against a server program.
type Combo struct{ Client, Server Side }

// Reference is the combination with which the others are compared.
var Reference = Combo{Client: Debian, Server: Debian}

// String names the combination in messages.
func (c Combo) String() string { return fmt.Sprintf("%s etcdctl on %s etcd", c.Client, c.Server) }

// Axis is one of the two ways in which a combination can differ from another.
type Axis int

const (
	ServerAxis Axis = iota
	ClientAxis
)

// String names what is compared along the axis.
func (a Axis) String() string { return [...]string{"servers", "etcdctl programs"}[a] }

// side returns the side of the program on the axis.
func (c Combo) side(a Axis) Side {
	if a == ServerAxis {
		return c.Server
	}
	return c.Client
}

// with returns c with another program on the axis.
func (c Combo) with(a Axis, s Side) Combo {
	if a == ServerAxis {
		c.Server = s
	} else {
		c.Client = s
	}
	return c
}

// Programs are the binaries of both sides.
type Programs struct{ Etcd, Etcdctl [2]string }

// Axes returns the axes along which the scenario can differ: none for the server if the scenario
// has no server, and none for etcdctl if no step calls it.
func (s Scenario) Axes() (axes []Axis) {
	if !s.NoServer {
		axes = append(axes, ServerAxis)
	}
	if slices.ContainsFunc(s.Steps, Step.callsEtcdctl) {
		axes = append(axes, ClientAxis)
	}
	return axes
}

// Combos returns all combinations along the scenario's axes, the reference first.
func (s Scenario) Combos() []Combo {
	combos := []Combo{Reference}
	for _, axis := range s.Axes() {
		for _, c := range slices.Clone(combos) {
			combos = append(combos, c.with(axis, Ours))
		}
	}
	return combos
}

// Played is the result of one combination.
type Played struct {
	Transcript Transcript
	Log        string // of the server
	Err        error  // the run itself failed
}

// PlayAll runs the scenario in all its combinations at the same time, each with a new server and a
// new directory from newDir.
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

// pairs returns the pairs of combinations that differ only along the axis, Debian's first.
func pairs[T any](played map[Combo]T, a Axis) (all [][2]Combo) {
	for c := range played {
		if _, ok := played[c.with(a, Ours)]; ok && c.side(a) == Debian {
			all = append(all, [2]Combo{c, c.with(a, Ours)})
		}
	}
	slices.SortFunc(all, func(x, y [2]Combo) int { return compareCombos(x[0], y[0]) })
	return all
}

func compareCombos(x, y Combo) int {
	return cmp.Or(cmp.Compare(x.Client, y.Client), cmp.Compare(x.Server, y.Server))
}

// inOrder lists the combinations, the reference first.
func inOrder[T any](played map[Combo]T) []Combo {
	return slices.SortedFunc(maps.Keys(played), compareCombos)
}

// Diffs returns the differences between each combination and the reference.
func Diffs(played map[Combo]Transcript) string {
	var b strings.Builder
	for _, combo := range inOrder(played) {
		if combo != Reference {
			b.WriteString(Diff(played[Reference], played[combo], combo.String()))
		}
	}
	return b.String()
}
