package snap

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// diskBuckets are histogram buckets from 1 ms to 8 s. They match the buckets that etcd uses, so that
// existing dashboards work.
var diskBuckets = prometheus.ExponentialBuckets(0.001, 2, 14)

var (
	marshalSeconds = promauto.NewHistogram(prometheus.HistogramOpts{
		Name:    "etcd_debugging_snap_save_marshalling_duration_seconds",
		Help:    "Time to encode a snapshot file.",
		Buckets: diskBuckets,
	})
	saveSeconds = promauto.NewHistogram(prometheus.HistogramOpts{
		Name:    "etcd_debugging_snap_save_total_duration_seconds",
		Help:    "Time to encode, write and sync a snapshot file.",
		Buckets: diskBuckets,
	})
	fsyncSeconds = promauto.NewHistogram(prometheus.HistogramOpts{
		Name:    "etcd_snap_fsync_duration_seconds",
		Help:    "Time to sync a snapshot file.",
		Buckets: diskBuckets,
	})
	dbSaveSeconds = promauto.NewHistogram(prometheus.HistogramOpts{
		Name:    "etcd_snap_db_save_total_duration_seconds",
		Help:    "Time to receive, write and sync a database from a peer.",
		Buckets: prometheus.ExponentialBuckets(0.1, 2, 10),
	})
	dbFsyncSeconds = promauto.NewHistogram(prometheus.HistogramOpts{
		Name:    "etcd_snap_db_fsync_duration_seconds",
		Help:    "Time to sync a database received from a peer.",
		Buckets: diskBuckets,
	})
)

// timed calls f and, if it succeeds, records its duration in h.
func timed(h prometheus.Observer, f func() error) error {
	start := time.Now()
	if err := f(); err != nil {
		return err
	}
	h.Observe(time.Since(start).Seconds())
	return nil
}
