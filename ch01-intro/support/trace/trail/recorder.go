package trail

import (
	"sync/atomic"

	"insideetcd/ch01-intro/hop"
)

// Recorder is a member's hook: its method Hook records hops while the recorder is open.
type Recorder struct {
	Member string
	hops   atomic.Pointer[chan hop.Hop]
}

// Open starts recording. At most the given number of hops wait in the channel, and further ones are
// lost. close ends it. ok is false if the recorder is already open.
func (r *Recorder) Open(buffer int) (hops <-chan hop.Hop, close func(), ok bool) {
	kept := make(chan hop.Hop, buffer)
	if !r.hops.CompareAndSwap(nil, &kept) {
		return nil, nil, false
	}
	return kept, func() { r.hops.CompareAndSwap(&kept, nil) }, true
}

// Hook is a hop.Hook. It ignores a step without IDs, which belongs to a call that is not traced.
func (r *Recorder) Hook(step hop.Step, of hop.IDs) {
	hops := r.hops.Load()
	if hops == nil || of == (hop.IDs{}) {
		return
	}
	select {
	case *hops <- hop.Capture(r.Member, step, of):
	default:
	}
}

// Record returns the hops that the recorders get while do runs. They MUST be closed before.
func Record(do func() error, recorders ...*Recorder) (hops []hop.Hop, err error) {
	kept := make(chan hop.Hop, 10_000)
	for _, r := range recorders {
		r.hops.Store(&kept)
	}
	err = do()
	for _, r := range recorders {
		r.hops.Store(nil)
	}
	for len(kept) > 0 {
		hops = append(hops, <-kept)
	}
	return hops, err
}
