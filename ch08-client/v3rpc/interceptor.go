package v3rpc

import (
	"context"
	"errors"
	"strconv"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch07-server/api/limit"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// interceptor applies these rules to every call, in order:
//
//  1. The call is counted in the metrics.
//  2. A learner serves only the methods listed in servedByLearner.
//  3. If the client requires a leader (metadata hasleader=true), the call is rejected while this
//     member has no leader, and a stream is terminated if the member stays leaderless for some time.
//  4. While authentication is enabled, the caller must satisfy the method's rule in the mayCall table.
//  5. A stream is terminated when the server stops.
//
// Permission counts as of the moment when the whole request has arrived. The client chooses that moment,
// and it may be long after the call's headers (regression A8). Rule 4 is therefore checked twice: at the
// headers, so that the server reads no request from a stranger, and again after the request.
//
// A callTimer measures the whole call, including the handler.
//
// Each method is wrapped once, when its service is registered, so the cost per call is only a few
// atomic additions and small allocations.
type interceptor struct {
	raft           RaftStatus
	authorizer     Authorizer
	mayCall        map[string]caller
	unary, streams *requestCounters
	ends           *streamEnds
	timing         callTimer
	traced         bool // whether to look for a trace number in each call; see withCallNumber
	maxTxnOps      int
}

func newInterceptor(raft RaftStatus, authorizer Authorizer, ends *streamEnds) *interceptor {
	return &interceptor{
		raft:       raft,
		authorizer: authorizer,
		mayCall:    mayCall,
		unary:      newRequestCounters("unary"),
		streams:    newRequestCounters("stream"),
		ends:       ends,
	}
}

// servedByLearner lists the methods that a learner serves. Status lets an operator see how far the
// learner has caught up. Snapshot allows a backup that puts no load on the voters, as in etcd 3.4.28
// and later. Range is allowed here, but its handler rejects linearizable reads.
var servedByLearner = map[string]bool{
	"/etcdserverpb.Maintenance/Status":   true,
	"/etcdserverpb.Maintenance/Snapshot": true,
	"/etcdserverpb.KV/Range":             true,
}

// method holds the rules that apply to one gRPC method.
type method struct {
	servedByLearner bool
	caller          caller
}

// method looks up the rules for a gRPC method. It panics if the method is missing from the mayCall table.
func (g *interceptor) method(service, name string) method {
	full := "/" + service + "/" + name
	c, decided := g.mayCall[full]
	if !decided {
		panic("v3rpc: no rule says who may call " + full)
	}
	return method{servedByLearner: servedByLearner[full], caller: c}
}

// guard returns a copy of desc in which every method is wrapped in the interceptor.
func (g *interceptor) guard(desc grpc.ServiceDesc) *grpc.ServiceDesc {
	methods := make([]grpc.MethodDesc, len(desc.Methods))
	for i, m := range desc.Methods {
		methods[i] = g.guardUnary(desc.ServiceName, m)
	}
	streams := make([]grpc.StreamDesc, len(desc.Streams))
	for i, s := range desc.Streams {
		streams[i] = g.guardStream(desc.ServiceName, s)
	}
	desc.Methods, desc.Streams = methods, streams
	return g.timing.wrap(&desc)
}

func (g *interceptor) guardUnary(service string, m grpc.MethodDesc) grpc.MethodDesc {
	counters := newMethodCounters("unary", service, m.MethodName)
	rules := g.method(service, m.MethodName)
	handle := m.Handler
	m.Handler = func(srv any, ctx context.Context, dec func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
		counters.started.Inc()
		counters.received.Inc()
		g.unary.count(ctx)

		ctx = withCredentials(ctx)
		if g.traced {
			ctx = withCallNumber(ctx)
		}

		resp, err := g.serveUnary(srv, ctx, rules, handle, dec)
		if err != nil {
			counters.finished(codeOf(err))
			return nil, err
		}
		counters.sent.Inc()
		counters.finished(codes.OK)
		return resp, nil
	}
	return m
}

// serveUnary checks that a unary call is allowed, and runs its handler.
//
// When the server has too many connections, it closes some to make room for others, but it spares those
// that are serving a request (see package limit). gRPC starts a call as soon as the call's headers
// arrive, and dec then waits for the request body. The call counts as being served only once the body
// has arrived, so that a client cannot protect its connection by sending headers alone.
func (g *interceptor) serveUnary(
	srv any, ctx context.Context, rules method, handle grpc.MethodHandler, dec func(any) error,
) (any, error) {
	if err := g.admit(ctx, rules); err != nil {
		return nil, err
	}

	request := limit.NewRequest(ctx)
	defer request.End()
	decode := func(message any) (err error) {
		defer request.Serve()
		if txn, ok := message.(*pb.TxnRequest); ok {
			err = decodeTxn(dec, txn, g.maxTxnOps)
		} else {
			err = dec(message)
		}
		if err != nil {
			return err
		}
		return rules.caller.check(ctx, g.authorizer)
	}
	return handle(srv, ctx, decode, nil)
}

func (g *interceptor) guardStream(service string, s grpc.StreamDesc) grpc.StreamDesc {
	counters := newMethodCounters(streamKind(s), service, s.StreamName)
	rules := g.method(service, s.StreamName)
	handle := s.Handler
	s.Handler = func(srv any, stream grpc.ServerStream) error {
		counters.started.Inc()
		g.streams.count(stream.Context())

		counted := &countedStream{ServerStream: stream, counters: counters, authorizer: g.authorizer}
		counted.caller, counted.hasOneRequest = rules.caller, !s.ClientStreams
		counted.request = limit.NewRequest(stream.Context())
		defer counted.request.End()

		ctx := withCredentials(stream.Context())
		if g.traced {
			ctx = withCallNumber(ctx)
		}

		err := g.admit(ctx, rules)
		if err == nil {
			counted.ctx = ctx
			if !counted.hasOneRequest {
				counted.ctx = g.authorizer.KeepIdentity(ctx)
			}
			err = g.serveStream(srv, handle, counted)
		}
		counters.finished(codeOf(err))
		return err
	}
	return s
}

// serveStream runs the handler of a stream. The handler's context is canceled when the server stops,
// or when the client requires a leader and the member has had none for some time. In those cases the
// client gets the reason for the cancellation instead of the handler's error.
func (g *interceptor) serveStream(srv any, handle grpc.StreamHandler, stream *countedStream) error {
	ctx := g.ends.join(stream.ctx, wantsLeader(stream.ctx))
	defer g.ends.leave(ctx)
	stream.ctx = ctx

	err := handle(srv, stream)
	if cause := context.Cause(ctx); cause == rpctypes.ErrGRPCStopped || cause == rpctypes.ErrGRPCNoLeader {
		return cause
	}
	return err
}

// admit returns an error if a call must be rejected (rules 2 to 4 of [interceptor]). That is the case
// if this member is a learner and learners do not serve the method, if the client requires a leader and
// there is none, or if the caller lacks permission.
func (g *interceptor) admit(ctx context.Context, m method) error {
	if !m.servedByLearner && g.raft.IsLearner() {
		return learnerError(g.raft)
	}
	if g.raft.Leader() == 0 && wantsLeader(ctx) {
		return rpctypes.ErrGRPCNoLeader
	}
	return m.caller.check(ctx, g.authorizer)
}

// withCallNumber copies the number that identifies a traced call from the request metadata into the
// context, where package hop looks for it.
func withCallNumber(ctx context.Context) context.Context {
	if sent := metadata.ValueFromIncomingContext(ctx, rpctypes.MetadataHopKey); len(sent) > 0 {
		if number, err := strconv.ParseUint(sent[0], 10, 64); err == nil {
			return hop.With(ctx, number)
		}
	}
	return ctx
}

func wantsLeader(ctx context.Context) bool {
	want := metadata.ValueFromIncomingContext(ctx, rpctypes.MetadataRequireLeaderKey)
	return len(want) > 0 && want[0] == rpctypes.MetadataHasLeader
}

// codeOf returns the status code that gRPC sends for err.
func codeOf(err error) codes.Code {
	switch {
	case errors.Is(err, context.Canceled):
		return codes.Canceled
	case errors.Is(err, context.DeadlineExceeded):
		return codes.DeadlineExceeded
	}
	return status.Code(err)
}

func streamKind(s grpc.StreamDesc) string {
	switch {
	case s.ClientStreams && s.ServerStreams:
		return "bidi_stream"
	case s.ClientStreams:
		return "client_stream"
	}
	return "server_stream"
}

// countedStream wraps a server stream to count its messages and to replace its context.
type countedStream struct {
	grpc.ServerStream
	counters   *methodCounters
	ctx        context.Context
	authorizer Authorizer
	request    *limit.Request
	isServed   bool

	// A stream with one request, such as Snapshot, checks its caller when that request arrives, and keeps the
	// caller's identity from then on. The handlers of the other streams check each request themselves.
	hasOneRequest bool
	caller        caller
}

func (s *countedStream) Context() context.Context { return s.ctx }

func (s *countedStream) SendMsg(m any) error {
	err := s.ServerStream.SendMsg(m) // blocks if the client is not reading
	if err == nil {
		s.counters.sent.Inc()
	}
	return err
}

// RecvMsg receives a message. After the first message from a valid user, RecvMsg protects the stream's
// connection from being closed to make room for other connections (see package limit). Merely opening a
// stream does not earn that protection, because anyone can open a stream and keep it open forever.
func (s *countedStream) RecvMsg(m any) error {
	if err := s.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	s.counters.received.Inc()

	if s.hasOneRequest {
		if err := s.caller.check(s.ctx, s.authorizer); err != nil {
			return err
		}
		s.ctx = s.authorizer.KeepIdentity(s.ctx)
	}
	if !s.isServed && s.authorizer.MustBeUser(s.ctx) == nil {
		s.isServed = true
		s.request.Serve()
	}
	return nil
}
