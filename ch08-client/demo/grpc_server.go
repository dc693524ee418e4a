package demo

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch08-client/demo/tinykv"
	pb "insideetcd/ch08-client/demo/tinykvpb"
)

// grpcServerDemo shows how a gRPC server calls the methods of a service (book §8.1.2):
//
//	go run ./ch08-client grpc-server
//
// Read the methods first, in tinykv/server.go and tinykv/watch.go. Their counterpart in etcd is kvServer
// (ch08-client/v3rpc/key.go), which v3rpc.NewServer registers along with eight other services.
var grpcServerDemo = play.Demo{
	Name: "grpc-server", Section: "8.1.2",
	About: lang.Text{EN: "how a gRPC server calls its methods", ZH: "gRPC伺服器如何呼叫它的方法"},
	Play: play.Steps(serverSteps, lang.Text{
		EN: `In etcd: step 1 corresponds to NewServer in ch08-client/v3rpc/grpc.go,
and step 4 to Server.StopClients in ch07-server/api/serve/server.go.
Try next: add "rpc Delete(GetRequest) returns (PutResponse);" to the service KV in
ch08-client/demo/tinykvpb/tinykv.proto, run
  go generate ./...
and then this demo again: the server still compiles, and step 1 lists Delete. Write it in
ch08-client/demo/tinykv/server.go.`,
		ZH: `在etcd中：第1步是ch08-client/v3rpc/grpc.go的NewServer，第4步是ch07-server/api/serve/server.go的Server.StopClients。
接下來可以試試：在ch08-client/demo/tinykvpb/tinykv.proto的KV服務中加上
「rpc Delete(GetRequest) returns (PutResponse);」，執行
  go generate ./...
再執行一次這個示範：伺服器仍然可以編譯，第1步會列出Delete。請在
ch08-client/demo/tinykv/server.go實作它。`,
	}),
}

var serverSteps = []play.Step{
	{Run: register, Proves: lang.Text{
		EN: "A server is a value with the methods of the proto file. Registering it gives each method the name that clients call.",
		ZH: "伺服器是一個實作了proto檔案中各方法的值。註冊之後，客戶端就能用名稱呼叫這些方法。",
	}},
	{Run: notWrittenYet, Proves: lang.Text{
		EN: "A method that is not implemented returns the code Unimplemented.",
		ZH: "尚未實作的方法傳回Unimplemented。",
	}},
	{Run: callsMeet, Proves: lang.Text{
		EN: "Each call runs in its own goroutine, so the server's data needs a lock.",
		ZH: "每個呼叫各有一個goroutine，會同時執行，所以資料需要鎖。",
	}},
	{Run: twoWaysToStop, Proves: lang.Text{
		EN: "GracefulStop waits for calls in progress. A watch never finishes, so it takes Stop to end it.",
		ZH: "GracefulStop會等待進行中的呼叫。watch不會自己結束，要用Stop才能結束它。",
	}},
	{Run: sendsACopy, Proves: lang.Text{
		EN: "Other calls can change the data while a handler is sending, so Snapshot sends a copy.",
		ZH: "handler送出回覆的期間，其他呼叫仍會修改資料，所以Snapshot送出的是副本。",
	}},
}

func register() (seen []string, err error) {
	l, err := net.Listen("tcp", "127.0.0.1:0") // port 0 picks any free port
	if err != nil {
		return seen, err
	}
	server := grpc.NewServer()
	pb.RegisterKVServer(server, tinykv.NewServer()) // must come before Serve
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(l) }) // returns after Stop
	defer func() {
		server.Stop()
		serving.Wait()
	}()

	for name, service := range server.GetServiceInfo() {
		for _, m := range service.Methods {
			seen = append(seen, fmt.Sprintf("/%s/%s", name, m.Name))
		}
	}
	slices.Sort(seen)

	kv, closeConn := tinykv.Connect(l.Addr().String())
	defer closeConn()
	response, err := kv.Put(context.Background(), &pb.PutRequest{Key: "hello", Value: "world"})
	if err != nil {
		return seen, err
	}
	seen = append(seen, fmt.Sprintf("Put hello=world → revision %d", response.Revision))
	return seen, play.Expect(response.Revision == 1, "the first change made revision %d", response.Revision)
}

func notWrittenYet() (seen []string, err error) {
	addr, stop := tinykv.Start(struct{ pb.UnimplementedKVServer }{})
	defer stop()
	kv, closeConn := tinykv.Connect(addr)
	defer closeConn()
	_, err = kv.Put(context.Background(), &pb.PutRequest{Key: "hello"})
	seen = append(seen, fmt.Sprintf("Put → %v: %s", status.Code(err), status.Convert(err).Message()))
	return seen, play.Expect(status.Code(err) == codes.Unimplemented, "Put: %v", err)
}

