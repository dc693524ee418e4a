package clientv2

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"
)

// Client is a client for one cluster. Pass it to [NewKeysAPI], [NewMembersAPI] and similar functions to
// make requests. A Client is safe for concurrent use, has no goroutines, and does not need to be closed.
type Client interface {
	// Sync replaces the endpoints with the client URLs of all members. Do not call it if the addresses
	// that the members advertise are unreachable from this client.
	Sync(ctx context.Context) error

	// AutoSync calls Sync immediately and then at every interval, until ctx is done or Sync fails. It
	// returns the error that stopped it. An interval between 10 seconds and a minute is reasonable.
	AutoSync(ctx context.Context, interval time.Duration) error

	// Endpoints returns the current endpoints.
	Endpoints() []string

	// SetEndpoints replaces the endpoints.
	SetEndpoints(eps []string) error

	// GetVersion returns the versions of a member and of its cluster.
	GetVersion(ctx context.Context) (*Versions, error)

	httpClient
}

// Versions holds the version of a member and the version of its cluster. Cluster is "not_decided" until
// the members have agreed on a cluster version.
type Versions struct {
	Server  string `json:"etcdserver"`
	Cluster string `json:"etcdcluster"`
}

// New returns a client for the cluster that cfg describes. New makes no requests, unless the selection
// mode requires it to find the leader.
func New(cfg Config) (Client, error) {
	cfg = cfg.withDefaults()
	c := &httpClusterClient{
		clientFactory: newHTTPClientFactory(cfg),
		selectionMode: cfg.SelectionMode,
		rand:          rand.Shuffle,
	}
	if cfg.Username != "" {
		c.credentials = &credentials{cfg.Username, cfg.Password}
	}
	if err := c.SetEndpoints(cfg.Endpoints); err != nil {
		return nil, err
	}
	return c, nil
}

// httpClientFactory returns a client for a single endpoint.
type httpClientFactory func(endpoint url.URL) httpClient

func newHTTPClientFactory(cfg Config) httpClientFactory {
	transport := newSocketTransport(cfg.Transport)
	return func(endpoint url.URL) httpClient {
		return &redirectFollowingHTTPClient{
			client: &simpleHTTPClient{
				transport:     transport,
				endpoint:      requestURL(endpoint),
				headerTimeout: cfg.HeaderTimeoutPerRequest,
				maxBytes:      cfg.MaxResponseBytes,
			},
			checkRedirect: cfg.CheckRedirect,
		}
	}
}

// httpClusterClient chooses an endpoint for each request, and moves on to the next one if the request
// fails and retrying is safe. A write that may have reached a member is never sent to another member
// (see mayTryNext).
type httpClusterClient struct {
	clientFactory httpClientFactory
	credentials   *credentials // nil if there is no user name
	selectionMode EndpointSelectionMode
	rand          func(n int, swap func(i, j int)) // rand.Shuffle, except in tests

	sync.RWMutex // protects the endpoints
	pinnedEndpoints
}

// Do sends a request to the preferred (pinned) endpoint. If that fails, it tries each of the others in
// turn, for as long as retrying is safe. If no attempt succeeds, it returns a *ClusterError, or the
// context's error if ctx is done.
func (c *httpClusterClient) Do(ctx context.Context, act httpAction) (*http.Response, []byte, error) {
	c.RLock()
	endpoints := c.order()
	c.RUnlock()
	if len(endpoints) == 0 {
		return nil, nil, ErrNoEndpoints
	}

	sent := act
	if c.credentials != nil {
		sent = &authedAction{act, *c.credentials}
	}

	failure := &ClusterError{}
	for _, endpoint := range endpoints {
		resp, body, err := c.clientFactory(endpoint).Do(ctx, sent)
		if watch, ok := act.(*waitAction); ok && resp != nil {
			watch.learnStart(resp) // so that a retried watch starts at the same index
		}
		if err == nil && resp.StatusCode/100 == 5 {
			err = newServerError(resp, body)
		}
		if err == nil {
			c.withLock(func() { c.answered(endpoint) })
			return resp, body, nil
		}

		if ended := contextError(ctx); ended != nil {
			return nil, nil, ended
		}
		c.withLock(func() { c.failed(endpoint) })
		failure.Errors = append(failure.Errors, err)
		if !mayTryNext(err) {
			break
		}
	}
	return nil, nil, failure
}

