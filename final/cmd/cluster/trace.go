package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace/trail"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/cmd/cluster/inside"
	"insideetcd/final/localcluster"
)

// A trace is complete when no new step has been reported for quietTime.
const quietTime = 300 * time.Millisecond

// showTrace prints the result of the trace command.
func showTrace(s *screen, t requestTrace) {
	if t.hops == nil {
		s.say(noTrace)
		return
	}
	for _, name := range t.untraced {
		s.say(notTraced, name)
	}

	var out strings.Builder
	trail.Print(lang.Story{Out: &out, In: s.in}, t.hops)
	s.say(traceHeading, t.typed)
	s.show(out.String())
}

// A requestTrace records the path of one request through the cluster.
type requestTrace struct {
	typed    string    // the request as the user typed it
	hops     []hop.Hop // the steps that it took, beginning in the client
	untraced []string  // the members that were running but did not report their steps
	members  int       // the size of the cluster at that time
}

// at returns the time at which the request was sent, in milliseconds since 1970. The web page uses this time to
// identify the trace.
func (t requestTrace) at() int64 { return t.hops[0].At.UnixMilli() }

// A collector gathers hops, which are the steps that a request takes, from the client and from all members.
type collector struct {
	call     uint64   // distinguishes the hops of this request from those of concurrent ones
	untraced []string // the members that are running but do not report their hops
	listens  bool     // whether listenToAll has been called

	mu   sync.Mutex
	hops []hop.Hop
}

var lastCall atomic.Uint64

func newCollector() *collector { return &collector{call: lastCall.Add(1)} }

func (c *collector) add(hops ...hop.Hop) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hops = append(c.hops, hops...)
}

// traceClient is the HTTP client that reads traces from the members. It gives up on a member that does not send
// a response header in time. There is no timeout for the body, which streams until its context is canceled.
var traceClient = http.Client{Transport: &http.Transport{ResponseHeaderTimeout: statusTimeout, DisableKeepAlives: true}}

// listenToAll starts collecting traces from every running member. A member refuses if it is a different etcd, if
// authentication is enabled, or if it is already streaming its trace to another collector.
func (c *collector) listenToAll(ctx context.Context, cluster *localcluster.Cluster) {
	c.listens = true
	for _, m := range cluster.Members() {
		if m.State() != localcluster.Running {
			continue
		}
		if err := c.listen(ctx, m); err != nil {
			c.untraced = append(c.untraced, m.Name)
		}
	}
}

func (c *collector) canTrace(m *localcluster.Member) bool {
	return !slices.Contains(c.untraced, m.Name)
}

// listen collects a member's trace in the background until ctx is canceled. If listen returns nil, the member
// has already started tracing.
func (c *collector) listen(ctx context.Context, m *localcluster.Member) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, m.ClientURL+inside.TrailPath, nil)
	if err != nil {
		return err
	}
	response, err := traceClient.Do(request)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		response.Body.Close()
		return fmt.Errorf("member %s: %s", m.Name, response.Status)
	}

	go func() {
		defer response.Body.Close()
		lines := json.NewDecoder(response.Body)
		for {
			var h hop.Hop
			if lines.Decode(&h) != nil {
				return
			}
			c.add(h)
		}
	}()
	return nil
}

// withClient calls send with a client of the given member, and collects the steps that the request takes within
// the client library.
func (c *collector) withClient(ctx context.Context, m *localcluster.Member,
	send func(context.Context, *clientv3.Client) error,
) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	recorder := &trail.Recorder{Member: "client"}
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{m.ClientURL}, Hop: recorder.Hook})
	if err != nil {
		return err
	}
	defer client.Close()

	// Connect first, so that setting up the connection is not part of the trace. If that fails, so will the request.
	// Without a trace, the extra request would only show up in a recording of the lines that run.
	if c.listens && c.canTrace(m) {
		_, _ = client.Get(ctx, "hello", clientv3.WithSerializable(), clientv3.WithCountOnly())
	}

	hops, err := trail.Record(func() error { return send(clientv3.WithCallNumber(ctx, c.call), client) }, recorder)
	c.add(hops...)
	return err
}

// complete waits until no more steps of the traced request arrive, and then returns all of its steps. It has to
// wait because a slow follower may still be working on the request after the client has received its response.
func (c *collector) complete() []hop.Hop {
	previous := -1
	for {
		c.mu.Lock()
		hops := trail.Follow(c.hops, c.call)
		c.mu.Unlock()
		if len(hops) == previous {
			return slices.Clone(hops) // do not retain the array, which has room for the hops of all requests
		}
		previous = len(hops)
		time.Sleep(quietTime)
	}
}
