package auth

import (
	"context"
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"
)

// DefaultTokenTTL is how long a simple token stays valid without being used.
const DefaultTokenTTL = 5 * time.Minute

// simplePrefixLetters is the number of random letters in a simple token. Sixteen letters from an
// alphabet of 52 amount to 91 bits, which is too many to guess.
const simplePrefixLetters = 16

// simpleTokens is the provider for --auth-token simple. A token consists of random letters, a dot,
// and the index of the entry that created it, as in "pXcQjdPOFyVmTGdS.102". The letters are in that
// entry, so every member that applies it knows the token. Tokens are kept only in memory. A member
// loses them when it restarts, and may lose them when it installs a snapshot (see [Store.Restore]).
// Its clients then sign in again.
//
// Permissions are not part of a token, and are checked on every call instead. A token therefore stays
// valid until the user is deleted, the password changes, authentication is disabled, or the token
// goes unused for its TTL. Each member measures the TTL by its own clock, which is safe because
// expiry has no effect on how entries are applied.
//
// Invariants:
//  1. While the provider is disabled, it holds no tokens.
//  2. Each use of a token extends its validity to ttl from that moment.
//  3. As long as new tokens are being issued, an expired token is removed within one ttl of its
//     expiry. Assign does the removal, so no background goroutine is needed (regression A6).
type simpleTokens struct {
	ttl time.Duration

	mu       sync.Mutex
	progress Progress
	enabled  bool
	tokens   map[string]*simpleToken
	nextScan time.Time
}

type simpleToken struct {
	username string
	until    time.Time
}

func newSimpleTokens(ttl time.Duration) *simpleTokens {
	if ttl <= 0 {
		ttl = DefaultTokenTTL
	}
	return &simpleTokens{ttl: ttl, tokens: map[string]*simpleToken{}}
}

// Follow implements TokenProvider.
func (s *simpleTokens) Follow(p Progress) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress = p
}

// Enable implements TokenProvider.
func (s *simpleTokens) Enable() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.enabled = true
}

// Disable implements TokenProvider.
func (s *simpleTokens) Disable() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.enabled = false
	clear(s.tokens)
}

// NewSecret implements TokenProvider. As in etcd 3.4, the secret consists of uppercase and
// lowercase letters.
func (s *simpleTokens) NewSecret() string {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	out := make([]byte, 0, simplePrefixLetters)
	random := make([]byte, 32)
	for len(out) < simplePrefixLetters {
		rand.Read(random) // never fails
		for _, b := range random {
			// Skip bytes from 208 = 4 × 52 upward, which would make some letters more likely than
			// others.
			if b < 208 && len(out) < simplePrefixLetters {
				out = append(out, letters[b%52])
			}
		}
	}
	return string(out)
}

// Assign implements TokenProvider.
func (s *simpleTokens) Assign(e Entry, username string, _ uint64) (string, error) {
	token := e.Secret + "." + strconv.FormatUint(e.Index, 10)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.enabled {
		return "", nil // as in etcd 3.4; no call needs a token while authentication is disabled
	}

	now := time.Now()
	s.sweep(now)
	s.tokens[token] = &simpleToken{username: username, until: now.Add(s.ttl)}
	return token, nil
}

// sweep removes expired tokens, but does so at most once per TTL (invariant 3 of [simpleTokens]).
func (s *simpleTokens) sweep(now time.Time) {
	if now.Before(s.nextScan) {
		return
	}
	s.nextScan = now.Add(s.ttl)
	for text, t := range s.tokens {
		if !now.Before(t.until) {
			delete(s.tokens, text)
		}
	}
}

// Info implements TokenProvider. If the user signed in at another member, this member may not have
// applied the token's entry yet. In that case Info catches up with the leader and looks again.
// Unlike etcd 3.4, it does not wait for the log index in the token, because a client could make up
// an index that will never be reached.
func (s *simpleTokens) Info(ctx context.Context, token string, revision uint64) (*Info, bool) {
	if info, ok := s.use(token, revision); ok {
		return info, true
	}
	if s.mayBeUnapplied(token) {
		if err := s.currentProgress().ReadWithQuorum(ctx); err != nil {
			return nil, false
		}
	}

	// Look again even if there was no need to catch up, because the token's entry may have been
	// applied right after the first lookup.
	return s.use(token, revision)
}

// use looks up a token and, if it is still valid, resets its expiry time to a full TTL from now
// (invariant 2 of [simpleTokens]).
func (s *simpleTokens) use(token string, revision uint64) (*Info, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.tokens[token]
	now := time.Now()
	if t == nil || !now.Before(t.until) {
		delete(s.tokens, token)
		return nil, false
	}
	t.until = now.Add(s.ttl)
	return &Info{Username: t.username, Revision: revision}, true
}

func (s *simpleTokens) currentProgress() Progress {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.progress
}

// mayBeUnapplied reports whether the token could come from an entry that this member has not
// applied yet.
func (s *simpleTokens) mayBeUnapplied(token string) bool {
	letters, digits, ok := strings.Cut(token, ".")
	index, err := strconv.ParseUint(digits, 10, 64)
	p := s.currentProgress()
	return ok && err == nil && len(letters) == simplePrefixLetters && p != nil && index > p.AppliedIndex()
}

// InvalidateUser implements TokenProvider.
func (s *simpleTokens) InvalidateUser(username string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for text, t := range s.tokens {
		if t.username == username {
			delete(s.tokens, text)
		}
	}
}

// String describes the provider without its tokens, so that printing it cannot leak them into a log.
func (s *simpleTokens) String() string { return fmt.Sprintf("simple tokens, ttl %s", s.ttl) }
