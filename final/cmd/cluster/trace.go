package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace/trail"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/demo/sample"
	"insideetcd/final/localcluster"
)

const (
	traceTimeout = 8 * time.Second
	quietTime    = 300 * time.Millisecond // a trace is complete when no new step has been reported for this long
	callNumber   = 1                      // marks the steps (hops) that belong to the traced request
)

// trace implements the trace command. typed is the request to trace, such as "put a 1".
func trace(ctx context.Context, c *localcluster.Cluster, s *screen, typed string) {
	t, err := follow(ctx, c, s.in, typed)
	if err != nil {
		s.sayError(err)
		return
	}
	for _, name := range t.untraced {
		s.say(notTraced, name)
	}

	var out strings.Builder
	trail.Print(&out, s.in, t.hops)
	s.say(traceHeading, t.typed)
	s.show(out.String())
}

// A requestTrace records the path of one request through the cluster.
type requestTrace struct {
	typed    string    // the request as the user typed it
	hops     []hop.Hop // the steps that it took, beginning in the client
	untraced []string  // the members that were running but did not report their steps
}

// at returns the time at which the request was sent, in milliseconds since 1970. The web page uses this time to
// identify the trace.
func (t requestTrace) at() int64 { return t.hops[0].At.UnixMilli() }

// following is locked while a request is being traced, because a member can stream its trace to only one reader
// at a time.
var following sync.Mutex

// follow sends a request, and traces it through all members that support tracing. It sends the request to the
// leader if the leader supports tracing, and otherwise to another member that does. Any error that is
// returned is a message for the user, in the given language.
func follow(ctx context.Context, c *localcluster.Cluster, in lang.Language, typed string) (t requestTrace, err error) {
	req, err := parseRequest(typed, in)
	if err != nil {
		return t, err
	}
	if !following.TryLock() {
		return t, errors.New(beingFollowed.In(in))
	}
	defer following.Unlock()
	if awaitMajority(ctx, c) == nil {
		return t, fmt.Errorf(noLeader.In(in), len(c.Members())/2+1, len(c.Members()))
	}

	ctx, cancel := context.WithTimeout(ctx, traceTimeout)
	var reading sync.WaitGroup
	defer reading.Wait()
	defer cancel()
	hops := new(collector)
	target, untraced := hops.listenToAll(ctx, c, &reading)
	if target == nil {
		return t, errors.New(noMember.In(in))
	}

	if err := hops.send(ctx, target, req); err != nil {
		return t, fmt.Errorf(failed.In(in), target.Name, err)
	}
	return requestTrace{typed: printable([]byte(typed)), hops: hops.complete(), untraced: untraced}, nil
}

// A collector gathers hops, which are the steps that a request takes, from the client and from all members.
type collector struct {
	mu   sync.Mutex
	hops []hop.Hop
}

func (c *collector) add(hops ...hop.Hop) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hops = append(c.hops, hops...)
}

// traceClient is the HTTP client that reads traces from the members. It gives up on a member that does not send
// a response header in time. There is no timeout for the body, which streams until its context is canceled.
var traceClient = http.Client{Transport: &http.Transport{ResponseHeaderTimeout: statusTimeout, DisableKeepAlives: true}}

// listenToAll starts collecting traces from every member that is running and connected. It returns as
// target one of the members being traced, preferably the leader, or nil if there are none. It also returns
// the names of the members that could not be traced.
func (c *collector) listenToAll(ctx context.Context, cluster *localcluster.Cluster, reading *sync.WaitGroup,
) (target *localcluster.Member, untraced []string) {
	leader, _ := connectedLeader(ctx, cluster)
	for _, m := range cluster.Members() {
		if m.State() != localcluster.Running || cluster.IsPartitioned(m.Name) {
			continue
		}
		if err := c.listen(ctx, m, reading); err != nil {
			untraced = append(untraced, m.Name)
		} else if target == nil || m == leader {
			target = m
		}
	}
	return target, untraced
}

// listen collects a member's trace in the background until ctx is canceled. If listen returns nil, the member
// has already started tracing.
func (c *collector) listen(ctx context.Context, m *localcluster.Member, reading *sync.WaitGroup) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, m.ClientURL+trailPath, nil)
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

	reading.Go(func() {
		defer response.Body.Close()
		lines := json.NewDecoder(response.Body)
		for {
			var h hop.Hop
			if lines.Decode(&h) != nil {
				return
			}
			c.add(h)
		}
	})
	return nil
}

// send sends a request to a member, and collects the steps that the request takes within the client library.
func (c *collector) send(ctx context.Context, m *localcluster.Member, req request) error {
	recorder := &trail.Recorder{Member: "client"}
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{m.ClientURL}, Hop: recorder.Hook})
	if err != nil {
		return err
	}
	defer client.Close()

	// Connect first, so that setting up the connection is not part of the trace.
	if _, err := client.Get(ctx, "hello", clientv3.WithSerializable(), clientv3.WithCountOnly()); err != nil {
		return err
	}

	hops, err := trail.Record(func() error {
		return sample.Requests[req.kind](clientv3.WithCallNumber(ctx, callNumber), client, req.key, req.value)
	}, recorder)
	c.add(hops...)
	return err
}

// complete waits until no more steps of the traced request arrive, and then returns all of its steps. It has to
// wait because a slow follower may still be working on the request after the client has received its response.
func (c *collector) complete() []hop.Hop {
	previous := -1
	for {
		c.mu.Lock()
		hops := trail.Follow(c.hops, callNumber)
		c.mu.Unlock()
		if len(hops) == previous {
			return slices.Clone(hops) // do not retain the array, which has room for the hops of all requests
		}
		previous = len(hops)
		time.Sleep(quietTime)
	}
}
