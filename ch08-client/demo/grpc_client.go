package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch08-client/demo/tinykv"
	pb "insideetcd/ch08-client/demo/tinykvpb"
)

// grpcClientDemo shows how a gRPC client calls each of the four kinds of method (book §8.1.3):
//
//	go run ./ch08-client grpc-client
//
// It uses the generated client, NewKVClient in tinykvpb/tinykv_grpc.pb.go. Package clientv3 is built on
// generated clients like this one, and adds multiple endpoints, retries, auth tokens, and watches that
// survive a broken stream.
var grpcClientDemo = play.Demo{
	Name: "grpc-client", Section: "8.1.3",
	About: lang.Text{EN: "how a gRPC client calls the four kinds of methods", ZH: "gRPC客戶端如何呼叫四種方法"},
	Play: play.Steps(clientSteps, lang.Text{
		EN: `In etcd: the connection is made by New in ch08-client/clientv3/client.go.
Step 5 corresponds to watchStream in ch08-client/clientv3/watch_stream.go.
Try next: start a real server with go run ./final/cmd/etcd -data-dir /tmp/demo.etcd, and call it with the
generated client of ch08-client/v3rpc/stub.`,
		ZH: `在etcd中：ch08-client/clientv3/client.go的New建立連線，第5步是ch08-client/clientv3/watch_stream.go的watchStream。
接下來可以試試：用go run ./final/cmd/etcd -data-dir /tmp/demo.etcd啟動真正的伺服器，再用
ch08-client/v3rpc/stub中產生的客戶端呼叫它。`,
	}),
}

var clientSteps = []play.Step{
	{Run: firstCallConnects, Proves: lang.Text{
		EN: "NewClient does not connect. The first call does.",
		ZH: "NewClient不會連線，第一次呼叫時才連線。",
	}},
	{Run: unary, Proves: lang.Text{
		EN: "Unary: a function call that can fail with a status.",
		ZH: "unary：就像呼叫函式，失敗時得到一個status。",
	}},
	{Run: serverStream, Proves: lang.Text{
		EN: "Server stream: receive until io.EOF.",
		ZH: "伺服器端stream：一直接收，直到io.EOF。",
	}},
	{Run: clientStream, Proves: lang.Text{
		EN: "Client stream: send, then close your side and receive the single response.",
		ZH: "客戶端stream：送完之後關閉自己這一端，再接收唯一的回覆。",
	}},
	{Run: bothWays, Proves: lang.Text{
		EN: "Bidirectional stream: send and receive in any order.",
		ZH: "雙向stream：在同一條stream上送出與接收，順序不限。",
	}},
	{Run: sharedConnection, Proves: lang.Text{
		EN: "All calls of a client share one connection.",
		ZH: "一個客戶端的所有呼叫共用一條連線。",
	}},
	{Run: failsHalfway, Proves: lang.Text{
		EN: "A stream can fail halfway. Only io.EOF means that everything has arrived.",
		ZH: "stream可能中途失敗。只有io.EOF表示已經全部收到。",
	}},
}

func firstCallConnects() (seen []string, err error) {
	addr, stop := tinykv.Start(tinykv.NewServer())
	defer stop()
	conn, err := grpc.NewClient(addr, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil { // only an invalid option fails here, not an unreachable server
		return seen, err
	}
	defer conn.Close()

	before := conn.GetState()
	kv := pb.NewKVClient(conn) // generated from the proto file
	if _, err := kv.Put(context.Background(), &pb.PutRequest{Key: "hello", Value: "world"}); err != nil {
		return seen, err
	}
	conn.WaitForStateChange(context.Background(), connectivity.Connecting) // it may not be Ready yet
	after := conn.GetState()
	seen = append(seen, fmt.Sprintf("after NewClient: %v; after the first call: %v", before, after))
	return seen, play.Expect(before == connectivity.Idle && after == connectivity.Ready, "%v, then %v", before, after)
}

// newClient starts a new server and returns a client for it. The returned function shuts both down.
func newClient(options ...grpc.DialOption) (kv pb.KVClient, done func()) {
	addr, stop := tinykv.Start(tinykv.NewServer())
	kv, closeConn := tinykv.Connect(addr, options...)
	return kv, func() {
		closeConn()
		stop()
	}
}

func unary() (seen []string, err error) {
	kv, done := newClient()
	defer done()
	put, err := kv.Put(context.Background(), &pb.PutRequest{Key: "hello", Value: "world"})
	if err != nil {
		return seen, err
	}
	got, err := kv.Get(context.Background(), &pb.GetRequest{Key: "hello"})
	if err != nil {
		return seen, err
	}

	_, err = kv.Get(context.Background(), &pb.GetRequest{Key: "nothing"})
	seen = append(seen, fmt.Sprintf("Put hello=world → revision %d", put.Revision),
		fmt.Sprintf("Get hello       → %s", got.Value),
		fmt.Sprintf("Get nothing     → %v: %s", status.Code(err), status.Convert(err).Message()))
	return seen, play.Expect(got.Value == "world" && status.Code(err) == codes.NotFound, "%v, %v", got, err)
}

func serverStream() (seen []string, err error) {
	kv, done := newClient()
	defer done()
	for _, key := range []string{"c", "a", "b"} {
		if _, err := kv.Put(context.Background(), &pb.PutRequest{Key: key, Value: "1"}); err != nil {
			return seen, err
		}
	}

	keys, err := receiveAll(kv)
	if err != nil {
		return seen, err
	}
	seen = append(seen, fmt.Sprintf("Snapshot → %v", keys))
	return seen, play.Expect(slices.Equal(keys, []string{"a", "b", "c"}), "received %q", keys)
}

// receiveAll returns the keys in a snapshot. If the stream fails, it returns the keys received so far
// along with the error.
func receiveAll(kv pb.KVClient) (keys []string, err error) {
	stream, err := kv.Snapshot(context.Background(), &pb.SnapshotRequest{})
	if err != nil {
		return nil, err
	}
	for {
		one, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return keys, nil // the server has sent everything
		}
		if err != nil {
			return keys, err
		}
		keys = append(keys, one.Key)
	}
}

