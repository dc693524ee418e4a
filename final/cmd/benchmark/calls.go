package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/v3lockpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// allCalls names the calls that "benchmark latency" measures. They are defined by [session.send]. A name
// that ends in -1000 stands for a series of calls, with no pauses between them.
var allCalls = []string{
	"put", "delete", "txn", "txn-read", "get", "get-serializable", "compact",
	"lease-grant", "lease-renew", "lease-ttl", "lease-list", "lease-revoke",
	"watch", "watch-event", "lock-unlock",
	"member-list", "member-list-serializable", "status", "alarm-list",
	"authenticate", "user-get", "role-add", "put-denied", "get-denied",
	"get-1000", "lease-renew-1000", "watch-1000",
}

// needsAuth reports whether a call can be measured only while authentication is enabled.
func needsAuth(call string) bool { return call == "authenticate" || strings.HasSuffix(call, "-denied") }

// parseCall splits a name in allCalls into the call to make, and the number of times to make it.
func parseCall(name string) (call string, count int) {
	if call, ok := strings.CutSuffix(name, "-1000"); ok {
		return call, seriesLength
	}
	return name, 1
}

const (
	seriesLength = 1000        // the number of calls in a series
	seriesLimit  = time.Second // after this long, a series is stopped and its time is extrapolated

	password = "secret"
	ownKey   = "benchmk/own"
)

// prepare creates two users, and the leases numbered 1 to leases. Each lease gets the key with the same
// number, so that the server has a permission to check. If auth is set, prepare enables authentication.
func prepare(ctx context.Context, root *clientv3.Client, leases int, auth bool) error {
	// A follower drops proposals if its queue to the leader overflows, and that queue is short until
	// their stream is open. So limit the number of concurrent grants.
	var grants errgroup.Group
	grants.SetLimit(50)
	for id := 1; id <= leases; id++ {
		grants.Go(func() error {
			request := &pb.LeaseGrantRequest{ID: int64(id), TTL: leaseSeconds}
			_, err := stub.NewLeaseClient(root.ActiveConnection()).LeaseGrant(ctx, request)
			if err == nil {
				_, err = root.Put(ctx, string(key(id)), "", clientv3.WithLease(clientv3.LeaseID(id)))
			}
			return err
		})
	}
	if err := grants.Wait(); err != nil {
		return err
	}

	for _, name := range []string{"root", "user"} {
		if _, err := root.RoleAdd(ctx, name); err != nil {
			return err
		}
		if _, err := root.UserAdd(ctx, name, password); err != nil {
			return err
		}
		if _, err := root.UserGrantRole(ctx, name, name); err != nil {
			return err
		}
	}
	if auth {
		if _, err := root.AuthEnable(ctx); err != nil {
			return err
		}
	}

	// This call comes last, so that root already has a token when the measurements begin.
	readWrite := clientv3.PermissionType(clientv3.PermReadWrite)
	_, err := root.RoleGrantPermission(ctx, "user", string(prefix), string(prefixEnd), readWrite)
	return err
}

// A session holds two clients of one member. The ordinary user may read and write the keys that begin
// with prefix. Root makes only those calls that at least one release of etcd refuses to other users.
type session struct {
	*clientv3.Client // the ordinary user
	root             *clientv3.Client
	renewals         stub.Lease_LeaseKeepAliveClient
}

// measure returns how long a call or a series takes. If a series is not finished after seriesLimit,
// the result is extrapolated from the calls that are. Rounds are numbered from 1.
func (s *session) measure(ctx context.Context, name string, round int) (time.Duration, error) {
	ctx, cancel := context.WithCancel(ctx) // canceling it closes the streams
	defer cancel()

	call, count := parseCall(name)
	start := time.Now()
	if call == "lease-renew" {
		if err := s.requestRenewals(ctx, count); err != nil {
			return 0, err
		}
	}
	for done := 1; ; done++ {
		_, err := s.send(ctx, call, round)
		took := time.Since(start)
		if err != nil || done == count || took > seriesLimit {
			return took * time.Duration(count) / time.Duration(done), err
		}
	}
}

