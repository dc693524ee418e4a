package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// The short text of an error must be the same as in etcdctl 3.4. Any further advice goes into separate hints.
func TestHintsAreSeparateFromTheErrorText(t *testing.T) {
	refused := &clientv3.EndpointError{Endpoint: "m1:2379", Step: clientv3.StepTLS, Err: clientv3.ErrNoTLS}
	const lookFirst = "retry it only if it is safe to repeat"
	for _, c := range []struct {
		name  string
		err   error
		brief string
		hints []string // a substring of each expected hint
	}{
		{"no member answered", fmt.Errorf("list: %w", &clientv3.UnansweredError{
			Err:       context.DeadlineExceeded,
			Endpoints: []*clientv3.EndpointError{refused},
		}),
			"list: context deadline exceeded",
			[]string{"m1:2379: TLS: the server does not speak TLS on this port → --endpoints=http://"}},
		{"a write was sent", &clientv3.UnansweredError{Err: context.DeadlineExceeded, MayHaveTakenEffect: true},
			"context deadline exceeded", []string{lookFirst}},
		{"the server has a timeout", rpctypes.ErrTimeout, "etcdserver: request timed out",
			[]string{"start the other members", lookFirst}},
		{"the connection broke", status.Error(codes.Unavailable, "error reading from server: EOF"),
			"rpc error: code = Unavailable desc = error reading from server: EOF", []string{lookFirst}},
		{"the server refuses", rpctypes.ErrPermissionDenied, "etcdserver: permission denied",
			[]string{"administration and maintenance need the root role"}},
		{"a known error is wrapped", fmt.Errorf("put: %w", rpctypes.ErrNoSpace),
			"put: etcdserver: mvcc: database space exceeded", []string{"free space"}},
		{"nothing to add", rpctypes.ErrCompacted, "etcdserver: mvcc: required revision has been compacted", nil},
	} {
		require.Equal(t, c.brief, shortText(c.err), c.name)
		got := hints(c.err)
		require.Len(t, got, len(c.hints), c.name)
		for i, part := range c.hints {
			require.Contains(t, got[i], part, c.name)
		}
	}
	require.Empty(t, hints(nil))
}

// If the request timed out after it was sent (StepCall), the hint must say that the member is probably still
// defragmenting. If the client could not even connect (StepConnect), the usual hint applies.
func TestASlowDefragmentationIsNotBlamedOnTheCluster(t *testing.T) {
	hintsAfter := func(step clientv3.Step) string {
		err := &clientv3.UnansweredError{
			Err:                context.DeadlineExceeded,
			MayHaveTakenEffect: step == clientv3.StepCall,
			Endpoints:          []*clientv3.EndpointError{{Endpoint: "m1:2379", Step: step, Err: clientv3.ErrSilent}},
		}
		c := &ctl{globals: globals{writeOut: "simple"}}
		return outputOf(t, &os.Stderr, func() { c.printDefragHints(err) })
	}
	require.Contains(t, hintsAfter(clientv3.StepCall), "still defragmenting")
	require.NotContains(t, hintsAfter(clientv3.StepCall), "leader")
	require.Contains(t, hintsAfter(clientv3.StepConnect), "check that the host is up")
}

func TestHintsAreLeftOutOfMachineReadableFormats(t *testing.T) {
	member := v3rpctest.Start(t)
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{member}})
	require.NoError(t, err)
	defer client.Close()
	maintenance := stub.NewMaintenanceClient(client.ActiveConnection())

	for _, c := range []struct {
		name    string
		flags   []string
		environ []string
		hints   int
	}{
		{name: "simple", hints: 3},
		{name: "json", flags: []string{"-w", "json"}},
		{name: "fields", flags: []string{"-w", "fields"}},
		{name: "protobuf", flags: []string{"-w", "protobuf"}},
		{name: "json from the environment", environ: []string{"ETCDCTL_WRITE_OUT=json"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			raise := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: 1, Alarm: pb.AlarmType_NOSPACE}
			_, err := maintenance.Alarm(t.Context(), raise)
			require.NoError(t, err)

			// The first command fails, the second succeeds, and the third has an unused argument.
			stderr := outputOf(t, &os.Stderr, func() {
				for _, command := range [][]string{{"put", "a", "1"}, {"alarm", "disarm"}, {"get", "a", "b", "c"}} {
					args := slices.Concat(command, c.flags, []string{"--endpoints", member})
					stdoutOf(t, func() { run(args, c.environ) })
				}
			})
			require.Contains(t, stderr, "Error: etcdserver: mvcc: database space exceeded")
			require.Equal(t, c.hints, strings.Count(stderr, "hint: "), stderr)
		})
	}
}
