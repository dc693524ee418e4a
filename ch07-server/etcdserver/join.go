package etcdserver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch07-server/api/peerhttp"
	"insideetcd/ch07-server/membership"
)

// Before a member starts for the first time, it asks its peers for the member list and for the
// cluster version, using plain HTTP requests to their peer URLs.

const (
	// joinTimeout limits a single request to a peer.
	joinTimeout = 10 * time.Second

	// bootstrapTimeout replaces joinTimeout while a new cluster is being founded, when most peers
	// are probably not running yet.
	bootstrapTimeout = time.Second

	maxPeerResponse = 16 << 20 // in bytes
	clusterIDField  = "X-Etcd-Cluster-ID"
)

// A peerCluster is the cluster as described by one of its members.
type peerCluster struct {
	id      ids.ID
	members []*membership.Member // sorted by ID
	origin  peerhttp.Origin      // the data that the responding member started with; see findOrigin
}

// askPeers asks the peers at urls to describe the cluster, one after another, and calls good with
// each description until good returns nil. An error from good does not end the search, because the
// peer may simply be lagging behind the others.
func askPeers(cfg *ServerConfig, timeout time.Duration, urls []string, good func(*peerCluster) error) error {
	errs := []error{errors.New("could not retrieve cluster information from the given URLs")}
	for _, u := range slices.Sorted(slices.Values(urls)) {
		c, err := askPeer(context.Background(), cfg, timeout, u)
		if err == nil {
			err = good(c)
		}
		if err == nil {
			return nil
		}
		// This is normal while a new cluster is starting up, so it is not a warning.
		cfg.logger().Info("a peer does not describe the cluster", "peer-url", u, "error", err)
		errs = append(errs, fmt.Errorf("%s: %w", u, err))
	}
	return errors.Join(errs...)
}

func askPeer(ctx context.Context, cfg *ServerConfig, timeout time.Duration, peerURL string) (*peerCluster, error) {
	c := &peerCluster{}
	header, err := getJSON(ctx, cfg, timeout, peerURL+"/members", &c.members)
	if err != nil {
		return nil, err
	}

	c.origin = peerhttp.ReadOrigin(header)
	c.id, err = ids.Parse(header.Get(clusterIDField))
	if err != nil {
		return nil, fmt.Errorf("%s reports an invalid cluster ID %q: %w", peerURL, header.Get(clusterIDField), err)
	}
	if slices.Contains(c.members, nil) {
		return nil, fmt.Errorf("%s lists a member that is null", peerURL)
	}
	if len(c.members) == 0 {
		return nil, fmt.Errorf("%s reports no members, so it may still be starting", peerURL)
	}
	return c, nil
}

// getJSON fetches url, decodes the JSON response into v, and returns the response header. It makes
// no assumptions about the response, which may be damaged or may not come from etcd at all.
func getJSON(ctx context.Context, cfg *ServerConfig, timeout time.Duration, url string, v any) (http.Header, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}

	resp, err := cfg.client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()

	body, err := io.ReadAll(io.LimitReader(resp.Body, maxPeerResponse))
	if err != nil {
		return nil, fmt.Errorf("read the response from %s: %w", url, err)
	}
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s responded with %s: %.200s", url, resp.Status, body)
	}
	if err := json.Unmarshal(body, v); err != nil {
		return nil, fmt.Errorf("%s responded with unexpected JSON: %w", url, err)
	}
	return resp.Header, nil
}

// withMemberID adds this member's ID to every request, as package rafthttp does, so that a proxy
// between the members can tell who is sending.
type withMemberID struct {
	*http.Transport
	id ids.ID
}

// RoundTrip implements [http.RoundTripper].
func (i withMemberID) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("X-Server-From", i.id.String())
	return i.Transport.RoundTrip(r)
}

// otherURLs returns the peer URLs of all configured members except the one with the given name.
func otherURLs(cluster map[string][]string, name string) (urls []string) {
	for other, theirs := range cluster {
		if other != name {
			urls = append(urls, theirs...)
		}
	}
	return urls
}

// checkNotBootstrapped is called when this member has no data. It returns an error if a peer knows
// that this member has run before. If no peer responds, this member may start, and [lostLogCheck]
// asks the peers again later.
func checkNotBootstrapped(cfg *ServerConfig, self *membership.Member) error {
	if cfg.UnsafeRejoinEmpty {
		return nil
	}

	var ran error
	_ = askPeers(cfg, bootstrapTimeout, otherURLs(cfg.InitialPeerURLsMap, cfg.Name), func(c *peerCluster) error {
		if me := c.member(self.ID); me != nil && len(me.ClientURLs) > 0 {
			ran = lostLogError(cfg, self.ID, c.id)
		}
		return nil
	})
	return ran
}

// findCluster asks the configured peers to describe the running cluster, and finds this member in
// the description. It fails if this member has run before or cannot work with the cluster's version.
func findCluster(cfg *ServerConfig) (running *peerCluster, self *membership.Member, err error) {
	urls := otherURLs(cfg.InitialPeerURLsMap, cfg.Name)
	err = askPeers(cfg, cfg.scaled(joinTimeout), urls, func(c *peerCluster) error {
		running = c
		self, err = matchMembers(cfg, c)
		return err
	})
	if err != nil {
		return nil, nil, fmt.Errorf("cannot join the cluster: %w. "+
			"Data directory %s has no data, so this member needs a running cluster that expects it. "+
			"If it has lost its data, remove it from the cluster and add it again. "+
			"If most members have lost theirs, see 'Rebuild the cluster' in final/deploy/RUNBOOK.md. "+
			"Use --initial-cluster-state=new only for a cluster that has never run", err, cfg.DataDir)
	}

	if len(self.ClientURLs) > 0 && !cfg.UnsafeRejoinEmpty {
		return nil, nil, lostLogError(cfg, self.ID, running.id)
	}
	return running, self, checkCompatible(cfg, running, self.ID)
}

