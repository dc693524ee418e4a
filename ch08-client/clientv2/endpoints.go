package clientv2

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// pinnedEndpoints determines the order in which endpoints are tried. A request starts at the pinned
// endpoint, and tries each endpoint at most once. An endpoint becomes pinned when it responds, and the
// pin moves on to the next one when it fails.
type pinnedEndpoints struct {
	endpoints []url.URL
	pinned    int
}

// order returns the endpoints in the order in which to try them.
func (p pinnedEndpoints) order() []url.URL {
	return slices.Concat(p.endpoints[p.pinned:], p.endpoints[:p.pinned])
}

// answered pins an endpoint that has responded, unless it has been removed from the list in the meantime.
func (p *pinnedEndpoints) answered(endpoint url.URL) {
	if i := slices.Index(p.endpoints, endpoint); i >= 0 {
		p.pinned = i
	}
}

// failed moves the pin from an endpoint that has failed to the next one, unless another request has
// already moved it.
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
		s = "http://" + s
	}
	u, err := url.Parse(s)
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
