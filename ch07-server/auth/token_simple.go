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

// DefaultTokenTTL is how long an unused token is valid.
const DefaultTokenTTL = 5 * time.Minute

// simplePrefixLetters is how many letters a simple token has before its index: 16 letters of 52
// are 91 bits, too many to guess.
const simplePrefixLetters = 16

// simpleTokens are the tokens of --auth-token simple: random letters, a dot, and the index of the
// log entry that created them ("pXcQjdPOFyVmTGdS.102"). The letters are in that entry, so all
// members that apply it know the token. They keep it only in memory: after a restart or a snapshot
// from the leader a member has lost its tokens, and clients sign in again.
//
// A token contains no permissions: these are checked at each call. So a token becomes invalid only
// when the user gets a new password or is deleted, when authentication is switched off, or when it
// is not used for its TTL. Each member measures this time by itself; it has no effect on applying
// entries.
//
// Invariants
//  1. While disabled there are no tokens.
//  2. A token is valid until `until`, which each use extends to ttl from then.
//  3. An expired token is removed within another ttl if new tokens are created: there is no
//     goroutine for it (regression A6), Assign calls sweep.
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

// NewSecret implements TokenProvider: letters of either case, as in 3.4.
func (s *simpleTokens) NewSecret() string {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	out := make([]byte, 0, simplePrefixLetters)
	random := make([]byte, 32)
	for len(out) < simplePrefixLetters {
		rand.Read(random) // never fails
		for _, b := range random {
			// 208 = 4 × 52: beyond that some letters would come more often than others.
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
		return "", nil // as in 3.4: no call needs it
	}
	now := time.Now()
	s.sweep(now)
	s.tokens[token] = &simpleToken{username: username, until: now.Add(s.ttl)}
	return token, nil
}

// sweep removes expired tokens, at most once in a ttl (invariant 3).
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

// Info implements TokenProvider. If the user signed in at another member, the entry of the token
// may not be applied here yet: then this member catches up once, and tries again. It does not wait
// for the index in the token, which any client can invent; 3.4 waits for it as long as the call
// lasts.
func (s *simpleTokens) Info(ctx context.Context, token string, revision uint64) (*Info, bool) {
	info, ok := s.use(token, revision)
	if ok || !s.mayBeUnapplied(token) {
		return info, ok
	}
	if err := s.currentProgress().LinearizableReadNotify(ctx); err != nil {
		return nil, false
	}
	return s.use(token, revision)
}

// use finds a valid token and extends it (invariant 2).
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

// mayBeUnapplied reports whether the token can be from an entry that this member has not applied
// yet.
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

// String keeps the tokens out of logs when the provider is printed.
func (s *simpleTokens) String() string { return fmt.Sprintf("simple tokens, ttl %s", s.ttl) }
