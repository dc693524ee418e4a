package clientv3

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"insideetcd/ch01-intro/version"
	"insideetcd/ch08-client/v3rpc/codec"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// Client is a client for one etcd cluster. It is safe for concurrent use, and a program normally creates
// one with [New] and keeps it until the program exits. Most of the Client's methods come from the
// embedded interfaces.
//
// A Client makes two guarantees:
//
//	C1  After Close returns, none of the Client's goroutines is running, and every watch and
//	    keep-alive channel is closed.
//	C2  A write to keys, members or users takes effect at most once. It is resent only if it is known
//	    to have been rejected, because its auth token was out of date or the member was a learner.
type Client struct {
	KV
	Lease
	Watcher
	Cluster
	Auth
	Maintenance

	cfg       Config
	conn      *grpc.ClientConn
	endpoints *endpointList
	attempts  *attempts
	token     *token

	ctx        context.Context // canceled by Close, or along with Config.Context
	cancel     context.CancelFunc
	lifetime   context.Context // canceled only by Close
	end        context.CancelFunc
	background sync.WaitGroup
}

// New returns a client for the cluster that cfg describes. The caller must close the client when done.
//
// New does not wait for a connection, so it succeeds even if the cluster is unreachable. The exceptions
// are cfg.Username and cfg.RejectOldCluster, for which New has to make calls.
func New(cfg Config) (*Client, error) {
	if len(cfg.Endpoints) == 0 {
		return nil, ErrNoAvailableEndpoints
	}
	if cfg.Token != "" && cfg.Username != "" {
		return nil, ErrMutuallyExclusiveCfg
	}

	c := newClient(cfg)
	probes := make(chan *silence, 1)
	c.endpoints.probes = probes
	if cfg.TLS != nil {
		c.endpoints.serverName = cfg.TLS.ServerName
	}

	conn, err := grpc.NewClient(c.endpoints.target(), c.dialSetupOpts()...)
	if err != nil {
		c.Close()
		return nil, fmt.Errorf("etcdclient: %w", err)
	}
	c.conn = conn
	c.KV = NewKV(c)
	c.Lease = NewLease(c)
	c.Watcher = NewWatcher(c)
	c.Cluster = NewCluster(c)
	c.Auth = NewAuth(c)
	c.Maintenance = NewMaintenance(c)

	if err := c.greet(); err != nil {
		c.Close()
		return nil, err
	}
	c.background.Go(func() { c.probeSilent(probes) })
	if cfg.AutoSyncInterval > 0 {
		c.background.Go(c.autoSync)
	}
	return c, nil
}

// newClient returns a client that has neither a connection nor any of the embedded interfaces.
func newClient(cfg Config) *Client {
	c := &Client{
		cfg:       cfg.withDefaults(),
		endpoints: &endpointList{endpoints: slices.Clone(cfg.Endpoints)},
		attempts:  newAttempts(),
		token:     &token{value: cfg.Token},
	}
	c.ctx, c.cancel = context.WithCancel(c.cfg.Context)
	c.lifetime, c.end = context.WithCancel(context.Background())
	return c
}

// greet gets the client's first token and checks the members' versions, if the configuration asks for it.
func (c *Client) greet() error {
	ctx := c.ctx
	if c.cfg.DialTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.cfg.DialTimeout)
		defer cancel()
	}
	if err := c.getToken(ctx); err != nil || !c.cfg.RejectOldCluster {
		return err
	}

	for _, endpoint := range c.Endpoints() {
		r, err := c.Status(ctx, endpoint)
		if err != nil {
			return err
		}
		if v, err := version.Parse(r.Version); err != nil || v.Less(oldestServer) {
			return ErrOldCluster
		}
	}
	return nil
}

// oldestServer is the oldest version of etcd that Config.RejectOldCluster accepts.
var oldestServer = version.MustParse("3.4.0")

// NewCtxClient returns a client that has no connection. The caller must set the embedded interfaces
// that it intends to use, such as KV and Watcher, to implementations of its own.
func NewCtxClient(ctx context.Context) *Client { return newClient(Config{Context: ctx}) }

// NewFromURL returns a client for a single endpoint, with the default configuration.
func NewFromURL(url string) (*Client, error) { return NewFromURLs([]string{url}) }

// NewFromURLs returns a client for the given endpoints, with the default configuration.
func NewFromURLs(urls []string) (*Client, error) { return New(Config{Endpoints: urls}) }

// connectParams holds the reconnection settings. The client retries at least every three seconds, whereas
// gRPC's own pauses grow to two minutes. The limit for one attempt is gRPC's usual one. It has to be
// repeated here, because gRPC would otherwise limit an attempt to the length of the pause.
var connectParams = grpc.ConnectParams{
	Backoff: backoff.Config{
		BaseDelay:  100 * time.Millisecond,
		Multiplier: 1.6,
		Jitter:     0.2,
		MaxDelay:   3 * time.Second,
	},
	MinConnectTimeout: 20 * time.Second,
}

