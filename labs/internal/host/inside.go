package main

import (
	"cmp"
	"context"
	"slices"

	"insideetcd/final/cmd/cluster/inside"
	"insideetcd/labs/own/node"
)

// state returns what the cluster's web page shows of this member. Only the node knows what its log entries
// contain, so the result holds just the node's status and a few of its keys.
func (s *Server) state(ctx context.Context) inside.State {
	status := s.NodeStatus()
	entries := []inside.Entry{}
	for i := max(0, len(status.Terms)-inside.MaxEntries); i < len(status.Terms); i++ {
		entries = append(entries, inside.Entry{Index: uint64(status.Snapshot + i + 1), Term: uint64(status.Terms[i])})
	}

	return inside.State{
		Role:     status.Role,
		Term:     uint64(status.Term),
		Commit:   uint64(status.Commit),
		Snapshot: uint64(status.Snapshot),
		Entries:  entries,
		Keyspace: s.keyspace(ctx),
	}
}

// keyspace returns the current values of the node's most recently written keys. A node cannot sort keys by
// modification revision, so keyspace considers only the first few hundred keys. If the read fails, the
// result has no keys.
func (s *Server) keyspace(ctx context.Context) inside.Keyspace {
	first := node.Request{Op: "range", Key: "\x00", End: "\x00", Limit: 25 * inside.MaxKeys, Serializable: true}
	found, _ := s.Ask(ctx, first)
	slices.SortStableFunc(found.KVs, func(a, b node.KV) int { return cmp.Compare(b.Mod, a.Mod) })

	keys := []inside.Key{}
	for _, kv := range found.KVs[:min(len(found.KVs), inside.MaxKeys)] {
		name := inside.Printable([]byte(kv.Key))
		newest := inside.NewValue([]byte(kv.Value), kv.Mod, kv.Version, kv.Create)
		keys = append(keys, inside.Key{Name: name, Values: []inside.Value{newest}, Leased: kv.Lease != 0})
	}
	from := max(1, found.Revision-inside.MaxRevisions+1)
	return inside.Keyspace{From: from, Revision: found.Revision, Count: found.Count, Keys: keys}
}
