package clientv3

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"math"
	"time"

	"google.golang.org/grpc"

	"insideetcd/ch01-intro/hop"
)

// Errors of New about its Config.
var (
	ErrNoAvailableEndpoints = errors.New("etcdclient: no available endpoints")
	ErrMutuallyExclusiveCfg = errors.New("etcdclient: set either Username and Password or Token, not both")
)

// Config has the endpoints of a cluster and the settings of the connection. Its names in JSON are
// those of etcd's own client; durations are in nanoseconds.
type Config struct {
	// Endpoints are client URLs of members ("http://10.0.0.1:2379", "https://…",
	// "unix:///run/etcd.sock") or just "host:port".
	Endpoints []string `json:"endpoints"`

	// AutoSyncInterval is the time between two updates of the endpoints from the member list. 0
	// disables them.
	AutoSyncInterval time.Duration `json:"auto-sync-interval"`

	// DialTimeout limits one attempt to connect, and the sign-in of New. With 0 an attempt has gRPC's
	// 20 s, and the sign-in is limited by Context.
	DialTimeout time.Duration `json:"dial-timeout"`

	// The client sends a ping when nothing has arrived on a connection for DialKeepAliveTime, and
	// closes the connection after DialKeepAliveTimeout without a response. 0 disables pings.
	DialKeepAliveTime    time.Duration `json:"dial-keep-alive-time"`
	DialKeepAliveTimeout time.Duration `json:"dial-keep-alive-timeout"`
	// PermitWithoutStream allows pings while no call is running.
	PermitWithoutStream bool `json:"permit-without-stream"`

	// The largest request (0 is 2 MiB) and the largest response (0 is no limit), in bytes.
	MaxCallSendMsgSize int
	MaxCallRecvMsgSize int

	// TLS is used if it is set, or if an endpoint begins with https or unixs (nil is then the system's
	// default). Each member's certificate has to contain the host of its endpoint, or TLS.ServerName
	// if that is set.
	TLS *tls.Config

	// With a Username the client signs in.
	Username string `json:"username"`
	Password string `json:"password"`

	// Token is sent with every call instead. It has to be a signed token (JWT) from elsewhere. The
	// client cannot renew it.
	Token string `json:"token"`

	// MaxUnaryRetries is the number of attempts of a read; 0 is 100. After each round through the
	// endpoints the client pauses: first for BackoffWaitBetween (0 is 25 ms), then twice as long each
	// time, up to half a second. A pause varies by up to BackoffJitterFraction of it (0 is 0.1).
	MaxUnaryRetries       uint          `json:"max-unary-retries"`
	BackoffWaitBetween    time.Duration `json:"backoff-wait-between"`
	BackoffJitterFraction float64       `json:"backoff-jitter-fraction"`

	// DisableRetry returns every failure to the caller: no call waits for a connection, and none is
	// sent twice.
	DisableRetry bool

	// DialOptions are appended to the client's own.
	DialOptions []grpc.DialOption

	// Context ends the client and all its calls, watches and leases; nil never does.
	Context context.Context

	// Logger receives warnings about failed calls; nil disables them.
	Logger *slog.Logger

	// Hop is called at each step of a call that has a number (WithCallNumber). It may be nil.
	Hop hop.Hook `json:"-"`
}

func (c Config) withDefaults() Config {
	if c.MaxCallSendMsgSize <= 0 {
		c.MaxCallSendMsgSize = 2 << 20
	}
	if c.MaxCallRecvMsgSize <= 0 {
		c.MaxCallRecvMsgSize = math.MaxInt32
	}
	if c.MaxUnaryRetries == 0 {
		c.MaxUnaryRetries = maxAttempts
	}
	if c.BackoffWaitBetween <= 0 {
		c.BackoffWaitBetween = firstPause
	}
	if c.BackoffJitterFraction <= 0 {
		c.BackoffJitterFraction = jitter
	}
	if c.Context == nil {
		c.Context = context.Background()
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	return c
}
