package limit

import "context"

// RunBcrypt waits until a CPU can be spared, and then calls hash, which computes a bcrypt hash for
// the request with the given context. If ctx is done first, RunBcrypt returns its error without
// calling hash.
//
// A hash takes about 50 ms on purpose, and any client can ask for one by sending a wrong password.
// Hundreds of concurrent hashes would delay Raft's heartbeats enough to cause an election, so they
// may use only half of the CPUs. A request first waits for the other hashes of its own connection.
// That way, a client with many passwords delays the other clients by only one hash.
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
