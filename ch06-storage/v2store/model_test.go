package v2store

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/model/v2"
	"insideetcd/ch01-intro/support/testenv"
)

var (
	histories  = flag.Int("v2.histories", testenv.Size(8, 40), "number of random histories for the v2 tree and its model")
	operations = flag.Int("v2.operations", 150, "operations of each history")
	firstSeed  = flag.Uint64("v2.seed", 0, "seed of the first history")
)

// TestTreeAgreesWithModel runs random histories on a store and on the model of the v2 API. A history
// includes every kind of request, the passing of time, restarts from saved state, and watches that
// start in the past, present or future. After each step, both must have the same events, errors, index
// and watch responses. The keys are under /1, as in a server.
func TestTreeAgreesWithModel(t *testing.T) {
	var all tally
	for i := range *histories {
		h := newHistory(t, *firstSeed+uint64(i))
		for range *operations {
			h.step()
		}
		all.add(h.tally)
		if (i+1)%1000 == 0 {
			t.Logf("%d histories: %+v", i+1, all)
		}
	}
	t.Logf("%d histories, divergences 0: %+v", *histories, all)
	if *histories < 40 {
		return // There are too few histories for the statistics below.
	}

	// Agreement proves little unless the histories were varied. They must include refused and successful requests,
	// events, watches that start too far in the past (Cleared), and expired nodes.
	require.Greater(t, all.Refused, all.Operations/10, "many operations are refused")
	require.Less(t, all.Refused, all.Operations/2)
	require.Greater(t, all.Events, all.Watches/2, "watchers get events")
	require.Positive(t, all.Cleared, "some watches begin before the history")
	require.Positive(t, all.Expired)
}

// tally counts what happened in the histories.
type tally struct{ Operations, Refused, Expired, Watches, Cleared, Events, Restarts int }

func (a *tally) add(b tally) {
	a.Operations += b.Operations
	a.Refused += b.Refused
	a.Expired += b.Expired
	a.Watches += b.Watches
	a.Cleared += b.Cleared
	a.Events += b.Events
	a.Restarts += b.Restarts
}

// history is a tree and its model.
type history struct {
	*testing.T
	seed    uint64
	random  *rand.Rand
	now     time.Time
	tree    *store
	model   *v2.Tree
	watches []*openWatch
	trace   trace
	tally   tally
}

// trace lists the operations so far. They are joined into one string only if a failure prints them.
type trace []string

func (t trace) String() string { return strings.Join(t, "\n") }

// openWatch is a watcher on the store, together with the equivalent request to the model.
type openWatch struct {
	watcher Watcher
	request v2.Watch
	stream  bool
}

func newHistory(t *testing.T, seed uint64) *history {
	h := &history{
		T: t, seed: seed, random: rand.New(rand.NewPCG(seed, 1)),
		now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC),
	}
	h.tree = newStore(func() time.Time { return h.now }, "/0", "/1")
	for range seed % 3 { // writes of the server itself increase the index too
		_, err := h.tree.Set("/0/version", false, "3.4.0", TTLOptionSet{})
		require.NoError(t, err)
	}
	h.model = v2.New(h.tree.Index(), h.now)
	return h
}

// agree compares two results; a failure prints all operations before it.
func (h *history) agree(want, got string) {
	require.JSONEq(h, want, got, "replay: go test ./ch06-storage/v2store -run TestTreeAgreesWithModel --v2.seed=%d --v2.histories=1\n%s", h.seed, h.trace)
}

func (h *history) step() {
	h.tally.Operations++
	switch kind := h.random.IntN(40); {
	case kind < 5:
		h.watch()
	case kind < 8:
		h.pass(time.Duration(h.random.IntN(3000)) * time.Millisecond)
	case kind == 8:
		h.restart()
	case kind == 9 && h.random.IntN(4) == 0:
		h.burst()
	case kind == 10 && len(h.watches) > 0:
		i := h.random.IntN(len(h.watches))
		h.trace = append(h.trace, "remove a watcher")
		h.watches[i].watcher.Remove()
		h.watches = append(h.watches[:i], h.watches[i+1:]...)
	default:
		r := drawRequest(h.random, h.model, h.now)
		h.trace = append(h.trace, outcome(r, nil))
		want := outcome(h.model.Do(r))
		h.agree(want, answered(execute(h.tree, r)))
		if strings.Contains(want, "errorCode") {
			h.tally.Refused++
		}
	}
	require.NoError(h, h.tree.check(h.tree.readonlySet))
	require.Equal(h, h.model.Index(), h.tree.Index(), "seed %d:\n%s", h.seed, h.trace)
	h.compareEvents()
}

