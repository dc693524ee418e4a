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

// ParseURLs parses a comma-separated list of URLs and removes duplicates. It sorts the URLs as etcd does,
// because a member's ID depends on their order. Its error messages match etcd 3.4's.
func ParseURLs(s string) ([]url.URL, error) { return parseURLs(s, membership.ParseURL) }

// ParsePeerURLs is like [ParseURLs], but is meant for the URLs that a member advertises to its peers.
// It applies the rules of [transport.ParsePeerURL].
func ParsePeerURLs(s string) ([]url.URL, error) { return parseURLs(s, transport.ParsePeerURL) }

func parseURLs(s string, parse func(string) (*url.URL, error)) ([]url.URL, error) {
	if strings.TrimSpace(s) == "" {
		return nil, errors.New("no URL is given")
	}

	var urls []url.URL
	for part := range strings.SplitSeq(s, ",") {
		u, err := parse(part)
		if err != nil {
			return nil, err
		}
		urls = append(urls, *u)
	}

	slices.SortFunc(urls, func(a, b url.URL) int { return strings.Compare(a.String(), b.String()) })
	return slices.Compact(urls), nil
}

// ParseInitialCluster parses name=url,name=url,… into a map from member names to sorted peer URLs. A name
// is repeated if the member has several URLs. An entry of the form =url counts as a member of its own,
// because etcd 3.4's `member add` prints such entries for members that have never started. Empty
// entries are ignored, because templates often leave a comma after the last member. If a URL is invalid,
// the error wraps the problem with that URL.
func ParseInitialCluster(s string) (map[string][]string, error) {
	cluster := map[string][]string{}
	for part := range strings.SplitSeq(s, ",") {
		part = strings.TrimSpace(part)
		if part == "" {
			continue
		}

		name, raw, found := strings.Cut(part, "=")
		if !found {
			return nil, fmt.Errorf("--initial-cluster: each entry must be NAME=URL, but one is %q", part)
		}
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

// listenFlag describes one of the flags that give URLs to listen on.
type listenFlag struct {
	flag  string
	urls  []url.URL
	peers bool // whether the URLs are for peers rather than clients
}

func (c *Config) listenFlags() []listenFlag {
	return []listenFlag{
		{"--listen-peer-urls", c.ListenPeerUrls, true},
		{"--listen-client-urls", c.ListenClientUrls, false},
		{"--listen-client-http-urls", c.ListenClientHttpUrls, false},
		{"--listen-metrics-urls", c.ListenMetricsUrls, false},
	}
}

// ports works out which listeners are needed for urls. An address that appears with two different schemes,
// such as http and https, needs a single listener that serves both. The result once has one URL per
// listener, and mixed is the set of addresses that serve two schemes.
func ports(urls []url.URL) (once []url.URL, mixed map[string]bool) {
	schemes := map[string]string{} // maps each address to its first scheme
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

// checkBind checks that the host in a listen URL is an IP address or localhost. Other names are rejected,
// because they could later resolve to a different machine.
func checkBind(u url.URL) error {
	if u.Scheme == "unix" || u.Scheme == "unixs" {
		return nil
	}
	if err := checkHost(u); err != nil {
		return err
	}

	host, _, err := net.SplitHostPort(u.Host)
	if err != nil {
		return fmt.Errorf("missing port in given url to listen (%s)", u.String())
	}
	if host == "localhost" || net.ParseIP(host) != nil {
		return nil
	}
	return fmt.Errorf("expected IP in URL for binding (%s)", u.String())
}

// checkHost checks that an http or https URL has a host. Otherwise an unset variable, as in http://$IP:2379,
// would open a port on every interface, or advertise an address that nobody can reach.
func checkHost(u url.URL) error {
	if u.Hostname() == "" && (u.Scheme == "http" || u.Scheme == "https") {
		return fmt.Errorf("the host is missing in %s", u.String())
	}
	return nil
}