func (c *httpClusterClient) withLock(change func()) {
	c.Lock()
	defer c.Unlock()
	change()
}

// contextError is like ctx.Err, but also checks the deadline itself, because a connection can time out
// just before the context notices.
func contextError(ctx context.Context) error {
	if deadline, ok := ctx.Deadline(); ok && ctx.Err() == nil && !time.Now().Before(deadline) {
		return context.DeadlineExceeded
	}
	return ctx.Err()
}

func (c *httpClusterClient) Endpoints() []string {
	c.RLock()
	defer c.RUnlock()
	return endpointStrings(c.endpoints)
}

func (c *httpClusterClient) SetEndpoints(eps []string) error {
	endpoints, err := parseEndpoints(eps)
	if err != nil {
		return err
	}

	next := pinnedEndpoints{endpoints: endpoints}
	switch c.selectionMode {
	case EndpointSelectionRandom:
		c.rand(len(endpoints), func(i, j int) { endpoints[i], endpoints[j] = endpoints[j], endpoints[i] })
	case EndpointSelectionPrioritizeLeader:
		next.pinned, err = c.getLeaderEndpoint(endpoints)
		if err != nil {
			return err
		}
	default:
		return fmt.Errorf("client: unknown SelectionMode %d", c.selectionMode)
	}

	c.withLock(func() { c.pinnedEndpoints = next })
	return nil
}

// getLeaderEndpoint asks the cluster for its leader, and returns the leader's index in endpoints.
func (c *httpClusterClient) getLeaderEndpoint(endpoints []url.URL) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), DefaultRequestTimeout)
	defer cancel()

	candidates := &httpClusterClient{
		clientFactory:   c.clientFactory,
		credentials:     c.credentials,
		pinnedEndpoints: pinnedEndpoints{endpoints: endpoints},
	}
	leader, err := (&httpMembersAPI{candidates}).Leader(ctx)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrNoLeaderEndpoint, err)
	}

	for i, endpoint := range endpointStrings(endpoints) {
		if slices.Contains(leader.ClientURLs, endpoint) {
			return i, nil
		}
	}
	return 0, fmt.Errorf("%w: the leader %s has the URLs %q, and none of them is an endpoint",
		ErrNoLeaderEndpoint, leader.Name, leader.ClientURLs)
}

func (c *httpClusterClient) Sync(ctx context.Context) error {
	members, err := (&httpMembersAPI{c}).List(ctx)
	if err != nil {
		return err
	}

	var urls []string
	for _, m := range members {
		urls = append(urls, m.ClientURLs...) // empty for a member that has not started yet
	}
	slices.Sort(urls)

	before := c.Endpoints()
	slices.Sort(before)
	if slices.Equal(urls, before) && c.selectionMode == EndpointSelectionRandom {
		return nil // nothing has changed, so keep using the same endpoint and its connections
	}
	return c.SetEndpoints(slices.Compact(urls))
}

func (c *httpClusterClient) AutoSync(ctx context.Context, interval time.Duration) error {
	if interval <= 0 {
		return fmt.Errorf("client: AutoSync: the interval must be positive, not %v", interval)
	}

	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		if err := c.Sync(ctx); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
	}
}

func (c *httpClusterClient) GetVersion(ctx context.Context) (*Versions, error) {
	v := &Versions{}
	if err := callJSON(ctx, c, &jsonAction{http.MethodGet, "/version", nil}, v, http.StatusOK); err != nil {
		return nil, err
	}
	return v, nil
}

