package trail

import (
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
)

// recorded holds the hops of all members while m1 is the leader and two clients write concurrently.
var recorded = []hop.Hop{
	{Member: "m1", At: at(1), Step: hop.Accepted, IDs: hop.IDs{Call: 7}},
	{Member: "m1", At: at(2), Step: hop.Proposed, IDs: hop.IDs{Call: 7, Request: 52}},
	{Member: "m1", At: at(3), Step: hop.Proposed, IDs: hop.IDs{Call: 8, Request: 53}},
	{Member: "m1", At: at(4), Step: hop.Appended, IDs: hop.IDs{Term: 2, Index: 9}},
	{Member: "m1", At: at(4), Step: hop.Replicated, IDs: hop.IDs{Term: 2, Index: 9}},
	{Member: "m1", At: at(4), Step: hop.Replicated, IDs: hop.IDs{Term: 2, Index: 9}},
	{Member: "m1", At: at(5), Step: hop.Appended, IDs: hop.IDs{Term: 2, Index: 10}},
	{Member: "m1", At: at(9), Step: hop.Stored, IDs: hop.IDs{Index: 9, Revision: 4}},
	{Member: "m1", At: at(10), Step: hop.Applied, IDs: hop.IDs{Request: 52, Term: 2, Index: 9}},
	{Member: "m1", At: at(11), Step: hop.Stored, IDs: hop.IDs{Index: 10, Revision: 5}},
	{Member: "m1", At: at(12), Step: hop.Applied, IDs: hop.IDs{Request: 53, Term: 2, Index: 10}},
	{Member: "m2", At: at(6), Step: hop.Received, IDs: hop.IDs{Term: 2, Index: 9}},
	{Member: "m2", At: at(8), Step: hop.Saved, IDs: hop.IDs{Term: 2, Index: 9}},
	{Member: "m2", At: at(12), Step: hop.Committed, IDs: hop.IDs{Term: 2, Index: 9}},
	{Member: "m2", At: at(12), Step: hop.Applied, IDs: hop.IDs{Request: 52, Term: 2, Index: 9}},
	// This entry came from an old leader and was never committed.
	{Member: "m3", At: at(0), Step: hop.Saved, IDs: hop.IDs{Term: 1, Index: 9}},
	{Member: "m3", At: at(7), Step: hop.Received, IDs: hop.IDs{Term: 2, Index: 9}},
	{Member: "client", At: at(13), Step: hop.Returned, IDs: hop.IDs{Revision: 4}},
}

func at(ms int) time.Time { return time.UnixMilli(int64(ms)) }

// Each layer knows a call by a different ID. The client uses the call number, the server the request ID, the log
// the term and index, and a watcher the revision. Follow must connect all of them, and so pick out the hops of
// call 7 from a recording of two concurrent calls.
func TestACallIsFollowedByAllItsIDs(t *testing.T) {
	var steps []string
	for _, h := range Follow(recorded, 7) {
		steps = append(steps, h.Member+" "+string(h.Step))
	}
	require.Equal(t, []string{
		"m1 accepted", "m1 proposed", "m1 appended", "m1 replicated", "m2 received", "m3 received", "m2 saved",
		"m1 stored", "m1 applied", "client returned",
	}, steps)
	// Call 8 was only proposed, appended, stored and applied. There is no call 9.
	require.Len(t, Follow(recorded, 8), 4)
	require.Empty(t, Follow(recorded, 9))
}

// Print groups consecutive hops under a heading that names their member and goroutine, and shows the time
// since the previous hop. No line may be wider than the page, in either language.
func TestEachGoroutineIsAParagraph(t *testing.T) {
	hops := []hop.Hop{
		{
			At: at(0), Member: "m1", Goroutine: "a.run", Function: "f", File: "a/a.go", Line: 1,
			Step: hop.Proposed, IDs: hop.IDs{Call: 1, Request: 0x1f},
		},
		{
			At: at(2), Member: "m1", Goroutine: "a.run", Function: "g", File: "a/b.go", Line: 2,
			Step: hop.Appended, IDs: hop.IDs{Term: 2, Index: 9},
		},
		{At: at(3), Member: "m2", Goroutine: "a.run", Function: "g", File: "a/b.go", Line: 2, Step: hop.Answered},
	}
	for _, in := range []lang.Language{lang.English, lang.Traditional} {
		var out strings.Builder
		Print(lang.Story{Out: &out, In: in}, hops)
		require.Regexp(t, `(?s)^
m1  goroutine a.run
             a/a.go:1  f
.*             request=1f
   2.000 ms  a/b.go:2  g
.*             term=2 index=9

m2  goroutine a.run
   1.000 ms  a/b.go:2  g
`, out.String())
		for line := range strings.Lines(out.String()) {
			require.LessOrEqual(t, lang.Width(strings.TrimSpace(line)), page)
		}
	}
}

// Each Step constant that is declared in hop.go must have an explanation, and there must be no explanation for
// any other step.
func TestEveryStepIsExplained(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "../../../hop/hop.go", nil, 0)
	require.NoError(t, err)
	declared := 0
	ast.Inspect(file, func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok && fmt.Sprint(spec.Type) == "Step" {
			declared++
			name, _ := strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
			require.Contains(t, steps, hop.Step(name))
		}
		return true
	})
	require.Len(t, steps, declared)
}

// A recorder keeps hops only while it is open, and only as many as it has room for, which is two here. For each
// hop, it notes the goroutine, the function and the file.
func TestARecorderKeepsABoundedNumberOfHopsWhileItIsOpen(t *testing.T) {
	r := &Recorder{Member: "m1"}
	hook := hop.Hook(r.Hook)
	hook.AtCall(hop.With(context.Background(), 1), hop.Accepted, 0)
	hops, end, ok := r.Open(2)
	require.True(t, ok)
	_, _, ok = r.Open(2)
	require.False(t, ok, "it is already open")
	hook.AtCall(context.Background(), hop.Accepted, 0) // this call is not traced
	for range 3 {
		hook.AtCall(hop.With(context.Background(), 1), hop.Accepted, 0)
	}
	require.Len(t, hops, 2)
	h := <-hops
	require.Equal(t, "testing.tRunner", h.Goroutine)
	require.Equal(t, "TestARecorderKeepsABoundedNumberOfHopsWhileItIsOpen", h.Function)
	require.Equal(t, "ch01-intro/support/trace/trail/trail_test.go", h.File)
	end()
	hook.AtCall(hop.With(context.Background(), 1), hop.Accepted, 0)
	require.Len(t, hops, 1)
}

// Every step that a trace can record must refer to an existing walk (a guided reading of the code) and to a
// known layer.
func TestEveryHopLeadsToAWalk(t *testing.T) {
	for step, place := range steps {
		id, _, _ := strings.Cut(place.walk, "#")
		walks, _ := filepath.Glob("../../../../ch*/book/en/" + id + ".md")
		require.Len(t, walks, 1, step)
		require.Contains(t, Layers, place.layer)
	}
}
