package backend

// IsBuffered reports whether tx would find key among the uncommitted changes in memory, without
// looking in the file. The transaction must come from ReadTx or ConcurrentReadTx, and must be locked.
// Only the demos use this function.
func IsBuffered(tx ReadTx, bucket Bucket, key []byte) bool {
	_, ok := tx.(*concurrentReadTx).bufs[bucket].get(key)
	return ok
}
