package embed

import (
	"fmt"
	"time"

	"insideetcd/ch07-server/api/limit"
)

const (
	// reservedFiles is the number of file descriptors set aside for the log, snapshots, the database and
	// peers, as in etcd 3.4. The rest are available to clients.
	reservedFiles = 150

	// Peer connections may use a sixteenth of the file descriptors, within these bounds. The minimum is
	// part of reservedFiles, and is enough for the forty or so connections that a member has in a busy
	// seven-member cluster. A higher limit is useful because a follower opens a connection for each
	// pending lease renewal.
	minPeerConnections = 64
	maxPeerConnections = 1024

	// metricsConnections limits the connections to the metrics URLs. These URLs have a separate limit so
	// that monitoring keeps working when clients have reached their own limit.
	metricsConnections = 16
)

// limiters cap the number of open connections. All URLs of the same kind share one limiter.
type limiters struct{ clients, peers, metrics *limit.Limiter }

func newLimiters(cfg *Config) (limiters, error) {
	files, err := limit.MaxOpenFiles()
	if err != nil {
		return limiters{}, fmt.Errorf("reading the limit on open files: %w", err)
	}
	if files <= reservedFiles {
		return limiters{}, fmt.Errorf(
			"file descriptor limit[%d] of etcd process is too low, and should be set higher than %d to ensure internal usage",
			files, reservedFiles)
	}

	peers := min(max(files/16, minPeerConnections), maxPeerConnections)
	clients := files - reservedFiles - (peers - minPeerConnections)
	lg := cfg.logger()
	all := limiters{
		clients: limit.NewLimiter(lg, clients),
		peers:   limit.NewLimiter(lg, peers),
		metrics: limit.NewLimiter(lg, metricsConnections),
	}

	// Members may be far apart, and a TLS handshake takes several round trips. Give a peer as long as it
	// waits for its own dial.
	all.peers.SilentTimeout = time.Second + time.Duration(cfg.ElectionMs)*time.Millisecond
	return all, nil
}
