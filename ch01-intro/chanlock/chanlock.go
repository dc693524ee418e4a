// Package chanlock provides a mutex that may be held during a slow operation, such as syncing a file.
//
// The mutex is built on a channel for the sake of tests that run in virtual time (testing/synctest) and
// simulate a slow operation by sleeping. The virtual clock advances while goroutines are blocked on
// channels, but not while a goroutine is blocked on a sync.Mutex. A goroutine that slept while holding a
// contended sync.Mutex would therefore never wake up.
package chanlock

// A Mutex is a mutual exclusion lock. It must be created with [NewMutex].
type Mutex chan struct{}

// NewMutex returns an unlocked Mutex.
func NewMutex() Mutex { return make(Mutex, 1) }

// Lock waits until m is unlocked, and locks it.
func (m Mutex) Lock() { m <- struct{}{} }

// Unlock unlocks m.
func (m Mutex) Unlock() { <-m }
