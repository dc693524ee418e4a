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
	w, err := follow(ctx, c, s.in, typed)
	if err != nil {
		s.sayError(err)
		return
	}
	for _, name := range w.untraced {
		s.say(notTraced, name)
	}
	var out strings.Builder
	trail.Print(&out, s.in, w.hops)
	s.say(traceHeading, w.typed)
	s.show(out.String())
}

// way is what has happened to one request.
type way struct {
	typed    string
	hops     []hop.Hop // the first is the client's
	untraced []string  // members that run, and do not show their part
}

// at is when the request was sent, in milliseconds since 1970. The page knows a way by this time.
func (w way) at() int64 { return w.hops[0].At.UnixMilli() }

// following is held while a request is followed: a member tells its hops to one reader at a time.
var following sync.Mutex

// follow sends a request, and records its way through all members that can show it. It goes to the leader, if
// that is one of them. An error is a sentence for the reader.
func follow(ctx context.Context, c *localcluster.Cluster, in lang.Language, typed string) (w way, err error) {
	req, err := parseRequest(typed, in)
	if err != nil {
		return w, err
	}
	if !following.TryLock() {
		return w, errors.New(beingFollowed.In(in))
	}
	defer following.Unlock()
	if awaitMajority(ctx, c) == nil {
		return w, fmt.Errorf(noLeader.In(in), len(c.Members())/2+1, len(c.Members()))
	}
	ctx, cancel := context.WithTimeout(ctx, traceTimeout)
	var reading sync.WaitGroup
	defer reading.Wait()
	defer cancel()
	hops := new(collector)
	target, untraced := hops.listenToAll(ctx, c, &reading)
	if target == nil {
		return w, errors.New(noMember.In(in))
	}
	if err := hops.send(ctx, target, func(ctx context.Context, client *clientv3.Client) error {
		return sample.Requests[req.kind](ctx, client, req.key, req.value)
	}); err != nil {
		return w, fmt.Errorf(failed.In(in), target.Name, err)
	}
	return way{printable([]byte(typed)), hops.complete(), untraced}, nil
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
func (c *collector) listenToAll(ctx context.Context, cluster *localcluster.Cluster, reading *sync.WaitGroup) (target *localcluster.Member, untraced []string) {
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
		return errors.Join(fmt.Errorf("member %s: %s", m.Name, response.Status), response.Body.Close())
	}
	reading.Go(func() {
		defer response.Body.Close()
		var h hop.Hop
		for lines := json.NewDecoder(response.Body); lines.Decode(&h) == nil; h = (hop.Hop{}) {
			c.add(h)
		}
	})
	return nil
}

// send sends a request to a member, and adds the hops of the client.
func (c *collector) send(ctx context.Context, m *localcluster.Member, request func(context.Context, *clientv3.Client) error) error {
	recorder := &trail.Recorder{Member: "client"}
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{m.ClientURL}, Hop: recorder.Hook})
	if err != nil {
		return err
	}
	defer client.Close()
	if _, err := client.Get(ctx, "hello", clientv3.WithSerializable(), clientv3.WithCountOnly()); err != nil { // connects
		return err
	}
	hops, err := trail.Record(func() error { return request(clientv3.WithCallNumber(ctx, callNumber), client) }, recorder)
	c.add(hops...)
	return err
}

// complete returns the hops of the request once no further ones arrive: a follower may be slower
// than the response.
func (c *collector) complete() []hop.Hop {
	for count := -1; ; time.Sleep(quietTime) {
		c.mu.Lock()
		hops := trail.Follow(c.hops, callNumber)
		c.mu.Unlock()
		if len(hops) == count {
			return slices.Clone(hops) // its array has had the hops of all other requests too
		}
		count = len(hops)
	}
}
