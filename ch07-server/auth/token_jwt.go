package auth

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// ErrVerifyOnly is the error of a member that has only the public key: it can verify tokens, but
// not create them.
var ErrVerifyOnly = errors.New("auth: token signing attempted with verify-only key")

// signedTokens are the tokens of --auth-token jwt (RFC 7519): the user's name, the revision of the
// auth store and the end of the token's life, signed. Members do not store them, so they survive
// restarts, and a member that lags behind accepts them; but they cannot be revoked. The revision
// replaces that: a call fails with ErrAuthOldRevision after ANY change of users and roles, and its
// client signs in again.
//
// Tokens are refused if they have another algorithm than the configured one (above all "none", or
// an RSA public key used as an HMAC secret), no name, no revision, or no expiry (regression A6).
type signedTokens struct {
	ttl    time.Duration
	keys   keyPair
	method jwt.SigningMethod
	parser *jwt.Parser
}

// claims is the content of a token, with the names of etcd.
type claims struct {
	Username string  `json:"username"`
	Revision *uint64 `json:"revision"`
	jwt.RegisteredClaims
}

func newSignedTokens(o jwtOptions) (*signedTokens, error) {
	keys, err := loadKeys(o)
	if err != nil {
		return nil, err
	}
	parser := jwt.NewParser(
		jwt.WithValidMethods([]string{o.method.Alg()}),
		jwt.WithExpirationRequired(),
	)
	s := &signedTokens{ttl: o.ttl, keys: keys, method: o.method, parser: parser}
	return s, s.try()
}

// try signs and verifies a token, so that a key that does not fit its method (too short, or of
// another curve) is found at the start, and not when the first user signs in.
func (s *signedTokens) try() error {
	if s.keys.sign == nil {
		return nil
	}
	_, err := s.Assign(Entry{}, "test", 1)
	return err
}

// Assign implements TokenProvider. Each member that applies the entry signs its own token; all of
// them are valid.
func (s *signedTokens) Assign(_ Entry, username string, revision uint64) (string, error) {
	if s.keys.sign == nil {
		return "", ErrVerifyOnly
	}
	token := jwt.NewWithClaims(s.method, claims{
		Username: username, Revision: &revision,
		RegisteredClaims: jwt.RegisteredClaims{ExpiresAt: jwt.NewNumericDate(time.Now().Add(s.ttl))},
	})
	text, err := token.SignedString(s.keys.sign)
	if err != nil {
		return "", fmt.Errorf("auth: sign a token for user %q: %w", username, err)
	}
	return text, nil
}

// Info implements TokenProvider.
func (s *signedTokens) Info(_ context.Context, token string, _ uint64) (*Info, bool) {
	var c claims
	_, err := s.parser.ParseWithClaims(token, &c, func(*jwt.Token) (any, error) { return s.keys.verify, nil })
	if err != nil || c.Username == "" || c.Revision == nil {
		return nil, false
	}
	return &Info{Username: c.Username, Revision: *c.Revision}, true
}

// These methods have no meaning for tokens that are not stored.

func (*signedTokens) Enable()               {}
func (*signedTokens) Disable()              {}
func (*signedTokens) InvalidateUser(string) {}
func (*signedTokens) NewSecret() string     { return "" }
func (*signedTokens) Follow(Progress)       {}

// String keeps the keys out of logs when the provider is printed.
func (s *signedTokens) String() string { return fmt.Sprintf("jwt %s, ttl %s", s.method.Alg(), s.ttl) }
