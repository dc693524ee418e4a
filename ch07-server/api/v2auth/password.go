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

// maxProven is the number of users whose checked passwords are kept in memory.
const maxProven = 1000

// passwords creates and checks bcrypt hashes, which take about 50 ms of CPU time on purpose. Basic
// authentication sends a password with each request, so two rules are needed:
//
//  1. A right password is hashed once. Later it is checked by a MAC with a key of this process,
//     which is stored under its hash: a new password has a new hash, so the old MAC is not used
//     after a change. A wrong password always needs a bcrypt hash, so guessing stays slow.
//  2. Hashes share the semaphore of the v3 API (limit.RunBcrypt). Etcd 3.4 computes a hash for every
//     request, all at the same time.
type passwords struct {
	cost    int
	matches func(hash []byte, password string) bool // auth.Matches

	key    [sha256.Size]byte
	mu     sync.Mutex
	proven map[string][]byte // hash of bcrypt → MAC of the password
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

// hash returns the hash to store. It fails if ctx ends while it waits for a CPU.
func (p *passwords) hash(ctx context.Context, password string) (hash string, err error) {
	err = limit.RunBcrypt(ctx, func() { hash = auth.HashPassword(password, p.cost) })
	return hash, err
}

// match reports whether password has the stored hash.
func (p *passwords) match(ctx context.Context, hash, password string) (ok bool) {
	if p.isProven(hash, password) {
		return true
	}
	err := limit.RunBcrypt(ctx, func() {
		// If many connections of one client begin at the same time, only the first one computes the
		// hash.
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
		clear(p.proven) // most are of changed passwords, and the others are soon checked again
	}
	p.proven[hash] = mac
}

func (p *passwords) mac(password string) []byte {
	h := hmac.New(sha256.New, p.key[:])
	h.Write([]byte(password))
	return h.Sum(nil)
}
