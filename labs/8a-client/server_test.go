package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/internal/explain"
)

// A server simulates etcd. It responds from within the client's innermost gRPC interceptors, so the client
// never makes a connection.
type server struct {
	*explain.Story
	client    *clientv3.Client
	failures  []error                // the results of the next calls; later ones succeed
	delay     time.Duration          // how long each call takes
	cancels   bool                   // whether the caller cancels each call after a second
	calls     []string               // the names of the methods that the client has called
	responses chan *pb.WatchResponse // the responses for the watch stream; nil breaks the stream
	starts    chan int64             // the start revisions that the client has requested
	events    int64                  // the number of events sent so far

	timeline  []any     // like calls, but with the length of each pause in between
	idleSince time.Time // when the client last got a response
	lastError error     // the error in that response
	result    error     // what retryUnary last returned
}

// serve runs a test with a new client and its server, in virtual time.
func serve(t *testing.T, cfg clientv3.Config, test func(*server)) {
	synctest.Test(t, func(t *testing.T) {
		s := &server{
			Story:     explain.Begin(t),
			responses: make(chan *pb.WatchResponse, 16),
			starts:    make(chan int64, 16),
		}
		cfg.Endpoints = append(cfg.Endpoints, "http://member.invalid:2379")
		cfg.DialOptions = []grpc.DialOption{
			grpc.WithUnaryInterceptor(s.recordResult),
			grpc.WithChainUnaryInterceptor(s.unary),
			grpc.WithChainStreamInterceptor(s.open),
		}

		var err error
		s.client, err = clientv3.New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer s.client.Close()
		test(s)
	})
}

// recordResult runs outside the client's own interceptors, so it sees an error before the client converts it.
func (s *server) recordResult(
	ctx context.Context, method string, req, reply any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	s.result = invoke(ctx, method, req, reply, conn, options...)
	s.recordPause()
	return s.result
}

// recordPause adds the time since the last response to the timeline, rounded to remove the jitter.
func (s *server) recordPause() {
	if d := time.Since(s.idleSince).Round(25 * time.Millisecond); d > 0 {
		s.timeline = append(s.timeline, d)
	}
	s.idleSince = time.Now()
}

// unary intercepts a unary call. It records the method, and returns the next of s.failures.
func (s *server) unary(
	_ context.Context, method string, _, reply any,
	_ *grpc.ClientConn, _ grpc.UnaryInvoker, _ ...grpc.CallOption,
) (err error) {
	s.recordPause()
	s.calls = append(s.calls, path.Base(method))
	s.timeline = append(s.timeline, path.Base(method))

	time.Sleep(s.delay)
	if r, ok := reply.(*pb.AuthenticateResponse); ok {
		r.Token = "token"
	}
	if len(s.failures) > 0 {
		err, s.failures = s.failures[0], s.failures[1:]
	}
	s.idleSince, s.lastError = time.Now(), err
	return err
}

// failing returns n errors with the given code.
func failing(code codes.Code, n int) []error {
	return slices.Repeat([]error{status.Error(code, "")}, n)
}

// describe lists errors by their codes and messages, as in "[OK, Unavailable (etcdserver: no leader)]".
func describe(errs []error) string {
	var words []string
	for _, err := range errs {
		word := fmt.Sprintf("%v (%s)", status.Code(err), status.Convert(err).Message())
		words = append(words, strings.TrimSuffix(word, " ()"))
	}
	return "[" + strings.Join(words, ", ") + "]"
}

// call makes a Range, Put, DeleteRange or Txn with a timeout of one minute. The Txn contains a put. The server
// responds with the given failures first. The result lists the calls that the server received and how the call
// ended, as in "[Range Range] ok".
func (s *server) call(method string, failures ...error) string {
	s.Tell(lang.Text{
		EN: "the caller makes a %s; the server will answer %v, then OK",
		ZH: "呼叫方發起%s；伺服器先依次傳回%v，之後一律傳回OK",
	}, method, describe(failures))
	s.calls, s.failures = nil, failures
	s.timeline, s.idleSince = nil, time.Now()

	op := clientv3.OpGet("k")
	switch method {
	case "Put":
		op = clientv3.OpPut("k", "v")
	case "DeleteRange":
		op = clientv3.OpDelete("k")
	case "Txn":
		op = clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpPut("k", "v")}, nil)
	}

	ctx, cancel := context.WithTimeout(s.T.Context(), time.Minute)
	defer cancel()
	if s.cancels {
		time.AfterFunc(time.Second, cancel)
	}
	if _, err := s.client.Do(ctx, op); err != nil {
		return fmt.Sprint(s.calls, " error")
	}
	return fmt.Sprint(s.calls, " ok")
}

