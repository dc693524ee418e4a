//go:build ignore

// Another solution of lab 8B. `go run ./labs verify` proves that it passes, too.
package concurrency

// IsOwner uses that no version is negative.
func (m *Mutex) IsOwner() clientv3.Cmp {
	if m.rev == 0 {
		return clientv3.Compare(clientv3.Version(m.key), "<", 0)
	}
	return clientv3.Compare(clientv3.CreateRevision(m.key), "=", m.rev)
}

// Unlock has one return for both kinds of a lock that is not held.
func (m *Mutex) Unlock(ctx context.Context) error {
	if m.rev > 0 {
		if found, err := m.release(ctx); found || err != nil {
			return err
		}
	}
	return ErrLockReleased
}
