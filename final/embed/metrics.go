package embed

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// The etcd binary includes a gRPC proxy, so even an ordinary etcd server exports the proxy's metrics, with
// the value 0. This server does the same, because dashboards may depend on those metrics.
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
