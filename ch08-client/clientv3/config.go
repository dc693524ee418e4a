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

// These errors are returned by [New].
var (
	ErrNoAvailableEndpoints = errors.New("etcdclient: no available endpoints")
	ErrOldCluster           = errors.New("etcdclient: old cluster version")
	ErrMutuallyExclusiveCfg = errors.New("etcdclient: set either Username and Password or Token, not both")
)

// Config configures a [Client]. Only Endpoints is required. In JSON, the fields have the same names as
// in etcd's own client, and durations are in nanoseconds.
type Config struct {
	// Endpoints lists the members to connect to. Each is either a client URL ("http://10.0.0.1:2379",
	// "https://…", "unix:///run/etcd.sock") or just "host:port".
	Endpoints []string `json:"endpoints"`

	// AutoSyncInterval is how often the client updates its endpoints from the cluster's member list.
	// Zero disables the updates.
	AutoSyncInterval time.Duration `json:"auto-sync-interval"`

	// DialTimeout limits the calls that New makes, which are those for Username and RejectOldCluster. If
	// it is zero, they are limited only by Context.
	DialTimeout time.Duration `json:"dial-timeout"`

	// The client pings a member after the connection to that member has been idle for DialKeepAliveTime,
	// and closes the connection if there is no reply within DialKeepAliveTimeout. A DialKeepAliveTime of
	// zero disables the pings.
	DialKeepAliveTime    time.Duration `json:"dial-keep-alive-time"`
	DialKeepAliveTimeout time.Duration `json:"dial-keep-alive-timeout"`

	// PermitWithoutStream allows pings even while no call is in progress.
	PermitWithoutStream bool `json:"permit-without-stream"`

	// MaxCallSendMsgSize and MaxCallRecvMsgSize limit the size of a request and of a response, in
	// bytes. The defaults are 2 MiB and 2 GiB.
	MaxCallSendMsgSize int
	MaxCallRecvMsgSize int

	// TLS configures secure connections. If it is nil and an endpoint has the scheme https or unixs,
	// the system's root certificates are used. TLS is ignored if every endpoint has the scheme http.
	// Each member's certificate must be valid for TLS.ServerName if that is set, and otherwise for the
	// host in the member's endpoint.
	TLS *tls.Config

	// If both Username and Password are set, the client authenticates with them, and renews its auth token
	// as needed.
	Username string `json:"username"`
	Password string `json:"password"`

	// Token is an alternative to Username and Password. It is a signed token (JWT) that was obtained
	// elsewhere. The client sends it with every call, and cannot renew it.
	Token string `json:"token"`

	// RejectOldCluster makes New ask every endpoint for its version. New fails if an endpoint does not
	// respond, and returns [ErrOldCluster] if one is older than etcd 3.4.
	RejectOldCluster bool `json:"reject-old-cluster"`

	// These fields control retries. MaxUnaryRetries is the maximum number of attempts for one call
	// (default 100). Whenever it has tried a majority of the endpoints, the client pauses for
	// BackoffWaitBetween (default 25 ms). Each pause is randomly varied by up to BackoffJitterFraction of
	// its length (default 0.1).
	MaxUnaryRetries       uint          `json:"max-unary-retries"`
	BackoffWaitBetween    time.Duration `json:"backoff-wait-between"`
	BackoffJitterFraction float64       `json:"backoff-jitter-fraction"`

	// DisableRetry makes the client report every failure to the caller. Calls do not wait for an
	// unreachable member to come back, and are never sent twice.
	DisableRetry bool

	// ExplainErrors makes a call that gets no response return an [UnansweredError]. It is off by default,
	// because many programs compare errors with context.DeadlineExceeded using ==.
	ExplainErrors bool

	// DialOptions are additional gRPC options, which are applied after the client's own. If they replace
	// the transport credentials, an [EndpointError] cannot name a step beyond [StepConnect].
	DialOptions []grpc.DialOption

	// Context is the parent of [Client.Ctx]. Canceling it stops sessions and the updates of the
	// endpoints, but watches and keep-alives continue until the client is closed. It may be nil.
	Context context.Context

	// Logger receives warnings about failed calls. If it is nil, nothing is logged.
	Logger *slog.Logger

	// Hop, if not nil, is a tracing hook. It is called at each step of any call whose context comes from
	// [WithCallNumber].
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
	if c.Password == "" {
		c.Username = ""
	}
	if c.Context == nil {
		c.Context = context.Background()
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	return c
}
