package lease

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"insideetcd/ch06-storage/backend"

	"github.com/stretchr/testify/require"
)

// sizes lists the numbers of leases to benchmark. An O(log n) operation should take about as long for
// each.
var sizes = []int{1_000, 100_000}

func benchPrimary(b *testing.B, n int) *core {
	c := newCore(2)
	c.promote(start, 0)
	for id := range n {
		if _, err := c.grant(ID(id+1), int64(60+id%1000), start); err != nil {
			b.Fatal(err)
		}
	}
	return c
}

func forSizes(b *testing.B, bench func(b *testing.B, n int)) {
	for _, n := range sizes {
		b.Run(fmt.Sprint("leases=", n), func(b *testing.B) {
			b.ReportAllocs()
			bench(b, n)
		})
	}
}

// BenchmarkCoreGrantRevoke measures a grant together with the revocation of an older lease.
func BenchmarkCoreGrantRevoke(b *testing.B) {
	forSizes(b, func(b *testing.B, n int) {
		c := benchPrimary(b, n)
		id := ID(n)
		for b.Loop() {
			id++
			_, _ = c.grant(id, int64(60+id%1000), start)
			_ = c.revoke(id - ID(n))
		}
	})
}

func BenchmarkCoreRenew(b *testing.B) {
	forSizes(b, func(b *testing.B, n int) {
		c := benchPrimary(b, n)
		now, i := start, 0
		for b.Loop() {
			now = now.Add(time.Microsecond)
			i += 7919 // Jump around instead of renewing the leases in order.
			if _, err := c.renew(ID(i%n+1), now, false); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// BenchmarkCoreNextExpired measures finding the next expired lease when there always is one.
func BenchmarkCoreNextExpired(b *testing.B) {
	forSizes(b, func(b *testing.B, n int) {
		c := benchPrimary(b, n)
		now := start.Add(time.Hour)
		for b.Loop() {
			now = now.Add(retryInterval) // leases that were offered before are due again
			if len(c.expired(now, 1)) != 1 {
				b.Fatal("nothing expired")
			}
		}
	})
}

// BenchmarkCoreNothingExpired measures a tick at which no lease has expired.
func BenchmarkCoreNothingExpired(b *testing.B) {
	forSizes(b, func(b *testing.B, n int) {
		c := benchPrimary(b, n)
		for b.Loop() {
			c.expired(start, 1)
		}
	})
}

// BenchmarkCorePromote measures the promotion of a new leader, which happens once per election.
func BenchmarkCorePromote(b *testing.B) {
	forSizes(b, func(b *testing.B, n int) {
		c := benchPrimary(b, n)
		for b.Loop() {
			c.promote(start, time.Second)
		}
	})
}

func benchLessor(b *testing.B, n int) Lessor {
	be, err := backend.Open(backend.Config{Path: filepath.Join(b.TempDir(), "db"), UnsafeNoFsync: true, Logger: quiet})
	require.NoError(b, err)
	le, err := NewLessor(quiet, be, Config{})
	require.NoError(b, err)
	b.Cleanup(func() {
		le.Stop()
		require.NoError(b, be.Close())
	})
	le.Promote(0)
	for id := range n {
		_, err := le.Grant(ID(id+1), 3600)
		require.NoError(b, err)
	}
	return le
}

// BenchmarkLessorGrant includes writing the lease's record to the open batch.
func BenchmarkLessorGrant(b *testing.B) {
	forSizes(b, func(b *testing.B, n int) {
		le := benchLessor(b, n)
		id := ID(n)
		for b.Loop() {
			id++
			if _, err := le.Grant(id, 3600); err != nil {
				b.Fatal(err)
			}
		}
	})
}

func BenchmarkLessorRenew(b *testing.B) {
	forSizes(b, func(b *testing.B, n int) {
		le := benchLessor(b, n)
		ctx, i := context.Background(), 0
		for b.Loop() {
			i += 7919
			if _, err := le.Renew(ctx, ID(i%n+1)); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// BenchmarkLessorAssignNone measures the cost that leases add to a put that has no lease.
func BenchmarkLessorAssignNone(b *testing.B) {
	forSizes(b, func(b *testing.B, n int) {
		le := benchLessor(b, n)
		for i := range n {
			require.NoError(b, le.Assign(fmt.Append(nil, "leased", i), ID(i+1)))
		}
		key := []byte("a key without a lease")
		for b.Loop() {
			_ = le.Assign(key, NoLease)
		}
	})
}
