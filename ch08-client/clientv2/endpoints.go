package clientv2

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// pinnedEndpoints determines the order in which endpoints are tried. One endpoint is pinned, which means
// that every request starts there. A request tries each endpoint at most once. An endpoint becomes pinned
// when it responds. When the pinned endpoint fails, the next one in the list takes its place.
type pinnedEndpoints struct {
	endpoints []url.URL
	pinned    int
}

// order returns the endpoints in the order in which to try them.
func (p pinnedEndpoints) order() []url.URL {
	return slices.Concat(p.endpoints[p.pinned:], p.endpoints[:p.pinned])
}

// answered pins an endpoint that has just responded, so that later requests try it first. It does
// nothing if the endpoint has been removed from the list in the meantime.
func (p *pinnedEndpoints) answered(endpoint url.URL) {
	if i := slices.Index(p.endpoints, endpoint); i >= 0 {
		p.pinned = i
	}
}

// failed is called when a request to endpoint has failed. If endpoint is still the one that is tried
// first, the next one in the list takes its place.
func (p *pinnedEndpoints) failed(endpoint url.URL) {
	if len(p.endpoints) > 0 && p.endpoints[p.pinned] == endpoint {
		p.pinned = (p.pinned + 1) % len(p.endpoints)
	}
}

// parseEndpoints parses the endpoints of a Config.
func parseEndpoints(raw []string) ([]url.URL, error) {
	if len(raw) == 0 {
		return nil, ErrNoEndpoints
	}
	parsed := make([]url.URL, len(raw))
	for i, s := range raw {
		u, err := parseEndpoint(s)
		if err != nil {
			return nil, err
		}
		parsed[i] = *u
	}
	return parsed, nil
}

func parseEndpoint(s string) (*url.URL, error) {
	if !strings.Contains(s, "://") {
		// A port alone means this machine. Spell that out, because net/http would send a request
		// without a host name to the proxy in HTTP_PROXY.
		if strings.HasPrefix(s, ":") {
			s = "127.0.0.1" + s
		}
		s = "http://" + s
	}
	u, err := url.Parse(s)
	if err != nil && strings.Contains(s, "[") {
		return nil, fmt.Errorf("client: endpoint %q: %w; remove the brackets unless they hold an IPv6 address", s, err)
	}
	if err != nil {
		return nil, fmt.Errorf("client: endpoint %q: %w", s, err)
	}

	u.User = nil // a password in the URL would leak into error messages; use Config.Password instead
	switch {
	case isSocket(*u) && u.Host+u.Path != "":
		return u, nil
	case (u.Scheme == "http" || u.Scheme == "https") && u.Host != "":
		return u, nil
	}
	return nil, fmt.Errorf("client: endpoint %q: want http://HOST:PORT, https://HOST:PORT or unix://PATH", s)
}

func endpointStrings(endpoints []url.URL) []string {
	s := make([]string, len(endpoints))
	for i := range endpoints {
		s[i] = endpoints[i].String()
	}
	return s
}
