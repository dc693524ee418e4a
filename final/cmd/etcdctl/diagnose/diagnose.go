// Package diagnose finds out why a cluster does not answer, and which command or flag solves the
// problem.
//
// Run examines all endpoints of a client's configuration at the same time. It takes the steps of a
// normal call in their order and stops at the first that fails, because the next ones would fail for
// the same reason:
//
//	configuration → name → TCP → TLS → HTTP/2 → gRPC → member → leader → sign-in → quorum → clock → disk
//
// A member that shows its status only to users makes the sign-in come right after gRPC.
//
// Then it compares the responses: alarms, versions, members that were not reached. It changes nothing,
// and works with every etcd of version 3.
//
//	diagnose.go   Run and its report
//	visit.go      the steps for one endpoint
//	cluster.go    compares the responses of the members
//	probe.go      HTTP requests: the type of the server, its clock, its disk
//	advice.go     the solution for each error of the client
package diagnose

import (
	"context"
	"sync"
	"time"

	"insideetcd/ch08-client/clientv3"
)

// Outcome is the result of a step.
type Outcome string

// The outcomes; only Failed makes a report unhealthy.
const (
	OK      Outcome = "ok"
	Warning Outcome = "warning" // it works, but may fail soon
	Failed  Outcome = "failed"
)

// Finding is the result of one step.
type Finding struct {
	Endpoint string  `json:"endpoint,omitempty"` // "" is the cluster as a whole
	Step     string  `json:"step"`
	Outcome  Outcome `json:"outcome"`
	Seen     string  `json:"seen"`             // the observation
	Advice   string  `json:"advice,omitempty"` // the command or flag that solves the problem
}

// Report lists the findings for each endpoint, in the order of the configuration, and then those for the cluster.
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

// Run examines the endpoints of cfg. timeout is the timeout of each request.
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