func (c *Client) dialSetupOpts() []grpc.DialOption {
	options := []grpc.DialOption{
		grpc.WithResolvers(c.endpoints),
		grpc.WithContextDialer(c.attempts.dial),
		grpc.WithConnectParams(connectParams),
		grpc.WithDefaultServiceConfig(`{"loadBalancingConfig":[{"` + balancerName + `":{}}]}`),
		grpc.WithDisableServiceConfig(),
		grpc.WithTransportCredentials(observingCredentials{c.transportCredentials(), c.attempts}),
		grpc.WithPerRPCCredentials(c.token),
		grpc.WithDisableRetry(), // retryUnary decides what to retry
		grpc.WithChainUnaryInterceptor(c.callUnary),
		grpc.WithChainStreamInterceptor(c.openStream),
		grpc.WithDefaultCallOptions(
			grpc.ForceCodecV2(codec.Codec{}),
			grpc.WaitForReady(!c.cfg.DisableRetry),
			grpc.MaxCallSendMsgSize(c.cfg.MaxCallSendMsgSize),
			grpc.MaxCallRecvMsgSize(c.cfg.MaxCallRecvMsgSize),
		),
	}
	if c.cfg.DialKeepAliveTime > 0 {
		options = append(options, grpc.WithKeepaliveParams(keepalive.ClientParameters{
			Time:                c.cfg.DialKeepAliveTime,
			Timeout:             c.cfg.DialKeepAliveTimeout,
			PermitWithoutStream: c.cfg.PermitWithoutStream,
		}))
	}
	return append(options, c.cfg.DialOptions...)
}

// transportCredentials decides whether to use TLS. The decision applies to all endpoints, because they
// share one grpc.ClientConn. If every endpoint begins with http://, TLS is off even if it is configured.
// etcd's client does the same, so that certificates set in the environment do not prevent access to a
// plain-text server.
func (c *Client) transportCredentials() credentials.TransportCredentials {
	notPlain := func(s string) bool { return !strings.HasPrefix(strings.TrimSpace(s), "http://") }
	if !slices.ContainsFunc(c.cfg.Endpoints, notPlain) {
		return insecure.NewCredentials()
	}

	if c.cfg.TLS != nil {
		return credentials.NewTLS(c.cfg.TLS.Clone())
	}
	for _, s := range c.cfg.Endpoints {
		if parseEndpoint(s).secure {
			return credentials.NewTLS(&tls.Config{MinVersion: tls.VersionTLS12})
		}
	}
	return insecure.NewCredentials()
}

// Close cancels all calls, watches and keep-alives, waits for the client's goroutines to exit, and
// closes the connections. It returns the error of [Client.Ctx] if there was no connection to close.
func (c *Client) Close() error {
	c.cancel()
	c.end()
	if c.Watcher != nil {
		_ = c.Watcher.Close()
	}
	if c.Lease != nil {
		_ = c.Lease.Close()
	}
	c.background.Wait()

	if c.conn == nil {
		return c.ctx.Err()
	}
	return toErr(c.ctx, c.conn.Close())
}

// Ctx returns a context that is canceled when the client is closed.
func (c *Client) Ctx() context.Context { return c.ctx }

// ActiveConnection returns the underlying gRPC connection, for calling services directly.
func (c *Client) ActiveConnection() *grpc.ClientConn { return c.conn }

// Endpoints returns a copy of the client's current endpoints.
func (c *Client) Endpoints() []string { return c.endpoints.get() }

// SetEndpoints replaces the client's endpoints. It ignores an empty list, because a client with no
// endpoints could never reach the cluster again, not even to call [Client.Sync].
func (c *Client) SetEndpoints(endpoints ...string) {
	if len(endpoints) > 0 {
		c.endpoints.set(endpoints)
	}
}

// Sync replaces the client's endpoints with the client URLs of the cluster's voting members.
func (c *Client) Sync(ctx context.Context) error {
	list, err := c.MemberList(ctx)
	if err != nil {
		return err
	}

	var urls []string
	for _, m := range list.Members {
		if m.Name != "" && !m.IsLearner {
			urls = append(urls, m.ClientURLs...)
		}
	}
	c.SetEndpoints(urls...)
	return nil
}

func (c *Client) autoSync() {
	ticker := time.NewTicker(c.cfg.AutoSyncInterval)
	defer ticker.Stop()
	for {
		select {
		case <-c.ctx.Done():
			return
		case <-ticker.C:
			ctx, cancel := context.WithTimeout(c.ctx, 5*time.Second)
			if err := c.Sync(ctx); err != nil && c.ctx.Err() == nil {
				c.cfg.Logger.Warn("failed to update the endpoints from the member list", "error", err.Error())
			}
			cancel()
		}
	}
}

// toErr converts a gRPC error to a form that callers can compare. A known server error becomes the
// corresponding rpctypes value, and a cancellation or timeout becomes the context's error. Any other
// error is returned unchanged.
func toErr(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	if unanswered, ok := errors.AsType[*UnansweredError](err); ok {
		unanswered.Err = toErr(ctx, unanswered.Err)
		return unanswered
	}

	mapped := rpctypes.Error(err)
	if _, ok := errors.AsType[rpctypes.EtcdError](mapped); ok {
		return mapped
	}

	switch status.Code(err) {
	case codes.DeadlineExceeded, codes.Canceled:
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if status.Code(err) == codes.DeadlineExceeded {
			return context.DeadlineExceeded // gRPC may notice the deadline just before the context does
		}
	}
	return mapped
}

// IsConnCanceled reports whether err comes from a call that was canceled, either by its context or
// because the client was closed.
func IsConnCanceled(err error) bool {
	return status.Code(err) == codes.Canceled || errors.Is(err, context.Canceled)
}

// isHaltErr reports whether err is final, so that retrying would be pointless. The errors worth
// retrying are Unavailable (the member cannot be reached), Internal (the connection broke) and a
// rejection by a learner.
func isHaltErr(ctx context.Context, err error) bool {
	if err == nil {
		return false
	}
	if ctx.Err() != nil {
		return true
	}
	code := status.Code(err)
	return code != codes.Unavailable && code != codes.Internal && !isFromLearner(err)
}
