package etcdhttp

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/url"
	"path"
	"strings"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch03-etcdraft/raft"
)

// Server is the part of a cluster member that the handlers in this package use.
type Server interface {
	EmulatedVersion() version.Version
	ClusterVersion() *version.Version // nil until the cluster version has been set
	Leader() ids.ID                   // 0 if no leader is known
	IsLearner() bool
	Alarms() []*pb.AlarmMember
	RaftStatus() raft.Status

	// ReadHere reads from this member's own store, without contacting any other member.
	ReadHere() error

	// ReadWithQuorum performs a linearizable read, and gives up after the request timeout.
	ReadWithQuorum(ctx context.Context) error
}

// NewHandler returns a handler for /version, /debug/vars, /metrics and the health checks. It
// responds to any other path with status 404. If lg is nil, slog.Default() is used.
func NewHandler(lg *slog.Logger, s Server) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/version", VersionHandler(s.EmulatedVersion().String(), s.ClusterVersion))
	mux.Handle("/debug/vars", debugVars(s))
	addProbes(mux, lg, s)
	return CleanPaths(mux)
}

// NewProbesHandler returns the handler for --listen-metrics-urls. It serves only what monitoring
// needs: /metrics, /health, /livez and /readyz.
func NewProbesHandler(lg *slog.Logger, s Server) http.Handler {
	mux := http.NewServeMux()
	addProbes(mux, lg, s)
	return CleanPaths(mux)
}

func addProbes(mux *http.ServeMux, lg *slog.Logger, s Server) {
	if lg == nil {
		lg = slog.Default()
	}
	mux.Handle("/metrics", promhttp.Handler())
	mux.Handle("/health", healthHandler(lg, s))
	livez.register(mux, lg, s)
	readyz.register(mux, lg, s)
}

// CleanPaths wraps h so that a request whose path contains "//" or ".." is redirected to the clean
// path. It uses status 301, as etcd 3.4 does, where [http.ServeMux] would use 307.
func CleanPaths(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		clean := path.Clean("/" + r.URL.Path)
		if clean != "/" && strings.HasSuffix(r.URL.Path, "/") {
			clean += "/"
		}
		if clean == r.URL.Path {
			h.ServeHTTP(w, r)
			return
		}

		target := url.URL{Path: clean, RawQuery: r.URL.RawQuery}
		http.Redirect(w, r, target.String(), http.StatusMovedPermanently)
	})
}

// OnlyGET wraps h so that it rejects every method other than GET, including HEAD. The error
// response is the same as in etcd 3.4.
func OnlyGET(h http.HandlerFunc) http.HandlerFunc { return only(http.MethodGet, h) }

func only(method string, h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method != method {
			w.Header().Set("Allow", method)
			http.Error(w, "Method Not Allowed", http.StatusMethodNotAllowed)
			return
		}
		h(w, r)
	}
}

// CORS wraps h so that web pages from the given origins may use it, where "*" allows every origin.
// It also responds to a browser's preflight requests (see the CORS protocol in the Fetch standard).
func CORS(origins []string, h http.Handler) http.Handler {
	allowed := make(map[string]bool, len(origins))
	for _, o := range origins {
		allowed[strings.TrimSpace(o)] = true
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch origin := r.Header.Get("Origin"); {
		case allowed["*"]:
			addCORS(w, "*")
		case allowed[origin]:
			addCORS(w, origin)
		}
		if r.Method == http.MethodOptions {
			w.WriteHeader(http.StatusOK)
			return
		}
		h.ServeHTTP(w, r)
	})
}

func addCORS(w http.ResponseWriter, origin string) {
	w.Header().Set("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE")
	w.Header().Set("Access-Control-Allow-Origin", origin)
	w.Header().Set("Access-Control-Allow-Headers", "accept, content-type, authorization")
}

// notDecided is reported in place of the cluster version until that version has been set.
const notDecided = "not_decided"

// versions is the JSON body of a response to GET /version.
type versions struct {
	Server  string `json:"etcdserver"`
	Cluster string `json:"etcdcluster"`
}

// VersionHandler returns the handler for /version, which reports the versions of this server and of
// its cluster. The path is served to both clients and peers.
func VersionHandler(server string, cluster func() *version.Version) http.HandlerFunc {
	return OnlyGET(func(w http.ResponseWriter, _ *http.Request) {
		v := versions{Server: server, Cluster: notDecided}
		if c := cluster(); c != nil {
			v.Cluster = c.String()
		}

		body, err := json.Marshal(v)
		if err != nil {
			panic("etcdhttp: two strings cannot be encoded: " + err.Error())
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(body) // an error only means that the client has gone away
	})
}
