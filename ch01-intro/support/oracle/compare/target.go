package compare

import (
	"fmt"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
)

// A Target is an implementation to compare with the model. It must start out empty, at revision 1.
type Target interface {
	// Do executes any request that model.Store.Do accepts. It must return a *model.Error when etcd
	// rejects the request. Any other error aborts the comparison.
	Do(request any) (response any, err error)

	// Watch creates a watch with the given unused ID, and returns once the watch exists. It reports
	// errors in the same way as the Do method.
	Watch(id int64, r *pb.WatchCreateRequest) error

	// Watched returns everything that a watch has received so far, without waiting for more.
	Watched(id int64) Watched

	// Cancel cancels a watch.
	Cancel(id int64) error
}

// Watched holds everything that a watch has received.
type Watched struct {
	Events []*mvccpb.Event
	// CompactRevision is nonzero if a compaction canceled the watch.
	CompactRevision int64
}

// Options are the settings of a comparison.
type Options struct {
	// StoreOnly restricts the requests to those that a multi-version store supports without a
	// server. This excludes compares, IgnoreValue, sorting, filters and revoking leases.
	StoreOnly bool

	// Accounts adds requests about users and roles, and disables watches. Each request is then a
	// model.Call. The target must sign in as the call's user, or send an invalid token if signing
	// in fails.
	Accounts bool

	// Expiry adds leases that are left to expire. Waiting for each expiry takes a few seconds.
	Expiry bool

	// MinTTL is the shortest TTL, in seconds, that the target grants.
	MinTTL int64

	// Rows lists the known and accepted differences between the model and the target.
	Rows []Row

	// Skip, if not nil, reports whether to omit a request. It is used to avoid known differences
	// that would end the comparison early.
	Skip func(s *model.Store, request any) bool

	// Timeout is how long to wait for a watch event.
	Timeout time.Duration
}

// A Row describes a known and accepted difference between the model and a target.
type Row struct {
	ID     string
	Reason string

	// Ends is set if the difference leaves the model and the target with different data, so that the
	// comparison cannot continue.
	Ends bool

	// Explains reports whether a divergence is an instance of this difference.
	Explains func(*Divergence) bool
}

// A Divergence describes a point at which the target behaved differently from the model.
type Divergence struct {
	Before    *model.Store // the model as it was before the request
	Request   any          // the request, or nil if the difference is in a watch's events
	Want, Got Outcome
	Watcher   model.Watcher // the watch whose events differ
	Events    [2]Watched    // the watch's events from the model and from the target
	Trace     []string      // all requests up to this point
}

// An Outcome is the result of a request, which is either a response or an error.
type Outcome struct {
	Response any
	Err      error
}

// String formats the response, or the error if the request was refused.
func (o Outcome) String() string {
	if o.Err != nil {
		return "refused: " + o.Err.Error()
	}
	return fmt.Sprint(o.Response)
}

// String lists the requests that led to the divergence, followed by what the model and the target
// returned.
func (d *Divergence) String() string {
	var b strings.Builder
	for i, line := range d.Trace {
		fmt.Fprintf(&b, "%4d  %s\n", i+1, line)
	}
	if d.Request == nil {
		fmt.Fprintf(&b, "watch %v\n  model:  %v\n  target: %v\n", d.Watcher.Request, d.Events[0], d.Events[1])
	} else {
		fmt.Fprintf(&b, "  model:  %v\n  target: %v\n", d.Want, d.Got)
	}
	return b.String()
}

// A Report counts the requests, watches and events that were compared. Its Rows field counts how often
// each known difference occurred, keyed by Row.ID.
type Report struct {
	Requests, Watches, Events int
	Rows                      map[string]int
}

// Add adds the counts in other to r.
func (r *Report) Add(other Report) {
	r.Requests += other.Requests
	r.Watches += other.Watches
	r.Events += other.Events
	for id, n := range other.Rows {
		r.row(id, n)
	}
}

func (r *Report) row(id string, n int) {
	if r.Rows == nil {
		r.Rows = map[string]int{}
	}
	r.Rows[id] += n
}
