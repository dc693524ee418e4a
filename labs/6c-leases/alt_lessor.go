//go:build ignore

// Another solution of lab 6C. `go run ./labs verify` proves that it passes, too.
package lease

// Revoke removes the lease from memory before it deletes the record.
func (s *lessor) Revoke(id ID) error {
	if _, err := s.keysOf(id); err != nil {
		return err
	}
	txn := s.beginDelete()
	defer txn.Abort()
	for _, key := range s.Keys(id) {
		txn.DeleteRange(interval.Point([]byte(key)))
	}
	if err := s.forget(id); err != nil {
		return err
	}
	s.batchTx().UnsafeDelete(backend.BucketLease, recordKey(id))
	txn.End()
	revokedTotal.Inc()
	return nil
}
