package embed

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// etcd's program includes a gRPC proxy with these metrics. A server exports them too, always with
// the value 0, and dashboards may depend on them.
func init() {
	opts := func(name, help string) prometheus.Opts {
		return prometheus.Opts{
			Namespace: "etcd",
			Subsystem: "grpc_proxy",
			Name:      name,
			Help:      help + " Only a gRPC proxy sets this; it is always 0 in a server.",
		}
	}
	promauto.NewGauge(prometheus.GaugeOpts(opts("cache_hits_total", "Cache hits.")))
	promauto.NewGauge(prometheus.GaugeOpts(opts("cache_keys_total", "Keys in the cache.")))
	promauto.NewGauge(prometheus.GaugeOpts(opts("cache_misses_total", "Cache misses.")))
	promauto.NewGauge(prometheus.GaugeOpts(opts("watchers_coalescing_total", "Watchers that share a watch.")))
	promauto.NewCounter(prometheus.CounterOpts(opts("events_coalescing_total", "Events of shared watches.")))
}
