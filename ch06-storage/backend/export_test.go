package backend

// Instrument is for tests outside of this package: step is called between any two steps where a
// crash may happen (after each Unlock, before and after each commit, between the steps of a
// defragmentation).
func Instrument(b Backend, step func(name string)) {
	own := b.(*backend)
	own.batch.Lock() // the committing goroutine may be running
	own.crashPoint = step
	own.batch.Mutex.Unlock()
}
