package e2e

import (
	"context"
	"sync"
)

// A bearer attaches an authentication token to every call on a connection. A single call can override
// the token by using a context from [withToken].
type bearer struct {
	mu    sync.Mutex
	token string
}

type tokenKey struct{}

// withToken returns a context that makes gRPC calls authenticate with token instead of the
// connection's default token. If token is empty, the calls are made without one.
func withToken(ctx context.Context, token string) context.Context {
	return context.WithValue(ctx, tokenKey{}, token)
}

func (b *bearer) set(token string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.token = token
}

// GetRequestMetadata implements credentials.PerRPCCredentials.
func (b *bearer) GetRequestMetadata(ctx context.Context, _ ...string) (map[string]string, error) {
	token, own := ctx.Value(tokenKey{}).(string)
	if !own {
		b.mu.Lock()
		defer b.mu.Unlock()
		token = b.token
	}
	if token == "" {
		return nil, nil
	}
	return map[string]string{"token": token}, nil
}

// RequireTransportSecurity implements credentials.PerRPCCredentials.
func (*bearer) RequireTransportSecurity() bool { return false }
