package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/codes"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/final/cmd/cluster/inside"
	"insideetcd/final/localcluster"
)

const (
	leaderTimeout  = 5 * time.Second // long enough for an election that has to be repeated
	requestTimeout = 5 * time.Second // the same as etcdctl's

	// maxResults limits the number of keys that a get prints, and the number of events that a watch prints.
	maxResults = 200

	// maxWatches limits the number of concurrent watches. Each watch on a web page occupies a connection, and
	// a browser opens only six connections to a server for all of its tabs together.
	maxWatches = 3
)

// A controller carries out the user's commands. The terminal and all web pages share one, which is safe for
// concurrent use. Its errors are messages for the user.
type controller struct {
	cluster *localcluster.Cluster
	past    *history
	watches chan struct{} // a semaphore with room for maxWatches
	lines   *lineRecorder // nil unless the members are the book's etcd

	isLatest bool // whether the members are today's etcd
}

// A command is a line that the user has typed, along with the choices that say how to run it.
type command struct {
	line   string
	member string // the member to ask, or "" to let the controller choose
	traced bool
	in     lang.Language
}

// A reply is the response to a request, or one event of a watch.
type reply struct {
	Member   string `json:"member"`
	Output   string `json:"output"` // what etcdctl would print
	Revision int64  `json:"revision"`
	TraceID  int64  `json:"traceID,omitempty"`  // identifies the request's trace in the history, if it has one
	Watching bool   `json:"watching,omitempty"` // whether more replies may follow

	// Key and Value are the arguments of the request, so that a web page does not have to parse the command.
	// They are escaped in the same way as Output. QuotedKey is the key as it has to be typed in another request.
	Key       string `json:"key,omitempty"`
	Value     string `json:"value,omitempty"`
	QuotedKey string `json:"quotedKey"`
}

// run parses a request, sends it, and calls show with the reply. If the request is a watch, run then calls
// show for each event, and does not return until the watch ends or ctx is canceled.
func (c *controller) run(ctx context.Context, cmd command, show func(reply)) error {
	line := strings.TrimSpace(strings.TrimPrefix(cmd.line, "etcdctl "))
	if line == "help" {
		show(reply{Output: usages()})
		return nil
	}

	req, err := parseRequest(line, cmd.in)
	if err != nil {
		return err
	}
	cmd.traced = cmd.traced && !req.isInspection()
	if req.kind == "watch" {
		select {
		case c.watches <- struct{}{}:
			defer func() { <-c.watches }()
		default:
			return fmt.Errorf(tooManyWatches.In(cmd.in), maxWatches)
		}
	}

	first, err := c.send(ctx, cmd, req)
	if err != nil {
		return err
	}
	if req.kind != "watch" {
		show(first)
		return nil
	}

	req.revision = cmp.Or(req.revision, first.Revision+1)
	first.Output = fmt.Sprintf(watchBegins.In(cmd.in), req.revision)
	first.Watching = true
	show(first)
	return c.streamEvents(ctx, cmd, req, show)
}

// send sends a request to one member, and adds its trace to the history if there is one.
func (c *controller) send(ctx context.Context, cmd command, req request) (reply, error) {
	targets, err := c.targets(ctx, cmd, req)
	if err != nil {
		return reply{}, err
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	hops := newCollector()
	if cmd.traced {
		hops.listenToAll(ctx, c.cluster)
	}
	firstTraced := slices.IndexFunc(targets, hops.canTrace)
	target := targets[max(0, firstTraced)]

	value := inside.PrintableUpTo([]byte(req.value), maxRequestBytes)
	key := inside.Printable([]byte(req.key))
	result := reply{Member: target.Name, Key: key, Value: value, QuotedKey: strconv.Quote(req.key)}
	var output strings.Builder
	err = hops.withClient(ctx, target, func(ctx context.Context, client *clientv3.Client) (err error) {
		result.Revision, err = req.call(ctx, client, &output, cmd.in)
		return err
	})
	var refusal rpctypes.EtcdError
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return reply{}, fmt.Errorf(timedOut.In(cmd.in), target.Name, requestTimeout.Seconds())
	case strings.Contains(fmt.Sprint(err), rpctypes.ErrUserEmpty.Error()): // a canceled watch has only the text
		return reply{}, errors.New(needsUser.In(cmd.in))
	case errors.As(err, &refusal) && refusal.Code() != codes.Unavailable:
		return reply{}, fmt.Errorf(refused.In(cmd.in), target.Name, err)
	case err != nil:
		return reply{}, fmt.Errorf(failed.In(cmd.in), target.Name, err)
	}
	result.Output = output.String()

	if cmd.traced && firstTraced >= 0 {
		t := requestTrace{typed: inside.Printable([]byte(cmd.line)), hops: hops.complete(), untraced: hops.untraced}
		t.members = clusterSize(statuses(ctx, c.cluster))
		c.past.addTrace(t)
		result.TraceID = t.at()
	}
	return result, nil
}

