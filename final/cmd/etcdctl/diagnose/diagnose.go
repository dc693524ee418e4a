// Package diagnose finds out why a cluster does not respond, and suggests a command or flag that
// fixes the problem. It works with any 3.x version of etcd, and does not change the cluster's data.
//
// [Run] examines all endpoints concurrently. For each one, it tries the steps that a normal request
// depends on, in order, and stops at the first that fails, because the rest would fail for the same
// reason:
//
//	configuration → name → TCP → TLS → HTTP/2 → gRPC → member → leader → sign-in → quorum → clock → disk
//
// If a member shows its status only to authenticated users, the sign-in step comes right after gRPC.
//
// Run then examines the cluster as a whole. It reports alarms, mixed versions, and members that were
// not reached through any of the endpoints.
//
// The steps for one endpoint are in visit.go, except for those that use plain HTTP, which are in
// probe.go. The checks on the whole cluster are in cluster.go, and advice.go maps errors to fixes.
package diagnose

import (
	"context"
	"sync"
	"time"

	"insideetcd/ch08-client/clientv3"
)

// An Outcome says whether one step of a diagnosis succeeded.
type Outcome string

// These are the possible outcomes. Only Failed makes a report unhealthy.
const (
	OK      Outcome = "ok"
	Warning Outcome = "warning" // the cluster works, but something needs attention
	Failed  Outcome = "failed"
)

// A Finding is the result of one step of a diagnosis, such as connecting to an endpoint or checking
// that there is a leader.
type Finding struct {
	Endpoint string  `json:"endpoint,omitempty"` // empty if the finding is about the whole cluster
	Step     string  `json:"step"`
	Outcome  Outcome `json:"outcome"`
	Seen     string  `json:"seen"`             // what the step observed
	Advice   string  `json:"advice,omitempty"` // how to fix the problem, if there is one
}

// A Report lists the findings for each endpoint, in the order in which the endpoints were
// configured, followed by the findings for the whole cluster.
type Report []Finding

// Healthy reports whether no step failed.
func (r Report) Healthy() bool {
	for _, f := range r {
		if f.Outcome == Failed {
			return false
		}
	}
	return true
}

// Run examines the endpoints in cfg and reports what it finds. The timeout applies to each request
// separately. A timeout of 0 means no limit.
func Run(ctx context.Context, cfg clientv3.Config, timeout time.Duration) Report {
	visits := make([]*visit, len(cfg.Endpoints))
	var wg sync.WaitGroup
	for i, endpoint := range cfg.Endpoints {
		visits[i] = &visit{cfg: cfg, endpoint: endpoint, timeout: timeout}
		visits[i].cfg.Endpoints = []string{endpoint}
		wg.Go(func() { visits[i].run(ctx) })
	}
	wg.Wait()

	var r Report
	for _, v := range visits {
		r = append(r, v.findings...)
	}
	return append(r, compareMembers(visits)...)
}
