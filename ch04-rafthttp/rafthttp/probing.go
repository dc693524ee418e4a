package rafthttp

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"insideetcd/ch01-intro/ids"
)

const (
	probeInterval  = 4 * time.Second
	probeTimeout   = ConnReadTimeout
	probeBodyBytes = 4 << 10
	maxClockSkew   = time.Second // a larger difference is logged: leases and TLS may fail
)

// probeResponse is the body of the response to a probe.
type probeResponse struct {
	OK  bool
	Now time.Time
}

// probingHandler answers with this member's time.
type probingHandler struct{}

func (probingHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_ = json.NewEncoder(w).Encode(probeResponse{OK: true, Now: time.Now()})
}

// ProbeStatus is the result of the last probe of a peer.
type ProbeStatus struct {
	Healthy   bool
	RoundTrip time.Duration // of the last successful probe
	ClockSkew time.Duration // how far the peer's clock is ahead, to within RoundTrip/2
	Err       error         // why it is not healthy
}

// prober sends a probe to each peer every probeInterval. It has no effect on raft. Its metrics and
// log lines show operators problems that streams do not show, for example clocks that differ.
type prober struct {
	lg   *slog.Logger
	rt   http.RoundTripper
	name string

	mu     sync.Mutex
	probes map[ids.ID]*probe
}

func newProber(lg *slog.Logger, rt http.RoundTripper, name string) *prober {
	return &prober{lg: lg, rt: rt, name: name, probes: map[ids.ID]*probe{}}
}

// probe has the probes of one peer.
type probe struct {
	*prober
	id     ids.ID
	picker *urlPicker
	rtt    prometheus.Observer
	cancel context.CancelFunc
	done   chan struct{}

	mu     sync.Mutex
	status ProbeStatus
	probed bool // there was a probe
	skewed bool // a large ClockSkew was logged
}

func (p *prober) add(to *peer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	ctx, cancel := context.WithCancel(to.ctx)
	probe := &probe{
		prober: p,
		id:     to.id,
		picker: to.picker,
		rtt:    roundTrip.WithLabelValues(to.id.String()),
		cancel: cancel,
		done:   make(chan struct{}),
	}
	p.probes[to.id] = probe
	go probe.run(ctx)
}

func (p *prober) remove(id ids.ID) {
	p.mu.Lock()
	probe := p.probes[id]
	delete(p.probes, id)
	p.mu.Unlock()
	if probe != nil {
		probe.cancel()
		<-probe.done
	}
}

func (p *prober) status(id ids.ID) ProbeStatus {
	p.mu.Lock()
	probe := p.probes[id]
	p.mu.Unlock()
	if probe == nil {
		return ProbeStatus{}
	}
	probe.mu.Lock()
	defer probe.mu.Unlock()
	return probe.status
}

func (p *probe) run(ctx context.Context) {
	defer close(p.done)
	ticker := time.NewTicker(probeInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		status, err := p.once(ctx)
		if ctx.Err() != nil {
			return
		}
		p.record(status, err)
	}
}

// once sends a probe and measures the time.
func (p *probe) once(ctx context.Context) (s ProbeStatus, err error) {
	u, ok := p.picker.pick()
	if !ok {
		return s, fmt.Errorf("rafthttp: no URL of peer %s is known", p.id)
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	u.Path = strings.TrimSuffix(u.Path, "/") + ProbingPrefix
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return s, err
	}
	start := time.Now()
	resp, err := p.rt.RoundTrip(req)
	if err != nil {
		return s, err
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, probeBodyBytes))
	took := time.Since(start)
	_ = resp.Body.Close()
	if err != nil {
		return s, err
	}
	var reply probeResponse
	if err := json.Unmarshal(body, &reply); err != nil || resp.StatusCode != http.StatusOK || !reply.OK {
		return s, fmt.Errorf("rafthttp: invalid response to a probe: %s: %s",
			resp.Status, truncate(strings.TrimSpace(string(body))))
	}
	// Assume that the peer read its clock after half of the time.
	return ProbeStatus{Healthy: true, RoundTrip: took, ClockSkew: reply.Now.Sub(start.Add(took / 2))}, nil
}

// record stores the result, and logs changes.
func (p *probe) record(s ProbeStatus, err error) {
	p.mu.Lock()
	before, probed := p.status, p.probed
	if err != nil {
		s = before
		s.Healthy = false
		s.Err = err
	}
	p.status, p.probed = s, true
	newlySkewed := !p.skewed && s.ClockSkew.Abs() > maxClockSkew
	p.skewed = s.ClockSkew.Abs() > maxClockSkew
	p.mu.Unlock()

	if err == nil {
		p.rtt.Observe(s.RoundTrip.Seconds())
	}
	switch {
	case err != nil && (before.Healthy || !probed):
		p.lg.Warn("a peer is not responding to probes", "peer", p.id, "round tripper", p.name, "error", err)
	case err == nil && probed && !before.Healthy:
		p.lg.Info("a peer is responding to probes again",
			"peer", p.id, "round tripper", p.name, "round trip", s.RoundTrip)
	}
	if newlySkewed {
		p.lg.Warn("the clock of a peer is off",
			"peer", p.id, "ahead", s.ClockSkew, "round trip", s.RoundTrip, "at most", maxClockSkew)
	}
}

// Probed returns the results of the last probes of a peer, over the connections of streams and of
// the pipeline. They may differ, for example because of a firewall.
func (t *Transport) Probed(id ids.ID) (stream, pipeline ProbeStatus) {
	return t.streamProber.status(id), t.pipelineProber.status(id)
}
