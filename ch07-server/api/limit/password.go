package limit

import "context"

// RunBcrypt waits until a CPU can be spared, and then calls hash, which should compute one bcrypt
// hash. ctx is the context of the client's request. If ctx is done first, RunBcrypt returns ctx.Err()
// without calling hash.
//
// A hash deliberately takes about 50 ms, and any client can trigger one by sending a wrong
// password. Hundreds of concurrent hashes would delay Raft's heartbeats enough to cause an
// election, so hashing may use only half of the CPUs. In addition, each connection runs one hash at
// a time, so a client that sends many passwords delays the other clients by only one hash.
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
