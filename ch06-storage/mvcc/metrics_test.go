package mvcc

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"
)

// The metrics are shared by all stores in the process, so the test looks at how much the counters grow.
func TestMetricsFollowTheStore(t *testing.T) {
	valueOf := func(g prometheus.Gauge) float64 {
		var m dto.Metric
		require.NoError(t, g.Write(&m))
		return m.GetGauge().GetValue()
	}
	requireGauges := func(current, compacted, keys int) {
		t.Helper()
		require.EqualValues(t, current, valueOf(currentRevision))
		require.EqualValues(t, compacted, valueOf(compactRevision))
		require.EqualValues(t, keys, valueOf(keysTotal))
	}
	puts, deletes, txns := putTotal.Load(), deleteTotal.Load(), txnTotal.Load()
	putBytes := valueOf(putBytesTotal)

	m := newMember(t)
	requireGauges(1, -1, 0)
	m.put("a", "123")
	m.put("b", "1")
	m.delThenPut("a", "1")
	m.del("b")
	requireGauges(5, -1, 1)
	require.Equal(t, puts+3, putTotal.Load())
	require.Equal(t, deletes+2, deleteTotal.Load())
	require.Equal(t, txns+1, txnTotal.Load())
	require.Equal(t, putBytes+8, valueOf(putBytesTotal))

	m.compact(4)
	requireGauges(5, 4, 1)
}
