package simdisk

import (
	"hash/fnv"
	"maps"
	"slices"
)

// Loss says in which order the pending writes of a file survive a power failure.
type Loss uint8

const (
	// InOrder: a file's writes survive up to some byte.
	InOrder Loss = iota
	// AnyOrder: each sector survives independently of the others.
	AnyOrder
)

// String returns the words for the order in which writes survive.
func (l Loss) String() string { return [...]string{"in order", "in any order"}[l] }

// powerCut applies the losses of a power failure to a directory and everything below it.
func (t *directory) powerCut(loss Loss, random uint64) {
	for i, c := range t.pending {
		if mix(random, t.id, hash(c.from), hash(c.to), t.nth(i))&1 == 0 {
			c.apply(t.durable)
		}
	}
	t.seen = maps.Clone(t.durable)
	t.pending = nil

	for _, name := range slices.Sorted(maps.Keys(t.durable)) {
		switch n := t.durable[name].(type) {
		case *directory:
			n.powerCut(loss, random)
		case *content:
			n.durable = n.afterPowerCut(loss, mix(random, n.id))
			n.dropCache()
		}
	}
}

// afterPowerCut returns what a power failure leaves of a file.
func (n *content) afterPowerCut(loss Loss, random uint64) image {
	if len(n.pending) == 0 {
		return n.durable.clone()
	}
	if loss == InOrder {
		return n.prefix(random)
	}
	return n.anySectors(random)
}

// prefix returns the file after some of its changes, the last one up to some byte.
func (n *content) prefix(random uint64) image {
	m := n.durable.clone()
	whole := reduce(mix(random, 1), len(n.pending)+1)
	for i := range whole {
		n.pending[i].apply(&m)
	}
	if whole < len(n.pending) && n.pending[whole].data != nil {
		part := n.pending[whole]
		part.data = part.data[:reduce(mix(random, 2), len(part.data)+1)]
		part.apply(&m)
	}
	return m
}

// anySectors returns the file with the length that it had after some of the changes. Each sector
// has the content that it had after some of them.
func (n *content) anySectors(random uint64) image {
	kept := reduce(mix(random, 1), len(n.pending)+1) // number of length changes that survive
	m := n.durable.clone()
	for _, sector := range n.changedSectors() {
		now := n.sector(sector, kept, mix(random, 2, uint64(sector)))
		m.writeAt(now, sector*sectorBytes)
	}
	size := n.durable.size
	if kept > 0 {
		size = n.pending[kept-1].size
	}
	m.resize(size)
	return m
}

// changedSectors lists the sectors that were written or cut off.
func (n *content) changedSectors() []int64 {
	sectors := map[int64]bool{}
	add := func(from, to int64) {
		for s := from / sectorBytes; s*sectorBytes < to; s++ {
			sectors[s] = true
		}
	}
	for _, c := range n.pending {
		if c.data != nil {
			add(c.offset, c.offset+int64(len(c.data)))
		} else {
			add(c.size, int64(len(n.durable.data)))
		}
	}
	return slices.Sorted(maps.Keys(sectors))
}

// sector chooses what is left of one sector: one of its versions, sometimes with only the first
// bytes of the last write. If a change of the length that cuts the sector off has survived, the
// versions before it are impossible; if it was lost, the versions after it are, because the freed
// space may have been used for another file.
func (n *content) sector(sector int64, kept int, random uint64) []byte {
	versions, low, high := n.versions(sector, kept)
	v := low + reduce(mix(random, 1), high-low+1)
	if v == low || reduce(mix(random, 2), 8) != 0 {
		return versions[v]
	}
	torn := reduce(mix(random, 3), sectorBytes)
	return append(slices.Clone(versions[v][:torn]), versions[v-1][torn:]...)
}

// versions returns what the sector contained since the last sync, and the range of versions that
// may survive.
func (n *content) versions(sector int64, kept int) (versions [][]byte, low, high int) {
	begin := sector * sectorBytes
	now := make([]byte, sectorBytes)
	if begin < int64(len(n.durable.data)) {
		copy(now, n.durable.data[begin:])
	}
	versions = append(versions, slices.Clone(now))
	high = -1
	for i, c := range n.pending {
		from := max(begin, c.offset)
		to := min(begin+sectorBytes, c.offset+int64(len(c.data)))
		switch {
		case c.data != nil && from < to:
			copy(now[from-begin:to-begin], c.data[from-c.offset:])
		case c.data == nil && c.size < begin+sectorBytes:
			clear(now[max(0, c.size-begin):])
			if i < kept {
				low = len(versions)
			} else if high < 0 {
				high = len(versions) - 1
			}
		default:
			continue
		}
		versions = append(versions, slices.Clone(now))
	}
	if high < 0 {
		high = len(versions) - 1
	}
	return versions, low, high
}

// mix turns numbers into one pseudo-random number (splitmix64).
func mix(parts ...uint64) uint64 {
	x := uint64(0)
	for _, p := range parts {
		x += p + 0x9e3779b97f4a7c15
		x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
		x = (x ^ x>>27) * 0x94d049bb133111eb
		x ^= x >> 31
	}
	return x
}

// reduce returns a number in [0, n) for a pseudo-random number.
func reduce(random uint64, n int) int { return int(random % uint64(n)) }

func hash(s string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(s))
	return h.Sum64()
}