// A stream simulates a watch stream. It accepts every request to create a watch, and assigns IDs starting at 0.
type stream struct {
	grpc.ClientStream
	server *server
	ctx    context.Context
	nextID int64
}

// open intercepts the creation of a gRPC stream.
func (s *server) open(
	ctx context.Context, _ *grpc.StreamDesc, _ *grpc.ClientConn,
	_ string, _ grpc.Streamer, _ ...grpc.CallOption,
) (grpc.ClientStream, error) {
	return &stream{server: s, ctx: ctx}, nil
}

func (s *stream) SendMsg(m any) error {
	if r := m.(*pb.WatchRequest).GetCreateRequest(); r != nil {
		s.server.starts <- r.StartRevision
		header := &pb.ResponseHeader{Revision: 1}
		s.server.responses <- &pb.WatchResponse{Header: header, Created: true, WatchId: s.nextID}
		s.nextID++
	}
	return nil
}

func (s *stream) RecvMsg(m any) error {
	select {
	case <-s.ctx.Done():
		return s.ctx.Err()
	case r := <-s.server.responses:
		if r == nil {
			return status.Error(codes.Unavailable, "the stream broke")
		}
		data, err := r.MarshalVT()
		return errors.Join(err, m.(*pb.WatchResponse).UnmarshalVT(data))
	}
}

// watch starts a watch at revision from, and waits until the server has received the request.
func (s *server) watch(from int64) clientv3.WatchChan {
	s.Tell(lang.Text{EN: "the caller watches from revision %d", ZH: "呼叫方從revision %d開始watch"}, from)
	w := s.client.Watch(s.T.Context(), "k", clientv3.WithPrefix(), clientv3.WithRev(from), clientv3.WithFragment())
	<-s.starts
	return w
}

// send sends the first watch a response with one event for each of revs. A response without events is a
// progress notification.
func (s *server) send(header int64, revs ...int64) {
	s.Tell(lang.Text{EN: "the server sends events %v, header %d", ZH: "伺服器發來事件%v，header是%d"}, revs, header)
	s.respond(&pb.WatchResponse{}, header, revs)
}

// fragment is like send, but marks the response as a fragment that the next response continues.
func (s *server) fragment(header int64, revs ...int64) {
	s.Tell(lang.Text{
		EN: "the server sends a fragment with events %v, header %d",
		ZH: "伺服器發來一個片段，帶有事件%v，header是%d",
	}, revs, header)
	s.respond(&pb.WatchResponse{Fragment: true}, header, revs)
}

// progressOfAll sends a progress notification for all watches on the stream.
func (s *server) progressOfAll(header int64) {
	s.Tell(lang.Text{
		EN: "the server sends progress of all watches, header %d",
		ZH: "伺服器發來所有watch的進度通知，header是%d",
	}, header)
	s.respond(&pb.WatchResponse{WatchId: -1}, header, nil)
}

// respond adds the header and the events to r, sends it, and waits until the client has handled it. Puts and
// deletions alternate, and their keys are not sorted. The events are numbered in their Version, which lets reports
// check the order within a revision.
func (s *server) respond(r *pb.WatchResponse, header int64, revs []int64) {
	r.Header = &pb.ResponseHeader{Revision: header, RaftTerm: 1}
	for _, rev := range revs {
		s.events++
		kv := &mvccpb.KeyValue{Key: fmt.Append(nil, "k", s.events%2), ModRevision: rev, Version: s.events}
		r.Events = append(r.Events, &mvccpb.Event{Type: mvccpb.Event_EventType(s.events % 2), Kv: kv})
	}
	s.responses <- r
	synctest.Wait()
}

// breakStream breaks the stream of a client that has a single watch. It returns the revision from which the
// client requests the watch again, or -1 if the client does not.
func (s *server) breakStream() int64 {
	s.Tell(lang.Text{EN: "the stream breaks", ZH: "stream斷開"})
	s.responses <- nil
	synctest.Wait()
	if len(s.starts) == 0 {
		return -1
	}
	return <-s.starts
}

// reports takes the responses that are waiting in w and formats them, as in "[5 5] header 9". It returns "none"
// if there are none.
func reports(w clientv3.WatchChan) string {
	var all []string
	for {
		synctest.Wait()
		select {
		case r, open := <-w:
			if !open {
				return strings.Join(append(all, "closed"), ", ")
			}
			if r.Header.GetRaftTerm() == 0 {
				all = append(all, "not the server's Header")
			}

			var revs []int64
			for i, e := range r.Events {
				if i > 0 && e.Kv.Version < r.Events[i-1].Kv.Version {
					all = append(all, "out of order")
				}
				revs = append(revs, e.Kv.ModRevision)
			}
			all = append(all, fmt.Sprint(revs, " header ", r.Header.GetRevision()))
		default:
			return cmp.Or(strings.Join(all, ", "), "none")
		}
	}
}
