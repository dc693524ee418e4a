package embed

import (
	"fmt"

	"insideetcd/ch07-server/api/limit"
)

const (
	// reservedFiles is the number of open files that are reserved for the log, snapshots, the
	// database and peers, as in etcd 3.4. The rest is for clients.
	reservedFiles = 150
	// The peer URLs accept at least minPeerConnections, which come out of reservedFiles. A member of a
	// cluster of seven has forty when all members are busy. If the process may open many files, peers get
	// a sixteenth of them, because a follower opens a connection for each lease renewal that is slow.
	minPeerConnections = 64
	maxPeerConnections = 1024
	// metricsConnections limits the connections to the metrics URLs. They are separate, so that
	// monitoring works also when clients use all their connections.
	metricsConnections = 16
)

// limiters limit the open connections, for all URLs of a kind together.
type limiters struct{ clients, peers, metrics *limit.Limiter }

func newLimiters(cfg *Config) (limiters, error) {
	files, err := limit.MaxOpenFiles()
	if err != nil {
		return limiters{}, fmt.Errorf("reading the limit on open files: %w", err)
	}
	if files <= reservedFiles {
		return limiters{}, fmt.Errorf("file descriptor limit[%d] of etcd process is too low, and should be set higher than %d to ensure internal usage", files, reservedFiles)
	}

	peers := min(max(files/16, minPeerConnections), maxPeerConnections)
	clients := files - reservedFiles - (peers - minPeerConnections)
	lg := cfg.logger()
	return limiters{
		clients: limit.NewLimiter(lg, clients),
		peers:   limit.NewLimiter(lg, peers),
		metrics: limit.NewLimiter(lg, metricsConnections),
	}, nil
}
