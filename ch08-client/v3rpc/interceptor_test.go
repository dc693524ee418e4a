package v3rpc

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/membership"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// member is a RaftStatus whose state a test sets.
type member struct {
	leader  ids.ID
	learner bool
}

func (m *member) ID() ids.ID                { return 1 }
func (m *member) ClusterID() ids.ID         { return 2 }
func (m *member) Leader() ids.ID            { return m.leader }
func (m *member) AppliedTerm() uint64       { return 3 }
func (m *member) CommittedIndex() uint64    { return 0 }
func (m *member) AppliedIndex() uint64      { return 0 }
func (m *member) IsLearner() bool           { return m.learner }
func (m *member) Alarms() []*pb.AlarmMember { return nil }

func (m *member) EmulatedVersion() version.Version { return version.MustParse(version.Compatible) }

// open implements Accounts for a cluster in which authentication is disabled.
type open struct{}

func (open) AuthEnabled() bool                                { return false }
func (open) AuthVersion() auth.Version                        { return 0 }
func (open) KeepIdentity(ctx context.Context) context.Context { return ctx }
func (open) MustBeUser(context.Context) error                 { return nil }
func (open) MustBeRoot(context.Context) error                 { return nil }
func (open) MayRead(context.Context, interval.Interval) error { return nil }

// newTestInterceptor returns the interceptor of a server that does not stop.
func newTestInterceptor(raft RaftStatus) *interceptor {
	return newInterceptor(raft, open{}, newStreamEnds(raft, nil, nil, 0))
}

// value reads a counter.
func value(c prometheus.Counter) float64 {
	var m dto.Metric
	if err := c.Write(&m); err != nil {
		panic(err)
	}
	return m.GetCounter().GetValue()
}

func callContext(with ...string) context.Context {
	return metadata.NewIncomingContext(context.Background(), metadata.Pairs(with...))
}

// A call is rejected if its metadata has hasleader=true and there is no leader, or if the member is a learner and
// learners do not serve the method.
func TestInterceptorAdmitsCalls(t *testing.T) {
	for _, c := range []struct {
		name            string
		member          member
		ctx             context.Context
		servedByLearner bool
		want            error
	}{
		{"a plain call", member{leader: 1}, callContext(), false, nil},
		{"no leader, and none is required", member{}, callContext(), false, nil},
		{"no leader, and one is required", member{}, callContext("hasleader", "true"), false, rpctypes.ErrGRPCNoLeader},
		{"a leader is required and known", member{leader: 1}, callContext("hasleader", "true"), false, nil},
		{"only the value true counts", member{}, callContext("hasleader", "1"), false, nil},
		{"a learner refuses most calls",
			member{leader: 1, learner: true}, callContext(), false, rpctypes.ErrGPRCNotSupportedForLearner},
		{"a learner serves some calls", member{leader: 1, learner: true}, callContext(), true, nil},
		{"a learner also needs a leader if one is required",
			member{learner: true}, callContext("hasleader", "true"), true, rpctypes.ErrGRPCNoLeader},
	} {
		t.Run(c.name, func(t *testing.T) {
			g := newInterceptor(&c.member, open{}, nil)
			require.Equal(t, c.want, g.admit(c.ctx, method{servedByLearner: c.servedByLearner}))
		})
	}
}

// Of the unary methods, a learner admits only Status and Range. It also serves the Snapshot stream. The handler
// of Range rejects a linearizable read, so that only serializable reads succeed.
func TestLearnerServesStatusAndSerializableRange(t *testing.T) {
	learner := &member{leader: 1, learner: true}
	g := newTestInterceptor(learner)
	nothing := func(any) error { return nil }
	for _, desc := range []grpc.ServiceDesc{
		kvDesc, stub.Cluster_ServiceDesc, stub.Maintenance_ServiceDesc,
		stub.Lease_ServiceDesc, stub.Auth_ServiceDesc,
	} {
		desc.Methods = slices.Clone(desc.Methods) // do not change the services
		for i := range desc.Methods {
			desc.Methods[i].Handler = func(
				any, context.Context, func(any) error, grpc.UnaryServerInterceptor,
			) (any, error) {
				return "served", nil
			}
		}
		for _, m := range g.guard(desc).Methods {
			_, err := m.Handler(nil, callContext(), nothing, nil)
			full := "/" + desc.ServiceName + "/" + m.MethodName
			if full == "/etcdserverpb.Maintenance/Status" || full == "/etcdserverpb.KV/Range" {
				require.NoError(t, err, full)
			} else {
				require.Equal(t, rpctypes.ErrGPRCNotSupportedForLearner, err, full)
			}
		}
	}
	require.True(t, g.method("etcdserverpb.Maintenance", "Snapshot").servedByLearner, "a learner serves snapshots, so that backups put no load on the voters")
	_, err := (&kvServer{raft: learner}).Range(context.Background(), &pb.RangeRequest{Key: []byte("a")})
	require.Equal(t, rpctypes.ErrGPRCNotSupportedForLearner, err)
}

