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
	quietTime    = 300 * time.Millisecond // after the last hop: no further one is expected
	callNumber   = 1                      // of the request that is traced
)

// trace shows the way of one request. What is typed after "trace" is its kind, key and value.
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

// way is what has happened to one request.
type requestTrace struct {
	typed    string    // the request as the user typed it
	hops     []hop.Hop // the steps that it took, beginning in the client
	untraced []string  // the members that were running, but did not report their hops
}

// at is when the request was sent, in milliseconds since 1970. The page knows a way by this time.
func (t requestTrace) at() int64 { return t.hops[0].At.UnixMilli() }

// following is held while a request is followed: a member tells its hops to one reader at a time.
var following sync.Mutex

// follow sends a request, and records its way through all members that can show it. It goes to the leader, if
// that is one of them. An error is a sentence for the reader.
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

// collector has the hops of all members, and of the client.
type collector struct {
	mu   sync.Mutex
	hops []hop.Hop
}

func (c *collector) add(hops ...hop.Hop) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hops = append(c.hops, hops...)
}

// traceClient gives up a member that does not begin to answer. A response lasts until its context ends.
var traceClient = http.Client{Transport: &http.Transport{ResponseHeaderTimeout: statusTimeout, DisableKeepAlives: true}}

// listenToAll listens to the members that run and are connected. target is one that tells its hops, if possible
// the leader; nil if none does.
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

// listen adds the hops of a member until ctx ends. It returns when the member has begun to record them.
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

// send sends a request to a member, and adds the hops of the client.
func (c *collector) send(ctx context.Context, m *localcluster.Member, req request) error {
	recorder := &trail.Recorder{Member: "client"}
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{m.ClientURL}, Hop: recorder.Hook})
	if err != nil {
		return err
	}
	defer client.Close()
	if _, err := client.Get(ctx, "hello", clientv3.WithSerializable(), clientv3.WithCountOnly()); err != nil { // connects
		return err
	}
	hops, err := trail.Record(func() error {
		return sample.Requests[req.kind](clientv3.WithCallNumber(ctx, callNumber), client, req.key, req.value)
	}, recorder)
	c.add(hops...)
	return err
}

// complete returns the hops of the request once no further ones arrive: a follower may be slower
// than the response.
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
