package concurrency

import (
	"context"
	"errors"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/clientv3"
)

var (
	// ErrElectionNotLeader is returned when the session is not the leader, or no longer.
	ErrElectionNotLeader = errors.New("election: not leader")
	// ErrElectionNoLeader is returned by Leader when there is none.
	ErrElectionNoLeader = errors.New("election: no leader")
)

// Election has one leader at a time, which is a session. A leader that was paused may not know that
// there is a new one: protect its writes with Rev.
//
// One goroutine at a time may use an Election, except for Leader and Observe.
type Election struct{ position }

// NewElection returns the election with that name; its keys are below name + "/".
func NewElection(s *Session, name string) *Election { return &Election{newPosition(s, name)} }

// ResumeElection continues the leadership of a session that was elected before, perhaps in another
// process. It takes what Key and Rev returned there.
func ResumeElection(s *Session, name string, leaderKey string, leaderRev int64) *Election {
	e := NewElection(s, name)
	e.key, e.rev = leaderKey, leaderRev
	return e
}

// Campaign waits until the session is the leader, with the value val. When ctx ends first, the session
// is no longer a candidate. Error: as Mutex.Lock.
func (e *Election) Campaign(ctx context.Context, val string) error { return e.acquire(ctx, val) }

// Proclaim replaces the leader's value without another election. Error:
// ErrElectionNotLeader.
func (e *Election) Proclaim(ctx context.Context, val string) error {
	if e.rev == 0 {
		return ErrElectionNotLeader
	}
	err := e.write(ctx, e.rev, val)
	if err == errKeyDeleted {
		e.rev = 0
		return ErrElectionNotLeader
	}
	return err
}

// Resign ends the leadership. It does nothing if the session is not the leader. When ctx ends first,
// Resign returns its error and continues in the background.
func (e *Election) Resign(ctx context.Context) error {
	if e.rev == 0 {
		return nil
	}
	_, err := e.release(ctx)
	return err
}

// Leader returns the leader's key; its value is the leader's. Error:
// ErrElectionNoLeader.
func (e *Election) Leader(ctx context.Context) (*clientv3.GetResponse, error) {
	r, err := e.session.client.Get(ctx, e.prefix, clientv3.WithFirstCreate()...)
	if err == nil && len(r.Kvs) == 0 {
		return nil, ErrElectionNoLeader
	}
	return r, err
}

// Key is the key of the session in the election.
func (e *Election) Key() string { return e.key }

// Rev is the revision at which the leader's key was created; 0: the session is not the leader.
// It grows from leader to leader, so it is a fencing token: see the package comment.
func (e *Election) Rev() int64 { return e.rev }

// Header is the header of the response that made the session the leader; nil before.
func (e *Election) Header() *pb.ResponseHeader { return e.header }

// Observe reports the leader and its value, now and after each change. A response has the leader's key,
// as with Leader. Of several fast changes some may be missing, but never the last. The channel is
// closed when ctx ends, or when the client may not read the keys.
func (e *Election) Observe(ctx context.Context) <-chan *clientv3.GetResponse {
	o := &observer{client: e.session.client, prefix: e.prefix, out: make(chan *clientv3.GetResponse)}
	go func() {
		defer close(o.out)
		for {
			err := o.follow(ctx)
			if err == nil {
				continue
			}
			if !mayHaveTakenEffect(err) || !pause(ctx) {
				return
			}
		}
	}()
	return o.out
}

type observer struct {
	client *clientv3.Client
	prefix string
	out    chan *clientv3.GetResponse

	key string // the key of the last report, and its revision
	rev int64
}

// follow waits for a leader if there is none, and reports it until it is replaced. It may return
// early; the next call then finds the same leader.
func (o *observer) follow(ctx context.Context) error {
	now, err := o.client.Get(ctx, o.prefix, clientv3.WithFirstCreate()...)
	if err != nil {
		return err
	}
	if len(now.Kvs) == 0 {
		stopAtFirst := func(*pb.ResponseHeader, *clientv3.Event) bool { return false }
		return watch(ctx, o.client, o.prefix, now.Header.Revision, stopAtFirst,
			clientv3.WithPrefix(), clientv3.WithFilterDelete())
	}
	leader := now.Kvs[0]
	if err := o.report(ctx, now.Header, leader); err != nil {
		return err
	}
	reportPuts := func(h *pb.ResponseHeader, e *clientv3.Event) bool {
		return e.Type == clientv3.EventTypePut && o.report(ctx, h, e.Kv) == nil
	}
	return watch(ctx, o.client, string(leader.Key), now.Header.Revision, reportPuts)
}

func (o *observer) report(ctx context.Context, h *pb.ResponseHeader, leader *mvccpb.KeyValue) error {
	if o.key == string(leader.Key) && o.rev == leader.ModRevision {
		return nil
	}
	o.key, o.rev = string(leader.Key), leader.ModRevision
	select {
	case o.out <- &clientv3.GetResponse{Header: h, Kvs: []*mvccpb.KeyValue{leader}}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