// The test makes four calls with different outcomes and client versions. Only the successful one sends a
// message, and the invalid status code 99 is counted as Unknown.
func TestInterceptorCountsCallsByCodeAndClient(t *testing.T) {
	// Reset the counters, which an earlier run has incremented if -count is greater than 1.
	for _, counted := range []*prometheus.CounterVec{rpcsStarted, messagesSent, rpcsHandled} {
		counted.DeletePartialMatch(prometheus.Labels{"grpc_service": "test.Service"})
	}
	g := newTestInterceptor(&member{leader: 1})
	g.mayCall = map[string]caller{"/test.Service/Do": anyCaller}
	var result error
	m := g.guardUnary("test.Service", grpc.MethodDesc{MethodName: "Do",
		Handler: func(any, context.Context, func(any) error, grpc.UnaryServerInterceptor) (any, error) {
			return nil, result
		}})
	call := func(ctx context.Context, err error) {
		result = err
		_, got := m.Handler(nil, ctx, nil, nil)
		require.Equal(t, err, got)
	}
	handled := func(code codes.Code) float64 {
		return value(rpcsHandled.WithLabelValues("unary", "test.Service", "Do", code.String()))
	}
	requests := func(version string) float64 {
		return value(clientRequests.WithLabelValues("unary", version))
	}
	unknown, known := requests("unknown"), requests("3.4")

	call(callContext(), nil)
	call(callContext("client-api-version", "3.4"), rpctypes.ErrGRPCEmptyKey)
	call(callContext("client-api-version", "3.4"), context.Canceled)
	call(callContext("client-api-version", "\xff"), status.Error(codes.Code(99), "a code that does not exist"))

	require.Equal(t, 4.0, value(rpcsStarted.WithLabelValues("unary", "test.Service", "Do")))
	require.Equal(t, 1.0, value(messagesSent.WithLabelValues("unary", "test.Service", "Do")))
	for _, code := range []codes.Code{codes.OK, codes.InvalidArgument, codes.Canceled, codes.Unknown} {
		require.Equal(t, 1.0, handled(code), code)
	}
	require.Equal(t, known+2, requests("3.4"))
	require.Equal(t, unknown+2, requests("unknown"), "a missing version and one that is not UTF-8 both count as unknown")
}

// A client that makes up version strings must not be able to create an unlimited number of time series.
func TestClientVersionsAreBounded(t *testing.T) {
	c := newRequestCounters("unary")
	before := value(c.unknown)
	for i := range 3 * maxClientVersions {
		c.count(callContext("client-api-version", fmt.Sprint("made-up-", i)))
	}
	require.Len(t, c.byVersion, maxClientVersions)
	require.Equal(t, before+2*maxClientVersions, value(c.unknown))
}

func TestErrorsBecomeStatuses(t *testing.T) {
	for _, c := range []struct {
		err  error
		code codes.Code
		text string
	}{
		{mvcc.ErrCompacted, codes.OutOfRange, "etcdserver: mvcc: required revision has been compacted"},
		{fmt.Errorf("range: %w", mvcc.ErrFutureRev), codes.OutOfRange, "etcdserver: mvcc: required revision is a future revision"},
		{etcdserver.ErrRequestTooLarge, codes.InvalidArgument, "etcdserver: request is too large"},
		// Every etcd since 3.3 uses the code Unknown for this error.
		{etcdserver.ErrTooManyRequests, codes.Unknown, "etcdserver: too many requests"},
		{etcdserver.ErrKeyNotFound, codes.InvalidArgument, "etcdserver: key not found"},
		{etcdserver.ErrLeaseNotFound, codes.NotFound, "etcdserver: requested lease not found"},
		{etcdserver.ErrStopped, codes.Unavailable, "etcdserver: server stopped"},
		{etcdserver.ErrTimeout, codes.Unavailable, "etcdserver: request timed out"},
		{etcdserver.ErrCanceled, codes.Unknown, "etcdserver: request cancelled"},
		{membership.ErrIDRemoved, codes.NotFound, "etcdserver: member not found"},
		{errors.New("disk on fire"), codes.Unknown, "disk on fire"},
		{rpctypes.ErrGRPCNoLeader, codes.Unavailable, "etcdserver: no leader"},
	} {
		s := status.Convert(togRPCError(c.err))
		require.Equal(t, c.code, s.Code(), c.text)
		require.Equal(t, c.text, s.Message())
	}
	require.NoError(t, togRPCError(nil))
	require.Equal(t, context.Canceled, togRPCError(context.Canceled), "a context error is left for gRPC to convert")
}

// The handwritten description of the KV service has etcd's service name, and the same methods as the
// generated description.
func TestServiceNamesMatchEtcd(t *testing.T) {
	require.Equal(t, "etcdserverpb.KV", kvDesc.ServiceName)
	var own []string
	for _, m := range kvDesc.Methods {
		own = append(own, m.MethodName)
	}
	var generated []string
	for _, m := range stub.KV_ServiceDesc.Methods {
		generated = append(generated, m.MethodName)
	}
	require.ElementsMatch(t, generated, own)
}

func BenchmarkGate(b *testing.B) {
	g := newTestInterceptor(&member{leader: 1})
	m := g.guardUnary("etcdserverpb.KV", grpc.MethodDesc{MethodName: "Range",
		Handler: func(any, context.Context, func(any) error, grpc.UnaryServerInterceptor) (any, error) {
			return nil, nil
		}})
	for name, ctx := range map[string]context.Context{
		"bare client": callContext(":authority", "a", "content-type", "application/grpc", "user-agent", "x"),
		"etcd 3.4 client": callContext(":authority", "a", "content-type", "application/grpc",
			"user-agent", "x", "client-api-version", "3.4"),
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				_, _ = m.Handler(nil, ctx, nil, nil)
			}
		})
	}
}
