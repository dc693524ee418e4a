package v3rpc

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/registry"
)

// anyRequest is a valid request for every method, because each method ignores the fields that it does not know.
const anyRequest = `{
	"key": "test", "name": "test", "role": "test", "user": "test", "perm": {"key": "test"},
	"lease": 7, "leader": {"key": "test", "lease": 7}, "create_request": {"key": "test"},
	"success": [{"request_put": {"key": "test"}}], "peerURLs": ["http://x:1"], "isLearner": true
}`

// refusalText matches the errors that refuse a caller. Their codes do not tell, because the Lock and Election
// services send the code Unknown.
var refusalText = regexp.MustCompile("user name is empty|invalid auth token|permission denied")

// A client decides how long after a call's headers its request follows. If the caller loses a right in between,
// the held call must be refused just like a fresh one. See A8 in final/test/REGRESSIONS.md.
func TestRegression_A8_ACallIsJudgedWhenItsRequestArrives(t *testing.T) {
	for _, change := range []struct {
		name             string
		anonymous        bool // whether the calls are opened without a token, while authentication is off
		renewalsContinue bool
		apply            func(*accounts)
	}{
		{name: "nothing changes"},
		{name: "authentication is enabled", anonymous: true, apply: func(a *accounts) {
			_, err := a.users.AuthEnable(a.ctx(), &pb.AuthEnableRequest{})
			require.NoError(a.t, err)
		}},
		{name: "the caller is deleted", apply: func(a *accounts) { a.delete("bo") }},
		{name: "the caller is created again", renewalsContinue: true, apply: func(a *accounts) {
			a.delete("bo")
			a.add("bo")
			a.grant("bo", "root")
		}},
		{name: "the role is revoked", apply: func(a *accounts) { a.revoke("bo", "root") }},
		{name: "the password is changed", renewalsContinue: true, apply: func(a *accounts) {
			_, err := a.users.UserChangePassword(a.ctx(), &pb.AuthUserChangePasswordRequest{Name: "bo", Password: "new"})
			require.NoError(a.t, err)
		}},
	} {
		t.Run(change.name, func(t *testing.T) {
			inCluster(t, 0, 0, func(t *testing.T, c *cluster) {
				a := newAccounts(t, c)
				a.add("bo")
				a.grant("bo", "root")
				caller := with(t.Context(), a.signIn("bo"))
				if change.anonymous {
					_, err := a.users.AuthDisable(a.ctx(), &pb.AuthDisableRequest{})
					require.NoError(t, err)
					caller = t.Context()
				}

				held := map[string]func() string{}
				for method := range mayCall {
					held[method] = openCall(t, caller, a.keys, method)
				}
				time.Sleep(time.Second) // the server has checked the headers

				if change.apply != nil {
					change.apply(a)
				}

				for _, method := range methodsInSafeOrder() {
					fresh := openCall(t, caller, a.keys, method)()
					switch {
					case change.apply == nil:
						require.Empty(t, fresh, method)
					case change.anonymous && mayCall[method] != anyCaller:
						require.NotEmpty(t, fresh, "anyRequest lacks a field that %s requires", method)
					case change.renewalsContinue && method == "/etcdserverpb.Lease/LeaseKeepAlive":
						fresh = ""
					}

					entries := c.members[0].CommittedIndex()
					assert.Equal(t, fresh, held[method](), "A8: a held call of %s", method)
					if fresh != "" {
						assert.Equal(t, entries, c.members[0].CommittedIndex(), "A8: %s was proposed", method)
					}
				}
			})
		})
	}
}

// methodsInSafeOrder returns the methods in mayCall. AuthDisable comes last, because anyone could call the others
// once it has succeeded.
func methodsInSafeOrder() []string {
	const last = "/etcdserverpb.Auth/AuthDisable"
	methods := slices.Sorted(maps.Keys(mayCall))
	return append(slices.DeleteFunc(methods, func(m string) bool { return m == last }), last)
}

// openCall sends only the headers of a call. The function that it returns sends the request, and returns the reason
// if the caller is refused. It gives up after a second, because a call such as Lock may wait forever.
func openCall(t *testing.T, ctx context.Context, conn *grpc.ClientConn, method string) (finish func() string) {
	files, types := registry.Files, registry.Types
	if strings.HasPrefix(method, "/grpc.health") {
		files, types = protoregistry.GlobalFiles, protoregistry.GlobalTypes
	}
	name := strings.ReplaceAll(method[1:], "/", ".")
	found, err := files.FindDescriptorByName(protoreflect.FullName(name))
	require.NoError(t, err, method)
	newMessage := func(d protoreflect.MessageDescriptor) protoreflect.ProtoMessage {
		kind, err := types.FindMessageByName(d.FullName())
		require.NoError(t, err)
		return kind.New().Interface()
	}
	request := newMessage(found.(protoreflect.MethodDescriptor).Input())
	response := newMessage(found.(protoreflect.MethodDescriptor).Output())
	require.NoError(t, protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal([]byte(anyRequest), request))

	ctx, cancel := context.WithCancel(ctx)
	t.Cleanup(cancel)
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method)
	require.NoError(t, err)

	return func() string {
		defer time.Sleep(time.Second) // every member applies what the call has proposed
		defer cancel()
		time.AfterFunc(time.Second, cancel)
		_ = stream.SendMsg(request) // if this fails, RecvMsg returns the reason
		_ = stream.CloseSend()

		err := stream.RecvMsg(response)
		return refusalText.FindString(fmt.Sprint(err, response)) // Watch gives its reason in the response
	}
}
