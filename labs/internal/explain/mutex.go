package explain

import (
	"bytes"
	"runtime"
)

// Call is a function call that runs in a goroutine of its own because it may block on a mutex forever.
// Package synctest cannot detect that kind of blocking, so Call inspects the goroutine's stack trace.
type Call struct {
	header []byte        // how the goroutine's stack trace begins, for example "\ngoroutine 7 "
	done   chan struct{} // closed when the function returns
}

// Go calls f in a new goroutine, so f must not call t.Fatal or similar methods.
func Go(f func()) Call {
	id := make(chan []byte)
	done := make(chan struct{})
	go func() {
		stack := make([]byte, 64)
		n := runtime.Stack(stack, false)
		id <- bytes.Fields(stack[:n])[1] // the trace begins with "goroutine 7 "
		f()
		close(done)
	}()
	return Call{header: []byte("\ngoroutine " + string(<-id) + " "), done: done}
}

// Blocked waits until the call either blocks on a mutex or returns, and reports whether it blocked.
// The result is deterministic as long as no other goroutine uses the call's mutexes in the meantime.
func (c Call) Blocked() bool {
	var stacks []byte
	for {
		runtime.Gosched()
		select {
		case <-c.done:
			return false
		default:
		}

		if stacks == nil {
			stacks = make([]byte, 1<<17)
		}
		n := runtime.Stack(stacks, true)
		_, trace, _ := bytes.Cut(stacks[:n], c.header)
		state, _, _ := bytes.Cut(trace, []byte("\n")) // for example "[sync.Mutex.Lock]:"
		if bytes.Contains(state, []byte("Mutex.")) {
			return true
		}
	}
}
