package upstream

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/walk"
)

var thisProject = os.DirFS("../../..")

// A function is a node in a call graph that goes by names alone.
type function struct {
	name          string // without the receiver
	calls, starts []string
	mentions      map[string]bool // every identifier in the body
}

// callsThroughVariables lists the functions that etcd calls through a field or a variable of another name.
var callsThroughVariables = map[string][]string{
	"step": {"stepLeader", "stepCandidate", "stepFollower"},
	"tick": {"tickElection"},
	"todo": {"applyAll"},
}

// A member holds the functions that ran in one recording, by path:symbol. Leaving out the others keeps a call
// by name from reaching most of etcd.
type member struct {
	Recording
	functions map[string]*function
	declared  map[string]walk.Declaration
}

func newMember(t *testing.T, source fs.FS, r Recording) member {
	m := member{r, map[string]*function{}, map[string]walk.Declaration{}}
	for file := range r.Lines {
		declared, err := walk.Declarations(source, walk.BookTag+"/"+file)
		require.NoError(t, err)
		for symbol, d := range declared {
			// A loop may have been entered before the recording began, so its first line need not have run.
			overlaps := func(ran [2]int) bool { return d.Contains(ran[0]) || d.Contains(ran[1]) }
			if strings.Contains("\n"+d.Source, "\nfunc ") && slices.ContainsFunc(r.Lines[file], overlaps) {
				m.functions[file+":"+symbol] = parseFunction(t, d.Source)
				m.declared[file+":"+symbol] = d
			}
		}
	}
	return m
}

func parseFunction(t *testing.T, source string) *function {
	file, err := parser.ParseFile(token.NewFileSet(), "", "package p\n"+source, parser.SkipObjectResolution)
	require.NoError(t, err)
	declaration := file.Decls[0].(*ast.FuncDecl)

	f := &function{name: declaration.Name.Name, mentions: map[string]bool{}}
	var started *ast.CallExpr
	ast.Inspect(declaration.Body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			f.mentions[n.Name] = true
		case *ast.GoStmt:
			started = n.Call
		case *ast.CallExpr:
			name := fmt.Sprint(n.Fun)
			if method, ok := n.Fun.(*ast.SelectorExpr); ok {
				name = method.Sel.Name
			}
			if n == started {
				f.starts = append(f.starts, name)
			} else {
				f.calls = append(append(f.calls, name), callsThroughVariables[name]...)
			}
		}
		return true
	})
	return f
}

// reach returns the function of a step, and those that it reaches through at most depth calls.
func (m member) reach(s walk.Step, depth int, followGo bool) map[*function]bool {
	reached := map[*function]bool{m.functionOf(s): true}
	delete(reached, nil)
	for range depth {
		called := map[string]bool{}
		for f := range reached {
			for _, name := range f.calls {
				called[name] = true
			}
			for _, name := range f.starts {
				called[name] = called[name] || followGo
			}
		}
		for _, f := range m.functions {
			if called[f.name] {
				reached[f] = true
			}
		}
	}
	return reached
}

func (m member) functionOf(s walk.Step) *function { return m.functions[s.Path+":"+s.Symbol] }

// members holds the two members of an event, by role.
type members map[string]member

// use reports whether one of the steps mentions a name, itself or in a function that it calls directly.
func (all members) use(steps []walk.Step, name string) bool {
	for _, s := range steps {
		for f := range all[s.Role].reach(s, 1, false) {
			if f.mentions[name] {
				return true
			}
		}
	}
	return false
}

// stretch returns the steps around path[i] that run on the same member, and unless wholeMember is set, also in the
// same goroutine.
func stretch(path []walk.Step, i int, wholeMember bool) []walk.Step {
	belongs := func(s walk.Step) bool {
		return s.Role == path[i].Role && (wholeMember || s.Goroutine == path[i].Goroutine)
	}
	first, last := i, i
	for first > 0 && belongs(path[first-1]) {
		first--
	}
	for last+1 < len(path) && belongs(path[last+1]) {
		last++
	}
	return path[first : last+1]
}

// check returns what is wrong with path[i], or "" if the recording and the source support it.
func (all members) check(path []walk.Step, i int) string {
	const maxCalls = 4 // between two steps
	s := path[i]
	m := all[s.Role]
	if !m.declared[s.Path+":"+s.Symbol].Contains(s.Line) || !m.Lines.Has(s.Path, s.Line) {
		return "did not run"
	}

	switch {
	case s.Via == "gRPC" && !strings.HasPrefix(s.Path, "etcdserver/api/v3rpc/"):
		return "is not a gRPC handler"
	case s.Via == "gRPC" || i == 0:
		return ""
	case s.Via == "" || s.Via == "go":
		leadsHere := func(earlier walk.Step) bool {
			isNew := s.Via == "go"
			mayCall := earlier.Role == s.Role && earlier.Goroutine == s.Goroutine
			if isNew {
				mayCall = earlier.Number == s.From
			}
			return mayCall && m.reach(earlier, maxCalls, isNew)[m.functionOf(s)]
		}
		if !slices.ContainsFunc(path[:i], leadsHere) {
			return "is not called by an earlier step"
		}
		return ""
	}

	// The transport does not care what it carries, so a message's two ends may be in any goroutine of their members.
	isMessage := strings.HasPrefix(s.Via, "Msg")
	switch {
	case isMessage == (s.Role == path[s.From-1].Role):
		return "needs a message between members, and a channel within one"
	case !all.use(stretch(path, s.From-1, isMessage), s.Via):
		return "has no sender"
	case !all.use(stretch(path, i, isMessage), s.Via):
		return "has no receiver"
	}
	return ""
}

// Every step of a path must have run in the saved recording of its member. It must also follow from the steps
// before it: either an earlier step of its goroutine calls it, or both ends of a handoff use what it names.
func TestThePathsFollowTheCodeAndTheRecordings(t *testing.T) {
	testenv.Long(t)
	source := CachedOrSkip(t, thisProject)
	paths, err := walk.ReadPaths(thisProject)
	require.NoError(t, err)
	require.Len(t, paths, 5)

	events := map[string]members{}
	for _, p := range paths {
		event, path := p.Event, p.Steps
		events[event] = members{}
		for _, r := range Saved() {
			if r.Event == event {
				events[event][strings.TrimPrefix(r.ID(), event+"-")] = newMember(t, source, r)
			}
		}

		assert.True(t, 15 <= len(path) && len(path) <= 40, "%s has %d steps", event, len(path))
		for i, s := range path {
			assert.Empty(t, events[event].check(path, i), "%s, step %d: %s:%d", event, i+1, s.Symbol, s.Line)
		}
	}

	// These changes to the path of a put show that the checks can fail.
	for want, damage := range map[string]func(*walk.Step){
		"did not run":                      func(s *walk.Step) { s.Role = Follower },
		"is not called by an earlier step": func(s *walk.Step) { s.Via = "" },
		"has no sender":                    func(s *walk.Step) { s.Via = "applyc" },
		"has no receiver":                  func(s *walk.Step) { s.Via = "reqIDGen" },
	} {
		path := slices.Clone(paths[0].Steps)
		i := slices.IndexFunc(path, func(s walk.Step) bool { return s.Via == "propc" })
		damage(&path[i])
		assert.Equal(t, want, events["put"].check(path, i))
	}
}
