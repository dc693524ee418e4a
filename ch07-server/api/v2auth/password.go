package v2auth

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"sync"

	"insideetcd/ch07-server/api/limit"
	"insideetcd/ch07-server/auth"
)

// maxProven is the maximum number of successful password checks that are cached.
const maxProven = 1000

// passwords creates and checks bcrypt hashes, which deliberately take about 50 ms of CPU time each.
// Basic authentication sends the password with every request, so the cost is kept down in two ways:
//
//  1. A correct password goes through bcrypt only once. After that it is compared with a cached
//     MAC, whose key never leaves this process. The cache is keyed by the bcrypt hash, so changing
//     the password invalidates the entry. A wrong password always goes through bcrypt, which keeps
//     guessing slow.
//  2. The number of concurrent hashes is limited by limit.RunBcrypt, as in the v3 API. (etcd 3.4
//     computes a hash for every request, with no limit.)
type passwords struct {
	cost    int
	matches func(hash []byte, password string) bool // auth.Matches, unless a test replaces it

	key    [sha256.Size]byte
	mu     sync.Mutex
	proven map[string][]byte // maps a bcrypt hash to the MAC of the password that matched it
}

func newPasswords(cost int) *passwords {
	if cost == 0 {
		cost = auth.DefaultBcryptCost
	}
	p := &passwords{
		cost:    cost,
		matches: auth.Matches,
		proven:  make(map[string][]byte),
	}
	_, _ = rand.Read(p.key[:]) // never fails
	return p
}

// hash returns the bcrypt hash of password. It fails if ctx is done before a CPU becomes available.
func (p *passwords) hash(ctx context.Context, password string) (hash string, err error) {
	err = limit.RunBcrypt(ctx, func() { hash = auth.HashPassword(password, p.cost) })
	return hash, err
}

// prove reports whether password matches the stored hash. If it does, isProven reports true afterward.
func (p *passwords) prove(ctx context.Context, hash, password string) (ok bool) {
	err := limit.RunBcrypt(ctx, func() {
		// Another request with the same password may have filled the cache in the meantime.
		if p.isProven(hash, password) {
			ok = true
			return
		}
		ok = p.matches([]byte(hash), password)
		if ok {
			p.remember(hash, password)
		}
	})
	return ok && err == nil
}

func (p *passwords) isProven(hash, password string) bool {
	mac := p.mac(password)
	p.mu.Lock()
	defer p.mu.Unlock()
	return hmac.Equal(p.proven[hash], mac)
}

func (p *passwords) remember(hash, password string) {
	mac := p.mac(password)
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.proven) >= maxProven {
		clear(p.proven) // most entries are probably stale, and the rest will soon be added again
	}
	p.proven[hash] = mac
}

func (p *passwords) mac(password string) []byte {
	h := hmac.New(sha256.New, p.key[:])
	h.Write([]byte(password))
	return h.Sum(nil)
}
