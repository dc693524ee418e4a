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

// allCalls names the calls that "benchmark latency" measures by default. A name that ends in -1000
// stands for a series of calls. The others are defined by [session.send].
var allCalls = []string{
	"put", "put-lease", "delete", "txn", "txn-read", "get", "get-serializable", "compact",
	"lease-grant", "lease-renew", "lease-ttl", "lease-list", "lease-revoke",
	"watch", "watch-event", "lock-unlock",
	"member-list", "member-list-serializable", "status", "hash-kv", "alarm-list",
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

	password   = "secret"
	ownKey     = "benchmk/own"
	foreignKey = "foreign" // a key for which the ordinary user has no permission
)

// prepare creates two users, and the leases numbered 1 to leases. Each lease gets the key with the same
// number, so that the server has a permission to check. Finally, it enables authentication if auth is set.
func prepare(ctx context.Context, endpoint string, leases int, auth bool) error {
	c, err := clientv3.NewFromURL(endpoint)
	if err != nil {
		return err
	}
	defer c.Close()

	var grants errgroup.Group
	for id := 1; id <= leases; id++ {
		grants.Go(func() error {
			request := &pb.LeaseGrantRequest{ID: int64(id), TTL: leaseSeconds}
			_, err := stub.NewLeaseClient(c.ActiveConnection()).LeaseGrant(ctx, request)
			if err == nil {
				_, err = c.Put(ctx, string(key(id)), "", clientv3.WithLease(clientv3.LeaseID(id)))
			}
			return err
		})
	}
	if err := grants.Wait(); err != nil {
		return err
	}

	for _, name := range []string{"root", "user"} {
		if _, err := c.RoleAdd(ctx, name); err != nil {
			return err
		}
		if _, err := c.UserAdd(ctx, name, password); err != nil {
			return err
		}
		if _, err := c.UserGrantRole(ctx, name, name); err != nil {
			return err
		}
	}
	readWrite := clientv3.PermissionType(clientv3.PermReadWrite)
	_, err = c.RoleGrantPermission(ctx, "user", string(prefix), string(prefixEnd), readWrite)
	if err == nil && auth {
		_, err = c.AuthEnable(ctx)
	}
	return err
}

// A session holds two clients of one member. The ordinary user may read and write the keys that begin
// with prefix. Root makes only those calls that at least one release of etcd refuses to other users.
type session struct {
	user, root *clientv3.Client
	renewals   stub.Lease_LeaseKeepAliveClient
}

// measure returns how long a call or a series takes. Rounds are numbered from 1.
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
	stream, err := stub.NewLeaseClient(s.user.ActiveConnection()).LeaseKeepAlive(ctx)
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

// send makes one call. A call that cannot be repeated, such as a deletion, picks its target by round.
func (s *session) send(ctx context.Context, call string, round int) (response any, err error) {
	switch call {
	case "put":
		return s.user.Put(ctx, ownKey, "")
	case "put-lease":
		return s.user.Put(ctx, ownKey, "", clientv3.WithLease(1))
	case "delete":
		return s.user.Delete(ctx, string(key(round)))
	case "txn":
		return s.user.Txn(ctx).Then(clientv3.OpPut(ownKey, "")).Commit()
	case "txn-read":
		return s.user.Txn(ctx).Then(clientv3.OpGet(ownKey)).Commit()
	case "get":
		return s.user.Get(ctx, ownKey)
	case "get-serializable":
		return s.user.Get(ctx, ownKey, clientv3.WithSerializable())
	case "compact":
		return s.root.Compact(ctx, int64(round))
	case "lease-grant":
		return s.user.Grant(ctx, leaseSeconds)
	case "lease-renew":
		return nil, awaitRenewal(s.renewals)
	case "lease-ttl":
		return s.user.TimeToLive(ctx, seriesLength, clientv3.WithAttachedKeys())
	case "lease-list":
		return s.user.Leases(ctx)
	case "lease-revoke":
		return s.user.Revoke(ctx, clientv3.LeaseID(seriesLength+round))
	case "watch":
		return s.watch(ctx)
	case "watch-event":
		return s.watchAndPut(ctx)
	case "lock-unlock":
		return s.lockAndUnlock(ctx)
	case "member-list":
		return s.user.MemberList(ctx)
	case "member-list-serializable":
		return s.user.MemberList(ctx, clientv3.WithSerializable())
	case "status":
		return s.root.Status(ctx, s.root.Endpoints()[0])
	case "hash-kv":
		return s.root.HashKV(ctx, s.root.Endpoints()[0], 0)
	case "alarm-list":
		return s.user.AlarmList(ctx)
	case "authenticate":
		return s.user.Authenticate(ctx, "user", password)
	case "user-get":
		return s.user.UserGet(ctx, "user")
	case "role-add":
		return s.root.RoleAdd(ctx, fmt.Sprint(round))
	case "put-denied":
		return expectDenial(s.user.Put(ctx, foreignKey, ""))
	case "get-denied":
		return expectDenial(s.user.Get(ctx, foreignKey))
	}
	panic("unknown call " + call)
}

// watch creates a watcher, and waits until the server has confirmed it. All watchers share one stream.
func (s *session) watch(ctx context.Context) (clientv3.WatchChan, error) {
	responses := s.user.Watch(ctx, ownKey, clientv3.WithCreatedNotify())
	first := <-responses
	return responses, cmp.Or(first.Err(), ctx.Err())
}

// watchAndPut creates a watcher, changes its key, and waits for the event.
func (s *session) watchAndPut(ctx context.Context) (any, error) {
	responses, err := s.watch(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := s.user.Put(ctx, ownKey, ""); err != nil {
		return nil, err
	}
	event := <-responses
	return event, cmp.Or(event.Err(), ctx.Err())
}

func (s *session) lockAndUnlock(ctx context.Context) (any, error) {
	locks := stub.NewLockClient(s.user.ActiveConnection())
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
