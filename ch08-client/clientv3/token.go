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

// token adds the token of the user to every call. It implements gRPC's PerRPCCredentials. When empty
// it adds nothing.
type token struct {
	username, password string

	mu    sync.Mutex
	value string
}

func newToken(username, password string) *token {
	return &token{username: username, password: password}
}

// GetRequestMetadata implements credentials.PerRPCCredentials. Authenticate is called without a token,
// because an old one would be refused.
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

// RequireTransportSecurity implements credentials.PerRPCCredentials. As in 3.4, users may sign in
// without TLS.
func (*token) RequireTransportSecurity() bool { return false }

func (t *token) set(value string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.value = value
}

// refused reports whether a call failed because of its token: it had none, it has expired, or it is
// older than the last change of users.
func (t *token) refused(err error) bool {
	if t.username == "" {
		return false
	}
	mapped := rpctypes.Error(err)
	return errors.Is(mapped, rpctypes.ErrInvalidAuthToken) ||
		errors.Is(mapped, rpctypes.ErrUserEmpty) && t.empty() ||
		errors.Is(mapped, rpctypes.ErrAuthOldRevision)
}

// renewToken fetches a new token if err says that the old one was refused. It reports whether the call
// may be sent again: it took no effect.
func (c *Client) renewToken(ctx context.Context, err error) bool {
	return c.token.refused(err) && c.getToken(ctx) == nil
}

func (t *token) empty() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.value == ""
}

// signIn fetches the first token. A cluster without authentication needs none.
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

// getToken requests a new token. If authentication is off, it drops the old token instead, because
// etcd before 3.4.28 would keep rejecting it.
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

// AuthenticateResponse carries the token of a user.
type AuthenticateResponse pb.AuthenticateResponse

// Authenticate exchanges a name and a password for a token. It is retried while no member can answer,
// since an unused token does no harm. Otherwise watches would end after the restart of a member, which
// loses its tokens and often its leader at the same time.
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
