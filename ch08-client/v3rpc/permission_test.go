package v3rpc

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// testAccounts implements Accounts with user names as tokens. The user root is the administrator, and
// the only interval that may be read is readable.
type testAccounts struct{ readable interval.Interval }

func (testAccounts) AuthEnabled() bool                                { return true }
func (testAccounts) AuthVersion() auth.Version                        { return 0 }
func (testAccounts) KeepIdentity(ctx context.Context) context.Context { return ctx }

func (testAccounts) MustBeUser(ctx context.Context) error {
	switch auth.CredentialsFrom(ctx).Token {
	case "":
		return auth.ErrUserEmpty
	case "al", "root":
		return nil
	}
	return auth.ErrInvalidAuthToken
}

func (h testAccounts) MustBeRoot(ctx context.Context) error {
	if err := h.MustBeUser(ctx); err != nil || auth.CredentialsFrom(ctx).Token == "root" {
		return err
	}
	return auth.ErrPermissionDenied
}

func (h testAccounts) MayRead(ctx context.Context, keys interval.Interval) error {
	if err := h.MustBeUser(ctx); err != nil {
		return err
	}
	if fmt.Sprint(keys) != fmt.Sprint(h.readable) {
		return auth.ErrPermissionDenied
	}
	return nil
}

// A user who may read one key must not receive events for the keys after it, however the range end is written.
// Here the user al may read only "a". See A1 in final/test/REGRESSIONS.md.
func TestRegression_A1_PermissionIsCheckedForTheWatchedInterval(t *testing.T) {
	b := newTestServer(t, func(_ *testServer, ws *watchServer) {
		ws.authorizer = testAccounts{readable: interval.Point([]byte("a"))}
	})
	ctx := metadata.AppendToOutgoingContext(t.Context(), "token", "al")
	c := b.watch(ctx)
	const denied = "id=-1 rev=1 created canceled reason: rpc error: code = PermissionDenied desc = etcdserver: permission denied"
	for _, wider := range []*pb.WatchCreateRequest{
		{Key: []byte("a"), RangeEnd: []byte{0}},
		{Key: []byte("a"), RangeEnd: []byte("a\x00\x00")},
		{Key: []byte("a"), RangeEnd: []byte("b")},
		{Key: nil, RangeEnd: []byte{0}},
		{Key: nil, RangeEnd: []byte("b")},
		{Key: nil},
		{Key: []byte("b")},
	} {
		c.send(create(wider))
		require.Equal(t, denied, format(c.recv()), "%v", wider)
	}
	id, _ := c.create(&pb.WatchCreateRequest{Key: []byte("a")})
	b.put("1", "b") // The first argument is the value, and the others are keys.
	b.put("2", "a", "c")
	require.Equal(t, fmt.Sprintf("id=%d rev=3 PUT a@3", id), format(c.recv()),
		"the stream continues with this key only")

	for _, row := range []struct{ token, want string }{
		// Even the permitted key cannot be watched without a token, or with an unknown one.
		{"", "code = InvalidArgument desc = etcdserver: user name is empty"},
		{"gone", "code = Unauthenticated desc = etcdserver: invalid auth token"},
	} {
		c := b.watch(metadata.AppendToOutgoingContext(t.Context(), "token", row.token))
		c.send(create(&pb.WatchCreateRequest{Key: []byte("a")}))
		require.Equal(t, "id=-1 rev=3 created canceled reason: rpc error: "+row.want, format(c.recv()), row.token)
	}
}

// The interceptor must admit only the callers that a method's rule allows, and must pass their token to the
// handler. A method without a rule must cause a panic. The user "al" is an ordinary user. A3 in
// final/test/REGRESSIONS.md describes the bug that this test guards against.
func TestEachKindOfCallerIsChecked(t *testing.T) {
	g := newInterceptor(&member{leader: 1}, testAccounts{}, newStreamEnds(&member{leader: 1}, nil, nil, 0))
	g.mayCall = map[string]caller{
		"/test.Service/Open": anyCaller,
		"/test.Service/User": anyUser,
		"/test.Service/Root": onlyRoot,
		"/test.Service/Keys": byRequest,
	}
	// Each row lists the errors for a call without a token, as al, as root, and with an unknown token.
	for _, row := range []struct {
		name string
		want [4]error
	}{
		{"Open", [4]error{nil, nil, nil, nil}},
		{"User", [4]error{rpctypes.ErrGRPCUserEmpty, nil, nil, rpctypes.ErrGRPCInvalidAuthToken}},
		{"Root", [4]error{
			rpctypes.ErrGRPCUserEmpty, rpctypes.ErrGRPCPermissionDenied, nil, rpctypes.ErrGRPCInvalidAuthToken,
		}},
		// The interceptor admits everyone here, because the server checks the keys of the request later.
		{"Keys", [4]error{nil, nil, nil, nil}},
	} {
		name, want := row.name, row.want
		var shown string
		unary := g.guardUnary("test.Service", grpc.MethodDesc{MethodName: name,
			Handler: func(_ any, ctx context.Context, _ func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
				shown = auth.CredentialsFrom(ctx).Token
				return "served", nil
			}})
		for i, token := range []string{"", "al", "root", "gone"} {
			shown = ""
			ctx := callContext()
			if token != "" {
				ctx = callContext("token", token)
			}
			_, err := unary.Handler(nil, ctx, func(any) error { return nil }, nil)
			require.Equal(t, want[i], err, "A3: %s with token %q", name, token)
			if err == nil {
				require.Equal(t, token, shown, "A3: the handler knows the caller")
			}
		}
	}
	require.PanicsWithValue(t, "v3rpc: no rule says who may call /test.Service/New", func() {
		g.guardUnary("test.Service", grpc.MethodDesc{MethodName: "New"})
	})
}

