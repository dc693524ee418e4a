package auth

import "context"

// Credentials are the proof of identity that comes with a call.
type Credentials struct {
	// Token is a token returned by Authenticate, or "" if there is none.
	Token string

	// CommonName comes from the client's certificate, which the listener has verified. It is used
	// only if there is no token and the server is configured to trust certificates.
	CommonName string

	identified string // the name of the user, if Store.KeepIdentity has identified them
}

type credentialsKey struct{}
type rootKey struct{}

// WithCredentials returns a copy of ctx that carries the caller's credentials.
func WithCredentials(ctx context.Context, c Credentials) context.Context {
	return context.WithValue(ctx, credentialsKey{}, c)
}

// CredentialsFrom returns the credentials in ctx, or the zero value if there are none.
func CredentialsFrom(ctx context.Context) Credentials {
	c, _ := ctx.Value(credentialsKey{}).(Credentials)
	return c
}

// WithRoot returns a context that has every permission. It is for requests that the server makes on
// its own behalf, and must never be used for a client's request.
func WithRoot(ctx context.Context) context.Context { return context.WithValue(ctx, rootKey{}, true) }

// IsRoot reports whether ctx is derived from a context returned by WithRoot.
func IsRoot(ctx context.Context) bool { return ctx.Value(rootKey{}) != nil }

// Info is the identity of a caller: a user, and the auth revision at which the user was
// identified. A nil *Info is a caller without credentials.
type Info struct {
	Username string
	Revision uint64
}

// An Entry holds the parts of an Authenticate log entry that a token may depend on: the entry's Raft
// index and the secret that the proposing member chose. Every member sees the same values, and so
// creates the same token.
type Entry struct {
	Index  uint64
	Secret string
}

// A TokenProvider issues tokens and maps them back to users. It must be safe for concurrent use.
type TokenProvider interface {
	// Enable and Disable are called when authentication is enabled and disabled. Disable discards
	// all tokens that the provider stores.
	Enable()
	Disable()

	// NewSecret returns the secret to put in an Authenticate entry, or "" if the provider needs none.
	NewSecret() string

	// Assign creates the token for an Authenticate entry. Every member calls Assign when applying
	// that entry.
	Assign(e Entry, username string, revision uint64) (token string, err error)

	// Info returns the user that a token belongs to, or false if the token is unknown or has
	// expired. If the provider's tokens do not contain an auth revision, the result carries the
	// revision argument instead.
	Info(ctx context.Context, token string, revision uint64) (info *Info, ok bool)

	// InvalidateUser invalidates all of the user's tokens, if the provider is able to.
	InvalidateUser(username string)

	// Follow gives the provider a way to check how much of the log the member has applied. It is
	// called once, before the member serves any request.
	Follow(p Progress)
}

// Progress reports how far a member has applied the log. It is implemented by EtcdServer.
type Progress interface {
	AppliedIndex() uint64

	// ReadWithQuorum blocks until this member has applied every write acknowledged before the call,
	// even if the leader changes in the meantime.
	ReadWithQuorum(ctx context.Context) error
}

// noTokens is a TokenProvider that issues no tokens and accepts none.
type noTokens struct{}

func (noTokens) Enable()                                            {}
func (noTokens) Disable()                                           {}
func (noTokens) NewSecret() string                                  { return "" }
func (noTokens) InvalidateUser(string)                              {}
func (noTokens) Follow(Progress)                                    {}
func (noTokens) Assign(Entry, string, uint64) (string, error)       { return "", ErrAuthFailed }
func (noTokens) Info(context.Context, string, uint64) (*Info, bool) { return nil, false }
