package mvcc

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
)

const (
	revisionBytes  = 8 + 1 + 8         // main, '_', sub
	tombstoneBytes = revisionBytes + 1 // the same, followed by 't'
)

// A Revision identifies a single change, and records whether that change was a deletion. Its encoded
// form is the key under which the change is stored in the "key" bucket:
//
//	00 00 00 00 00 00 00 07 5f 00 00 00 00 00 00 00 02      7.2, a put
//	00 00 00 00 00 00 00 07 5f 00 00 00 00 00 00 00 02 74   7.2, a tombstone
//
// The encoding is big endian, so that keys sort in revision order. Sub is narrower in memory than on
// disk, because a transaction with 2^31 changes would not fit in memory anyway.
type Revision struct {
	Main      int64 // revision of the transaction; the first write gets 2
	Sub       int32 // position of the change within the transaction, starting at 0
	Tombstone bool
}

// Compare returns -1, 0 or +1 depending on whether r is older than, the same as, or newer than other.
// It ignores Tombstone.
func (r Revision) Compare(other Revision) int {
	if c := cmp.Compare(r.Main, other.Main); c != 0 {
		return c
	}
	return cmp.Compare(r.Sub, other.Sub)
}

// String formats r as main.sub, such as 7.2, followed by † if it is a tombstone.
func (r Revision) String() string {
	if r.Tombstone {
		return fmt.Sprintf("%d.%d†", r.Main, r.Sub)
	}
	return fmt.Sprintf("%d.%d", r.Main, r.Sub)
}

// AppendTo appends the encoded form of r to b.
func (r Revision) AppendTo(b []byte) []byte {
	b = binary.BigEndian.AppendUint64(b, uint64(r.Main))
	b = append(b, '_')
	b = binary.BigEndian.AppendUint64(b, uint64(r.Sub))
	if r.Tombstone {
		b = append(b, 't')
	}
	return b
}

// ParseRevision decodes a revision that was encoded by [Revision.AppendTo].
func ParseRevision(b []byte) (Revision, error) {
	isTombstone := len(b) == tombstoneBytes && b[revisionBytes] == 't'
	if (len(b) != revisionBytes && !isTombstone) || b[8] != '_' {
		return Revision{}, fmt.Errorf("mvcc: %x is not a revision", b)
	}

	main, sub := binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[9:])
	if main > math.MaxInt64 || sub > math.MaxInt32 {
		return Revision{}, fmt.Errorf("mvcc: revision %x is out of range", b)
	}
	return Revision{Main: int64(main), Sub: int32(sub), Tombstone: isTombstone}, nil
}
