// Package ids provides the IDs of members, clusters, requests and leases.
//
// All of these are 64-bit numbers, which are displayed in hexadecimal. Member and cluster IDs are
// hashes (see package membership). Request IDs come from a [Generator], and must be unique across
// members and across restarts. Otherwise an old proposal that is applied late could deliver its
// result to a new request.
package ids

import (
	"fmt"
	"strconv"
	"sync/atomic"
	"time"
)

// An ID identifies a member, a cluster or a request. The zero ID means none.
type ID uint64

// String returns the ID in lowercase hexadecimal without leading zeros, which is the form used in
// paths, headers and logs.
func (id ID) String() string { return strconv.FormatUint(uint64(id), 16) }

// Parse is the inverse of [ID.String]. It also accepts uppercase digits and leading zeros.
func Parse(s string) (ID, error) {
	n, err := strconv.ParseUint(s, 16, 64)
	if err != nil {
		return 0, fmt.Errorf("ID %q: want 1 to 16 hexadecimal digits: %w", s, err)
	}
	return ID(n), nil
}

// A Generator creates request IDs that are unique in the cluster, without any communication between
// the members. It uses the same layout as etcd (book §7.3.1):
//
//	| member  | start time, ms | count  |
//	| 2 bytes | 5 bytes        | 1 byte |
//
// The first two bytes are the prefix, which identifies the member. The other six are the suffix,
// which increases by one with each ID. The count is allowed to overflow into the bytes of the time.
//
// Invariants:
//  1. The prefix never changes, because the suffix wraps around within its six bytes.
//  2. Generators with different prefixes never return the same ID.
//  3. After a restart, a member's new generator does not repeat the IDs of the old generator,
//     provided that the new one starts at least a millisecond later and the old one averaged fewer
//     than 256 IDs per millisecond. The time wraps around after 2^40 ms, or about 34 years.
type Generator struct {
	prefix uint64
	suffix atomic.Uint64 // may grow beyond six bytes, so Next masks it
}

const (
	countBits  = 8
	suffixBits = 48
	suffixMask = 1<<suffixBits - 1
)

// NewGenerator returns a generator whose start time is now. The member argument is the low 16 bits of
// the member's ID.
func NewGenerator(member uint16, now time.Time) *Generator {
	g := &Generator{prefix: uint64(member) << suffixBits}
	g.suffix.Store(uint64(now.UnixMilli()) << countBits & suffixMask)
	return g
}

// Next returns a new ID. It is safe for concurrent use, and does not take a lock.
func (g *Generator) Next() uint64 {
	return g.prefix | g.suffix.Add(1)&suffixMask
}