// matchMembers checks that the configured members and the running cluster's members correspond one
// to one, judging by their peer URLs. It returns the running cluster's record of this member.
func matchMembers(cfg *ServerConfig, running *peerCluster) (self *membership.Member, err error) {
	planned := cfg.InitialPeerURLsMap
	if len(planned) != len(running.members) {
		return nil, fmt.Errorf("member count is unequal: --initial-cluster names %d members, the cluster has %d (%s); "+
			"add this member to the cluster first, and use the list that 'etcdctl member add' printed",
			len(planned), len(running.members), describe(running.members))
	}

	ctx, cancel := context.WithTimeout(context.Background(), membership.ResolveTimeout)
	defer cancel()
	if cfg.PeerDial != nil {
		cancel() // skip DNS lookups, because a custom dialer (in tests) has its own host names
	}

	taken := make(map[ids.ID]string)
	for member, urls := range planned {
		m, err := findByURLs(ctx, running.members, urls)
		if err != nil {
			return nil, fmt.Errorf("unmatched member while checking PeerURLs: cannot find %q among %s: %w",
				member, describe(running.members), err)
		}
		if m == nil {
			return nil, fmt.Errorf("unmatched member while checking PeerURLs: the cluster has no member at %s, the URLs of %q; it has %s",
				strings.Join(urls, ","), member, describe(running.members))
		}
		if other, twice := taken[m.ID]; twice {
			return nil, fmt.Errorf("unmatched member while checking PeerURLs: %q and %q are both member %s", other, member, m.ID)
		}
		taken[m.ID] = member
		if member == cfg.Name {
			self = m
		}
	}
	return self, nil
}

// describe formats a member list for an error message, truncating it if it is long.
func describe(members []*membership.Member) string {
	const maxListed = 10
	var all []string
	for i, m := range members {
		if i == maxListed {
			all = append(all, fmt.Sprintf("and %d more", len(members)-maxListed))
			break
		}
		all = append(all, fmt.Sprintf("%s at %s", m.ID, strings.Join(m.PeerURLs, ",")))
	}
	return strings.Join(all, "; ")
}

// findByURLs returns the member with the given peer URLs. If there is none, it returns nil and the error
// of any lookup that has failed.
func findByURLs(ctx context.Context, members []*membership.Member, urls []string) (_ *membership.Member, failed error) {
	for _, m := range members {
		same, err := membership.SameURLs(ctx, m.PeerURLs, urls)
		if same {
			return m, nil
		}
		failed = cmp.Or(failed, err)
	}
	return nil, failed
}

// versions is the JSON body of a response to GET /version.
type versions struct {
	Server  string `json:"etcdserver"`
	Cluster string `json:"etcdcluster"`
}

// undecided is the cluster version that a member reports until the leader has set one.
const undecided = "not_decided"

// checkCompatible returns an error if this server does not support the running cluster's version,
// or if none of the other members can say what that version is.
func checkCompatible(cfg *ServerConfig, running *peerCluster, self ids.ID) error {
	lowest, highest := version.MustParse(version.MinCluster), version.MustParse(version.Compatible)
	decided := 0
	for _, m := range running.members {
		if m.ID == self {
			continue
		}
		v, err := askVersion(context.Background(), cfg, m)
		if err != nil || v.Cluster == undecided {
			continue
		}
		cv, err := version.Parse(v.Cluster)
		if err != nil {
			return fmt.Errorf("member %s reports an invalid cluster version %q: %w", m.ID, v.Cluster, err)
		}
		if cv.Less(lowest) || highest.Less(cv) {
			return fmt.Errorf("incompatible with current running cluster: it is at version %s, and this server serves %s to %s",
				cv, lowest.MajorMinor(), highest.MajorMinor())
		}
		decided++
	}

	if decided == 0 {
		return errors.New("incompatible with current running cluster: no member has returned its version")
	}
	return nil
}

func askVersion(ctx context.Context, cfg *ServerConfig, m *membership.Member) (v versions, err error) {
	err = fmt.Errorf("member %s has no peer URL", m.ID)
	for _, u := range m.PeerURLs {
		_, err = getJSON(ctx, cfg, cfg.scaled(joinTimeout), u+"/version", &v)
		if err == nil {
			return v, nil
		}
		cfg.logger().Warn("failed to ask a peer for its version", "peer-url", u, "member", m.ID.String(), "error", err)
	}
	return v, err
}

// member returns the member with the given ID, or nil if there is none or c is nil.
func (c *peerCluster) member(id ids.ID) *membership.Member {
	if c == nil {
		return nil
	}
	for _, m := range c.members {
		if m.ID == id {
			return m
		}
	}
	return nil
}

func (c *peerCluster) urlsOf(id ids.ID) []string {
	if m := c.member(id); m != nil {
		return m.PeerURLs
	}
	return nil
}
