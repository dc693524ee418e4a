package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch08-client/v3rpc/stub"
)

// After the trace files of all members have been merged, they show the path of a write through the cluster.
func TestTraceFilesShowThePathOfAPut(t *testing.T) {
	t.Parallel()

	// None of the three members is started yet, because each needs a flag of its own.
	c := launchCluster(t, "ooo", 3)
	dir := t.TempDir()
	for _, m := range c.Members() {
		m.Further = []string{"--trace-file", filepath.Join(dir, m.Name)}
		require.NoError(t, m.Start())
	}
	c.healthy()
	_, err := stub.NewKVClient(c.conn(c.Member("m2"))).Put(t.Context(), &pb.PutRequest{Key: []byte("k")})
	require.NoError(t, err)
	c.requireSameData()
	c.Close()

	var traces [][]trace.Event
	for _, m := range c.Members() {
		file, err := os.Open(filepath.Join(dir, m.Name))
		require.NoError(t, err)
		defer file.Close()
		events, err := trace.Read(file)
		require.NoError(t, err)
		require.Equal(t, trace.Run, events[0].Kind)
		traces = append(traces, events)
	}
	events := trace.Merge(traces...)

	// The put was sent to m2, which is node 2 in the trace. The events of one request have the same Value.
	// The Peer of an Append event is the member that proposed the entry.
	const asked = 2
	call := last(events, func(e trace.Event) bool { return e.Kind == trace.Call && e.Node == asked })
	entry := last(events, func(e trace.Event) bool { return e.Kind == trace.Apply && e.Value == call.Value })
	appended := last(events, func(e trace.Event) bool { return e.Kind == trace.Append && e.Index == entry.Index })
	answered := last(events, func(e trace.Event) bool { return e.Kind == trace.Return && e.Value == call.Value })
	require.EqualValues(t, asked, appended.Peer)
	require.EqualValues(t, asked, answered.Node)
	require.Less(t, call.Seq, appended.Seq)

	// On every member, the entry must pass through these stages in order. The leader is the member that
	// appended it.
	for node := range uint64(3) {
		node++
		var seqs []uint64
		path := []trace.Kind{trace.Deliver, trace.Save, trace.Saved, trace.Commit, trace.Apply}
		if node == appended.Node {
			path = []trace.Kind{trace.Append, trace.Send, trace.Save, trace.Saved, trace.Commit, trace.Apply}
		}
		for _, kind := range path {
			e := last(events, func(e trace.Event) bool {
				return e.Node == node && e.Kind == kind && max(e.Index, e.Last) == entry.Index
			})
			require.Equal(t, entry.Term, e.Term)
			require.Contains(t, e.Place, ".go:")
			seqs = append(seqs, e.Seq)
		}
		require.True(t, slices.IsSorted(seqs), "member %d: %v happened in the order %v", node, path, seqs)
	}
}

// last returns the last event for which the function returns true.
func last(events []trace.Event, matches func(trace.Event) bool) (found trace.Event) {
	for _, e := range events {
		if matches(e) {
			found = e
		}
	}
	return found
}
