package explain

import (
	"bytes"
	"runtime"
)

// Call is a function that runs in a goroutine of its own, because it may wait for a mutex forever. Package
// synctest cannot detect such a wait.
type Call struct {
	header []byte // the beginning of its goroutine's stack trace: "\ngoroutine 7 "
	done   chan struct{}
}

// Go starts f, which must not fail the test itself.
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

// Blocked returns true as soon as the call waits for a mutex, and false when it has returned. The result is
// deterministic if no other goroutine uses the call's mutexes meanwhile.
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
