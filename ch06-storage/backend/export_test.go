package backend

// Instrument lets tests outside this package observe the points at which a crash may happen. It calls
// step after each Unlock, before and after each commit, and between the steps of a defragmentation.
func Instrument(b Backend, step func(name string)) {
	own := b.(*backend)
	own.batch.Lock() // the committing goroutine may be running
	own.crashPoint = step
	own.batch.Mutex.Unlock()
}
