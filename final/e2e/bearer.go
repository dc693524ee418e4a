package e2e

import (
	"context"
	"sync"
)

// A bearer attaches an authentication token to every call on a connection. A single call can override
// the token by using withToken.
type bearer struct {
	mu    sync.Mutex
	token string
}

type tokenKey struct{}

// withToken returns a context that makes calls send the given token, or no token if it is empty.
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
