package auth

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// ErrVerifyOnly is returned when a member that has only the public key is asked to issue a token.
var ErrVerifyOnly = errors.New("auth: token signing attempted with verify-only key")

// signedTokens is the provider for --auth-token jwt (RFC 7519). A token contains the user's name,
// the auth revision and an expiry time, and is signed. Because the members do not store these
// tokens, the tokens survive restarts and work even on a lagging member. But they cannot be revoked
// individually. Instead, any change to users or roles makes all existing tokens fail with
// ErrAuthOldRevision, and their clients sign in again.
//
// A token is rejected if it lacks a name or a revision, or if it uses any algorithm but the configured
// one. That stops the well-known attacks with the algorithm "none" and with an RSA public key used as
// an HMAC secret (regression A6). Another program that holds the key may sign tokens too. As in etcd,
// such a token may have further claims of any type, and needs no expiry time.
type signedTokens struct {
	ttl    time.Duration
	keys   keyPair
	method jwt.SigningMethod
	parser *jwt.Parser
}

func newSignedTokens(o jwtOptions) (*signedTokens, error) {
	keys, err := loadKeys(o)
	if err != nil {
		return nil, err
	}

	parser := jwt.NewParser(
		jwt.WithValidMethods([]string{o.method.Alg()}),
	)
	s := &signedTokens{ttl: o.ttl, keys: keys, method: o.method, parser: parser}
	return s, s.try()
}

// try signs a test token, so that an unsuitable key is detected at startup rather than when the first
// user signs in. A key is unsuitable if it is too short or uses the wrong curve for the method.
func (s *signedTokens) try() error {
	if s.keys.sign == nil {
		return nil
	}
	_, err := s.Assign(Entry{}, "test", 1)
	return err
}

// Assign implements TokenProvider. Each member that applies the Authenticate entry signs its own
// token, and all of those tokens are valid.
func (s *signedTokens) Assign(_ Entry, username string, revision uint64) (string, error) {
	if s.keys.sign == nil {
		return "", ErrVerifyOnly
	}

	token := jwt.NewWithClaims(s.method, jwt.MapClaims{
		"username": username,
		"revision": revision,
		"exp":      time.Now().Add(s.ttl).Unix(),
	})
	text, err := token.SignedString(s.keys.sign)
	if err != nil {
		return "", fmt.Errorf("auth: sign a token for user %q: %w", username, err)
	}
	return text, nil
}

// Info implements TokenProvider.
func (s *signedTokens) Info(_ context.Context, token string, _ uint64) (*Info, bool) {
	claims := jwt.MapClaims{}
	_, err := s.parser.ParseWithClaims(token, claims, func(*jwt.Token) (any, error) { return s.keys.verify, nil })
	if err != nil {
		return nil, false
	}

	username, _ := claims["username"].(string)
	revision, isNumber := claims["revision"].(float64)
	if username == "" || !isNumber || revision < 0 || revision != math.Trunc(revision) {
		return nil, false
	}
	return &Info{Username: username, Revision: uint64(revision)}, true
}

// The remaining TokenProvider methods have nothing to do, because these tokens are not stored.

func (*signedTokens) Enable()               {}
func (*signedTokens) Disable()              {}
func (*signedTokens) InvalidateUser(string) {}
func (*signedTokens) NewSecret() string     { return "" }
func (*signedTokens) Follow(Progress)       {}

// String describes the provider without its keys, so that printing it cannot leak them into a log.
func (s *signedTokens) String() string { return fmt.Sprintf("jwt %s, ttl %s", s.method.Alg(), s.ttl) }
