package main

import (
	"context"
	"fmt"
	"path"
	"strings"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/lessons"
	"insideetcd/ch08-client/lessons/tinykv"
	pb "insideetcd/ch08-client/lessons/tinykvpb"
)

var steps = []lessons.Step{
	{Run: aroundACall, Proves: lang.Text{
		EN: "A server interceptor runs around every unary call. It sees the method, the request, the answer and the error.",
		ZH: "伺服器的攔截器在每個unary呼叫的前後執行，看得到方法、請求、回覆和錯誤。",
	}},
	{Run: nested, Proves: lang.Text{
		EN: "Interceptors in a chain are nested, the first one outermost. If one returns an error, the handler is not called.",
		ZH: "多個攔截器一層包著一層，第一個在最外層。只要有一個直接傳回錯誤，handler就不會執行。",
	}},
	{Run: wrappedStream, Proves: lang.Text{
		EN: "For a stream, the interceptor is called once; to see the messages, it wraps the stream.",
		ZH: "一條stream只會呼叫攔截器一次；攔截器要把stream包裝起來，才看得到每個訊息。",
	}},
	{Run: repeatedReads, Proves: lang.Text{
		EN: "A client interceptor decides how often a call is sent: it may retry reads, but not writes.",
		ZH: "客戶端的攔截器決定一個呼叫要送出幾次：讀取可以重送，寫入不行。",
	}},
}

// callLog collects the observations of interceptors, from several goroutines.
type callLog struct {
	mu    sync.Mutex
	lines []string
}

func (j *callLog) add(format string, args ...any) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.lines = append(j.lines, fmt.Sprintf(format, args...))
}

func (j *callLog) take() (lines []string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	lines, j.lines = j.lines, nil
	return lines
}

func aroundACall() (seen []string, err error) {
	var j callLog
	addr, stop := tinykv.Start(tinykv.NewServer(), grpc.UnaryInterceptor(
		func(ctx context.Context, request any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
			answer, err := handler(ctx, request)
			j.add("%s → %v", info.FullMethod, status.Code(err))
			return answer, err
		}))
	defer stop()
	kv, closeConn := tinykv.Connect(addr)
	defer closeConn()
	_, _ = kv.Put(context.Background(), &pb.PutRequest{Key: "hello"})
	_, _ = kv.Get(context.Background(), &pb.GetRequest{Key: "nothing"})
	seen = j.take()
	return seen, lessons.Expect(strings.Join(seen, ", ") == "/tinykv.KV/Put → OK, /tinykv.KV/Get → NotFound", "seen: %v", seen)
}

func nested() (seen []string, err error) {
	var j callLog
	count := func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
		j.add("count {")
		defer j.add("}")
		return handler(ctx, request)
	}
	permit := func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
		if put, ok := request.(*pb.PutRequest); ok && strings.HasPrefix(put.Key, "secret/") {
			j.add("refuse")
			return nil, status.Error(codes.PermissionDenied, "permission denied")
		}
		j.add("permit {")
		defer j.add("}")
		return handler(ctx, request)
	}
	addr, stop := tinykv.Start(tinykv.NewServer(), grpc.ChainUnaryInterceptor(count, permit))
	defer stop()
	kv, closeConn := tinykv.Connect(addr)
	defer closeConn()
	for _, c := range []struct{ key, want string }{
		{"hello", "count { permit { } }"},
		{"secret/hello", "count { refuse }"},
	} {
		_, err := kv.Put(context.Background(), &pb.PutRequest{Key: c.key})
		order := strings.Join(j.take(), " ")
		seen = append(seen, fmt.Sprintf("Put %-12s → %-16v  %s", c.key, status.Code(err), order))
		if err := lessons.Expect(order == c.want, "want %s", c.want); err != nil {
			return seen, err
		}
	}
	return seen, nil
}

// countingStream passes every message on and counts it.
type countingStream struct {
	grpc.ServerStream
	received, sent int
}

func (s *countingStream) RecvMsg(m any) error {
	err := s.ServerStream.RecvMsg(m)
	if err == nil {
		s.received++
	}
	return err
}

func (s *countingStream) SendMsg(m any) error {
	err := s.ServerStream.SendMsg(m)
	if err == nil {
		s.sent++
	}
	return err
}

func wrappedStream() (seen []string, err error) {
	var j callLog
	addr, stop := tinykv.Start(tinykv.NewServer(), grpc.StreamInterceptor(
		func(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
			counted := &countingStream{ServerStream: stream}
			err := handler(server, counted)
			j.add("%s: %d received, %d sent", info.FullMethod, counted.received, counted.sent)
			return err
		}))
	defer stop()
	kv, closeConn := tinykv.Connect(addr)
	defer closeConn()
	stream, err := kv.Import(context.Background())
	if err != nil {
		return seen, err
	}
	for _, key := range []string{"a", "b", "c"} {
		if err := stream.Send(&pb.PutRequest{Key: key}); err != nil {
			return seen, err
		}
	}
	if _, err := stream.CloseAndRecv(); err != nil {
		return seen, err
	}
	seen = j.take()
	return seen, lessons.Expect(strings.Join(seen, ", ") == "/tinykv.KV/Import: 3 received, 1 sent", "seen: %v", seen)
}

// repeatReads sends a Get up to three times while the server is not available. It sends a Put
// once: it may have been stored although its answer was lost.
func repeatReads(j *callLog) grpc.UnaryClientInterceptor {
	return func(ctx context.Context, method string, request, answer any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		for attempt := 1; ; attempt++ {
			err := invoke(ctx, method, request, answer, conn, options...)
			j.add("%s, attempt %d → %v", path.Base(method), attempt, status.Code(err))
			if status.Code(err) != codes.Unavailable || method != pb.KV_Get_FullMethodName || attempt == 3 {
				return err
			}
		}
	}
}

func repeatedReads() (seen []string, err error) {
	var j callLog
	failures := 2 // calls that fail before the first success
	addr, stop := tinykv.Start(tinykv.NewServer(), grpc.UnaryInterceptor(
		func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
			if failures--; failures >= 0 { // one call at a time: the client waits for each
				return nil, status.Error(codes.Unavailable, "no leader")
			}
			return handler(ctx, request)
		}))
	defer stop()
	kv, closeConn := tinykv.Connect(addr, grpc.WithUnaryInterceptor(repeatReads(&j)))
	defer closeConn()
	_, _ = kv.Get(context.Background(), &pb.GetRequest{Key: "hello"})
	reads := j.take()
	failures = 2
	_, _ = kv.Put(context.Background(), &pb.PutRequest{Key: "hello"})
	writes := j.take()
	return append(reads, writes...), lessons.Expect(len(reads) == 3 && len(writes) == 1, "%d attempts to read, %d to write", len(reads), len(writes))
}
