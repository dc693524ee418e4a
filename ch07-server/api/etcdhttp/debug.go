package etcdhttp

import (
	"encoding/json"
	"expvar"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	dto "github.com/prometheus/client_model/go"
)

// debugVars returns the handler for /debug/vars, which reports the process's expvar variables and
// the Raft status. The status is not registered with expvar, because expvar variables are global
// and a process can run several members.
func debugVars(s Server) http.HandlerFunc {
	return OnlyGET(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json; charset=utf-8")
		fmt.Fprint(w, "{\n")
		expvar.Do(func(v expvar.KeyValue) { fmt.Fprintf(w, "%q: %s,\n", v.Key, v.Value) })
		fmt.Fprintf(w, "%q: %.0f,\n%q: %s\n}\n", "file_descriptor_limit", fileLimit(), "raft.status", s.RaftStatus())
	})
}

// A server that has reached its limit on open files can neither accept connections nor write a
// snapshot, so the number of open files and the limit are worth watching. The Prometheus library
// already exports both numbers, but not under the names that etcd's dashboards expect.
var (
	_ = promauto.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "os_fd_used", Help: "Files and sockets that this process has open.",
	}, func() float64 { return processMetric("process_open_fds") })
	_ = promauto.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "os_fd_limit", Help: "How many files and sockets this process may have open.",
	}, fileLimit)
)

func fileLimit() float64 { return processMetric("process_max_fds") }

// processMetric returns the value of a gauge from Prometheus's process collector, or 0 if the gauge
// is not available on this system.
func processMetric(name string) (value float64) {
	metrics := make(chan prometheus.Metric)
	go func() {
		defer close(metrics)
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}).Collect(metrics)
	}()

	for m := range metrics {
		var read dto.Metric
		if strings.Contains(m.Desc().String(), `"`+name+`"`) && m.Write(&read) == nil {
			value = read.GetGauge().GetValue()
		}
	}
	return value
}

// LogLevelPath is the path on the client URLs at which LogLevelHandler is served.
const LogLevelPath = "/config/local/log"

// maxLogLevelBody is the maximum size of a request to change the log level, in bytes.
const maxLogLevelBody = 1 << 10

// logLevels maps the level names of etcd 3.4 to the closest slog levels.
var logLevels = map[string]slog.Level{
	"CRITICAL": slog.LevelError, "C": slog.LevelError,
	"ERROR": slog.LevelError, "E": slog.LevelError, "0": slog.LevelError,
	"WARNING": slog.LevelWarn, "W": slog.LevelWarn, "1": slog.LevelWarn,
	"NOTICE": slog.LevelInfo, "N": slog.LevelInfo, "2": slog.LevelInfo,
	"INFO": slog.LevelInfo, "I": slog.LevelInfo, "3": slog.LevelInfo,
	"DEBUG": slog.LevelDebug, "D": slog.LevelDebug, "4": slog.LevelDebug,
	"TRACE": slog.LevelDebug, "T": slog.LevelDebug, "5": slog.LevelDebug,
}

// LogLevelHandler returns a handler that sets the log level from a request such as
// {"Level":"DEBUG"}. The change lasts until the process exits. Unlike in etcd 3.4, only root may
// change the level, because raising it would hide the warnings about denied requests.
func LogLevelHandler(lg *slog.Logger, level *slog.LevelVar, isRoot func(*http.Request) bool) http.Handler {
	return only(http.MethodPut, func(w http.ResponseWriter, r *http.Request) {
		// Read the body before checking the caller, because the client decides when it arrives (regression A8).
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxLogLevelBody))
		if !isRoot(r) {
			deny(lg, w, r, http.StatusUnauthorized, "Authentication is on: only root may change the log level.")
			return
		}

		var wanted struct{ Level string }
		if err != nil || json.Unmarshal(body, &wanted) != nil {
			refuse(w, "Invalid json body")
			return
		}
		to, known := logLevels[strings.ToUpper(wanted.Level)]
		if !known {
			refuse(w, "Invalid log level "+wanted.Level)
			return
		}

		from := level.Level()
		level.Set(min(from, to)) // so that the following line is always logged
		lg.Warn("a client changed the log level", "from", from.String(), "to", to.String(), "client", r.RemoteAddr)
		level.Set(to)
		w.WriteHeader(http.StatusNoContent)
	})
}

func refuse(w http.ResponseWriter, message string) {
	body, err := json.Marshal(map[string]string{"message": message})
	if err != nil {
		panic("etcdhttp: a string cannot be encoded: " + err.Error())
	}

	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusBadRequest)
	_, _ = w.Write(body) // an error only means that the client has gone away
}

// InsidePath is the prefix of the debugging paths on the client URLs that [Inside] protects.
const InsidePath = "/debug/inside/"

// Inside wraps h so that it serves only GET requests that the root user makes from this machine. It
// also rejects requests that come from a web page.
func Inside(isRoot func(*http.Request) bool, h http.Handler) http.Handler {
	return OnlyGET(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !isLocal(r) || isFromWebPage(r):
			http.Error(w, "only programs on this machine may look inside", http.StatusForbidden)
		case !isRoot(r):
			http.Error(w, "Authentication is on: only root may look inside.", http.StatusUnauthorized)
		default:
			h.ServeHTTP(w, r)
		}
	})
}

// isLocal reports whether r comes from this machine.
func isLocal(r *http.Request) bool {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	return err == nil && net.ParseIP(host).IsLoopback()
}
