package companion

import (
	"errors"
	"flag"
	"net"
	"net/http"
	"net/url"
	"strings"
)

const contentSecurityPolicy = "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"

// allowWebAssembly is added to the policy of the game's page only. It does not allow JavaScript's eval.
const allowWebAssembly = "; script-src 'self' 'wasm-unsafe-eval'"

// HostFlag defines the flag -host, and stores its value in host. The value is meant for [Options.Host].
func HostFlag(flags *flag.FlagSet, host *string) {
	const usage = "also serve the pages to a browser that reaches them through a port forwarder at `NAME[:PORT]`"
	flags.Func("host", usage, func(value string) error {
		parsed, err := url.Parse("//" + value)
		if err != nil || parsed.Host != value || parsed.Hostname() == "" {
			return errors.New("want NAME or NAME:PORT, for example devbox.example:8080")
		}
		*host = strings.ToLower(value) // as browsers send it
		return nil
	})
}

// guard protects a handler from other web sites that are open in the same browser. Those sites could otherwise
// kill members, write keys or start the compiler, so guard rejects cross-origin requests from their forms and
// scripts. It also checks the Host header, because a site can get past the origin check by making its own name
// resolve to 127.0.0.1 (DNS rebinding). The header must name this machine or extraHost.
func guard(next http.Handler, extraHost string) http.Handler {
	protection := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := withoutPort(r.Host)
		isLocal := name == "localhost" || net.ParseIP(name).IsLoopback()
		isExtra := extraHost != "" && name == withoutPort(extraHost)
		if !isLocal && !isExtra {
			const advice = "the companion is available at localhost; behind a port forwarder, start it with -host NAME[:PORT]"
			http.Error(w, advice, http.StatusForbidden)
			return
		}

		// Browsers do not send Sec-Fetch-Site to a remote host over plain HTTP, so Check compares the Origin header
		// with the Host header instead. That would reject our own pages if the forwarder has rewritten Host.
		isForwarded := extraHost != "" && r.Header.Get("Sec-Fetch-Site") == "" &&
			r.Header.Get("Origin") == "http://"+extraHost
		if err := protection.Check(r); err != nil && !isForwarded {
			http.Error(w, err.Error(), http.StatusForbidden)
			return
		}

		w.Header().Set("Content-Security-Policy", contentSecurityPolicy)
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Referrer-Policy", "same-origin")
		next.ServeHTTP(w, r)
	})
}

func withoutPort(host string) string { return (&url.URL{Host: host}).Hostname() }
