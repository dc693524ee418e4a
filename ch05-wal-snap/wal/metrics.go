package wal

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// diskBuckets are histogram buckets from 1 ms to 8 s. They match the buckets that etcd uses, so that
// existing dashboards work.
var diskBuckets = prometheus.ExponentialBuckets(0.001, 2, 14)

var (
	fsyncSeconds = promauto.NewHistogram(prometheus.HistogramOpts{
		Name:    "etcd_disk_wal_fsync_duration_seconds",
		Help:    "The duration of syncs of the write-ahead log.",
		Buckets: diskBuckets,
	})
	writeSeconds = promauto.NewHistogram(prometheus.HistogramOpts{
		Name:    "etcd_disk_wal_write_duration_seconds",
		Help:    "The duration of write calls on the write-ahead log.",
		Buckets: diskBuckets,
	})
	writtenBytes = promauto.NewGauge(prometheus.GaugeOpts{
		Name: "etcd_disk_wal_write_bytes_total",
		Help: "The number of bytes written to the write-ahead log.",
	})
)

// A timer measures one operation and records its duration in a histogram.
type timer struct {
	histogram prometheus.Observer
	start     time.Time
}

func startTimer(h prometheus.Observer) timer { return timer{histogram: h, start: time.Now()} }

func (t timer) stop() time.Duration {
	took := time.Since(t.start)
	t.histogram.Observe(took.Seconds())
	return took
}