func clientStream() (seen []string, err error) {
	kv, done := newClient()
	defer done()
	stream, err := kv.Import(context.Background())
	if err != nil {
		return seen, err
	}

	for i := range 1000 {
		if err := stream.Send(&pb.PutRequest{Key: fmt.Sprintf("key%03d", i)}); err != nil {
			break // the server has closed the stream, and CloseAndRecv will return the reason
		}
	}
	response, err := stream.CloseAndRecv()
	if err != nil {
		return seen, err
	}
	seen = append(seen, fmt.Sprintf("sent 1000 keys, one response: %d stored", response.Stored))
	return seen, play.Expect(response.Stored == 1000, "%d were stored", response.Stored)
}

func bothWays() (seen []string, err error) {
	kv, done := newClient()
	defer done()
	watch, err := kv.Watch(context.Background())
	if err != nil {
		return seen, err
	}

	for _, key := range []string{"a", "b"} { // b is added while a is already being watched
		if err := watch.Send(&pb.WatchRequest{Key: key}); err != nil {
			return seen, err
		}
		created, err := watch.Recv()
		if err != nil {
			return seen, err
		}
		if _, err := kv.Put(context.Background(), &pb.PutRequest{Key: key, Value: "new"}); err != nil {
			return seen, err
		}
		event, err := watch.Recv()
		if err != nil {
			return seen, err
		}
		changed := event.GetChanged()
		seen = append(seen, fmt.Sprintf("sent: watch %s; received: created %s; received: %s=%s at revision %d",
			key, created.GetCreated(), changed.GetKey(), changed.GetValue(), changed.GetRevision()))
		matches := created.GetCreated() == key && changed.GetKey() == key
		if err := play.Expect(matches, "%v, %v", created, event); err != nil {
			return seen, err
		}
	}

	if err := watch.CloseSend(); err != nil {
		return seen, err
	}
	_, err = watch.Recv()
	seen = append(seen, fmt.Sprintf("closed our side: %v", err))
	return seen, play.Expect(errors.Is(err, io.EOF), "the stream ends with %v", err)
}

func sharedConnection() (seen []string, err error) {
	var connections atomic.Int32
	kv, done := newClient(grpc.WithContextDialer(func(ctx context.Context, addr string) (net.Conn, error) {
		connections.Add(1)
		return new(net.Dialer).DialContext(ctx, "tcp", addr)
	}))
	defer done()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel() // ends the watches

	const watches, gets = 100, 50
	for range watches {
		watch, err := kv.Watch(ctx)
		if err != nil {
			return seen, err
		}
		if err := watch.Send(&pb.WatchRequest{Key: "hello"}); err != nil {
			return seen, err
		}
		if _, err := watch.Recv(); err != nil {
			return seen, err
		}
	}

	for range gets {
		if _, err := kv.Get(ctx, &pb.GetRequest{Key: "hello"}); status.Code(err) != codes.NotFound {
			return seen, err
		}
	}
	seen = append(seen, fmt.Sprintf("%d open watches and %d Gets: %d connection", watches, gets, connections.Load()))
	return seen, play.Expect(connections.Load() == 1, "%d connections", connections.Load())
}

// stopping simulates a server that is shutting down. Its Snapshot method fails after sending one key.
type stopping struct{ pb.UnimplementedKVServer }

func (stopping) Snapshot(_ *pb.SnapshotRequest, stream grpc.ServerStreamingServer[pb.KeyValue]) error {
	if err := stream.Send(&pb.KeyValue{Key: "a"}); err != nil {
		return err
	}
	return status.Error(codes.Unavailable, "tinykv: the server is stopping")
}

func failsHalfway() (seen []string, err error) {
	addr, stop := tinykv.Start(stopping{})
	defer stop()
	kv, closeConn := tinykv.Connect(addr)
	defer closeConn()
	keys, err := receiveAll(kv)
	seen = append(seen, fmt.Sprintf("Snapshot → %v, status %v", keys, status.Code(err)))
	return seen, play.Expect(err != nil, "an incomplete snapshot was mistaken for a complete one")
}
