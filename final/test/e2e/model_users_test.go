package e2e

import (
	"context"
	"errors"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/oracle/draw"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// signedIn makes calls as different users.
type signedIn struct {
	conn   grpc.ClientConnInterface
	kv     stub.KVClient
	lease  stub.LeaseClient
	auth   stub.AuthClient
	tokens map[string]string // the current token of each user
}

func newSignedIn(conn grpc.ClientConnInterface) *signedIn {
	return &signedIn{
		conn:   conn,
		kv:     stub.NewKVClient(conn),
		lease:  stub.NewLeaseClient(conn),
		auth:   stub.NewAuthClient(conn),
		tokens: map[string]string{},
	}
}

// do makes a call. If the token has become invalid, it signs in again and repeats the call.
func (s *signedIn) do(ctx context.Context, call model.Call) (response any, err error) {
	if call.User == "" {
		return s.call(ctx, call.Request)
	}
	for range 2 {
		if s.tokens[call.User] == "" {
			s.tokens[call.User] = s.signIn(ctx, call.User)
		}
		signed := ctx
		if token := s.tokens[call.User]; token != "" {
			signed = metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, token)
		}
		response, err = s.call(signed, call.Request)
		var refusal *model.Error
		if !errors.As(err, &refusal) || *refusal != *model.ErrInvalidAuthToken {
			break
		}
		delete(s.tokens, call.User)
	}
	return response, err
}

// signIn returns a token for user. It returns "" while authentication is off, and an invalid token if
// the user cannot sign in.
func (s *signedIn) signIn(ctx context.Context, user string) string {
	for _, password := range draw.Passwords {
		r, err := s.auth.Authenticate(ctx, &pb.AuthenticateRequest{Name: user, Password: password})
		if err == nil {
			return r.Token
		}
		if status.Convert(err).Message() == model.ErrAuthNotEnabled.Text {
			return ""
		}
	}
	return "ended"
}

func (s *signedIn) call(ctx context.Context, request any) (any, error) {
	method := authMethodOf(request.(proto.Message))
	if method == nil {
		return execute(ctx, s.kv, s.lease, request, callTimeout)
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	response, err := newMessage(method.Output())
	if err != nil {
		return nil, err
	}
	if err := s.conn.Invoke(ctx, pathOf(method), request, response); err != nil {
		return nil, refusalOf(err)
	}
	return response, nil
}

// authMethodOf returns the method of the Auth service with this type of request, or nil.
func authMethodOf(request proto.Message) protoreflect.MethodDescriptor {
	methods := stub.File_ch08_client_v3rpc_stub_auth_proto.Services().ByName("Auth").Methods()
	for i := range methods.Len() {
		if m := methods.Get(i); m.Input().FullName() == request.ProtoReflect().Descriptor().FullName() {
			return m
		}
	}
	return nil
}
