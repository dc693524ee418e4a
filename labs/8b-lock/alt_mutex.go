//go:build ignore

// This is an alternative solution to lab 8B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package concurrency

// IsOwner returns a transaction condition that is true while m holds the lock. If m has not acquired the
// lock, this solution returns "version < 0", which is always false.
func (m *Mutex) IsOwner() clientv3.Cmp {
	if m.rev == 0 {
		return clientv3.Compare(clientv3.Version(m.key), "<", 0)
	}
	return clientv3.Compare(clientv3.CreateRevision(m.key), "=", m.rev)
}

// Unlock releases the lock. It returns ErrLockReleased if m has not acquired the lock, or if m's key has
// been deleted. This version handles both cases with a single return statement.
func (m *Mutex) Unlock(ctx context.Context) error {
	if m.rev > 0 {
		if found, err := m.release(ctx); found || err != nil {
			return err
		}
	}
	return ErrLockReleased
}