// requestRenewals opens a stream, and asks it to renew the leases numbered 1 to count. Like etcd's
// client, it does not wait for one response before it sends the next request.
func (s *session) requestRenewals(ctx context.Context, count int) error {
	stream, err := stub.NewLeaseClient(s.ActiveConnection()).LeaseKeepAlive(ctx)
	if err != nil {
		return err
	}
	s.renewals = stream
	go func() {
		for i := range int64(count) {
			_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: i + 1}) // if Send fails, Recv returns the reason
		}
	}()
	return nil
}

// send makes one call, and returns its response. A call that cannot be repeated, such as a deletion,
// picks its target by round. A renewal must already have been sent by [session.requestRenewals].
func (s *session) send(ctx context.Context, call string, round int) (response any, err error) {
	switch call {
	case "put":
		return s.Put(ctx, ownKey, "")
	case "delete":
		return s.Delete(ctx, string(key(round)))
	case "txn":
		return s.Txn(ctx).Then(clientv3.OpPut(ownKey, "")).Commit()
	case "txn-read":
		return s.Txn(ctx).Then(clientv3.OpGet(ownKey)).Commit()
	case "get":
		return s.Get(ctx, ownKey)
	case "get-serializable":
		return s.Get(ctx, ownKey, clientv3.WithSerializable())
	case "compact":
		return s.root.Compact(ctx, int64(round))
	case "lease-grant":
		return s.Grant(ctx, leaseSeconds)
	case "lease-renew":
		return nil, awaitRenewal(s.renewals)
	case "lease-ttl":
		return s.TimeToLive(ctx, seriesLength, clientv3.WithAttachedKeys())
	case "lease-list":
		return s.Leases(ctx)
	case "lease-revoke":
		return s.Revoke(ctx, clientv3.LeaseID(seriesLength+round))
	case "watch":
		return s.watch(ctx)
	case "watch-event":
		return s.watchAndPut(ctx)
	case "lock-unlock":
		return s.lockAndUnlock(ctx)
	case "member-list":
		return s.MemberList(ctx)
	case "member-list-serializable":
		return s.MemberList(ctx, clientv3.WithSerializable())
	case "status":
		return s.root.Status(ctx, s.root.Endpoints()[0])
	case "alarm-list":
		return s.AlarmList(ctx)
	case "authenticate":
		return s.Authenticate(ctx, "user", password)
	case "user-get":
		return s.UserGet(ctx, "user")
	case "role-add":
		return s.root.RoleAdd(ctx, fmt.Sprint(round))
	case "put-denied":
		return expectDenial(s.Put(ctx, "foreign", ""))
	case "get-denied":
		return expectDenial(s.Get(ctx, "foreign"))
	}
	panic("unknown call " + call)
}

// watch creates a watcher, and waits until the server has confirmed it. The watchers of a series share
// one stream.
func (s *session) watch(ctx context.Context) (clientv3.WatchChan, error) {
	responses := s.Watch(ctx, ownKey, clientv3.WithCreatedNotify())
	first := <-responses
	return responses, cmp.Or(first.Err(), ctx.Err())
}

// watchAndPut creates a watcher, changes its key, and waits for the event.
func (s *session) watchAndPut(ctx context.Context) (any, error) {
	responses, err := s.watch(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := s.Put(ctx, ownKey, ""); err != nil {
		return nil, err
	}
	event := <-responses
	return event, cmp.Or(event.Err(), ctx.Err())
}

func (s *session) lockAndUnlock(ctx context.Context) (any, error) {
	locks := stub.NewLockClient(s.ActiveConnection())
	held, err := locks.Lock(ctx, &v3lockpb.LockRequest{Name: []byte(ownKey), Lease: 1})
	if err != nil {
		return nil, err
	}
	return locks.Unlock(ctx, &v3lockpb.UnlockRequest{Key: held.Key})
}

// expectDenial turns the outcome of a call into an error, unless permission was denied.
func expectDenial(response any, err error) (any, error) {
	if !errors.Is(err, rpctypes.ErrPermissionDenied) {
		return nil, fmt.Errorf("permission was not denied (error: %v)", err)
	}
	return response, nil
}
