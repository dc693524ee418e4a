//go:build ignore

// This is an alternative solution to lab 6C, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package lease

// Revoke deletes a lease and its keys. This version removes the lease from memory before it deletes the
// lease's record from the backend.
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