type credentials struct{ username, password string }

// authedAction adds HTTP basic authentication to an action.
type authedAction struct {
	action      httpAction
	credentials credentials
}

func (a *authedAction) HTTPRequest(endpoint url.URL) *http.Request {
	req := a.action.HTTPRequest(endpoint)
	if req != nil {
		req.SetBasicAuth(a.credentials.username, a.credentials.password)
	}
	return req
}

// Config configures a [Client]. Only Endpoints is required.
type Config struct {
	// Endpoints lists the members to connect to. Each is either a client URL (http://10.0.0.1:2379,
	// https://…, unix:///run/etcd.sock, unixs://…) or just host:port, where the host defaults to 127.0.0.1.
	Endpoints []string

	// Transport sends the requests, and supplies the TLS settings. It defaults to DefaultTransport. It
	// must honor each request's context, because CancelRequest is never called.
	Transport CancelableTransport

	// CheckRedirect decides whether to follow each redirect. It defaults to DefaultCheckRedirect.
	CheckRedirect CheckRedirectFunc

	// If Username is set, it is sent with Password in every request, using HTTP basic authentication.
	// Without https, both can be read in transit.
	Username string
	Password string

	// HeaderTimeoutPerRequest limits how long a single HTTP request may take, from connecting until the
	// response headers arrive. A read that times out moves on to the next endpoint. The timeout does not
	// apply to watches, and zero means no limit. Use the context to limit a call as a whole.
	HeaderTimeoutPerRequest time.Duration

	// SelectionMode determines which endpoint is tried first.
	SelectionMode EndpointSelectionMode

	// MaxResponseBytes limits the size of a response body. The default is 256 MiB.
	MaxResponseBytes int64
}

// EndpointSelectionMode determines which endpoint a client prefers. The other endpoints are used if the
// preferred one fails.
type EndpointSelectionMode int

const (
	// EndpointSelectionRandom picks an endpoint at random, which spreads clients over the members.
	EndpointSelectionRandom EndpointSelectionMode = iota

	// EndpointSelectionPrioritizeLeader prefers the leader, which saves a network hop on each write. In
	// this mode New, SetEndpoints and Sync look up the leader, and return ErrNoLeaderEndpoint if they
	// cannot find it. Use AutoSync to follow changes of leader.
	EndpointSelectionPrioritizeLeader
)

// CancelableTransport is the part of *[http.Transport] that a [Config] requires.
type CancelableTransport interface {
	http.RoundTripper
	CancelRequest(req *http.Request)
}

// DefaultRequestTimeout limits how long the client spends looking up the leader.
var DefaultRequestTimeout = 5 * time.Second

// DefaultTransport is the transport used when [Config.Transport] is nil. It reuses connections, and its
// TCP keep-alives let a waiting watch notice within a minute that a member's machine has gone down.
var DefaultTransport CancelableTransport = &http.Transport{
	Proxy: http.ProxyFromEnvironment,
	DialContext: (&net.Dialer{
		Timeout: 30 * time.Second,
		KeepAliveConfig: net.KeepAliveConfig{
			Enable:   true,
			Idle:     20 * time.Second,
			Interval: 10 * time.Second,
			Count:    3,
		},
	}).DialContext,
	TLSHandshakeTimeout: 10 * time.Second,
	MaxIdleConnsPerHost: 16,
	IdleConnTimeout:     90 * time.Second,
}

const defaultMaxResponseBytes = 256 << 20

func (c Config) withDefaults() Config {
	if c.Transport == nil {
		c.Transport = DefaultTransport
	}
	if c.CheckRedirect == nil {
		c.CheckRedirect = DefaultCheckRedirect
	}
	if c.MaxResponseBytes <= 0 {
		c.MaxResponseBytes = defaultMaxResponseBytes
	}
	return c
}