// The token of a call comes from the metadata key "token" or, if that is absent, from "authorization". The
// arguments of the helper are pairs of metadata keys and values. The label A3 refers to final/test/REGRESSIONS.md.
func TestCredentialsOfACall(t *testing.T) {
	token := func(with ...string) string { return auth.CredentialsFrom(withCredentials(callContext(with...))).Token }
	require.Equal(t, "", token())
	require.Equal(t, "t", token("token", "t"))
	require.Equal(t, "g", token("authorization", "g"), "A3: the JSON gateway sends the token under this name")
	require.Equal(t, "t", token("authorization", "g", "token", "t"))
	require.Equal(t, "", auth.CredentialsFrom(withCredentials(context.Background())).Token)
}

// A gateway in another process presents its own certificate, which must not identify the gateway's clients.
func TestTheCertificateOfAGatewayIdentifiesNobody(t *testing.T) {
	root := &x509.Certificate{Subject: pkix.Name{CommonName: "root"}}
	state := tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{root}}}
	client := &peer.Peer{AuthInfo: credentials.TLSInfo{State: state}}
	require.Equal(t, "root", commonName(peer.NewContext(callContext(), client)))
	require.Empty(t, commonName(peer.NewContext(callContext("grpcgateway-accept", ""), client)))
}

// Any caller that the interceptor admits may list the alarms, but the handler lets only root change them. The
// user al is an ordinary user, and etcd reports a missing token as InvalidArgument. A3 in final/test/REGRESSIONS.md
// describes the bug that this test guards against.
func TestOnlyRootChangesAlarms(t *testing.T) {
	alarms := alarmRecorder{}
	b := newTestServer(t, nil)
	s := &maintenanceServer{hdr: header{raft: b, kv: b.KV}, alarms: &alarms, auth: testAccounts{}}
	for _, row := range []struct {
		token  string
		action pb.AlarmRequest_AlarmAction
		want   codes.Code
	}{
		{"al", pb.AlarmRequest_GET, codes.OK},
		{"", pb.AlarmRequest_ACTIVATE, codes.InvalidArgument},
		{"", pb.AlarmRequest_DEACTIVATE, codes.InvalidArgument},
		{"al", pb.AlarmRequest_DEACTIVATE, codes.PermissionDenied},
		{"al", pb.AlarmRequest_AlarmAction(7), codes.PermissionDenied},
		{"root", pb.AlarmRequest_ACTIVATE, codes.OK},
	} {
		ctx := auth.WithCredentials(context.Background(), auth.Credentials{Token: row.token})
		_, err := s.Alarm(ctx, &pb.AlarmRequest{Action: row.action})
		require.Equal(t, row.want, status.Code(err), "A3: %+v", row)
	}
	require.Equal(t, 2, alarms.calls, "a refused request is not proposed")
}

type alarmRecorder struct{ calls int }

func (a *alarmRecorder) Alarm(context.Context, *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	a.calls++
	return &pb.AlarmResponse{}, nil
}

// Every method needs a rule in mayCall, and every rule needs a method. NewServer checks only the former,
// by panicking.
func TestEveryMethodHasARule(t *testing.T) {
	served := map[string]bool{}
	for _, desc := range []grpc.ServiceDesc{
		kvDesc, stub.Watch_ServiceDesc, stub.Lease_ServiceDesc,
		stub.Cluster_ServiceDesc, stub.Maintenance_ServiceDesc,
		stub.Auth_ServiceDesc, stub.Lock_ServiceDesc, stub.Election_ServiceDesc,
	} {
		for _, m := range desc.Methods {
			served["/"+desc.ServiceName+"/"+m.MethodName] = true
		}
		for _, s := range desc.Streams {
			served["/"+desc.ServiceName+"/"+s.StreamName] = true
		}
	}
	for method := range served {
		require.Contains(t, mayCall, method)
	}
	for method := range mayCall {
		// The rules that begin with /grpc are for gRPC's health service, which is not listed above.
		require.True(t, served[method] || len(method) > 5 && method[:5] == "/grpc", "%s: no such method", method)
	}
}
