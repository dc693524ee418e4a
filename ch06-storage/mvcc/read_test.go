package mvcc

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/interval"

	"github.com/stretchr/testify/require"
)

// Range must find the same records with and without KeysOnly and Borrow, both inside and outside a write
// transaction. The keys are put in random order, so that their order on disk differs from that of the result.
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
			for i, kv := range plain.KVs {
				require.Equal(t, fmt.Sprintf("k%03d", i), string(kv.Key()))
				if name == "outside" || i != 100 {
					require.Equal(t, last[string(kv.Key())], string(kv.Value()))
				}
			}
			for _, keysOnly := range []bool{false, true} {
				ro := RangeOptions{Limit: limit, KeysOnly: keysOnly}
				got, err := view.Range(all, ro)
				require.NoError(t, err)
				require.Len(t, got.KVs, len(plain.KVs), name)
				for i, want := range plain.KVs {
					if keysOnly {
						want = want.WithoutValue()
					}
					require.Equal(t, want, got.KVs[i], name)
				}

				var borrowed []mvccpb.RawKeyValue
				ro.Borrow = func(records []mvccpb.RawKeyValue) { borrowed = copyRecords(records) }
				rest, err := view.Range(all, ro)
				require.NoError(t, err)
				require.Equal(t, got.KVs, borrowed, name)
				require.Equal(t, RangeResult{Count: got.Count, Rev: got.Rev}, rest, name)
			}
		}
	}
}
