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

// Server is what the handlers need from a member.
type Server interface {
	EmulatedVersion() version.Version
	ClusterVersion() *version.Version // nil: not decided yet
	Leader() ids.ID                   // 0: none known
	IsLearner() bool
	Alarms() []*pb.AlarmMember
	RaftStatus() raft.Status
	// ReadHere reads from this member's store, which can be old, without other members.
	ReadHere() error
	// ReadWithQuorum reads linearizably, and gives up after the time of a request.
	ReadWithQuorum(ctx context.Context) error
}

// NewHandler returns a handler for all paths of this package but LogLevelPath; every other one is
// "404 page not found". nil logs to slog's default.
func NewHandler(lg *slog.Logger, s Server) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/version", VersionHandler(s.EmulatedVersion().String(), s.ClusterVersion))
	mux.Handle("/debug/vars", debugVars(s))
	addProbes(mux, lg, s)
	return CleanPaths(mux)
}

// NewProbesHandler returns the handler for --listen-metrics-urls, which serve only what monitoring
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

// CleanPaths redirects a path with "//" or ".." to the cleaned path with status 301, as 3.4 does;
// the mux of net/http would use 307.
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

// OnlyGET refuses every method but GET, also HEAD, with the text of 3.4.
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

// CORS allows web pages of the given origins to use h ("*": all origins), and answers the
// preflight request of a browser (Fetch standard, CORS protocol).
func CORS(origins []string, h http.Handler) http.Handler {
	allowed := make(map[string]bool, len(origins))
	for _, o := range origins {
		allowed[o] = true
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

// notDecided is returned while there is no cluster version.
const notDecided = "not_decided"

// versions is the body of /version.
type versions struct {
	Server  string `json:"etcdserver"`
	Cluster string `json:"etcdcluster"`
}

// VersionHandler returns the versions of this server and of its cluster, for clients and peers.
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
		_, _ = w.Write(body) // the client has closed the connection
	})
}
