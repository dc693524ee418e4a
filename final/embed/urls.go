package embed

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch07-server/membership"
)

// ParseURLs parses the value of a flag, a comma-separated list of URLs. It sorts them as etcd does,
// because member IDs depend on the order, and drops duplicates. The texts of the errors are etcd 3.4's.
func ParseURLs(s string) ([]url.URL, error) { return parseURLs(s, membership.ParseURL) }

// ParsePeerURLs is ParseURLs for URLs that a member advertises to its peers: see
// transport.ParsePeerURL.
func ParsePeerURLs(s string) ([]url.URL, error) { return parseURLs(s, transport.ParsePeerURL) }

func parseURLs(s string, parse func(string) (*url.URL, error)) ([]url.URL, error) {
	if strings.TrimSpace(s) == "" {
		return nil, errors.New("no URL is given")
	}
	var urls []url.URL
	for _, part := range strings.Split(s, ",") {
		u, err := parse(part)
		if err != nil {
			return nil, err
		}
		urls = append(urls, *u)
	}
	slices.SortFunc(urls, func(a, b url.URL) int { return strings.Compare(a.String(), b.String()) })
	return slices.Compact(urls), nil
}

// parseInitialCluster parses name=url,name=url,…; a name with several URLs is repeated. `member
// add` of 3.4 prints members that have never started without a name: each of them counts as one
// member.
func parseInitialCluster(s string) (map[string][]string, error) {
	cluster := map[string][]string{}
	for _, part := range strings.Split(s, ",") {
		name, raw, _ := strings.Cut(strings.TrimSpace(part), "=")
		if name == "" {
			name = raw
		}
		u, err := transport.ParsePeerURL(raw)
		if err != nil {
			return nil, fmt.Errorf("--initial-cluster %q: member %q: %w", s, name, err)
		}
		cluster[name] = append(cluster[name], u.String())
	}
	for _, urls := range cluster {
		slices.Sort(urls)
	}
	return cluster, nil
}

func urlStrings(urls []url.URL) []string {
	out := make([]string, len(urls))
	for i := range urls {
		out[i] = urls[i].String()
	}
	return out
}

// listenFlag is a flag with URLs that a member listens on.
type listenFlag struct {
	flag  string
	urls  []url.URL
	peers bool // for peers, not for clients
}

func (c *Config) listenFlags() []listenFlag {
	return []listenFlag{
		{"--listen-peer-urls", c.ListenPeerUrls, true},
		{"--listen-client-urls", c.ListenClientUrls, false},
		{"--listen-client-http-urls", c.ListenClientHttpUrls, false},
		{"--listen-metrics-urls", c.ListenMetricsUrls, false},
	}
}

// ports returns one URL for each address. An address with both http:// and https:// serves both,
// and is in mixed.
func ports(urls []url.URL) (once []url.URL, mixed map[string]bool) {
	schemes := map[string]string{} // by address
	mixed = map[string]bool{}
	for _, u := range urls {
		first, named := schemes[u.Host]
		if named && first != u.Scheme && u.Port() != "0" {
			mixed[u.Host] = true
			continue
		}
		schemes[u.Host] = u.Scheme
		once = append(once, u)
	}
	return once, mixed
}

// checkBind checks that a URL to listen on has an IP address or localhost, because a name could
// later resolve to another machine.
func checkBind(u url.URL) error {
	if u.Scheme == "unix" || u.Scheme == "unixs" {
		return nil
	}
	host, _, err := net.SplitHostPort(u.Host)
	if err != nil {
		return fmt.Errorf("missing port in given url to listen (%s)", u.String())
	}
	if host == "localhost" || host == "" || net.ParseIP(host) != nil {
		return nil
	}
	return fmt.Errorf("expected IP in URL for binding (%s)", u.String())
}
