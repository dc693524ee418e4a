package etcdhttp

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Hosts refuses requests without TLS unless their Host header has an allowed name ("*": any name),
// without regard to the port. After a web page is loaded, its host name can be changed to point to
// this server (DNS rebinding, CVE-2018-5702): then its script could read the responses of this
// server, and only the Host header shows where the page is from. TLS needs no such list, because
// the server's certificate does not have that name.
func Hosts(lg *slog.Logger, allowed []string, h http.Handler) http.Handler {
	names := make(map[string]bool, len(allowed))
	for _, name := range allowed {
		names[strings.ToLower(strings.TrimSpace(name))] = true
	}
	if names["*"] {
		return h
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host := hostName(r.Host)
		if r.TLS != nil || names[host] {
			h.ServeHTTP(w, r)
			return
		}
		deny(lg, w, r, http.StatusMisdirectedRequest, fmt.Sprintf(
			"This etcd is not known as %.100q. Use a name from --host-whitelist, add this one there, or use TLS.", host))
	})
}

// NoWebPages keeps the pages of other sites away from h. Listening on loopback does not: the user's
// browser is on this machine too. A page can send a POST to any address without asking (cross-site
// request forgery), and with DNS rebinding any request, which then has the page's name as its Host.
func NoWebPages(lg *slog.Logger, h http.Handler) http.Handler {
	var origins http.CrossOriginProtection
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch host := hostName(r.Host); {
		case host != "localhost" && net.ParseIP(host) == nil:
			deny(lg, w, r, http.StatusMisdirectedRequest, "Address this server by its IP address, or as localhost.")
		case origins.Check(r) != nil:
			deny(lg, w, r, http.StatusForbidden, "This server does not accept requests from web pages on other sites.")
		default:
			h.ServeHTTP(w, r)
		}
	})
}

var denied = promauto.NewCounterVec(prometheus.CounterOpts{
	Name: "etcd_http_denied_total",
	Help: "HTTP requests that were denied because of their host, origin or user, by HTTP status.",
}, []string{"code"})

// deny refuses, logs and counts a request.
func deny(lg *slog.Logger, w http.ResponseWriter, r *http.Request, status int, reason string) {
	lg.Warn("refused an HTTP request", "client", r.RemoteAddr, "reason", reason)
	denied.WithLabelValues(strconv.Itoa(status)).Inc()
	http.Error(w, reason, status)
}

func hostName(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return strings.ToLower(host)
}
