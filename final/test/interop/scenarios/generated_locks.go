package main

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// A contender is a session with two handles for the same name. It makes one call at a time.
type contender struct {
	label    string
	name     string
	session  *concurrency.Session
	mutex    *concurrency.Mutex
	election *concurrency.Election

	// These fields are set while a call of Lock or Campaign is in progress.
	result   <-chan error
	cancel   context.CancelFunc
	watching *atomic.Bool // whether the call has begun to watch the key ahead of its own
}

func (a *contender) key() string { return fmt.Sprintf("%s/%x", a.name, a.session.Lease()) }

// watchingKey is the context key for a contender's watching flag.
type watchingKey struct{}

// A reportingWatcher sets the watching flag of each call that starts a watch.
type reportingWatcher struct{ clientv3.Watcher }

func (w reportingWatcher) Watch(ctx context.Context, key string, opts ...clientv3.OpOption) clientv3.WatchChan {
	if watching, ok := ctx.Value(watchingKey{}).(*atomic.Bool); ok {
		watching.Store(true)
	}
	return w.Watcher.Watch(ctx, key, opts...)
}

// A contest is one generated sequence of calls on locks and elections.
type contest struct {
	*env
	contenders []*contender
	labels     []string // pairs of a lease ID, as it appears in a key, and the label of its contender
}

// generatedLocks makes random calls, and records their results and the keys that exist after each.
func generatedLocks(s *env) {
	s.client.Watcher = reportingWatcher{s.client.Watcher}
	for range *rounds {
		c := &contest{env: s}
		name := s.key(s.choose("e", "e/", "/e", ""))
		for _, name := range []string{name, name, name + s.choose("", "", "/x")} {
			c.contenders = append(c.contenders, c.newContender(name))
		}

		for range 15 {
			actor := c.contenders[s.random.IntN(len(c.contenders))]
			line := actor.label + " " + c.act(actor)
			line += c.settle() + c.describeKeys()
			s.record("%s", strings.NewReplacer(c.labels...).Replace(line))
		}

		for _, actor := range c.contenders {
			if actor.result != nil {
				_ = c.giveUp(actor)
			}
		}
		for _, actor := range c.contenders {
			s.must(actor.session.Close())
		}
		s.record("all close%s", c.describeKeys())
	}
}

func (c *contest) newContender(name string) *contender {
	session := c.session(c.client, 60)
	label := fmt.Sprint("S", len(c.labels)/2)
	c.labels = append(c.labels, fmt.Sprintf("%x", session.Lease()), label)
	return &contender{
		label:    label,
		name:     name,
		session:  session,
		mutex:    concurrency.NewMutex(session, name),
		election: concurrency.NewElection(session, name),
	}
}

// act lets the actor make a random call, and describes the call.
func (c *contest) act(actor *contender) string {
	if actor.result != nil {
		if c.choose("waits", "waits", "gives up") == "waits" {
			return "waits"
		}
		return "gives up: " + outcome(c.giveUp(actor))
	}

	call := c.chooseCall(actor)
	actor.watching = new(atomic.Bool)
	ctx, cancel := context.WithCancel(context.WithValue(c.ctx, watchingKey{}, actor.watching))
	actor.cancel = cancel
	if c.random.IntN(8) == 0 && call != "Unlock" && call != "Resign" { // see LOCK-RETRY in final/DIFFERS.md
		cancel()
	}

	var err error
	switch call {
	case "Lock":
		actor.result = async(func() error { return actor.mutex.Lock(ctx) })
		return call
	case "Campaign":
		actor.result = async(func() error { return actor.election.Campaign(ctx, actor.label) })
		return call
	case "TryLock":
		err = actor.mutex.TryLock(ctx)
	case "Unlock":
		err = actor.mutex.Unlock(ctx)
	case "Resign":
		err = actor.election.Resign(ctx)
	case "Proclaim":
		err = actor.election.Proclaim(ctx, "by "+actor.label)
	case "Resume":
		err = actor.resume(ctx)
	case "Close":
		err = actor.session.Close()
		*actor = *c.newContender(actor.name)
	}
	return fmt.Sprintf("%s: %s %q", call, outcome(err), actor.election.Key())
}

// chooseCall picks the actor's next call. It avoids the cases in which this project's client differs on
// purpose, which are LATE-RELEASE and RESUMED-KEY in final/DIFFERS.md.
func (c *contest) chooseCall(actor *contender) string {
	calls := []string{"Lock", "TryLock", "Campaign", "Resume", "Close"}
	if c.holds(actor.mutex) {
		calls = append(calls, "Unlock", "Unlock")
	}
	if actor.election.Key() != "" {
		calls = append(calls, "Resign", "Campaign")
	}
	if actor.election.Key() == actor.key() {
		calls = append(calls, "Proclaim")
	}
	return c.choose(calls...)
}

// resume replaces the contender's election by a handle for the key of the current leader.
func (a *contender) resume(ctx context.Context) error {
	leader, err := a.election.Leader(ctx)
	if err != nil {
		return err
	}
	key := leader.Kvs[0]
	a.election = concurrency.ResumeElection(a.session, a.name+"/", string(key.Key), key.CreateRevision)
	return nil
}

func (c *contest) holds(m *concurrency.Mutex) bool {
	r, err := c.txn().If(m.IsOwner()).Commit()
	return err == nil && r.Succeeded // the official client's condition is invalid before the first Lock
}

func (c *contest) giveUp(actor *contender) error {
	actor.cancel()
	err, _ := next(c.env, actor.result)
	actor.result = nil
	return err
}

// settle waits until every call in progress has either returned, or is queued behind another key. It
// describes the calls that have returned.
func (c *contest) settle() (returned string) {
	for _, actor := range c.contenders {
		for actor.result != nil && !c.isQueued(actor) {
			select {
			case err := <-actor.result:
				returned += fmt.Sprintf("; %s returns: %s", actor.label, outcome(err))
				actor.result = nil
			case <-time.After(time.Millisecond):
			}
		}
	}
	return returned
}

// isQueued reports whether the actor's call is waiting behind another key. It is not enough that the actor's key
// exists, because the response to its put may still be on its way. If the call were canceled at that moment, the
// official client would leave the key behind (see LOCK-RETRY in final/DIFFERS.md).
func (c *contest) isQueued(actor *contender) bool {
	if !actor.watching.Load() {
		return false
	}

	for i, kv := range c.queue(actor.name + "/").Kvs {
		if string(kv.Key) == actor.key() {
			return i > 0
		}
	}
	return false
}

// queue returns the keys under prefix, oldest first.
func (c *contest) queue(prefix string) *clientv3.GetResponse {
	oldestFirst := clientv3.WithSort(clientv3.SortByCreateRevision, clientv3.SortAscend)
	r, err := c.client.Get(c.ctx, prefix, clientv3.WithPrefix(), oldestFirst)
	c.must(err)
	return r
}

func (c *contest) describeKeys() string {
	var keys []string
	for _, kv := range c.queue(c.prefix).Kvs {
		keys = append(keys, fmt.Sprintf("%s=%s@%x", kv.Key, kv.Value, kv.Lease))
	}
	return fmt.Sprintf("; keys %v", keys)
}
