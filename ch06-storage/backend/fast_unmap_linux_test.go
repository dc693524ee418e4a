package backend

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// mappedBytes returns how much of this process's resident memory is mapped from files.
func mappedBytes(t *testing.T) (n int) {
	t.Helper()
	status, err := os.ReadFile("/proc/self/status")
	require.NoError(t, err)
	_, rest, found := strings.Cut(string(status), "\nRssFile:")
	require.True(t, found)
	_, err = fmt.Sscan(rest, &n)
	require.NoError(t, err)
	return n << 10
}

// A starting member reads a large bucket once from beginning to end. The pages must not stay resident,
// but the slices that were read must remain valid until the transaction ends.
func TestForEachUnmapsPagesThatItHasRead(t *testing.T) {
	const pairs, size = 24 << 10, 3 << 10
	b := newTestBackend(t)
	for i := range pairs {
		b.seqPut(BucketKey, fmt.Sprintf("%06d", i), strings.Repeat("v", size))
	}
	b.ForceCommit()
	tx := b.ConcurrentReadTx()
	defer tx.Unlock()
	before := mappedBytes(t)
	var read, first []byte
	require.NoError(t, tx.UnsafeForEach(BucketKey, func(k, v []byte) error {
		if first == nil {
			first = k
		}
		read = append(read[:0], v...)
		return nil
	}))
	require.Less(t, mappedBytes(t)-before, pairs*size/2, "most of the %d bytes should have been unmapped", pairs*size)
	require.Equal(t, "000000", string(first))
}
