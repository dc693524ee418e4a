// Package tinykv is a small key-value server that implements tinykv.proto. The demos that
// introduce gRPC use this package, including its helpers for starting a server and connecting to one.
package tinykv

import (
	"net"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	pb "insideetcd/ch08-client/demo/tinykvpb"
)

// Start serves kv on a free loopback port until stop is called. The stop function waits for all handlers
// to return. Start panics if it cannot listen.
func Start(kv pb.KVServer) (addr string, stop func()) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}

	server := grpc.NewServer(grpc.WaitForHandlers(true))
	pb.RegisterKVServer(server, kv)
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(l) })
	return l.Addr().String(), func() {
		server.Stop()
		serving.Wait()
	}
}

// Connect returns a client for the server at addr, without TLS. It panics if an option is invalid. An
// unreachable server is not detected until the first call.
func Connect(addr string, options ...grpc.DialOption) (kv pb.KVClient, closeConn func()) {
	plain := grpc.WithTransportCredentials(insecure.NewCredentials())
	conn, err := grpc.NewClient("passthrough:///"+addr, append([]grpc.DialOption{plain}, options...)...)
	if err != nil {
		panic(err)
	}
	return pb.NewKVClient(conn), func() { _ = conn.Close() }
}
