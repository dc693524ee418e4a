//go:build ignore

// Another solution of lab 8.3. `go run ./labs verify` proves that it passes, too.
package clientv2

import (
	"net/http"
	"net/url"
)

func (r *redirectedHTTPAction) HTTPRequest(endpoint url.URL) *http.Request {
	req, target := r.action.HTTPRequest(endpoint), r.location
	if req != nil {
		req.URL, req.Host = &target, target.Host
		if !mayHavePassword(endpoint, target) {
			delete(req.Header, "Authorization")
		}
	}
	return req
}

func mayHavePassword(named, location url.URL) bool {
	if named.Scheme == "https" && location.Scheme != "https" {
		return false
	}
	return named.Hostname() == location.Hostname()
}
