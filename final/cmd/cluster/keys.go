package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/demo/sample"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/final/localcluster"
)

const (
	leaderTimeout  = 5 * time.Second // long enough for an election that has to be repeated
	requestTimeout = 8 * time.Second
)

// A request is an etcd request as the user types it, in the terminal or in the browser.
type request struct {
	kind, key, value string
}

// argumentCounts maps each kind of request to the number of arguments that it takes.
var argumentCounts = map[string]int{"put": 2, "get": 1, "del": 1, "watch": 1, "lease": 0}

// parseRequest parses a line such as "put a 1". It rejects a line with too few or too many words, because
// guessing could change a key in a way that the user did not intend. Errors are in the given language.
func parseRequest(line string, in lang.Language) (request, error) {
	kind, rest, _ := strings.Cut(line, " ")
	count, ok := argumentCounts[kind]
	if !ok {
		return request{}, fmt.Errorf(noRequest.In(in), printable([]byte(kind)), sample.Kinds())
	}

	args := strings.Fields(rest)
	for _, arg := range args {
		if strings.HasPrefix(arg, "-") {
			return request{}, fmt.Errorf(noFlags.In(in), printable([]byte(arg)))
		}
	}
	if len(args) != count {
		return request{}, errors.New(requestUsage.In(in))
	}

	args = append(args, "", "") // for the kinds that have no key or no value
	return request{kind: kind, key: args[0], value: args[1]}, nil
}

// sendRequest executes a line that starts with put, get, del or watch, and shows the result.
func sendRequest(ctx context.Context, c *localcluster.Cluster, s *screen, line string, watches *sync.WaitGroup) {
	req, err := parseRequest(line, s.in)
	if err != nil {
		s.sayError(err)
		return
	}
	kind, key, value := req.kind, req.key, req.value

	m := awaitMajority(ctx, c)
	if m == nil {
		s.say(notSent, len(c.Members())/2+1, len(c.Members()))
		return
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{m.ClientURL}})
	if err != nil {
		s.show(err.Error())
		return
	}
	defer client.Close()

	op := clientv3.OpGet(key) // a watch also begins with a get, to learn the current revision
	switch kind {
	case "put":
		op = clientv3.OpPut(key, value)
	case "del":
		op = clientv3.OpDelete(key)
	}
	asking, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	r, err := client.Do(asking, op)

	switch {
	case err != nil:
		s.say(failed, m.Name, err)
	case kind == "put":
		s.say(written, m.Name, key, value, r.Put().Header.Revision)
	case kind == "del" && r.Del().Deleted > 0:
		s.say(deleted, m.Name, key, r.Del().Header.Revision)
	case kind == "del":
		s.say(absent, m.Name, key, r.Del().Header.Revision)
	case kind == "watch":
		next := r.Get().Header.Revision + 1
		s.say(watchBegins, key, next)
		watches.Go(func() { watchKey(ctx, c, s, key, next) })
	case len(r.Get().Kvs) == 0:
		s.say(absent, m.Name, key, r.Get().Header.Revision)
	default:
		kv := r.Get().Kvs[0]
		s.say(read, m.Name, key, kv.Value, kv.ModRevision, r.Get().Header.Revision)
	}
}

// awaitMajority waits until a majority follows a leader, and returns the first member of that majority. It
// returns nil if that does not happen within leaderTimeout.
func awaitMajority(ctx context.Context, c *localcluster.Cluster) *localcluster.Member {
	deadline := time.Now().Add(leaderTimeout)
	for ctx.Err() == nil && time.Now().Before(deadline) {
		leader, all := connectedLeader(ctx, c)
		for _, s := range all {
			if leader != nil && s.Leader == leader.ID {
				return c.Member(s.name)
			}
		}
		time.Sleep(watchPoll)
	}
	return nil
}

// connectedLeader returns the leader that a majority of the members follows, not counting partitioned members,
// or nil if there is no such leader. It also returns the statuses that it examined; see [connected].
func connectedLeader(ctx context.Context, c *localcluster.Cluster) (*localcluster.Member, []memberStatus) {
	all := connected(statuses(ctx, c))
	leader, _ := leaderOf(all)
	return c.Member(leader), all
}

// watchKey prints the changes to a key, starting at revision next, until ctx is canceled.
//
// If the member that serves the watch exits, the client library moves to another member. But a member that is
// merely partitioned would keep the watch open and send nothing. WithRequireLeader makes such a member cancel
// the watch instead, and watchKey then creates a new watch.
func watchKey(ctx context.Context, c *localcluster.Cluster, s *screen, key string, next int64) {
	client, err := clientv3.New(clientv3.Config{Endpoints: c.Endpoints()})
	if err != nil {
		s.say(watchEnded, key, err)
		return
	}
	defer client.Close()

	names := map[ids.ID]string{}
	for _, m := range c.Members() {
		names[m.ID] = m.Name
	}

	for ctx.Err() == nil {
		for r := range client.Watch(clientv3.WithRequireLeader(ctx), key, clientv3.WithRev(next)) {
			if err := r.Err(); err != nil && !errors.Is(err, rpctypes.ErrNoLeader) && ctx.Err() == nil {
				s.say(watchEnded, key, err)
				return
			}
			from := names[ids.ID(r.Header.MemberId)]
			for _, e := range r.Events {
				if e.Type == mvccpb.Event_DELETE {
					s.say(deleteEvent, from, key, e.Kv.ModRevision)
				} else {
					s.say(putEvent, from, key, e.Kv.Value, e.Kv.ModRevision)
				}
				next = e.Kv.ModRevision + 1
			}
		}
		time.Sleep(watchPoll)
	}
}
