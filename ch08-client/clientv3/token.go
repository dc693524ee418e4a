package clientv3

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// token holds the client's current auth token. It implements credentials.PerRPCCredentials, so gRPC
// attaches the token, if there is one, to every call.
type token struct {
	mu    sync.Mutex
	value string
}

// GetRequestMetadata implements credentials.PerRPCCredentials. It omits the token from Authenticate
// calls, because an expired token would make the server reject the request for a new token.
func (t *token) GetRequestMetadata(ctx context.Context, _ ...string) (map[string]string, error) {
	if info, ok := credentials.RequestInfoFromContext(ctx); ok && info.Method == stub.Auth_Authenticate_FullMethodName {
		return nil, nil
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if t.value == "" {
		return nil, nil
	}
	return map[string]string{"token": t.value}, nil
}

// RequireTransportSecurity implements credentials.PerRPCCredentials. As in etcd 3.4, authentication
// does not require TLS.
func (*token) RequireTransportSecurity() bool { return false }

func (t *token) set(value string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.value = value
}

// tokenRefused reports whether a call that failed with err had no effect, and may succeed after
// [Client.getToken]. That is the case if the client has a user name, and the token is missing or has
// expired. It is also the case if the users or roles have changed since the token was issued, or during
// the call. The latter also happens to a client that is known by its certificate, and has no token.
func (c *Client) tokenRefused(err error) bool {
	err = rpctypes.Error(err)
	if errors.Is(err, rpctypes.ErrAuthOldRevision) {
		return c.cfg.Token == ""
	}
	invalid := errors.Is(err, rpctypes.ErrInvalidAuthToken) || errors.Is(err, rpctypes.ErrUserEmpty)
	return invalid && c.cfg.Username != ""
}

// renewToken gets a new auth token if err means that the server refused the old token. It reports
// whether the stream that failed with err should be opened again.
func (c *Client) renewToken(ctx context.Context, err error) bool {
	return c.tokenRefused(err) && c.getToken(ctx) == nil
}

// getToken requests a new token, if the client has a user name. If authentication turns out to be off,
// getToken drops the old token, because etcd before 3.4.28 would keep rejecting calls that carry a token.
func (c *Client) getToken(ctx context.Context) error {
	if c.cfg.Username == "" {
		return nil
	}

	// A leader drops all proposals while it transfers its leadership, and a member rejects them while it has a
	// backlog. Without a retry, every watch that is waiting for the new token would end.
	response, err := c.Authenticate(ctx, c.cfg.Username, c.cfg.Password)
	for round := 0; isTurnedAway(err) && !c.cfg.DisableRetry && sleep(ctx, backoffFor(round)); round++ {
		response, err = c.Authenticate(ctx, c.cfg.Username, c.cfg.Password)
	}

	if errors.Is(err, rpctypes.ErrAuthNotEnabled) {
		c.token.set("")
		return nil
	}
	if err != nil {
		return err
	}
	c.token.set(response.Token)
	return nil
}

// isTurnedAway reports whether err means that the member cannot accept a proposal at the moment.
func isTurnedAway(err error) bool {
	isDropped := status.Convert(err).Message() == "raft proposal dropped"
	return isDropped || errors.Is(err, rpctypes.ErrTooManyRequests)
}

// AuthenticateResponse is the result of [Client.Authenticate].
type AuthenticateResponse pb.AuthenticateResponse

// Authenticate exchanges a user name and password for a token. A client that is configured with a
// Username calls Authenticate automatically.
//
// Authenticate is retried like a read, since an unused token does no harm. Without these retries,
// restarting a member would break its clients' watches, because a restarted member has forgotten its
// tokens and often has no leader at first.
func (c *Client) Authenticate(ctx context.Context, name, password string) (*AuthenticateResponse, error) {
	request := &pb.AuthenticateRequest{Name: name, Password: password}
	response, err := stub.NewAuthClient(c.conn).Authenticate(ctx, request, repeatable{})
	if err != nil {
		return nil, toErr(ctx, err)
	}
	if response.Token == "" {
		return nil, fmt.Errorf("etcdclient: the server returned an empty token for user %q", name)
	}
	return (*AuthenticateResponse)(response), nil
}
