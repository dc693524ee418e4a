package sample

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/trace/trail"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// Each line of an expected trace names a goroutine and the steps that it takes. The request then passes to the
// goroutine on the next line.
func TestARequestIsTracedFromTheClientAndBack(t *testing.T) {
	member, client := &trail.Recorder{Member: "m1"}, &trail.Recorder{Member: "client"}
	endpoint := v3rpctest.StartTraced(t, member.Hook)
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, Hop: client.Hook})
	require.NoError(t, err)
	defer c.Close()

	const write = `raft.(*node).run: appended
etcdserver.(*raftNode).run: saving
etcdserver.(*raftNode).saveLoop: saved committed
`
	const read = `etcdserver.(*readers).linearizableReadLoop: asked
etcdserver.(*raftNode).run: confirmed
etcdserver.(*readers).linearizableReadLoop: caught-up
`
	for kind, want := range map[string]string{
		"put": `testing.tRunner: sent
grpc.(*Server).serverWorker: checked accepted proposed
` + write + `etcdserver.(*EtcdServer).applyLoop: applying stored applied
grpc.(*Server).serverWorker: answered replied
testing.tRunner: returned
`,
		"get": `testing.tRunner: sent
grpc.(*Server).serverWorker: checked admitted waiting
` + read + `grpc.(*Server).serverWorker: woken read replied
testing.tRunner: returned
`,
		"lease": `testing.tRunner: sent
grpc.(*Server).serverWorker: checked accepted proposed
` + write + `etcdserver.(*EtcdServer).applyLoop: applying applied
grpc.(*Server).serverWorker: answered replied
testing.tRunner: returned sent
grpc.(*Server).serverWorker: checked renewed replied
testing.tRunner: returned
`,
		"watch": `testing.tRunner: watching
grpc.(*Server).serverWorker: watched
etcdserver.(*EtcdServer).applyLoop: stored
grpc.(*Server).serverWorker: taken
clientv3.(*watchStream).deliver: delivered
`,
	} {
		// The server removes a canceled watcher a little later. With a shared key, it could still see the next put.
		key := "key of the " + kind
		hops, err := trail.Record(func() error {
			return Requests[kind](clientv3.WithCallNumber(context.Background(), 1), c, key, "world")
		}, member, client)
		require.NoError(t, err)
		require.Equal(t, want, goroutines(trail.Follow(hops, 1)), kind)
	}
}

func goroutines(hops []hop.Hop) string {
	var b strings.Builder
	before := ""
	for _, h := range hops {
		if h.Goroutine != before {
			b.WriteString("\n" + h.Goroutine + ":")
		}
		b.WriteString(" " + string(h.Step))
		before = h.Goroutine
	}
	return strings.TrimPrefix(b.String(), "\n") + "\n"
}