// targets returns the members to which a request may be sent, in order of preference. A member that the user has
// chosen is asked even if it cannot succeed, because seeing it fail is the point of choosing it.
func (c *controller) targets(ctx context.Context, cmd command, req request) ([]*localcluster.Member, error) {
	if cmd.member != "" {
		m := c.cluster.Member(cmd.member)
		if m == nil || m.State() != localcluster.Running {
			return nil, fmt.Errorf(notRunning.In(cmd.in), inside.Printable([]byte(cmd.member)))
		}
		return []*localcluster.Member{m}, nil
	}

	if majority := awaitMajority(ctx, c.cluster); majority != nil {
		return majority, nil
	}
	needsLeader := !req.serializable && !req.isInspection()
	for _, m := range c.cluster.Members() {
		if !needsLeader && m.State() == localcluster.Running {
			return []*localcluster.Member{m}, nil
		}
	}
	size := clusterSize(statuses(ctx, c.cluster))
	return nil, fmt.Errorf(notSent.In(cmd.in), size/2+1, size)
}

// awaitMajority waits until a majority of the members is connected and follows one leader. It returns that leader
// and then its followers, or nil if there is no such majority within leaderTimeout.
func awaitMajority(ctx context.Context, c *localcluster.Cluster) []*localcluster.Member {
	deadline := time.Now().Add(leaderTimeout)
	for ctx.Err() == nil && time.Now().Before(deadline) {
		now := newMoment(statuses(ctx, c), time.Now())
		if now.Leader == "" {
			time.Sleep(watchPoll)
			continue
		}

		majority := []*localcluster.Member{c.Member(now.Leader)}
		for _, m := range now.Members {
			if m.Follows == now.Leader && m.Name != now.Leader && !m.Cut {
				majority = append(majority, c.Member(m.Name))
			}
		}
		return majority
	}
	return nil
}

// streamEvents calls show for each event of a watch, starting at req.revision. It returns nil when ctx is
// canceled, and an error if the watch fails or has more than maxResults events.
//
// Unless the user has chosen a member, the client library moves to another member if the one that serves the watch
// exits. But a member that is merely partitioned would keep the watch open and send nothing. WithRequireLeader
// makes such a member cancel the watch instead, and streamEvents then creates a new watch.
func (c *controller) streamEvents(ctx context.Context, cmd command, req request, show func(reply)) error {
	var endpoints []string
	names := map[uint64]string{}
	for _, m := range c.cluster.Members() {
		if cmd.member == "" || cmd.member == m.Name {
			endpoints = append(endpoints, m.ClientURL)
			names[uint64(m.ID)] = m.Name
		}
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
	if err != nil {
		return err
	}
	defer client.Close()

	count := 0
	for ctx.Err() == nil {
		for r := range client.Watch(clientv3.WithRequireLeader(ctx), req.key, req.options()...) {
			if err := r.Err(); err != nil && !errors.Is(err, rpctypes.ErrNoLeader) && ctx.Err() == nil {
				return fmt.Errorf(watchEnded.In(cmd.in), err)
			}
			for _, e := range r.Events {
				count++
				if count > maxResults {
					return fmt.Errorf(tooManyEvents.In(cmd.in), maxResults)
				}

				var output strings.Builder
				_ = newPrinter(&output).Watch(&clientv3.WatchResponse{Events: []*clientv3.Event{e}}) // never fails
				show(reply{
					Member:   names[r.Header.MemberId],
					Output:   output.String(),
					Revision: e.Kv.ModRevision,
					Watching: true,
				})
				req.revision = e.Kv.ModRevision + 1
			}
		}
		time.Sleep(watchPoll)
	}
	return nil
}