// pass lets time pass; then the leader sends a SYNC.
func (h *history) pass(d time.Duration) {
	h.now = h.now.Add(d)
	h.trace = append(h.trace, "pass "+d.String())
	h.tally.Expired += len(h.model.Advance(h.now))
	h.tree.DeleteExpiredKeys(h.now)
}

// restart replaces the tree by its saved state.
func (h *history) restart() {
	h.trace = append(h.trace, "recover from the saved state")
	h.tally.Restarts++
	saved, err := h.tree.Save()
	require.NoError(h, err)
	require.NoError(h, h.tree.Recovery(saved))
}

// burst makes so many changes that the history drops old events.
func (h *history) burst() {
	h.trace = append(h.trace, "700 changes of /busy")
	for i := range 700 {
		want := outcome(h.model.Set("/busy", v2.Write{}))
		h.agree(want, answered(h.tree.Set("/1/busy", false, "", TTLOptionSet{})))
		if i%(watchBuffer-10) == 0 {
			h.compareEvents()
		}
	}
}

// watch begins a watch, or compares the error.
func (h *history) watch() {
	w := &openWatch{stream: h.random.IntN(2) == 0, request: v2.Watch{
		Path: drawPath(h.random), Recursive: h.random.IntN(2) == 0, CreatedAt: h.model.Index(),
	}}
	switch h.random.IntN(4) {
	case 0: // in the past, perhaps in the future
		w.request.Since = uint64(h.random.IntN(int(h.model.Index()) + 6))
	case 1:
		w.request.Since = h.model.Index() + uint64(h.random.IntN(5))
	}
	h.trace = append(h.trace, fmt.Sprintf("watch %+v stream=%t", w.request, w.stream))
	h.tally.Watches++
	var err error
	w.watcher, err = h.tree.Watch("/1"+w.request.Path, w.request.Recursive, w.stream, w.request.Since)
	if _, wantErr := h.model.First(w.request); wantErr != nil {
		h.tally.Cleared++
		h.agree(outcome[*v2.Event](nil, wantErr), answered(nil, err))
		return
	}
	require.NoError(h, err)
	require.Equal(h, h.model.Index(), w.watcher.StartIndex())
	h.watches = append(h.watches, w)
}

// compareEvents compares the events of every watcher. A watcher that is not a stream ends after its first
// event.
func (h *history) compareEvents() {
	var waiting []*openWatch
	for _, w := range h.watches {
		for {
			want, err := h.model.First(w.request)
			require.NoError(h, err)
			got, open := receive(w.watcher)
			h.trace = append(h.trace, fmt.Sprintf("  watch %+v", w.request))
			h.agree(outcome(want, nil), answered(got, nil))
			h.trace = h.trace[:len(h.trace)-1]
			if want == nil {
				require.True(h, open, "a watcher without events waits")
				waiting = append(waiting, w)
				break
			}
			h.tally.Events++
			w.request.Since = want.Node.ModifiedIndex + 1
			if !w.stream {
				got, open := receive(w.watcher)
				require.Nil(h, got)
				require.False(h, open, "one event only")
				break
			}
		}
	}
	h.watches = waiting
	require.Equal(h, len(h.watches), h.tree.WatcherHub.watcherCount())
}

// receive takes the next event, if there is one; open is false when no more will come.
func receive(w Watcher) (e *Event, open bool) {
	select {
	case e, open = <-w.EventChan():
		return e, open
	default:
		return nil, true
	}
}

// answered returns the result of an operation on the store as it would appear in an HTTP response.
func answered(e *Event, err error) string {
	if own := (*Error)(nil); errors.As(err, &own) { // its JSON fields do not matter here
		err = &v2.Error{
			Code: own.ErrorCode, Message: own.Message,
			Cause: strings.TrimPrefix(own.Cause, "/1"), Index: own.Index,
		}
	}
	if e != nil {
		e = &Event{Action: e.Action, Node: withoutNamespace(e.Node), PrevNode: withoutNamespace(e.PrevNode)}
	}
	return outcome(e, err)
}

// withoutNamespace returns a copy of n in which no key begins with the namespace.
func withoutNamespace(n *NodeExtern) *NodeExtern {
	if n == nil {
		return nil
	}
	c := *n
	c.Key, c.Nodes = strings.TrimPrefix(n.Key, "/1"), nil
	for _, child := range n.Nodes {
		c.Nodes = append(c.Nodes, withoutNamespace(child))
	}
	return &c
}

// outcome returns the JSON of an event or of an error.
func outcome[E any](e E, err error) string {
	var answer any = e
	if err != nil {
		answer = err
	}
	text, err := json.Marshal(answer)
	if err != nil {
		return err.Error()
	}
	return string(text)
}
