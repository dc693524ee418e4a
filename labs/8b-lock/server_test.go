package lock

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/labs/internal/explain"
)

var (
	expect = explain.Expect

	errRefused = errors.New("the server refuses")
	errLoop    = errors.New("stopped after 100 requests: the call neither waits nor returns")
)

// A server stands in for a client's connection and its watcher. It wakes up only one call at a time, so it
// needs no lock, and every run of a test is the same.
type server struct {
	*explain.Story
	grpc.ClientConnInterface // only Invoke is used
	clientv3.Watcher         // only Watch is used

	store    *model.Store
	client   *clientv3.Client
	watches  []*watch
	faults   []fault // one fault for each of the next requests
	requests int     // the number of requests in the last step
}

// noRenewals stands in for a client's Lease. It sends nothing, because the store's leases do not expire.
type noRenewals struct{ clientv3.Lease }

func (noRenewals) KeepAlive(ctx context.Context, _ clientv3.LeaseID) (<-chan *clientv3.LeaseKeepAliveResponse, error) {
	renewed := make(chan *clientv3.LeaseKeepAliveResponse)
	context.AfterFunc(ctx, func() { close(renewed) })
	return renewed, nil
}

// A fault decides whether and when a request is executed, and which error the client gets.
type fault func(ctx context.Context, execute func() error) error

func answered(_ context.Context, execute func() error) error { return execute() }

func refused(context.Context, func() error) error { return errRefused }

func responseLost(_ context.Context, execute func() error) error {
	_ = execute()
	return rpctypes.ErrTimeout
}

func unanswered(ctx context.Context, _ func() error) error {
	<-ctx.Done()
	return ctx.Err()
}

// replacing returns a fault that executes the request, and then deletes key and creates it again.
func (s *server) replacing(key string) fault {
	return func(_ context.Context, execute func() error) error {
		defer s.replace(key)
		return execute()
	}
}

// serve runs a test in virtual time, with an empty store at revision 1 and three sessions.
func serve(t *testing.T, test func(s *server, a, b, c *user)) {
	synctest.Test(t, func(t *testing.T) {
		s := &server{Story: explain.Begin(t), store: model.New(), client: clientv3.NewCtxClient(t.Context())}
		s.client.KV = clientv3.NewKVFromKVClient(stub.NewKVClient(s))
		s.client.Watcher = s
		s.client.Lease = noRenewals{}
		t.Cleanup(func() {
			for _, w := range s.watches {
				close(w.reports)
			}
		})
		test(s, s.newUser(0xa), s.newUser(0xb), s.newUser(0xc))
	})
}

// inject sets the faults for the next requests, and adds their description to the story.
func (s *server) inject(what explain.Words, faults ...fault) {
	s.Tell("%s", explain.Phrase(what))
	s.faults = faults
}

// Invoke executes a request on the store, subject to the next fault.
func (s *server) Invoke(ctx context.Context, _ string, request, reply any, _ ...grpc.CallOption) error {
	if err := s.client.Ctx().Err(); err != nil {
		return err // the test is over
	}
	if err := ctx.Err(); err != nil {
		return err
	}

	s.requests++
	if s.requests > 100 {
		return errLoop
	}

	next := answered
	if len(s.faults) > 0 {
		next, s.faults = s.faults[0], s.faults[1:]
	}
	return next(ctx, func() error {
		response, err := s.store.Do(request)
		if errors.Is(err, model.ErrLeaseNotFound) {
			return rpctypes.ErrLeaseNotFound
		}
		if err == nil {
			proto.Merge(reply.(proto.Message), response.(proto.Message))
		}
		return err
	})
}

// A watch is an open watch on the store, together with the channel on which the client receives its events.
type watch struct {
	model.Watcher
	ctx     context.Context
	reports chan clientv3.WatchResponse
}

// Watch creates a watch. Its events are sent later, by notifyOne.
func (s *server) Watch(ctx context.Context, key string, opts ...clientv3.OpOption) clientv3.WatchChan {
	op := clientv3.OpWatch(key, opts...)
	r := &pb.WatchCreateRequest{Key: op.KeyBytes(), RangeEnd: op.RangeBytes(), StartRevision: op.Rev()}
	if op.IsFilterPut() {
		r.Filters = append(r.Filters, pb.WatchCreateRequest_NOPUT)
	}
	if op.IsFilterDelete() {
		r.Filters = append(r.Filters, pb.WatchCreateRequest_NODELETE)
	}

	w := &watch{must(s.store.Watch(r)), ctx, make(chan clientv3.WatchResponse, 100)}
	s.watches = append(s.watches, w)
	return w.reports
}

// step calls do, and then lets all calls run until they have either returned or blocked.
func (s *server) step(what explain.Words, do func()) {
	s.Tell("%s", explain.Phrase(what))
	s.requests = 0
	do()
	for more := true; more; more = s.notifyOne() {
		synctest.Sleep(time.Minute) // this is virtual time, and longer than any pause within a call
	}
}

// notifyOne finds one watch that was canceled or has new events, and closes it or sends the events. It returns
// false if there is no such watch.
func (s *server) notifyOne() bool {
	for i, w := range s.watches {
		if w.ctx.Err() != nil {
			s.watches = slices.Delete(s.watches, i, i+1)
			close(w.reports)
			return true
		}

		events, next, _ := s.store.Events(w.Watcher) // this cannot fail, because the store is never compacted
		if len(events) > 0 {
			r := clientv3.WatchResponse{Header: &pb.ResponseHeader{Revision: s.store.Rev()}, Events: events}
			w.Watcher = next
			w.reports <- r
			return true
		}
	}
	return false
}

// put writes a key directly to the store. Waiters do not find out until the next step.
func (s *server) put(key string) {
	s.Tell(lang.Text{EN: "another call puts %s", ZH: "其他程式直接寫入%s"}, key)
	must(s.store.Put(&pb.PutRequest{Key: []byte(key)}))
}

// delete deletes a key directly from the store. Waiters do not find out until the next step.
func (s *server) delete(key string) {
	s.Tell(lang.Text{EN: "another call deletes %s", ZH: "其他程式直接刪除%s"}, key)
	must(s.store.DeleteRange(&pb.DeleteRangeRequest{Key: []byte(key)}))
}

// replace deletes a key and creates it again, which gives it a new create revision.
func (s *server) replace(key string) {
	s.delete(key)
	s.put(key)
}

// notify takes a step in which nothing happens except that the watches get their events.
func (s *server) notify() {
	s.step(lang.Text{EN: "the watches get their events", ZH: "伺服器把事件發給各個watch"}, func() {})
}

// queue returns the keys of the lock with their create revisions, as in "[jobs/b@2 jobs/a@3]".
func (s *server) queue() string {
	r := &pb.RangeRequest{
		Key:        []byte("jobs/"),
		RangeEnd:   []byte("jobs0"),
		SortTarget: pb.RangeRequest_CREATE,
		SortOrder:  pb.RangeRequest_ASCEND,
	}
	var keys []string
	for _, kv := range must(s.store.Range(r)).Kvs {
		keys = append(keys, fmt.Sprintf("%s@%d", kv.Key, kv.CreateRevision))
	}
	return fmt.Sprint(keys)
}

func must[V any](v V, err error) V {
	if err != nil {
		panic(err)
	}
	return v
}
