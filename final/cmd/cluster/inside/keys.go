package inside

import (
	"bytes"
	"context"
	"slices"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/etcdserver"
)

// These constants limit the work that a member does to report its keys for display.
const (
	MaxKeys      = 8
	MaxRevisions = 8
	leaseTimeout = 100 * time.Millisecond // a partitioned leader cannot answer questions about leases
)

// A Keyspace is the recent history of a few keys. It covers the revisions from From to Revision, inclusive.
//
// The history is read from the store on demand. A watch would be simpler, but would add work to every write.
type Keyspace struct {
	From     int64 `json:"from"`
	Revision int64 `json:"revision"`
	Count    int64 `json:"count"` // the total number of keys in the store
	Keys     []Key `json:"keys"`  // most recently written first
}

// A Key is the recent history of one key.
type Key struct {
	Name   string  `json:"name"`
	Values []Value `json:"values"` // newest first
	Leased bool    `json:"leased,omitempty"`
	TTL    *int64  `json:"ttl,omitempty"` // the seconds until the key's lease expires, or nil if unknown

	lease int64
}

// A Value is one version of a key, or its deletion.
type Value struct {
	Revision int64  `json:"revision"`
	Deleted  bool   `json:"deleted,omitempty"`
	Text     string `json:"text"` // may be truncated
	Size     int    `json:"size"` // the full length, in bytes
	Version  int64  `json:"version"`
	Created  int64  `json:"created"`
}

// NewValue returns the Value for one version of a key.
func NewValue(data []byte, revision, version, created int64) Value {
	return Value{Revision: revision, Text: Printable(data), Size: len(data), Version: version, Created: created}
}

// withTTLs returns a copy of keys in which TTL is set for each key whose lease could be looked up.
func withTTLs(ctx context.Context, s *etcdserver.EtcdServer, keys []Key) []Key {
	ctx, cancel := context.WithTimeout(ctx, leaseTimeout)
	defer cancel()
	keys = slices.Clone(keys)
	for i, k := range keys {
		if !k.Leased {
			continue
		}
		if lease, err := s.LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: k.lease}); err == nil {
			keys[i].TTL = &lease.TTL
		}
	}
	return keys
}

// newKeyspace returns the recent history of the keys written by the given log entries. If there are fewer
// than MaxKeys such keys, it adds keys from the beginning of the store to make up the difference.
func newKeyspace(store mvcc.ReadView, revision int64, entries []Entry) Keyspace {
	// A read of the newest revision cannot fail.
	first, _ := store.Range(interval.All(), mvcc.RangeOptions{Limit: MaxKeys, KeysOnly: true})
	from := max(1, store.FirstRev(), revision-MaxRevisions+1)
	space := Keyspace{From: from, Revision: revision, Count: first.Count, Keys: []Key{}}

	var names [][]byte
	for _, e := range slices.Backward(entries) {
		names = append(names, e.keys[:min(len(e.keys), MaxKeys)]...) // a transaction can write hundreds
	}
	for _, kv := range first.KVs {
		names = append(names, kv.Key())
	}

	for i, name := range names {
		seen := slices.ContainsFunc(names[:i], func(earlier []byte) bool { return bytes.Equal(earlier, name) })
		if seen || len(name) == 0 || len(space.Keys) == MaxKeys {
			continue
		}
		if k := readKey(store, name, space.From, space.Revision); len(k.Values) > 0 {
			space.Keys = append(space.Keys, k)
		}
	}
	return space
}

// readKey returns the versions and deletions of a key, newest first, in the range of revisions [from, revision].
func readKey(store mvcc.ReadView, name []byte, from, revision int64) Key {
	k := Key{Name: Printable(name)}
	absent := false // whether the key was missing at revision at+1
	for at := revision; at >= from; at-- {
		found, err := store.Range(interval.Point(name), mvcc.RangeOptions{Rev: at})
		if err != nil { // the revision has just been compacted
			break
		}
		if len(found.KVs) == 0 {
			absent = true
			continue
		}
		if absent {
			k.Values = append(k.Values, Value{Revision: at + 1, Deleted: true})
			absent = false
		}

		kv := found.KVs[0]
		if at == revision {
			k.lease = kv.Lease()
			k.Leased = k.lease != 0
		}
		at = kv.ModRevision() // skip the revisions in which the key did not change
		k.Values = append(k.Values, NewValue(kv.Value(), at, kv.Version(), kv.CreateRevision()))
	}
	return k
}