// concurrentServer is a server whose Get blocks until a second Get is running at the same time.
type concurrentServer struct {
	*tinykv.Server
	hand chan string // unbuffered, so a send succeeds only while another call is receiving
}

func (m concurrentServer) Get(ctx context.Context, r *pb.GetRequest) (*pb.KeyValue, error) {
	select {
	case m.hand <- r.Key:
		return &pb.KeyValue{Key: r.Key}, nil
	case other := <-m.hand:
		return &pb.KeyValue{Key: r.Key, Value: "met " + other}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func callsMeet() (seen []string, err error) {
	addr, stop := tinykv.Start(concurrentServer{tinykv.NewServer(), make(chan string)})
	defer stop()
	kv, closeConn := tinykv.Connect(addr)
	defer closeConn()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	failed := make(chan error, 2)
	for _, name := range []string{"one call", "another call"} {
		go func() {
			_, err := kv.Get(ctx, &pb.GetRequest{Key: name})
			failed <- err
		}()
	}
	if err := errors.Join(<-failed, <-failed); err != nil {
		return seen, fmt.Errorf("the calls did not run at the same time: %w", err)
	}
	return append(seen, "two calls on one connection: one handler waited for the other"), nil
}

// slow is a server whose Get signals that it has started by closing begun, and then blocks until release
// is closed.
type slow struct {
	*tinykv.Server
	begun, release chan struct{}
}

func (s slow) Get(_ context.Context, r *pb.GetRequest) (*pb.KeyValue, error) {
	close(s.begun)
	<-s.release
	return &pb.KeyValue{Key: r.Key}, nil
}

func twoWaysToStop() (seen []string, err error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return seen, err
	}
	service := slow{tinykv.NewServer(), make(chan struct{}), make(chan struct{})}
	server := grpc.NewServer()
	pb.RegisterKVServer(server, service)
	go func() { _ = server.Serve(l) }()
	defer server.Stop()
	kv, closeConn := tinykv.Connect(l.Addr().String())
	defer closeConn()

	watch, err := kv.Watch(context.Background())
	if err != nil {
		return seen, err
	}
	answered := make(chan error, 1)
	go func() {
		_, err := kv.Get(context.Background(), &pb.GetRequest{Key: "hello"})
		answered <- err
	}()
	<-service.begun

	gone := make(chan struct{})
	go func() {
		server.GracefulStop()
		close(gone)
	}()
	for { // the first thing that GracefulStop does is to close the listener
		conn, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			break
		}
		_ = conn.Close()
	}
	seen = append(seen, "GracefulStop: new connections are refused")

	close(service.release)
	if err := <-answered; err != nil {
		return seen, fmt.Errorf("the running Get was interrupted: %w", err)
	}
	seen = append(seen, "the Get that was in progress completes")
	select {
	case <-gone:
		return seen, errors.New("GracefulStop did not wait for the watch")
	default:
		seen = append(seen, "GracefulStop still waits for the watch")
	}

	server.Stop()
	<-gone
	_, err = watch.Recv()
	seen = append(seen, fmt.Sprintf("Stop: the watch ends with %v, and GracefulStop returns", status.Code(err)))
	return seen, play.Expect(status.Code(err) == codes.Unavailable, "the watch ends with %v", err)
}

// streamFunc is a fake server stream that passes each response to a function.
type streamFunc struct {
	grpc.ServerStream
	send func(*pb.KeyValue) error
}

func (s streamFunc) Send(kv *pb.KeyValue) error { return s.send(kv) }

func sendsACopy() (seen []string, err error) {
	store := tinykv.NewServer()
	put := func(key, value string) error {
		_, err := store.Put(context.Background(), &pb.PutRequest{Key: key, Value: value})
		return err
	}
	if err := errors.Join(put("a", "old"), put("b", "old")); err != nil {
		return seen, err
	}

	var last string
	err = store.Snapshot(&pb.SnapshotRequest{}, streamFunc{send: func(kv *pb.KeyValue) error {
		seen = append(seen, fmt.Sprintf("Snapshot sends %s=%s", kv.Key, kv.Value))
		last = kv.Value
		if kv.Key != "a" {
			return nil
		}
		seen = append(seen, "meanwhile: Put a=new, Put b=new")
		return errors.Join(put("a", "new"), put("b", "new"))
	}})
	return seen, errors.Join(err, play.Expect(last == "old", "the store never had these values together"))
}
