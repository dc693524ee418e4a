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

	"insideetcd/ch08-client/v3rpc/codec"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// Client is a client of one cluster. Its methods may be called from several goroutines.
//
//	C1  After Close no goroutine of the client runs, and every watch and keep-alive
//	    channel is closed.
//	C2  A write takes effect at most once. It is sent again only if it was rejected because
//	    of its token, or by a learner (see retryUnary).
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

	ctx        context.Context
	cancel     context.CancelFunc
	background sync.WaitGroup
}

// New returns a client. It waits for a connection only if it has to sign in.
func New(cfg Config) (*Client, error) {
	if len(cfg.Endpoints) == 0 {
		return nil, ErrNoAvailableEndpoints
	}
	if cfg.Token != "" && cfg.Username != "" {
		return nil, ErrMutuallyExclusiveCfg
	}
	cfg = cfg.withDefaults()
	probes := make(chan *silence, 1)
	c := &Client{
		cfg:       cfg,
		endpoints: &endpointList{endpoints: slices.Clone(cfg.Endpoints), probes: probes},
		attempts:  newAttempts(),
	}
	c.ctx, c.cancel = context.WithCancel(cfg.Context)
	if cfg.TLS != nil {
		c.endpoints.serverName = cfg.TLS.ServerName
	}
	c.token = newToken(cfg.Username, cfg.Password)
	c.token.set(cfg.Token)

	conn, err := grpc.NewClient(c.endpoints.target(), c.dialSetupOpts()...)
	if err != nil {
		c.cancel()
		return nil, fmt.Errorf("etcdclient: %w", err)
	}
	c.conn = conn
	c.KV = NewKV(c)
	c.Lease = NewLease(c)
	c.Watcher = NewWatcher(c)
	c.Cluster = NewCluster(c)
	c.Auth = NewAuth(c)
	c.Maintenance = NewMaintenance(c)

	if err := c.signIn(); err != nil {
		c.Close()
		return nil, err
	}
	c.background.Go(func() { c.probeSilent(probes) })
	if cfg.AutoSyncInterval > 0 {
		c.background.Go(c.autoSync)
	}
	return c, nil
}

// NewCtxClient returns a client without a connection. The caller sets the parts that it needs (KV,
// Watcher, …) to implementations that need none.
func NewCtxClient(ctx context.Context) *Client {
	c := &Client{cfg: Config{Context: ctx}.withDefaults(), endpoints: new(endpointList), token: newToken("", "")}
	c.ctx, c.cancel = context.WithCancel(ctx)
	return c
}

// NewFromURL returns a client of one endpoint and no options, NewFromURLs one of several.
func NewFromURL(url string) (*Client, error)     { return NewFromURLs([]string{url}) }
func NewFromURLs(urls []string) (*Client, error) { return New(Config{Endpoints: urls}) }

// connectParams sets the time for one attempt to connect to dialTimeout, or to gRPC's default of 20 s.
// gRPC would replace a zero by its shortest backoff, a tenth of a second.
func connectParams(dialTimeout time.Duration) grpc.ConnectParams {
	if dialTimeout == 0 {
		dialTimeout = 20 * time.Second
	}
	return grpc.ConnectParams{
		Backoff: backoff.Config{
			BaseDelay:  100 * time.Millisecond,
			Multiplier: 1.6,
			Jitter:     0.2,
			MaxDelay:   3 * time.Second,
		},
		MinConnectTimeout: dialTimeout,
	}
}

func (c *Client) dialSetupOpts() []grpc.DialOption {
	options := []grpc.DialOption{
		grpc.WithResolvers(c.endpoints),
		grpc.WithContextDialer(c.attempts.dial),
		grpc.WithConnectParams(connectParams(c.cfg.DialTimeout)),
		grpc.WithDefaultServiceConfig(`{"loadBalancingConfig":[{"` + balancerName + `":{}}]}`),
		grpc.WithDisableServiceConfig(),
		grpc.WithTransportCredentials(observingCredentials{c.transportCredentials(), c.attempts}),
		grpc.WithPerRPCCredentials(c.token),
		grpc.WithDisableRetry(), // retry.go decides, not gRPC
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

// transportCredentials uses TLS for all endpoints if one of them needs it, because they share one gRPC
// connection. If each endpoint begins with http:// there is no TLS, whatever else is set. This is as
// in etcd's client: certificates in the environment do not prevent access to a server without TLS.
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

// Close ends watches, keep-alives and calls, waits for the client's goroutines and closes the
// connections. It returns the error of the client's context if that ended before.
func (c *Client) Close() error {
	before := c.ctx.Err()
	c.cancel()
	if c.conn == nil {
		return before // NewCtxClient: the caller owns its parts
	}
	_ = c.Watcher.Close()
	_ = c.Lease.Close()
	c.background.Wait()
	if err := c.conn.Close(); err != nil && before == nil {
		return fmt.Errorf("etcdclient: close: %w", err)
	}
	return before
}

// Ctx ends when the client is closed.
func (c *Client) Ctx() context.Context { return c.ctx }

// ActiveConnection is the gRPC connection, for stubs of other services.
func (c *Client) ActiveConnection() *grpc.ClientConn { return c.conn }

// Endpoints returns the endpoints in use.
func (c *Client) Endpoints() []string { return c.endpoints.get() }

// SetEndpoints replaces the endpoints. An empty list is ignored, because a client without endpoints
// could never call Sync again.
func (c *Client) SetEndpoints(endpoints ...string) {
	if len(endpoints) > 0 {
		c.endpoints.set(endpoints)
	}
}

// Sync replaces the endpoints by the client URLs of the cluster's voting members.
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

// toErr returns the error that callers compare: ctx.Err() if ctx has ended, a value of rpctypes if
// the server returned one, and else err.
func toErr(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	var unanswered *UnansweredError
	if errors.As(err, &unanswered) {
		unanswered.Err = toErr(ctx, unanswered.Err)
		return unanswered
	}
	mapped := rpctypes.Error(err)
	var known rpctypes.EtcdError
	if errors.As(mapped, &known) {
		return mapped
	}
	switch status.Code(err) {
	case codes.DeadlineExceeded, codes.Canceled:
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if status.Code(err) == codes.DeadlineExceeded {
			return context.DeadlineExceeded // gRPC's clock may be a little ahead of the context's
		}
	}
	return mapped
}

// isHaltErr reports whether a retry cannot succeed. It may after Unavailable (the member is not
// reachable), after Internal (the connection broke), and after a learner's rejection.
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
