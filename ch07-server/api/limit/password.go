package limit

import "context"

// RunBcrypt calls hash, which computes a bcrypt hash for the request with the given context, as soon
// as a CPU may be spared for it. If ctx ends first, RunBcrypt returns its error without calling hash.
//
// A hash takes about 50 ms on purpose, and any client can ask for one by sending a wrong password.
// Hundreds of concurrent hashes would delay raft's heartbeats until there is an election, so they may
// use only half of the CPUs. A request first waits for the other hashes of its own connection. That
// way, a client with many passwords delays the other clients by only one hash.
func RunBcrypt(ctx context.Context, hash func()) error {
	if c := ConnOf(ctx); c != nil {
		for _, semaphore := range []chan struct{}{c.bcrypt, c.limiter.bcrypt} {
			select {
			case semaphore <- struct{}{}:
				defer func() { <-semaphore }()
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	hash()
	return nil
}
