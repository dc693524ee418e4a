package mvcc

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch06-storage/interval"
)

// The index knows neither leases nor the versions in older records. A list without values has to fetch those
// records, and no others. The last argument of x.put says whether the key has a lease.
func TestAListWithoutValuesFetchesFewRecords(t *testing.T) {
	x := newTreeIndex()
	x.put([]byte("plain"), Revision{Main: 2}, false)
	x.put([]byte("leased"), Revision{Main: 3}, true)
	x.put([]byte("changed later"), Revision{Main: 4}, false)
	x.put([]byte("changed later"), Revision{Main: 5}, false)

	// An aborted put without a lease must not make the index forget the lease.
	x.put([]byte("leased"), Revision{Main: 6}, false)
	x.undo([]byte("leased"))

	var fetched []Revision
	record := func(rev Revision) []byte {
		fetched = append(fetched, rev)
		return []byte{}
	}
	result, err := rangeKeys(x, record, noRevision, 5, interval.All(), RangeOptions{Rev: 4, KeysOnly: true})
	require.NoError(t, err)
	require.Len(t, result.KVs, 3)
	require.Equal(t, "3.0 4.0", show(fetched))
}
