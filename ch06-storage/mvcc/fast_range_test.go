package mvcc

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/interval"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
)

// Range must return the same records with and without KeysOnly and FrameTag, both inside and outside a write
// transaction. With FrameTag, it also returns them as one repeated protobuf field with that tag. The keys are
// put in random order, so that their order on disk differs from that of the result.
func TestRangeResultsAgreeAcrossOptions(t *testing.T) {
	m := newMember(t)
	random := rand.New(rand.NewPCG(3, 4))
	last := map[string]string{}
	for i := range 3 {
		for _, k := range random.Perm(700) {
			key := fmt.Sprintf("k%03d", k)
			last[key] = key + string(bytes.Repeat([]byte{'v'}, random.IntN(300)*i))
			m.put(key, last[key])
		}
	}
	all := interval.New([]byte("k"), []byte("l"))
	txn := m.Write()
	defer txn.End()
	txn.Put([]byte("k100"), []byte("the transaction's own"), 7)
	for name, view := range map[string]ReadView{"outside": m.Read(), "inside": txn} {
		if read, isRead := view.(TxnRead); isRead && name == "outside" {
			defer read.End()
		}
		for _, limit := range []int64{0, 1, 10} {
			plain, err := view.Range(all, RangeOptions{Limit: limit})
			require.NoError(t, err)
			require.Nil(t, plain.Framed)
			for i, kv := range plain.KVs {
				require.Equal(t, fmt.Sprintf("k%03d", i), string(kv.Key()))
				if name == "outside" || i != 100 {
					require.Equal(t, last[string(kv.Key())], string(kv.Value()))
				}
			}
			for _, keysOnly := range []bool{false, true} {
				got, err := view.Range(all, RangeOptions{Limit: limit, KeysOnly: keysOnly, FrameTag: 0x12})
				require.NoError(t, err)
				require.Len(t, got.KVs, len(plain.KVs), name)
				var framed []byte
				for i, want := range plain.KVs {
					if keysOnly {
						want = want.WithoutValue()
					}
					require.Equal(t, want, got.KVs[i], name)
					framed = protowire.AppendBytes(append(framed, 0x12), want)
				}
				require.Equal(t, framed, got.Framed, name)
				unframed, err := view.Range(all, RangeOptions{Limit: limit, KeysOnly: keysOnly})
				require.NoError(t, err)
				require.Equal(t, got.KVs, unframed.KVs, name)
			}
		}
	}
	none, err := m.Range(interval.New([]byte("x"), []byte("y")), RangeOptions{FrameTag: 0x12})
	require.NoError(t, err)
	require.Equal(t, RangeResult{Rev: none.Rev}, none)
}

// Copying the result of a range takes a fixed number of allocations, however many records it has.
func TestRangeResultsAreCopiedOnce(t *testing.T) {
	records := make([]mvccpb.RawKeyValue, 1000)
	revs := make([]Revision, len(records))
	for i := range records {
		change := encodePut(Revision{Main: 2}, generation{created: 2, ver: 1}, []byte("key"), make([]byte, 100), 0)
		records[i] = change.record
		revs[i] = Revision{Main: int64(2 + (i*7)%1000)} // in no order
	}
	allocs := testing.AllocsPerRun(10, func() {
		found := lookUp(revs, func(rev Revision) []byte { return records[rev.Main-2] })
		copyRecords(found, RangeOptions{FrameTag: 0x12})
	})
	require.LessOrEqual(t, allocs, 3.0, "only the slice, the arena and the sort order should be allocated")
}
