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

// Hosts wraps h so that a plaintext request is rejected unless its Host header, ignoring the port,
// is one of the allowed names. The name "*" allows any host.
//
// This defends against DNS rebinding (CVE-2018-5702). Once a web page has been loaded, an attacker
// can point the page's host name at this server, which lets the page's scripts read this server's
// responses. Only the Host header reveals the attack. TLS requests need no such check, because the
// server's certificate does not contain the attacker's host name.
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

// NoWebPages wraps h so that web pages from other sites cannot use it. Listening only on loopback
// is not enough, because the user's browser runs on this machine too. A page can send a POST to any
// address (cross-site request forgery), and can learn whether a v2 key exists by embedding its URL.
// With DNS rebinding it can send any kind of request, but the Host header then holds the page's host
// name, so only IP addresses and localhost are accepted.
func NoWebPages(lg *slog.Logger, h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch host := hostName(r.Host); {
		case host != "localhost" && net.ParseIP(host) == nil:
			deny(lg, w, r, http.StatusMisdirectedRequest, "Address this server by its IP address, or as localhost.")
		case isFromWebPage(r):
			deny(lg, w, r, http.StatusForbidden, "This server does not accept requests from web pages on other sites.")
		default:
			h.ServeHTTP(w, r)
		}
	})
}

// isFromWebPage reports whether r was made by a web page. A page's requests usually have an Origin
// header, but a browser omits it when the page loads an image. isFromWebPage therefore also checks
// Sec-Fetch-Site, which is "none" only if the user entered the address.
func isFromWebPage(r *http.Request) bool {
	site := r.Header.Get("Sec-Fetch-Site")
	return r.Header.Get("Origin") != "" || site != "" && site != "none"
}

var denied = promauto.NewCounterVec(prometheus.CounterOpts{
	Name: "etcd_http_denied_total",
	Help: "HTTP requests that were denied because of their host, origin or user, by HTTP status.",
}, []string{"code"})

// deny rejects a request with the given status and reason, and logs and counts the rejection.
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
