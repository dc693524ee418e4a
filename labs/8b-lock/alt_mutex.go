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

// Unlock releases the lock. It returns ErrLockReleased if m has not acquired the lock. This version
// handles the usual case first.
func (m *Mutex) Unlock(ctx context.Context) error {
	if m.rev > 0 {
		_, err := m.release(ctx)
		return err
	}
	return ErrLockReleased
}
