package trail

import (
	"sync/atomic"

	"insideetcd/ch01-intro/hop"
)

// A Recorder collects the steps that requests take on one member (see package hop). Its Hook method
// records steps only while the Recorder is open.
type Recorder struct {
	Member string
	hops   atomic.Pointer[chan hop.Hop]
}

// Open starts recording, and returns a channel of hops and a function that stops the recording. If
// the channel's buffer is full, new hops are dropped. ok is false if the recorder is already open.
func (r *Recorder) Open(buffer int) (hops <-chan hop.Hop, close func(), ok bool) {
	kept := make(chan hop.Hop, buffer)
	if !r.hops.CompareAndSwap(nil, &kept) {
		return nil, nil, false
	}
	return kept, func() { r.hops.CompareAndSwap(&kept, nil) }, true
}

// Hook implements [hop.Hook]. It ignores steps without IDs, which belong to calls that are not
// being traced.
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

// Record calls do, and returns the hops that the recorders collected during the call. The recorders
// must not already be open.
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
