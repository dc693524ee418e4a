package rafthttp

import (
	"io"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// These metrics have the same names, labels and buckets as etcd's, so that dashboards made for etcd keep
// working. The exception is refused_messages_total, which etcd 3.4.23 does not have.
var (
	activePeers = gauge("active_peers", "Whether a peer is active: 1 or 0.", "Local", "Remote")
	knownPeers  = gauge("known_peers",
		"1 for each current peer of this member, and 0 for one that has been removed.", "Local", "Remote")
	disconnectedPeers = counter("disconnected_peers_total", "Times that a peer became inactive.", "Local", "Remote")
	sentBytes         = counter("peer_sent_bytes_total", "Bytes sent to a peer.", "To")
	receivedBytes     = counter("peer_received_bytes_total", "Bytes received from a peer.", "From")
	sentFailures      = counter("peer_sent_failures_total", "Messages that could not be sent to a peer.", "To")
	receivedFailures  = counter("peer_received_failures_total", "Messages from a peer that could not be read.", "From")
	roundTrip         = histogram("peer_round_trip_time_seconds", "Round-trip time of a probe.", 0.0001, 16, "To")

	snapshotSendSuccess   = counter("snapshot_send_success", "Snapshots sent.", "To")
	snapshotSendFailures  = counter("snapshot_send_failures", "Snapshots that could not be sent.", "To")
	snapshotSendInflights = gauge("snapshot_send_inflights_total", "Snapshots being sent.", "To")
	snapshotSendSeconds   = histogram("snapshot_send_total_duration_seconds",
		"Time to send a snapshot.", 0.1, 10, "To")
	snapshotRecvSuccess    = counter("snapshot_receive_success", "Snapshots received.", "From")
	snapshotRecvFailures   = counter("snapshot_receive_failures", "Snapshots that could not be received.", "From")
	snapshotRecvInflights  = gauge("snapshot_receive_inflights_total", "Snapshots being received.", "From")
	snapshotReceiveSeconds = histogram("snapshot_receive_total_duration_seconds",
		"Time to receive a snapshot.", 0.1, 10, "From")

	refused = promauto.NewCounterVec(prometheus.CounterOpts{
		Namespace: "insideetcd", Subsystem: "network", Name: "refused_messages_total",
		Help: "Messages from a peer that were refused, by reason.",
	}, []string{"Reason"})
)

func counter(name, help string, labels ...string) *prometheus.CounterVec {
	opts := prometheus.CounterOpts{Namespace: "etcd", Subsystem: "network", Name: name, Help: help}
	return promauto.NewCounterVec(opts, labels)
}

func gauge(name, help string, labels ...string) *prometheus.GaugeVec {
	opts := prometheus.GaugeOpts{Namespace: "etcd", Subsystem: "network", Name: name, Help: help}
	return promauto.NewGaugeVec(opts, labels)
}

func histogram(name, help string, first float64, buckets int, labels ...string) *prometheus.HistogramVec {
	return promauto.NewHistogramVec(prometheus.HistogramOpts{
		Namespace: "etcd", Subsystem: "network", Name: name, Help: help,
		Buckets: prometheus.ExponentialBuckets(first, 2, buckets),
	}, labels)
}

// fromLabel returns the metric label for the sender of r. All senders that are not peers share one label,
// because otherwise such senders could create any number of time series by making up IDs.
func (t *Transport) fromLabel(r *http.Request) string {
	from, ok := sender(r.Header)
	if ok && t.peer(from) != nil {
		return from.String()
	}
	return "unknown"
}

func (t *Transport) countReceived(r *http.Request, bytes int) {
	receivedBytes.WithLabelValues(t.fromLabel(r)).Add(float64(bytes))
}

func (t *Transport) countFailed(r *http.Request) {
	receivedFailures.WithLabelValues(t.fromLabel(r)).Inc()
}

// countingWriter counts the bytes that have been written.
type countingWriter struct {
	w     io.Writer
	count prometheus.Counter
}

func (c *countingWriter) Write(b []byte) (int, error) {
	n, err := c.w.Write(b)
	c.count.Add(float64(n))
	return n, err
}

// countingReader counts the bytes that have been read.
type countingReader struct {
	r     io.Reader
	count prometheus.Counter
}

func (c *countingReader) Read(b []byte) (int, error) {
	n, err := c.r.Read(b)
	c.count.Add(float64(n))
	return n, err
}
