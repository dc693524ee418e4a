package etcdserver

import (
	"runtime"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"insideetcd/ch01-intro/version"
)

func gauge(name, help string) prometheus.Gauge {
	return promauto.NewGauge(prometheus.GaugeOpts{Namespace: "etcd", Subsystem: "server", Name: name, Help: help})
}

func counter(name, help string) prometheus.Counter {
	return promauto.NewCounter(prometheus.CounterOpts{Namespace: "etcd", Subsystem: "server", Name: name, Help: help})
}

func labeled(name, help, label string) *prometheus.GaugeVec {
	opts := prometheus.GaugeOpts{Namespace: "etcd", Subsystem: "server", Name: name, Help: help}
	return promauto.NewGaugeVec(opts, []string{label})
}

// The server's metrics have the same names and types as in etcd 3.4. That is why several of them are
// gauges even though their names end in _total.
var (
	hasLeader          = gauge("has_leader", "1 if this member knows of a leader, 0 otherwise.")
	isLeader           = gauge("is_leader", "1 if this member is the leader, 0 otherwise.")
	isLearner          = gauge("is_learner", "1 on a learner, 0 on a voting member.")
	leaderChanges      = counter("leader_changes_seen_total", "Leader changes this member has seen.")
	proposalsCommitted = gauge("proposals_committed_total", "Raft index up to which entries are committed.")
	proposalsApplied   = gauge("proposals_applied_total", "Raft index up to which entries are applied.")
	proposalsPending   = gauge("proposals_pending", "Proposals that are waiting for their result.")
	proposalsFailed    = counter("proposals_failed_total", "Proposals that ended without a result.")
	slowApplies        = counter("slow_apply_total", "Entries that took longer than 100 ms to apply.")
	slowReadIndexes    = counter("slow_read_indexes_total", "ReadIndex requests that were answered late or not at all.")
	readIndexesFailed  = counter("read_indexes_failed_total", "ReadIndex requests that failed.")
	heartbeatsLate     = counter("heartbeat_send_failures_total", "Heartbeats that this member, as the leader, sent too late.")
	applyingSnapshot   = gauge("snapshot_apply_in_progress_total", "1 while a snapshot from the leader replaces the stores.")
	quotaBackendBytes  = gauge("quota_backend_bytes", "Size limit of the database in bytes; -1 when there is none.")
	promotions         = counter("learner_promote_successes", "Learners that were promoted through this member.")
	promotionsFailed   = promauto.NewCounterVec(prometheus.CounterOpts{
		Namespace: "etcd",
		Subsystem: "server",
		Name:      "learner_promote_failures",
		Help:      "Promotions through this member that failed, by reason.",
	}, []string{"Reason"})
	leasesExpired = promauto.NewCounter(prometheus.CounterOpts{
		Name: "etcd_debugging_server_lease_expired_total",
		Help: "Leases revoked because they had expired.",
	})
	backlogRefusals = promauto.NewCounter(prometheus.CounterOpts{
		Name: "insideetcd_server_backlog_refusals_total",
		Help: "Proposals and append messages that were rejected because the apply queue was full.",
	})
	serverID        = labeled("id", "Always 1. The label holds this member's ID in hexadecimal.", "server_id")
	serverVersion   = labeled("version", "Always 1. The label holds the server's version.", "server_version")
	serverGoVersion = labeled("go_version", "Always 1. The label holds the Go version.", "server_go_version")
)

func (s *EtcdServer) reportIdentity() {
	serverID.WithLabelValues(s.id.String()).Set(1)
	serverVersion.WithLabelValues(version.Compatible).Set(1)
	serverGoVersion.WithLabelValues(runtime.Version()).Set(1)
	setTo(isLearner, s.IsLearner())
	quotaBackendBytes.Set(float64(s.QuotaBytes()))
}

// QuotaBytes returns the size limit of the database, or -1 if there is none.
func (s *EtcdServer) QuotaBytes() int64 {
	if limit := s.machine.Quota().Limit(); limit > 0 {
		return limit
	}
	return -1
}

// setTo sets g to 1 if yes is true, and to 0 otherwise.
func setTo(g prometheus.Gauge, yes bool) {
	if yes {
		g.Set(1)
		return
	}
	g.Set(0)
}
