package clientv3

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"google.golang.org/grpc/credentials"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// token holds the user's credentials and current auth token. It implements
// credentials.PerRPCCredentials, so gRPC attaches the token, if there is one, to every call.
type token struct {
	username, password string

	mu    sync.Mutex
	value string
}

func newToken(username, password string) *token {
	return &token{username: username, password: password}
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

// refused reports whether err can be fixed by getting a new token. That is the case if the client has
// a user name, and the token is missing, has expired, or predates a change to the users or roles.
func (t *token) refused(err error) bool {
	if t.username == "" {
		return false
	}
	mapped := rpctypes.Error(err)
	return errors.Is(mapped, rpctypes.ErrInvalidAuthToken) ||
		errors.Is(mapped, rpctypes.ErrUserEmpty) && t.empty() ||
		errors.Is(mapped, rpctypes.ErrAuthOldRevision)
}

// renewToken gets a new auth token if err means that the server refused the old token. renewToken
// reports whether it got one. If so, the call that failed with err can safely be retried, because the
// refused attempt had no effect.
func (c *Client) renewToken(ctx context.Context, err error) bool {
	return c.token.refused(err) && c.getToken(ctx) == nil
}

func (t *token) empty() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.value == ""
}

// signIn gets the client's first token, if the client has a user name.
func (c *Client) signIn() error {
	if c.token.username == "" {
		return nil
	}

	ctx := c.ctx
	if c.cfg.DialTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.cfg.DialTimeout)
		defer cancel()
	}
	return c.getToken(ctx)
}

// getToken requests a new token. If authentication turns out to be off, getToken drops the old token,
// because etcd before 3.4.28 would keep rejecting calls that carry a token.
func (c *Client) getToken(ctx context.Context) error {
	response, err := c.Authenticate(ctx, c.token.username, c.token.password)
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
