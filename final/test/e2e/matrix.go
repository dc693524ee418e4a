package e2e

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
)

// A Side says where a program comes from: Debian's etcd packages or this project.
type Side int

// These are the two sides of every comparison.
const (
	Debian Side = iota
	Ours
)

// String returns the possessive that goes before a program's name, as in "our etcd".
func (s Side) String() string { return [...]string{"Debian's", "our"}[s] }

// A Combo is a combination of an etcdctl and a server, each of which is either Debian's or ours.
type Combo struct{ Client, Server Side }

// Reference is the combination of Debian's etcdctl and Debian's server. It is the baseline against which
// the other combinations are compared.
var Reference = Combo{Client: Debian, Server: Debian}

// String describes the combination for use in messages.
func (c Combo) String() string { return fmt.Sprintf("%s etcdctl on %s etcd", c.Client, c.Server) }

// An Axis selects one of the two programs in a [Combo], either the server or etcdctl. Comparing along an
// axis means replacing Debian's version of that program with ours, while the other program stays the same.
type Axis int

// These axes select the server and etcdctl, respectively.
const (
	ServerAxis Axis = iota
	ClientAxis
)

// String returns the plural name of the program that the axis selects, for use in messages.
func (a Axis) String() string { return [...]string{"servers", "etcdctl programs"}[a] }

// side returns the origin (Debian's or ours) of c's server if a is [ServerAxis], and that of its etcdctl
// otherwise.
func (c Combo) side(a Axis) Side {
	if a == ServerAxis {
		return c.Server
	}
	return c.Client
}

// with returns a copy of c with one field set to s: Server if a is [ServerAxis], and Client otherwise.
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

// Axes returns the programs that the scenario can compare with Debian's versions. The result includes
// [ServerAxis] if the scenario runs a server, and [ClientAxis] if any step calls etcdctl.
func (s Scenario) Axes() (axes []Axis) {
	if !s.NoServer {
		axes = append(axes, ServerAxis)
	}
	if slices.ContainsFunc(s.Steps, Step.callsEtcdctl) {
		axes = append(axes, ClientAxis)
	}
	return axes
}

// Combos returns the combinations of etcdctl and server in which the scenario runs, beginning with
// [Reference].
func (s Scenario) Combos() []Combo {
	combos := []Combo{Reference}
	for _, axis := range s.Axes() {
		for _, c := range slices.Clone(combos) {
			combos = append(combos, c.with(axis, Ours))
		}
	}
	return combos
}

// Played is the result of running a scenario with one combination of etcdctl and server. Its fields hold
// the values that [Run] returned.
type Played struct {
	Transcript Transcript
	Log        string // the server's log
	Err        error  // non-nil if the run could not be completed
}

// PlayAll runs a scenario concurrently with each combination of etcdctl and server. Each run gets its own
// server, and its own directory, which PlayAll obtains by calling newDir.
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

// pairs returns the pairs of keys in played that differ in just one program: the server if a is
// [ServerAxis], and etcdctl otherwise. In each pair, the first element uses Debian's version of that
// program, and the second uses ours.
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

// inOrder returns the keys of the map, sorted so that [Reference] comes first.
func inOrder[T any](played map[Combo]T) []Combo {
	return slices.SortedFunc(maps.Keys(played), compareCombos)
}

// Diffs compares each transcript with the transcript for [Reference], and returns all the diffs as one
// string.
func Diffs(played map[Combo]Transcript) string {
	var b strings.Builder
	for _, combo := range inOrder(played) {
		if combo != Reference {
			b.WriteString(Diff(played[Reference], played[combo], combo.String()))
		}
	}
	return b.String()
}
