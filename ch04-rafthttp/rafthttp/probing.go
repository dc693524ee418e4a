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
	maxClockSkew   = time.Second // a larger skew is logged, because it can break TLS
)

// probeResponse is the body of the response to a probe.
type probeResponse struct {
	OK  bool
	Now time.Time
}

// probingHandler responds to a probe with this member's current time.
type probingHandler struct{}

func (probingHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_ = json.NewEncoder(w).Encode(probeResponse{OK: true, Now: time.Now()})
}

// probeStatus is the result of the last probe of a peer.
type probeStatus struct {
	Healthy   bool
	RoundTrip time.Duration // the duration of the last successful probe
	ClockSkew time.Duration // how far the peer's clock is ahead, accurate to within RoundTrip/2
	Err       error         // why the probe failed, if it did
}

// A prober sends a small request to each peer every probeInterval. Probes have no effect on raft. They
// produce metrics and log messages that alert operators to problems that the streams do not reveal, such
// as clock skew.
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

// A probe holds the state of the goroutine that probes one peer, including its latest result.
type probe struct {
	*prober
	id     ids.ID
	picker *urlPicker
	rtt    prometheus.Observer
	cancel context.CancelFunc
	done   chan struct{}

	mu     sync.Mutex
	status probeStatus
	probed bool // whether at least one probe has finished
	skewed bool // whether the current clock skew has already been logged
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

// once sends a single probe, and measures the round-trip time and the clock skew.
func (p *probe) once(ctx context.Context) (s probeStatus, err error) {
	u, ok := p.picker.pick()
	if !ok {
		return s, fmt.Errorf("rafthttp: peer %s has no known URL", p.id)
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

	// Assume that the peer read its clock halfway through the round trip.
	return probeStatus{Healthy: true, RoundTrip: took, ClockSkew: reply.Now.Sub(start.Add(took / 2))}, nil
}

// record stores the result of a probe, and logs any change in the peer's health or clock skew. If the probe
// failed, the round-trip time and clock skew of the last successful probe are kept.
func (p *probe) record(s probeStatus, err error) {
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
