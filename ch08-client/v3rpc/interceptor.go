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
	"insideetcd/ch07-server/auth"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// interceptor checks every call before its handler, in this order:
//
//  1. it is counted;
//  2. a learner serves only the methods in servedByLearner;
//  3. a client that requires a leader (metadata hasleader=true) is refused while
//     this member knows none, and its streams end after some time without a leader;
//  4. while authentication is enabled, mayCall decides;
//  5. streams end when the server stops.
//
// A callTimer measures the whole call, with its handler.
//
// The interceptor is added to each method when the service is registered, so that a call costs only a few
// atomic additions and small allocations.
type interceptor struct {
	raft           RaftStatus
	authorizer     Authorizer
	mayCall        map[string]caller
	unary, streams *requestCounters
	ends           *streamEnds
	timing         callTimer
	traced         bool // calls may have a number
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

// servedByLearner has the methods that a learner serves. Range is one of them because its handler
// refuses linearizable reads. Status shows operators how far the learner is. Snapshot makes a backup
// without load for the voters, as in 3.4.28 and later.
var servedByLearner = map[string]bool{
	"/etcdserverpb.Maintenance/Status":   true,
	"/etcdserverpb.Maintenance/Snapshot": true,
	"/etcdserverpb.KV/Range":             true,
}

// method has the rules for a method.
type method struct {
	servedByLearner bool
	caller          caller
}

func (g *interceptor) method(service, name string) method {
	full := "/" + service + "/" + name
	c, decided := g.mayCall[full]
	if !decided {
		panic("v3rpc: no rule says who may call " + full)
	}
	return method{servedByLearner: servedByLearner[full], caller: c}
}

// guard returns desc with the interceptor around each of its methods.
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
		if g.authorizer.AuthEnabled() {
			ctx = withCredentials(ctx)
		} else { // authentication may be enabled during the call, which then needs the credentials
			ctx = auth.WithCredentialsOf(ctx, credentialsOf)
		}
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

// serveUnary calls the handler if the call is admitted. gRPC starts a call as soon as its header has
// arrived, and dec waits for the request itself. Only after that does the call protect its connection.
func (g *interceptor) serveUnary(
	srv any, ctx context.Context, rules method, handle grpc.MethodHandler, dec func(any) error,
) (any, error) {
	if err := g.admit(ctx, rules); err != nil {
		return nil, err
	}

	request := limit.NewRequest(ctx)
	defer request.End()
	decode := func(message any) error {
		defer request.Serve()
		if txn, ok := message.(*pb.TxnRequest); ok {
			return decodeTxn(dec, txn, g.maxTxnOps)
		}
		return dec(message)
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
		counted.request = limit.NewRequest(stream.Context())
		defer counted.request.End()
		ctx := withCredentials(stream.Context())
		if g.traced {
			ctx = withCallNumber(ctx)
		}
		err := g.admit(ctx, rules)
		if err == nil {
			counted.ctx = g.authorizer.KeepIdentity(ctx)
			err = g.serveStream(srv, handle, counted)
		}
		counters.finished(codeOf(err))
		return err
	}
	return s
}

// serveStream calls the handler of a stream with a context that rules 3 and 5 end. If they have done
// so, the client gets their reason.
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

// admit applies rules 2 to 4.
func (g *interceptor) admit(ctx context.Context, m method) error {
	if !m.servedByLearner && g.raft.IsLearner() {
		return learnerError(g.raft)
	}
	hasLeader := g.raft.Leader() != 0
	if !hasLeader && wantsLeader(ctx) {
		return rpctypes.ErrGRPCNoLeader
	}
	return m.caller.check(ctx, g.authorizer, hasLeader)
}

// withCallNumber adds the client's number of a traced call to its context.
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

// codeOf is the code with which gRPC sends err.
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

// countedStream counts the messages of a stream, and has the context of serveStream.
type countedStream struct {
	grpc.ServerStream
	counters   *methodCounters
	ctx        context.Context
	authorizer Authorizer
	request    *limit.Request
	isServed   bool
}

func (s *countedStream) Context() context.Context { return s.ctx }

func (s *countedStream) SendMsg(m any) error {
	err := s.ServerStream.SendMsg(m) // This blocks while the client does not read.
	if err == nil {
		s.counters.sent.Inc()
	}
	return err
}

// RecvMsg also decides whether the stream protects its connection. Any client can open a stream and
// keep it forever, so it does only after a message of a user.
func (s *countedStream) RecvMsg(m any) error {
	if err := s.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	s.counters.received.Inc()
	if !s.isServed && s.authorizer.MustBeUser(s.ctx) == nil {
		s.isServed = true
		s.request.Serve()
	}
	return nil
}
