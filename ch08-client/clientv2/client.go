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

// Client is a client of one cluster. NewKeysAPI, NewMembersAPI and the other constructors use it for
// their calls. Its methods may be called from several goroutines. It has no goroutines of its own and
// does not have to be closed.
type Client interface {
	// Sync replaces the endpoints by the client URLs of all members. Do not call it if this client
	// cannot reach the addresses that the members advertise.
	Sync(ctx context.Context) error

	// AutoSync calls Sync now and after each interval, until the context ends or a Sync fails, and
	// returns that error. An interval of 10 s to 1 min is good.
	AutoSync(ctx context.Context, interval time.Duration) error

	// Endpoints returns the endpoints in use.
	Endpoints() []string

	// SetEndpoints replaces them.
	SetEndpoints(eps []string) error

	// GetVersion returns the versions of a member and of its cluster.
	GetVersion(ctx context.Context) (*Versions, error)

	httpClient
}

// Versions are the versions of a member and of its cluster. The latter is "not_decided" until the
// members have agreed on one.
type Versions struct {
	Server  string `json:"etcdserver"`
	Cluster string `json:"etcdcluster"`
}

// New returns a client. It connects only if it has to find the leader.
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

// httpClientFactory returns the client of one endpoint.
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

// httpClusterClient chooses the endpoint of a request and, if a retry is harmless, the next one.
//
//	1  A write that may have reached a member is not sent to another one (retry.go).
type httpClusterClient struct {
	clientFactory httpClientFactory
	credentials   *credentials // nil: none
	selectionMode EndpointSelectionMode
	rand          func(n int, swap func(i, j int)) // shuffles

	sync.RWMutex // protects the endpoints
	pinnedEndpoints
}

// Do sends a request to the pinned endpoint, and to the next ones as long as the failures allow it.
// The error is the context's if it has ended, or a *ClusterError.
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
			watch.learnStart(resp) // the next attempt resumes it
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

// contextError returns the error of a context that has ended. A connection may notice the deadline a
// little before the context does.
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

// getLeaderEndpoint returns the index of the leader's endpoint.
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
	return 0, fmt.Errorf("%w: the leader %s has the URLs %q, and none of them is an endpoint", ErrNoLeaderEndpoint, leader.Name, leader.ClientURLs)
}

func (c *httpClusterClient) Sync(ctx context.Context) error {
	members, err := (&httpMembersAPI{c}).List(ctx)
	if err != nil {
		return err
	}
	var urls []string
	for _, m := range members {
		urls = append(urls, m.ClientURLs...) // none for a member that has not started yet
	}
	slices.Sort(urls)
	before := c.Endpoints()
	slices.Sort(before)
	if slices.Equal(urls, before) && c.selectionMode == EndpointSelectionRandom {
		return nil // the pinned endpoint and its connections stay in use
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

// authedAction adds the user and password to an action.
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

// Config has the endpoints of a cluster and the settings of the client.
type Config struct {
	// Endpoints are client URLs of members: http://10.0.0.1:2379, https://…, unix:///run/etcd.sock,
	// unixs://…, or just host:port.
	Endpoints []string

	// Transport sends the requests; nil is DefaultTransport. Its TLS settings are used for endpoints
	// with https. It has to observe the context of a request; CancelRequest is never called.
	Transport CancelableTransport

	// CheckRedirect decides about each redirect; nil is DefaultCheckRedirect.
	CheckRedirect CheckRedirectFunc

	// Username and Password are sent with every request (HTTP basic authentication). Without a
	// Username there is no authentication. Without https they can be read in transit.
	Username string
	Password string

	// HeaderTimeoutPerRequest limits the time of one endpoint from connecting to the header of its
	// response, without redirects; 0 is no limit. After it a read is sent to the next endpoint. Watches
	// ignore it. The whole call is limited by its context.
	HeaderTimeoutPerRequest time.Duration

	// SelectionMode selects the first endpoint for a request.
	SelectionMode EndpointSelectionMode

	// MaxAnswerBytes limits the body of a response; 0 is 256 MiB.
	MaxResponseBytes int64
}

// EndpointSelectionMode selects the first endpoint for a request. The others are used when it fails.
type EndpointSelectionMode int

const (
	// EndpointSelectionRandom distributes clients among the members.
	EndpointSelectionRandom EndpointSelectionMode = iota
	// EndpointSelectionPrioritizeLeader uses the leader, which saves one hop for a write. New,
	// SetEndpoints and Sync then look for the leader, and fail with ErrNoLeaderEndpoint if they do not
	// find it. With AutoSync a client follows a new leader.
	EndpointSelectionPrioritizeLeader
)

// CancelableTransport sends requests, as *http.Transport does.
type CancelableTransport interface {
	http.RoundTripper
	CancelRequest(req *http.Request)
}

// DefaultRequestTimeout limits the requests that the client makes itself to find the leader.
var DefaultRequestTimeout = 5 * time.Second

// DefaultTransport keeps connections open between requests. While a watch waits, it notices within a
// minute that the machine of a member is down.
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
