package etcdhttp

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

var (
	healthSuccess = promauto.NewCounter(prometheus.CounterOpts{
		Namespace: "etcd", Subsystem: "server", Name: "health_success",
		Help: "Requests to /health that found this member healthy.",
	})
	healthFailures = promauto.NewCounter(prometheus.CounterOpts{
		Namespace: "etcd", Subsystem: "server", Name: "health_failures",
		Help: "Requests to /health that found this member unhealthy.",
	})
)

// healthHandler returns the handler for /health, which succeeds if no alarm is active and a
// majority of the members responds. With serializable=true the handler checks only this member,
// which is the right choice if a failed probe restarts the member. As in etcd 3.4, the reason for a
// failure appears only in the log.
func healthHandler(lg *slog.Logger, s Server) http.HandlerFunc {
	return OnlyGET(func(w http.ResponseWriter, r *http.Request) {
		if reason := unhealthy(r.Context(), s, r.URL.Query()); reason != "" {
			healthFailures.Inc()
			lg.Warn("serving /health false", "reason", reason)
			http.Error(w, `{"health":"false"}`, http.StatusServiceUnavailable)
			return
		}
		healthSuccess.Inc()
		fmt.Fprint(w, `{"health":"true"}`)
	})
}

// unhealthy returns the reason why this member is unhealthy, worded as in etcd 3.5, or "" if it is
// healthy. It runs the cheap checks first, and ends with a linearizable read. (etcd 3.4 sends a no-op
// through the log instead, but a read proves just as much without writing anything.)
func unhealthy(ctx context.Context, s Server, query url.Values) string {
	for _, a := range s.Alarms() {
		if !slices.Contains(query["exclude"], a.Alarm.String()) {
			return "ALARM " + a.Alarm.String()
		}
	}

	if query.Get("serializable") == "true" {
		if err := s.ReadHere(); err != nil {
			return "RANGE ERROR:" + err.Error()
		}
		return ""
	}

	if s.Leader() == 0 {
		return "RAFT NO LEADER"
	}
	if err := s.ReadWithQuorum(ctx); err != nil {
		return "RANGE ERROR:" + err.Error()
	}
	return ""
}

// As in etcd 3.4.29 and later, /livez and /readyz follow the conventions of the Kubernetes API
// server:
//
//	GET /readyz                          runs all checks, and lists their results if any fails
//	GET /readyz?verbose                  lists the results even if all checks pass
//	GET /readyz?exclude=data_corruption  runs all checks but the named one
//	GET /readyz/data_corruption          runs only the named check

// A probe is an HTTP health endpoint, such as /readyz, together with the checks that it runs.
type probe struct {
	name   string // the path is "/" + name
	checks []check
}

// A check tests one property of a member. Its ask function returns an error that describes what is
// wrong.
type check struct {
	name string
	ask  func(ctx context.Context, s Server) error
}

var (
	dataCorruption   = check{"data_corruption", noCorruption}
	serializableRead = check{"serializable_read", func(_ context.Context, s Server) error { return s.ReadHere() }}
	linearizableRead = check{"linearizable_read", readWithQuorum}
	nonLearner       = check{"non_learner", isVoter}

	// livez must not depend on other members, because restarting this member would not fix them.
	livez  = probe{"livez", []check{serializableRead}}
	readyz = probe{"readyz", []check{dataCorruption, serializableRead, linearizableRead, nonLearner}}
)

func readWithQuorum(ctx context.Context, s Server) error { return s.ReadWithQuorum(ctx) }

func noCorruption(_ context.Context, s Server) error {
	for _, a := range s.Alarms() {
		if a.Alarm == pb.AlarmType_CORRUPT {
			return fmt.Errorf("alarm activated: %s", a.Alarm)
		}
	}
	return nil
}

func isVoter(_ context.Context, s Server) error {
	if s.IsLearner() {
		return errors.New("not supported for learner") // a learner rejects most requests
	}
	return nil
}

var (
	checkResult = promauto.NewGaugeVec(prometheus.GaugeOpts{
		Namespace: "etcd", Subsystem: "server", Name: "healthcheck",
		Help: "The last result of each check of /livez and /readyz: 1 if it passed, 0 if it failed.",
	}, []string{"type", "name"})
	checkResults = promauto.NewCounterVec(prometheus.CounterOpts{
		Namespace: "etcd", Subsystem: "server", Name: "healthchecks_total",
		Help: "Checks of /livez and /readyz, by result.",
	}, []string{"type", "name", "status"})
)

func (p probe) register(mux *http.ServeMux, lg *slog.Logger, s Server) {
	path := "/" + p.name
	mux.Handle(path, OnlyGET(func(w http.ResponseWriter, r *http.Request) {
		excluded := r.URL.Query()["exclude"]
		p.respond(w, r, lg, s, slices.DeleteFunc(slices.Clone(p.checks), func(c check) bool {
			return slices.Contains(excluded, c.name)
		}))
	}))
	for _, c := range p.checks {
		mux.Handle(path+"/"+c.name, OnlyGET(func(w http.ResponseWriter, r *http.Request) {
			p.respond(w, r, lg, s, []check{c})
		}))
	}
}

// respond runs the checks and writes the outcome to w.
func (p probe) respond(w http.ResponseWriter, r *http.Request, lg *slog.Logger, s Server, checks []check) {
	var report strings.Builder
	var failed []string
	for _, c := range checks {
		err := c.ask(r.Context(), s)
		p.count(c, err)
		if err == nil {
			fmt.Fprintf(&report, "[+]%s ok\n", c.name)
			continue
		}
		fmt.Fprintf(&report, "[-]%s failed: %v\n", c.name, err)
		failed = append(failed, fmt.Sprintf("%s: %v", c.name, err))
	}

	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	switch {
	case len(failed) > 0:
		lg.Warn("a probe has failed", "path", "/"+p.name, "failed", failed)
		http.Error(w, report.String(), http.StatusServiceUnavailable)
	case r.URL.Query().Has("verbose"):
		fmt.Fprint(w, report.String(), "ok\n")
	default:
		fmt.Fprint(w, "ok\n")
	}
}

func (p probe) count(c check, err error) {
	result, status := 1.0, "success"
	if err != nil {
		result, status = 0, "error"
	}
	checkResult.WithLabelValues(p.name, c.name).Set(result)
	checkResults.WithLabelValues(p.name, c.name, status).Inc()
}
