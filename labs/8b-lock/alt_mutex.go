//go:build ignore

// This is an alternative solution to lab 8B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package concurrency

// IsOwner builds a condition that is always false from the fact that a version is never negative.
func (m *Mutex) IsOwner() clientv3.Cmp {
	if m.rev == 0 {
		return clientv3.Compare(clientv3.Version(m.key), "<", 0)
	}
	return clientv3.Compare(clientv3.CreateRevision(m.key), "=", m.rev)
}

// Unlock returns ErrLockReleased from one place, whether it is the token or the key that is missing.
func (m *Mutex) Unlock(ctx context.Context) error {
	if m.rev > 0 {
		if found, err := m.release(ctx); found || err != nil {
			return err
		}
	}
	return ErrLockReleased
}
