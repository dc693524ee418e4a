package rafthttp

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
)

// Probe results are logged only when they change. A failed probe measures nothing, so the previous
// measurements are kept.
func TestProbesLogOnlyChanges(t *testing.T) {
	var log lockedBuffer
	lg := slog.New(slog.NewTextHandler(&log, nil))
	p := &probe{prober: newProber(lg, nil, "stream"), rtt: roundTrip.WithLabelValues("test")}
	timesLogged := func(what string) int { return strings.Count(log.String(), what) }
	works := probeStatus{Healthy: true, RoundTrip: 5 * time.Millisecond}
	skewed := works
	skewed.ClockSkew = -2 * time.Second

	p.record(works, nil)
	require.Empty(t, log.String(), "all is well")
	for range 2 {
		p.record(skewed, nil)
	}
	require.Equal(t, 1, timesLogged("the clock of a peer is off"))
	broken := errors.New("broken")
	for range 2 {
		p.record(probeStatus{}, broken)
	}
	require.Equal(t, 1, timesLogged("a peer is not responding to probes"))
	require.Equal(t, probeStatus{RoundTrip: 5 * time.Millisecond, ClockSkew: -2 * time.Second, Err: broken}, p.status,
		"the earlier measurements are kept")
	p.record(works, nil)
	require.Equal(t, 1, timesLogged("a peer is responding to probes again"))
	p.record(skewed, nil)
	require.Equal(t, 2, timesLogged("the clock of a peer is off"), "the clock was right in between")
}

// statusOf returns the result of the latest probe of a peer, or the zero value if the peer is not being probed.
func (p *prober) statusOf(id ids.ID) probeStatus {
	p.mu.Lock()
	probe := p.probes[id]
	p.mu.Unlock()
	if probe == nil {
		return probeStatus{}
	}
	probe.mu.Lock()
	defer probe.mu.Unlock()
	return probe.status
}
